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
	cluster *Cluster
	source  string   // the host of the primary
	node    Node     // its Redis
	heirs   []string // the replicas that could take over
	epoch   int      // of the latest failover
	tried   []string
	silent  int // how often in a row the Sentinel that fails over gave no answer
	guard   int // of the source before
	guarded bool
}

const (
	poll = 20 * time.Millisecond
	// For what a Sentinel shows.
	shown = 3 * time.Second
	// A Sentinel without so many answers in a row is gone.
	silentLimit = 3

	pingSetting = "repl-ping-replica-period"
	// A ping to replicas counts as data, and who has got more than the next primary had when it was promoted would have to
	// copy everything.
	noPing, usualPing = 1_000_000_000, 1

	// The age of the target's INFO at which the Sentinel is asked to fail over: it asks once a second, so the next INFO comes
	// just after the promotion, which it then sees at once.
	earliest, latest = 650, 800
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
	release, err := h.node.claim(stayChannel)
	if err != nil {
		return err
	}
	defer release()
	h.findHeirs()
	if len(words) > 1 {
		h.heirs = slices.DeleteFunc(h.heirs, func(host string) bool { return host != words[1] })
	}
	if len(h.heirs) == 0 {
		return errors.New("no replica can take over now")
	}
	return h.toFirst()
}

func allowPromotion(cluster *Cluster, words []string) error {
	if !cluster.redis(words[0]).setPriority(eligible) {
		return fmt.Errorf("%s gives no answer", words[0])
	}
	return nil
}

// findHeirs notes the replicas that can take over and stay.
func (h *Handover) findHeirs() bool {
	c := h.cluster
	sentinels := c.askSentinels(c.Peers)
	h.epoch = latestEpoch(sentinels)
	others := c.others(h.source)
	able := askAll(others, func(host string) bool {
		return canTakeOver(host, c.redis(host).info("replication"), h.source, sentinels) && !c.redis(host).isStopping()
	})
	h.heirs = nil
	for i, host := range others {
		if able[i] {
			h.heirs = append(h.heirs, host)
		}
	}
	return len(h.heirs) > 0
}

// toFirst hands over to the first heir that can, since a rollout replaces that one last. The Sentinel of the last one fails
// over: it records the new primary later than the others, and clients tend to ask the first. A rollout or a drain may stop
// the pod of either as well.
func (h *Handover) toFirst() error {
	var err error
	// A Service of the operator may lead to a new pod only once Kubernetes has found it ready.
	left := without(h.heirs, askAll(h.heirs, h.ifNew)...)
	if len(left) == 0 {
		left = h.heirs
	}
	for len(left) > 0 && h.node.isPrimary() {
		target, executor := left[0], left[len(left)-1]
		if err = h.to(target, executor); err == nil {
			return nil
		}
		say("handover", "%v", err)
		// This node stays the primary, and may go: any heir that has its data may replace it.
		askAll(h.heirs, func(host string) bool { return host == target || h.readmit(host, h.source) })
		if target == executor {
			return err
		} else if h.silent > 0 {
			h.tried = append(h.tried, executor)
			left = left[:len(left)-1]
		} else {
			left = left[1:]
		}
	}
	return err
}

// ifNew returns a host whose Redis has just started.
func (h *Handover) ifNew(host string) string {
	if time.Duration(h.cluster.redis(host).info("server").number("uptime_in_seconds"))*time.Second < h.cluster.Limits.Ready {
		return host
	}
	return ""
}

