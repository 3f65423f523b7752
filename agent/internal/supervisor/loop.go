package supervisor

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
	"pod-agent/internal/failover/quorum"
	"pod-agent/internal/failover/standby"
	"pod-agent/internal/formats/rdb"
	"pod-agent/internal/memory"
	"pod-agent/internal/pod/status"
	"pod-agent/internal/pod/volume"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/poll"
)

// loop is the control loop of the local Redis: observe, decide, apply. Package control makes all decisions.
type loop struct {
	Applier
	cluster *config.Cluster
	memory  control.Memory
	voter   quorum.Elector
	standby standby.Controller

	redis         *process        // nil until Redis has a role
	memoryWatcher *memory.Watcher // of the latest Redis process
	process       control.Process
	isStopping    atomic.Bool // becomes control.Process.IsStopping
	notifiesCharm bool        // when Redis becomes ready
	startFailure  string      // why the agent cannot start Redis, as last reported
	askedAt       time.Time   // when the local Redis was last queried
	revision      int         // of the limits, as last logged

	volume         volume.Volume
	failedLoads    int            // exits in a row while Redis was loading the volume
	hasWholeTail   bool           // the AOF is known to end with a complete command
	reserve        volume.Reserve // used only within the query of the space
	storedEpoch    config.StandbyEpoch
	writeErrorAt   atomic.Pointer[time.Time] // when Redis last logged a failed write
	upstreamFormat rdb.Origin                // of the primary's data, if the local server cannot read it
	unreadable     status.Unreadable         // as last reported

	// Queries that may be slow run in the background.
	peers        query[peersReply]
	primary      query[*topology.Survey]
	sentinel     query[topology.Sentinel]
	election     query[control.Quorum]
	source       query[struct{}]
	space        query[control.Space]
	dump         query[int64] // its size, or -1 if it has failed
	lastSentinel topology.Sentinel
	lastSpace    control.Space

	// A reply of another pod or a log line of Redis starts the next tick early. Redis logs each change of role or replication.
	replied, logged poll.Signal
	loggedAt        time.Time

	newHistory poll.Signal // to maintainAOF
}

// tick runs the loop once, and returns the longest time until the next tick.
func (l *loop) tick(ctx context.Context) time.Duration {
	l.cluster = l.cluster.Reload()
	if limits := l.cluster.Limits; limits.Revision > l.revision {
		l.revision = limits.Revision
		slog.Info("watch: new limits apply", "revision", l.revision)
	}
	if l.memory.HasServed && l.cluster.Limits.CheckInterval == 0 {
		return poll.Long
	}

	snapshot := l.observe(ctx)
	decision := control.Decide(snapshot, l.memory, time.Now())
	l.ApplyAll(ctx, snapshot, decision.Actions)

	l.remember(decision.Memory, snapshot.Redis.IsMaster())
	l.memoryWatcher.FollowVolume(memory.Volume{
		StopsGrowth: l.memory.StopsGrowth(), RefusesAllGrowth: l.memory.RefusesAllGrowth(), AllowsRewrites: l.memory.AllowsAutoRewrites(),
	})
	l.PublishCandidacy(ctx, snapshot)
	if l.HasNewHistory(snapshot) {
		l.newHistory.Send()
	}
	l.queryOtherPods(ctx, snapshot, decision)
	return decision.Pause
}

// remember keeps the memory for the next tick, and reports a change of the reasons to refuse writes.
func (l *loop) remember(memory control.Memory, isMaster bool) {
	before, reasons := l.memory.Reasons, memory.Reasons
	l.memory = memory
	switch {
	case reasons == before:
		return
	case reasons == control.HandingOver:
		slog.Info("fence: this primary pauses writes", "reasons", reasons.String())
	case reasons != 0:
		slog.Warn("fence: this primary refuses writes", "reasons", reasons.String())
	case isMaster:
		slog.Info("fence: this primary accepts writes")
	}
	status.OfRedis.Update(func(s *status.Redis) { s.Fence = uint(reasons) })
}

// sleep waits for the next tick.
func (l *loop) sleep(pause time.Duration) {
	if pause >= time.Second {
		pause = poll.Aligned(pause)
	}
	select {
	case <-time.After(pause):
	case <-l.redis.exited:
	case <-l.replied:
	case <-l.logged:
		// Limit the rate, because a script or a module can make Redis log without pause.
		time.Sleep(minInterval - time.Since(l.loggedAt))
		l.loggedAt = time.Now()
	}
}

// readLog receives the output of Redis.
func (l *loop) readLog(output string) {
	l.standby.ReadLog(output)
	l.memoryWatcher.ReadLog(output)
	if volume.ShowsWriteError(output) {
		l.writeErrorAt.Store(new(time.Now()))
	}
	l.logged.Send()
}
