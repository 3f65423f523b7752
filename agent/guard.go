package main

import (
	"errors"
	"syscall"

	"github.com/redis/go-redis/v9"
)

// The write guard: a primary takes no write with fewer replicas in sync than min-replicas-to-write, lest
// one is promoted behind its back and lacks the write. So it need see no more than could be promoted.

const guardSetting = "min-replicas-to-write"

// guard returns it as it is set; -1: no answer.
func (n Node) guard() int { return n.setting(guardSetting) }

func (n Node) setGuard(number int) bool { return n.set(guardSetting, number) }

// raiseGuard sees to it that the guard is no less; it returns whether that is certain.
func (n Node) raiseGuard(number int) bool {
	guard := n.guard()
	return guard >= 0 && (guard >= number || n.setGuard(number))
}

type eligibility int

const (
	unknown    eligibility = iota // it gives no answer, and may be on the other side of a cut
	promotable                    // it may be promoted
	unpromotable
)

// eligibility returns whether the Redis of a host may be promoted. One that gives no answer is unfit where
// there is no Redis and the Sentinel beside it misses it, or where it has withdrawn.
func (c *Cluster) eligibility(host, primary string) eligibility {
	answers, err := c.redis(host).ask("INFO replication")
	if err == nil {
		text, _ := answers[0].(string)
		info := parseInfo(text)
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

// lowerGuard has a primary see no more than number replicas, since none of the hosts could replace it. One
// may have become fit in this moment, and is to be seen after all, as far as most.
func (c *Cluster) lowerGuard(primary string, number, limit int, hosts []string) bool {
	if !c.redis(primary).setGuard(number) {
		return false
	}
	able := count(c.eligibilities(hosts, primary), func(f eligibility) bool { return f == promotable })
	c.redis(primary).raiseGuard(min(able, limit))
	return true
}

// stayingReplicas returns the replicas that have copied a primary, without those whose pods are stopped.
func (c *Cluster) stayingReplicas(primary string, leaving string) []string {
	online := without(c.redis(primary).info("replication").onlineReplicas(), leaving)
	stopping := askAll(online, func(host string) bool { return c.redis(host).isStopping() })
	var staying []string
	for i, host := range online {
		if !stopping[i] {
			staying = append(staying, host)
		}
	}
	return staying
}

// relaxGuard lets a primary take writes without replicas that could not replace it: two whose Redis is
// dead would stop all writes. Not during a handover.
func (c *Cluster) relaxGuard(primary, leaving string) {
	needs := c.redis(primary).guard()
	if needs > c.MinReplicas && needs < startGuard && c.redis(primary).setGuard(c.MinReplicas) {
		// There are to be fewer units than before.
		needs = c.MinReplicas
	}
	// More than that: it has just started.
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

// isReply returns whether an error is an answer of Redis, not the lack of one.
func isReply(err error) bool {
	var reply redis.Error
	return errors.As(err, &reply)
}
