package main

import (
	"errors"
	"syscall"

	"github.com/redis/go-redis/v9"
)

// The write guard: a primary refuses writes while fewer than min-replicas-to-write replicas are in sync, because Sentinel could
// promote a disconnected replica that lacks them. So the guard need not exceed the number of promotable replicas.

const guardSetting = "min-replicas-to-write"

// guard returns the current write guard; -1: no reply.
func (n Node) guard() int { return n.setting(guardSetting) }

func (n Node) setGuard(number int) bool { return n.set(guardSetting, number) }

// raiseGuard raises the guard to at least number, and returns whether that is confirmed.
func (n Node) raiseGuard(number int) bool {
	guard := n.guard()
	return guard >= 0 && (guard >= number || n.setGuard(number))
}

type eligibility int

const (
	unknown eligibility = iota // no reply; the node may be across a network partition
	promotable
	unpromotable
)

// eligibility returns whether Sentinel may promote the Redis of a host. A Redis that does not reply is unpromotable if it refuses
// connections and its own Sentinel reports it down, or if it has withdrawn (priority 0).
func (c *Cluster) eligibility(host, primary string) eligibility {
	info, err := c.redis(host).askInfo("replication")
	if err == nil {
		switch {
		case info.isPrimary():
			return unknown
		case info.number("slave_priority") == notEligible:
			return unpromotable
		}
		return promotable
	}
	isRefused := errors.Is(err, syscall.ECONNREFUSED)
	replica, known := c.askSentinel(host).replica(host)
	if known {
		if replica.Priority == notEligible || isRefused && !replica.isUp() {
			return unpromotable
		}
		return unknown
	}
	if seen, known := c.askSentinel(primary).replica(host); known && seen.Priority == notEligible && !seen.isUp() {
		return unpromotable
	}
	return unknown
}

func (c *Cluster) eligibilities(hosts []string, primary string) []eligibility {
	return askAll(hosts, func(host string) eligibility { return c.eligibility(host, primary) })
}

// lowerGuard sets the guard of the primary to number, because none of hosts is promotable. A host may have become promotable
// meanwhile, so it checks again and raises the guard to match, up to limit.
func (c *Cluster) lowerGuard(primary string, number, limit int, hosts []string) bool {
	if !c.redis(primary).setGuard(number) {
		return false
	}
	able := count(c.eligibilities(hosts, primary), func(f eligibility) bool { return f == promotable })
	c.redis(primary).raiseGuard(min(able, limit))
	return true
}

// stayingReplicas returns the online replicas of a primary, except leaving and replicas whose pods are stopping.
func (c *Cluster) stayingReplicas(primary string, leaving string) []string {
	online := without(c.onlineUnits(c.redis(primary).info("replication")), leaving)
	stopping := askAll(online, func(host string) bool { return c.redis(host).isStopping() })
	var staying []string
	for i, host := range online {
		if !stopping[i] {
			staying = append(staying, host)
		}
	}
	return staying
}

// relaxGuard lowers the guard so that the primary does not wait for unpromotable replicas: two dead replicas would otherwise stop
// all writes. Do not call it during a handover.
func (c *Cluster) relaxGuard(primary, leaving string) {
	needs := c.redis(primary).guard()
	if needs > c.MinReplicas && needs < startGuard && c.redis(primary).setGuard(c.MinReplicas) {
		// The application is scaling down.
		needs = c.MinReplicas
	}
	// A guard above MinReplicas means that the primary has just started.
	if needs <= 0 || needs > c.MinReplicas {
		return
	}
	staying := c.stayingReplicas(primary, leaving)
	if len(staying) >= needs {
		return
	}
	others := c.others(primary, leaving)
	number := neededReplicas(others, c.eligibilities(others, primary), staying)
	if number < needs && c.redis(primary).guard() == needs && c.lowerGuard(primary, number, needs, others) {
		logf("write guard", "%s takes writes with %d replicas in sync, since no more could replace it", primary, number)
	}
}

// isReply returns whether err is an error reply from Redis, as opposed to a connection failure.
func isReply(err error) bool {
	var reply redis.Error
	return errors.As(err, &reply)
}
