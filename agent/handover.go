package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Handover replaces a primary without losing a write. It makes the target the only eligible replica, pauses writes until the
// target has caught up, sends SENTINEL FAILOVER, demotes the old primary, and resumes writes. tryTarget has these steps.
type Handover struct {
	cluster    *Cluster
	source     string   // host of the current primary
	node       Node     // Redis of the source
	candidates []string // replicas that could take over
	epoch      int      // of the latest failover
	tried      []string
	noReplies  int // consecutive requests that the executing Sentinel did not answer
	savedGuard int // write guard of the source before the handover
	guarded    bool
}

const (
	poll = 20 * time.Millisecond
	// How long to wait for a Sentinel to report a change.
	sentinelWait = 3 * time.Second
	// A Sentinel counts as gone after this many consecutive unanswered requests.
	maxNoReplies = 3

	pingSetting = "repl-ping-replica-period"
	// A PING advances the replication offset, and a replica that is ahead of the target at its promotion needs a full sync.
	noPing, defaultPing = 1_000_000_000, 1

	// The failover is requested when Sentinel's INFO of the target has an age in this range. Sentinel polls once a second, so the
	// next INFO comes just after the promotion, and Sentinel detects it at once.
	minInfoAgeMS, maxInfoAgeMS = 650, 800
)

func newHandover(cluster *Cluster, source string) *Handover {
	node := cluster.redis(source)
	if source == cluster.Host {
		node = cluster.own()
	}
	return &Handover{cluster: cluster, source: source, node: node}
}

// handOver is the command "hand-over", which the charm runs for its step Handover.
func handOver(cluster *Cluster, words []string) error {
	h := newHandover(cluster, words[0])
	release, err := h.node.lockHandover(stoppingChannel)
	if err != nil {
		return err
	}
	defer release()
	h.findCandidates()
	targets := slices.DeleteFunc(slices.Clone(h.candidates), func(host string) bool { return len(words) > 1 && host != words[1] })
	if len(targets) == 0 {
		return errors.New("no replica can take over now")
	}
	return h.run(targets)
}

func allowPromotion(cluster *Cluster, words []string) error {
	if !cluster.redis(words[0]).setPriority(eligible) {
		return fmt.Errorf("%s gives no answer", words[0])
	}
	return nil
}

// findCandidates records the replicas that can take over and are not stopping, and returns whether there are any.
func (h *Handover) findCandidates() bool {
	c := h.cluster
	sentinels := c.askSentinels(c.Peers)
	h.epoch = latestEpoch(sentinels)
	others := c.others(h.source)
	isCandidate := askAll(others, func(host string) bool {
		return canTakeOver(host, c.redis(host).info("replication"), h.source, sentinels) && !c.redis(host).isStopping()
	})
	h.candidates = nil
	for i, host := range others {
		if isCandidate[i] {
			h.candidates = append(h.candidates, host)
		}
	}
	return len(h.candidates) > 0
}

// run tries some candidates in order, because a rollout replaces the first unit last. The Sentinel of the last candidate executes
// the failover: the executor records the new primary later than the other Sentinels, and clients tend to query the first. A
// rollout or a drain may also stop the pod of the target or of the executor.
func (h *Handover) run(targets []string) error {
	err := fmt.Errorf("%s does not answer as the primary", h.source)
	// A Service that the operator created may route to a new pod only after Kubernetes marks the pod ready.
	remaining := without(targets, askAll(targets, h.hostIfNew)...)
	if len(remaining) == 0 {
		remaining = targets
	}
	for len(remaining) > 0 && h.node.isPrimary() {
		target, executor := remaining[0], remaining[len(remaining)-1]
		if err = h.tryTarget(target, executor); err == nil {
			return nil
		}
		logf("handover", "%v", err)
		// The source is still the primary but may stop, so every candidate in sync must be eligible again.
		askAll(h.candidates, func(host string) bool { return host == target || h.restorePriority(host, h.source) })
		if target == executor {
			return err
		} else if h.noReplies > 0 {
			h.tried = append(h.tried, executor)
			remaining = remaining[:len(remaining)-1]
		} else {
			remaining = remaining[1:]
		}
	}
	return err
}

