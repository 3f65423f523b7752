package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Handover replaces a primary without losing a write: writes are held until the target has all of them, then a
// Sentinel promotes it, the old primary follows, and the writes go on.
type Handover struct {
	cluster    *Cluster
	source     string   // the host of the primary
	node       Node     // its Redis
	candidates []string // the replicas that could take over
	epoch      int      // of the latest failover
	tried      []string
	noReplies  int // how often in a row the Sentinel that fails over gave no answer
	savedGuard int // of the source before
	guarded    bool
}

const (
	poll = 20 * time.Millisecond
	// For what a Sentinel shows.
	sentinelWait = 3 * time.Second
	// A Sentinel without so many answers in a row is gone.
	maxNoReplies = 3

	pingSetting = "repl-ping-replica-period"
	// A ping to replicas counts as data, and who has got more than the next primary had when it was promoted would have to
	// copy everything.
	noPing, defaultPing = 1_000_000_000, 1

	// The age of the target's INFO at which the Sentinel is asked to fail over: it asks once a second, so the next INFO comes
	// just after the promotion, which it then sees at once.
	minInfoAgeMS, maxInfoAgeMS = 650, 800
)

func newHandover(cluster *Cluster, source string) *Handover {
	node := cluster.redis(source)
	if source == cluster.Host {
		node = cluster.own()
	}
	return &Handover{cluster: cluster, source: source, node: node}
}

// handOver is the command by which the charm orders a handover.
func handOver(cluster *Cluster, words []string) error {
	h := newHandover(cluster, words[0])
	release, err := h.node.lockHandover(stoppingChannel)
	if err != nil {
		return err
	}
	defer release()
	h.findCandidates()
	if len(words) > 1 {
		h.candidates = slices.DeleteFunc(h.candidates, func(host string) bool { return host != words[1] })
	}
	if len(h.candidates) == 0 {
		return errors.New("no replica can take over now")
	}
	return h.run()
}

func allowPromotion(cluster *Cluster, words []string) error {
	if !cluster.redis(words[0]).setPriority(eligible) {
		return fmt.Errorf("%s gives no answer", words[0])
	}
	return nil
}

// findCandidates notes the replicas that can take over and stay.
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

// run hands over to the first heir that can, since a rollout replaces that one last. The Sentinel of the last one fails
// over: it records the new primary later than the others, and clients tend to ask the first. A rollout or a drain may stop
// the pod of either as well.
func (h *Handover) run() error {
	var err error
	// A Service of the operator may lead to a new pod only once Kubernetes has found it ready.
	remaining := without(h.candidates, askAll(h.candidates, h.hostIfNew)...)
	if len(remaining) == 0 {
		remaining = h.candidates
	}
	for len(remaining) > 0 && h.node.isPrimary() {
		target, executor := remaining[0], remaining[len(remaining)-1]
		if err = h.tryTarget(target, executor); err == nil {
			return nil
		}
		logf("handover", "%v", err)
		// This node stays the primary, and may go: any heir that has its data may replace it.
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

// hostIfNew returns a host whose Redis has just started.
func (h *Handover) hostIfNew(host string) string {
	if time.Duration(h.cluster.redis(host).info("server").number("uptime_in_seconds"))*time.Second < h.cluster.Limits.Ready {
		return host
	}
	return ""
}

// tryTarget hands over to one. An error means that it is certain that the source stays the primary.
func (h *Handover) tryTarget(target, executor string) error {
	c := h.cluster
	h.tried = append(h.tried, target)
	h.savedGuard, h.guarded = h.node.guard(), false
	others := c.others(target, h.source)
	present := without(others, askAll(others, h.withdraw)...)
	if c.redis(target).guard() > c.MinReplicas {
		// It was to see more replicas than there are to be now.
		c.redis(target).setGuard(c.MinReplicas)
	}
	if !h.waitForSentinel(executor, target, func(s Sentinel) bool { return s.promotesOnly(target) }) {
		return fmt.Errorf("the Sentinel of %s does not report %s as the only eligible replica", executor, target)
	}
	h.node.set(pingSetting, noPing)
	isReady := func(s Sentinel) bool { return h.isSteady(s) && s.promotesOnly(target) }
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
	// Nor is any write taken if a pause ends before it is renewed, since all that is done here may be slow.
	h.guarded = h.savedGuard >= 0
	if !h.guarded || !h.node.setGuard(startGuard) {
		return h.abort("the write guard cannot be set")
	}
	if !pollUntil(c.Limits.Offsets, poll, func() bool { return h.haveCaughtUp(target, present) }) && !h.hasReached(target, h.offset()) {
		return h.abort("%s did not catch up in time", target)
	}
	// Asked again: one that has just started may have become eligible meanwhile, and may lack what the target has.
	if !isReady(c.askSentinel(executor)) {
		return h.abort("the Sentinel of %s reports another state", executor)
	}
	answer := c.failOver(executor)
	logf("handover", "the Sentinel of %s was asked to fail over to %s: %s", executor, target, answer)
	if strings.HasPrefix(answer, "NOGOODSLAVE") {
		return h.abort("%s", answer)
	}
	// Without an answer it may do it all the same. If it is not over by then, the pause goes on, and ends with it or by
	// itself. Whom it promotes may take writes then: nobody else becomes eligible.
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
	// One that was tried before may be gone; if not, its own watch makes it eligible.
	askAll(without(h.candidates, append(h.tried, chosen)...), func(host string) bool { return h.restorePriority(host, chosen) })
	// Clients that hold on here find the new primary before this one goes.
	pollUntil(sentinelWait, poll, func() bool {
		named := c.askSentinel(executor).Recorded
		return named != "" && named != h.source
	})
	return nil
}

// withdraw keeps a replica from being promoted. It returns the host of one that is silent: clients are not to wait for that one.
func (h *Handover) withdraw(host string) string {
	if h.cluster.redis(host).setPriority(notEligible) {
		return ""
	}
	return host
}

func (h *Handover) isSteady(s Sentinel) bool { return s.isSteady(h.source) && s.Epoch == h.epoch }

// waitForSentinel returns whether a Sentinel comes to see something. One whose pod goes too is not waited for to the end: each
// question may take a second then, and there may be another.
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

// pauseWrites has the source take no write from now on. Before the pause ends, Sentinel would not have noticed.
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

// offset returns how much has been written; 0: the source is no primary or gives no answer.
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

// haveCaughtUp returns whether the target has all, and so have the other replicas: one may become eligible in the last
// moment, when it has just come into sync. A target of before may be gone: the pause would end over its silence.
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

// newPrimary returns whom that Sentinel has made primary, or the source if it has given up; empty while that is open. It is the
// target, unless another became eligible in the last moment.
func (h *Handover) newPrimary(executor string) string {
	// Held anew in every turn, however slow the machine is.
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
	// The Sentinel of the source may be faster.
	return h.node.info("replication")["master_host"]
}

// restorePriority lets a replica be promoted again once it follows the new primary, which may be the next to die. Sentinel's order to
// follow may cut the answer off, so it is told again.
func (h *Handover) restorePriority(host, primary string) bool {
	node := h.cluster.redis(host)
	return pollUntil(h.cluster.Limits.Sync, poll, func() bool {
		info := node.info("default")
		return info.follows(primary) && info.isAOFComplete(h.cluster.Persistence) && node.setPriority(eligible)
	})
}
