package main

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"
)

// onEvent is Sentinel's notification-script.
func onEvent(cluster *Cluster, words []string) error {
	kind, about := words[0], strings.Fields(words[1])
	switch kind {
	case "+elected-leader":
		// This Sentinel leads the failover. The event text is: "master", name, host, port.
		if len(about) > 2 {
			cluster.guardDuringFailover(about[2])
		}
	case "+sdown", "-sdown":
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

// relaxOwnGuard stops the local primary from waiting for dead replicas, if its Sentinel reaches a majority.
func (c *Cluster) relaxOwnGuard() {
	if c.hasQuorum() && c.own().isPrimary() && !c.redis(c.Host).isLocked() {
		c.relaxGuard(c.Host, "")
	}
}

// guardDuringFailover makes the old primary refuse writes from its first reply until it is a replica or the failover is aborted.
// Otherwise a primary that was only stalled would resume, and acknowledge writes that are then lost.
func (c *Cluster) guardDuringFailover(primary string) {
	node := c.redis(primary)
	// One pipeline, because a stalled primary accepts writes again as soon as it replies.
	answers, err := node.askWithin(c.Limits.Patient,
		"CONFIG GET "+guardSetting, fmt.Sprintf("CONFIG SET %s %d", guardSetting, failoverGuard))
	if err != nil {
		return // The primary is unreachable.
	}
	before := parsePairs(answers[0]).number(guardSetting)
	after := before
	// A primary that has just restarted or hands over already refuses writes, and the agent that set that guard lifts it.
	if before != startGuard {
		after = c.MinReplicas
		pollUntil(20*time.Second, 100*time.Millisecond, func() bool {
			return node.isReplica() || c.askSentinel(c.Local).isSteady(primary)
		})
	}
	if node.guard() == failoverGuard {
		node.setGuard(after)
	}
	// The guard may have been below MinReplicas before the failover.
	if node.isPrimary() && !node.isLocked() {
		c.relaxGuard(primary, "")
	}
}

// A failover is timed from the old primary's last reply until the promotion. The leading Sentinel reports the two in separate
// script calls, so this file keeps the start time.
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

// onSwitch is Sentinel's client-reconfig-script, called when the primary has changed. It never fails, because Sentinel would
// repeat the call 30 s later, when the arguments may be out of date.
func onSwitch(c *Cluster, words []string) error {
	oldPrimary, primary, own := words[3], words[5], c.own()
	if oldPrimary == primary {
		return nil
	}
	if oldPrimary == c.Host && c.askSentinel(c.Local).Advertised == primary {
		// With two primaries, the acknowledged writes of one are lost. A hook would demote the old primary much later.
		c.Limits.Answer *= 2
		if own.isPrimary() && c.isUnit(primary) {
			own.stepDown(primary)
		} else if own.isPrimary() {
			// It stays eligible: the outside Redis is about to be replaced, and this one has the most data.
			own.demote(primary)
		}
		if own.isReplica() {
			own.ask("CLIENT UNPAUSE")
		}
	}
	wake("now")
	return nil
}