// hostIfNew returns host if its Redis has just started, and "" otherwise.
func (h *Handover) hostIfNew(host string) string {
	if time.Duration(h.cluster.redis(host).info("server").number("uptime_in_seconds"))*time.Second < h.cluster.Limits.Ready {
		return host
	}
	return ""
}

// tryTarget hands over to one replica. An error guarantees that the source remains the primary.
func (h *Handover) tryTarget(target, executor string) error {
	c := h.cluster
	h.tried = append(h.tried, target)
	h.savedGuard, h.guarded = h.node.guard(), false
	others := c.others(target, h.source)
	present := without(others, askAll(others, h.withdraw)...)
	if c.redis(target).guard() > c.MinReplicas {
		// The guard of the target dates from before a scale-down.
		c.redis(target).setGuard(c.MinReplicas)
	}
	if !h.waitForSentinel(executor, target, func(s Sentinel) bool { return c.promotesOnly(s, target) }) {
		return fmt.Errorf("the Sentinel of %s does not report %s as the only eligible replica", executor, target)
	}
	h.node.set(pingSetting, noPing)
	isReady := func(s Sentinel) bool { return h.isSteady(s) && c.promotesOnly(s, target) }
	isDue := func(s Sentinel) bool {
		known, _ := s.replica(target)
		return isReady(s) && minInfoAgeMS <= known.InfoAgeMS && known.InfoAgeMS <= maxInfoAgeMS
	}
	if !h.waitForSentinel(executor, target, isDue) {
		logf("handover", "no good moment for the failover; going on")
		if !isReady(c.askSentinel(executor)) {
			return h.abort("the Sentinel of %s is not ready", executor)
		}
	}
	h.pauseWrites()
	// On a slow machine the pause can expire before it is renewed, so the guard blocks writes too.
	h.guarded = h.savedGuard >= 0
	if !h.guarded || !h.node.setGuard(startGuard) {
		return h.abort("the write guard cannot be set")
	}
	if !pollUntil(c.Limits.Offsets, poll, func() bool { return h.haveCaughtUp(target, present) }) &&
		!h.hasReached(target, h.offset()) {
		return h.abort("%s did not catch up in time", target)
	}
	// Check again: a replica that has just started may have become eligible meanwhile, and may lack writes that the target has.
	if !isReady(c.askSentinel(executor)) {
		return h.abort("the Sentinel of %s reports another state", executor)
	}
	// Pods that are deleted together get their signals a moment apart.
	if c.redis(target).isStopping() {
		return h.abort("the pod of %s is stopping", target)
	}
	answer := c.failOver(executor)
	logf("handover", "the Sentinel of %s was asked to fail over to %s: %s", executor, target, answer)
	if strings.HasPrefix(answer, "NOGOODSLAVE") {
		return h.abort("%s", answer)
	}
	// Sentinel may fail over even if it did not reply. If the outcome is still open after the wait, the pause lasts until the
	// failover ends or the pause expires. The promoted replica may accept writes by then, so no other replica is made eligible.
	chosen := ""
	if !pollUntil(sentinelWait, poll, func() bool { chosen = h.newPrimary(executor); return chosen != "" }) {
		return nil
	}
	if chosen == h.source {
		return h.abort("the Sentinel of %s gave up the failover", executor)
	}
	if h.node.isPrimary() {
		h.node.demote(chosen)
	}
	if h.node.isReplica() {
		h.resumeWrites()
	}
	// A host that was tried earlier may be gone. If it is not, its own Watch makes it eligible.
	askAll(without(h.candidates, append(h.tried, chosen)...), func(host string) bool { return h.restorePriority(host, chosen) })
	// Wait until Sentinel records the new primary, so that clients of the source find it before the source stops.
	pollUntil(sentinelWait, poll, func() bool {
		named := c.askSentinel(executor).Recorded
		return named != "" && named != h.source
	})
	return nil
}

