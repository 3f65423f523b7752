package main

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"
)

// onEvent is the notification-script of Sentinel.
func onEvent(cluster *Cluster, words []string) error {
	kind, about := words[0], strings.Fields(words[1])
	switch kind {
	case "+elected-leader":
		// This Sentinel fails over. The text: "master", name, host, port.
		if len(about) > 2 {
			cluster.guardDuringFailover(about[2])
		}
	case "+sdown", "-sdown":
		if kind == "+sdown" {
			cluster.guardIfIsolated()
		}
		wake("soon")
		cluster.relaxOwnGuard()
	case "+odown", "-odown":
		wake("soon")
	case "+try-failover":
		cluster.recordLastReply()
	case "+promoted-slave":
		recordFailover()
	case "+failover-end", "+reboot":
		wake("now")
	default:
		if strings.HasPrefix(kind, "-failover-abort-") {
			wake("now")
		}
	}
	return nil
}

// guardIfIsolated stops the writes of a primary that is cut off. Redis does so when no replica has reported for some seconds,
// which it counts in whole ones. The Sentinel beside it knows sooner: without a majority of the Sentinels this side is the
// one that must stop. So the connections of its replicas are closed, and Redis counts none at once; those that are there
// after all come back within a second.
func (c *Cluster) guardIfIsolated() {
	if has, decided := c.hasQuorum(); has || !decided || !c.own().isPrimary() {
		return
	}
	// Where all others went in good order, none is promoted before it has copied this one.
	withdrawn := count(c.askSentinel(c.Local).Replicas, func(r KnownReplica) bool {
		return r.Priority == notEligible && slices.Contains(c.Peers, r.Host)
	})
	if withdrawn < len(c.Peers)-1 {
		c.own().raiseGuard(c.MinReplicas)
		c.own().ask("CLIENT KILL TYPE replica")
	}
}

// relaxOwnGuard has a primary with a majority not wait for replicas that are dead.
func (c *Cluster) relaxOwnGuard() {
	if has, _ := c.hasQuorum(); has && c.own().isPrimary() && !c.redis(c.Host).isLocked() {
		c.relaxGuard(c.Host, "")
	}
}

// guardDuringFailover has a primary that is being replaced refuse writes as soon as it answers, until it follows, or the failover has
// come to nothing. One that only stood still would take writes again meanwhile, and these would be lost.
func (c *Cluster) guardDuringFailover(primary string) {
	node := c.redis(primary)
	// By one connection: it goes on in the moment in which it answers.
	answers, err := node.askWithin(c.Limits.Patient, "CONFIG GET "+guardSetting, fmt.Sprintf("CONFIG SET %s %d", guardSetting, failoverGuard))
	if err != nil {
		return // It is gone.
	}
	before := parsePairs(answers[0]).number(guardSetting)
	after := before
	// One that has just come back, or hands over, refuses them already, and knows until when.
	if before != startGuard {
		after = c.MinReplicas
		pollUntil(20*time.Second, 100*time.Millisecond, func() bool {
			return node.isReplica() || c.askSentinel(c.Local).isSteady(primary)
		})
	}
	if node.guard() == failoverGuard {
		node.setGuard(after)
	}
	// It may have needed fewer before.
	if node.isPrimary() && !node.isLocked() {
		c.relaxGuard(primary, "")
	}
}

// How long a failover takes: from the last answer of the old primary until another one serves. The Sentinel that leads it
// is told of both, by two calls.
const failoverSinceFile = liveDir + "failover-since"

func (c *Cluster) recordLastReply() {
	if found := c.askSentinel(c.Local); found.Recorded != "" {
		since := time.Now().UnixMilli() - int64(found.PongAgeMS)
		writeAtomic(failoverSinceFile, strconv.FormatInt(since, 10))
	}
}

func recordFailover() {
	text, _ := os.ReadFile(failoverSinceFile)
	if since, err := strconv.ParseInt(string(text), 10, 64); err == nil {
		now := time.Now().UnixMilli()
		writeAtomic(liveDir+"failover", fmt.Sprintf("%d %d\n", now/1000, now-since))
	}
}

// onSwitch is the client-reconfig-script of Sentinel: another node is primary now. It never fails: Sentinel would repeat
// the call 30 s later, when it may no longer be true.
func onSwitch(c *Cluster, words []string) error {
	oldPrimary, primary, own := words[3], words[5], c.own()
	if oldPrimary == primary {
		return nil
	}
	if oldPrimary == c.Host && c.askSentinel(c.Local).Advertised == primary {
		// Two nodes that take writes would lose what one of them acknowledges, and this is long before a hook.
		c.Limits.Answer *= 2
		if own.isPrimary() {
			own.stepDown(primary)
		}
		if own.isReplica() {
			own.ask("CLIENT UNPAUSE")
		}
	}
	wake("now")
	if oldPrimary == c.Host && strings.Contains(c.Host, ".svc.") {
		c.closeClientsAfterSwitch()
	}
	return nil
}

// closeClientsAfterSwitch closes the connections of clients once the primary Service leads to the new primary. Until then it leads
// them back to this pod; for a second it may lead to both.
func (c *Cluster) closeClientsAfterSwitch() {
	service, streak := c.redis(c.serviceHost()), 0
	switched := pollUntil(30*time.Second, 300*time.Millisecond, func() bool {
		streak++
		if !service.isPrimary() {
			streak = 0
		}
		return streak >= 6
	})
	if switched && c.own().isReplica() {
		c.own().closeClients()
	}
}