// to hands over to one. An error means that it is certain that the source stays the primary.
func (h *Handover) to(target, executor string) error {
	c := h.cluster
	h.tried = append(h.tried, target)
	h.guard, h.guarded = h.node.guard(), false
	others := c.others(target, h.source)
	present := without(others, askAll(others, h.withdraw)...)
	if c.redis(target).guard() > c.MinReplicas {
		// It was to see more replicas than there are to be now.
		c.redis(target).setGuard(c.MinReplicas)
	}
	if !h.soonSees(executor, target, func(s Sentinel) bool { return s.promotesOnly(target) }) {
		return fmt.Errorf("the Sentinel of %s does not report %s as the only eligible replica", executor, target)
	}
	h.node.set(pingSetting, noPing)
	isReady := func(s Sentinel) bool { return h.isCalm(s) && s.promotesOnly(target) }
	isDue := func(s Sentinel) bool {
		known, _ := s.replica(target)
		return isReady(s) && earliest <= known.InfoAgeMS && known.InfoAgeMS <= latest
	}
	if !h.soonSees(executor, target, isDue) {
		say("handover", "no good moment for the failover; going on")
		if !isReady(c.askSentinel(executor)) {
			return h.giveUp("the Sentinel of %s is not ready", executor)
		}
	}
	h.hold()
	// Nor is any write taken if a pause ends before it is renewed, since all that is done here may be slow.
	h.guarded = h.guard >= 0
	if !h.guarded || !h.node.setGuard(startGuard) {
		return h.giveUp("the write guard cannot be set")
	}
	if !until(c.Limits.Offsets, poll, func() bool { return h.haveCaughtUp(target, present) }) && !h.hasReached(target, h.offset()) {
		return h.giveUp("%s did not catch up in time", target)
	}
	// Asked again: one that has just started may have become eligible meanwhile, and may lack what the target has.
	if !isReady(c.askSentinel(executor)) {
		return h.giveUp("the Sentinel of %s reports another state", executor)
	}
	answer := c.failOver(executor)
	say("handover", "the Sentinel of %s was asked to fail over to %s: %s", executor, target, answer)
	if strings.HasPrefix(answer, "NOGOODSLAVE") {
		return h.giveUp("%s", answer)
	}
	// Without an answer it may do it all the same. If it is not over by then, the pause goes on, and ends with it or by
	// itself. Whom it promotes may take writes then: nobody else becomes eligible.
	chosen := ""
	if !until(shown, poll, func() bool { chosen = h.chosen(executor); return chosen != "" }) {
		return nil
	}
	if chosen == h.source {
		return h.giveUp("the Sentinel of %s gave up the failover", executor)
	}
	if h.node.isPrimary() {
		h.node.demote(chosen)
	}
	if h.node.isReplica() {
		h.goOn()
	}
	// One that was tried before may be gone; if not, its own watch makes it eligible.
	askAll(without(h.heirs, append(h.tried, chosen)...), func(host string) bool { return h.readmit(host, chosen) })
	// Clients that hold on here find the new primary before this one goes.
	until(shown, poll, func() bool {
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

func (h *Handover) isCalm(s Sentinel) bool { return s.isCalm(h.source) && s.Epoch == h.epoch }

// soonSees returns whether a Sentinel comes to see something. One whose pod goes too is not waited for to the end: each
// question may take a second then, and there may be another.
func (h *Handover) soonSees(executor, target string, sees func(Sentinel) bool) bool {
	h.silent = 0
	return until(shown, poll, func() bool {
		found := h.cluster.askSentinel(executor)
		if found.Recorded == "" {
			h.silent++
			return h.silent >= silentLimit
		}
		h.silent = 0
		return sees(found)
	}) && h.silent == 0
}

// hold has the source take no write from now on. Before the pause ends, Sentinel would not have noticed.
func (h *Handover) hold() { h.node.ask(fmt.Sprintf("CLIENT PAUSE %d WRITE", h.cluster.PauseMS)) }

func (h *Handover) giveUp(format string, values ...any) error {
	h.goOn()
	return fmt.Errorf(format, values...)
}

func (h *Handover) goOn() {
	if h.guarded {
		h.node.setGuard(h.guard)
	}
	h.node.ask("CLIENT UNPAUSE", fmt.Sprintf("CONFIG SET %s %d", pingSetting, usualPing))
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
	h.hold()
	offset := h.offset()
	if !h.hasReached(target, offset) {
		return false
	}
	return !slices.Contains(askAll(without(others, h.tried...), func(host string) bool {
		return !h.cluster.redis(host).info("replication").follows(h.source) || h.hasReached(host, offset)
	}), false)
}

// chosen returns whom that Sentinel has made primary, or the source if it has given up; empty while that is open. It is the
// target, unless another became eligible in the last moment.
func (h *Handover) chosen(executor string) string {
	// Held anew in every turn, however slow the machine is.
	h.hold()
	found := h.cluster.askSentinel(executor)
	chosen := ""
	if found.Recorded != "" && !found.failsOver() {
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

// readmit lets a replica be promoted again once it follows the new primary, which may be the next to die. Sentinel's order to
// follow may cut the answer off, so it is told again.
func (h *Handover) readmit(host, primary string) bool {
	node := h.cluster.redis(host)
	return until(h.cluster.Limits.Sync, poll, func() bool {
		info := node.info("default")
		return info.follows(primary) && info.hasAllInLog(h.cluster.Persistence) && node.setPriority(eligible)
	})
}