// withdraw makes a replica ineligible. It returns host if the replica does not reply, so that the pause does not wait for it.
func (h *Handover) withdraw(host string) string {
	if h.cluster.redis(host).setPriority(notEligible) {
		return ""
	}
	return host
}

func (h *Handover) isSteady(s Sentinel) bool { return s.isSteady(h.source) && s.Epoch == h.epoch }

// waitForSentinel returns whether the executor's Sentinel meets the condition in time. It gives up early if the Sentinel stops
// replying, as when its pod stops too: each request may then take a second, and another Sentinel may be available.
func (h *Handover) waitForSentinel(executor, target string, condition func(Sentinel) bool) bool {
	h.noReplies = 0
	return pollUntil(sentinelWait, poll, func() bool {
		found := h.cluster.askSentinel(executor)
		if found.Recorded == "" {
			h.noReplies++
			return h.noReplies >= maxNoReplies
		}
		h.noReplies = 0
		return condition(found)
	}) && h.noReplies == 0
}

// pauseWrites pauses writes on the source. The pause is too short for Sentinel to report the source as down.
func (h *Handover) pauseWrites() { h.node.ask(fmt.Sprintf("CLIENT PAUSE %d WRITE", h.cluster.PauseMS)) }

func (h *Handover) abort(format string, values ...any) error {
	h.resumeWrites()
	return fmt.Errorf(format, values...)
}

func (h *Handover) resumeWrites() {
	if h.guarded {
		h.node.setGuard(h.savedGuard)
	}
	h.node.ask("CLIENT UNPAUSE", fmt.Sprintf("CONFIG SET %s %d", pingSetting, defaultPing))
}

// offset returns the replication offset of the source; 0: the source is not a primary or does not reply.
func (h *Handover) offset() int {
	info := h.node.info("replication")
	if !info.isPrimary() {
		return 0
	}
	return info.number("master_repl_offset")
}

func (h *Handover) hasReached(host string, offset int) bool {
	info := h.cluster.redis(host).info("replication")
	return offset > 0 && info.follows(h.source) && info.number("slave_repl_offset") == offset
}

// haveCaughtUp returns whether the target and the other replicas have all writes: a replica that has just synced may become
// eligible at the last moment. It skips earlier targets, which may be gone: the pause would expire during the wait.
func (h *Handover) haveCaughtUp(target string, others []string) bool {
	h.pauseWrites()
	offset := h.offset()
	if !h.hasReached(target, offset) {
		return false
	}
	return !slices.Contains(askAll(without(others, h.tried...), func(host string) bool {
		return !h.cluster.redis(host).info("replication").follows(h.source) || h.hasReached(host, offset)
	}), false)
}

// newPrimary returns the host that the executor's Sentinel promoted, the source if it aborted, or "" while the outcome is open.
// The promoted host is the target, unless another replica became eligible at the last moment.
func (h *Handover) newPrimary(executor string) string {
	// Renew the pause on every poll, so that it lasts on a slow machine.
	h.pauseWrites()
	found := h.cluster.askSentinel(executor)
	chosen := ""
	if found.Recorded != "" && !found.isFailingOver() {
		chosen = found.Recorded
	}
	for _, each := range found.Replicas {
		if chosen == "" && slices.Contains(each.Flags, "promoted") {
			chosen = each.Host
		}
	}
	if chosen == h.source || chosen != "" && h.cluster.redis(chosen).isPrimary() {
		return chosen
	}
	// The Sentinel of the source may have demoted it already.
	return h.node.info("replication")["master_host"]
}

// restorePriority makes a replica eligible again once it follows the primary, which may be the next node to fail. It retries,
// because Sentinel closes connections when it reconfigures the replica, and the reply may be lost.
func (h *Handover) restorePriority(host, primary string) bool {
	node := h.cluster.redis(host)
	return pollUntil(h.cluster.Limits.Sync, poll, func() bool {
		info := node.info("default")
		return info.follows(primary) && info.isAOFComplete(h.cluster.Persistence) && node.setPriority(eligible)
	})
}
