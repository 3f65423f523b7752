package supervisor

import (
	"context"
	"time"

	"pod-agent/internal/backups/backup"
	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
	"pod-agent/internal/failover/quorum"
	"pod-agent/internal/pod/volume"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/files"
)

// localWait is how long a tick waits for the local Sentinel, the election state and the free space. A slow volume blocks each.
const localWait = 50 * time.Millisecond

type peersReply struct {
	survey   *topology.Survey
	upstream control.Upstream
}

// observe takes the snapshot for one tick. It reads the local Redis last, so that the other replies are not newer.
//
// It waits for other pods only while the local Redis is down or stalled, when nothing can be decided without them.
func (l *loop) observe(ctx context.Context) *control.Snapshot {
	c, peers := l.cluster, l.peers.take()
	s := &control.Snapshot{
		Cluster:  c,
		Process:  l.process,
		Peers:    peers.survey,
		Upstream: peers.upstream,
		Primary:  l.primary.take(),
		Standby:  l.observeSource(ctx, c),
		Quorum:   l.observeQuorum(ctx),
		Volume:   l.observeVolume(),
	}
	s.Process.IsFailoverRefused, s.Process.IsStopping = l.IsRefused.Load(), l.isStopping.Load()
	if l.redis == nil {
		l.observeBeforeStart(ctx, s)
		return s
	}
	s.Sentinel = l.observeSentinel(ctx, c)
	compression, err := config.RedisSetting(config.CompressionSetting)
	l.failures.Record(err, "watch: the settings of Redis cannot be read")
	s.Process.IsCompressionSet = compression != ""

	own := node.LocalRedis(c)
	l.askedAt = time.Now()
	if s.Redis, err = own.Observe(ctx); s.Redis.Reply != topology.Refused { // Redis is not listening yet, or has exited.
		l.failures.Record(err, "watch: Redis does not answer")
	}
	switch r := &s.Redis; {
	case r.Reply == topology.Stalled:
		s.Peers = l.survey(ctx, c)
	case r.IsRestoring(c):
		s.Restore, err = observeRestore(ctx, c, r)
		l.failures.Record(err, "restore: its state cannot be read")
	}
	return s
}

func (l *loop) observeBeforeStart(ctx context.Context, s *control.Snapshot) {
	c := s.Cluster
	s.Peers, s.Upstream = l.survey(ctx, c), control.Upstream{}
	host, _ := topology.MajorityPrimary(c.Peers, s.Peers.Sentinels)
	if l.voter.Position.Examine(l.volume.DamagedBytes()); host == c.Host || l.volume.Data() == topology.Damaged {
		s.Volume.Comparison = l.voter.Position.Compare(ctx, c, s.Peers)
		s.Peers = l.renew(ctx, c, s.Peers)
	}
	hasChanged := l.repairVolume(s.Volume.Comparison)
	s.Volume.Data, s.Volume.AOFBytes, s.Volume.WrittenAt = l.volume.Data(), volume.AOFSize(), volume.LastWrite()
	s.Volume.IsLarge, s.Volume.HasEmptyAOF = s.Volume.AOFBytes > c.Limits.LargeBytes, l.volume.HasEmptyAOF()
	if primary := s.Peers.RedisAt(host); primary.Reply == topology.Replied {
		s.Upstream.AcceptsReplicas = acceptsReplicas(ctx, c, primary)
		l.upstreamFormat, s.Upstream.IsUnreadable = l.checkFormat(ctx, primary)
		s.Peers = l.renew(ctx, c, s.Peers)
	}
	if named, isNamed := topology.MajorityPrimary(c.Peers, s.Peers.Sentinels); isNamed && named != host || hasChanged {
		s.Peers = nil // Upstream describes the former primary, or Comparison the former file.
	}
}

func (l *loop) observeVolume() control.Volume {
	if space, isReady := l.space.await(localWait, l.replied, l.measureSpace); isReady {
		l.lastSpace = space
	}
	measured := l.dump.take()
	return control.Volume{
		MayStartEmpty:        files.Exists(config.EmptyPrimaryPermit),
		StandbyEpoch:         l.storedEpoch,
		ErrorAt:              *l.writeErrorAt.Load(),
		MeasuredBytes:        max(0, measured),
		HasFailedMeasurement: measured < 0,
		Space:                l.lastSpace,
	}
}

func (l *loop) measureSpace() control.Space {
	size, free, err := files.Space(config.DataDir)
	l.failures.Record(err, "volume: it cannot be measured")
	return control.Space{
		SizeBytes:            size,
		FreeBytes:            free,
		HasReserve:           l.reserve.Exists(),
		FileBytes:            volume.AOFSize(),
		BaseBytes:            files.Size(volume.AOFBase()),
		RewrittenBytes:       volume.RewrittenBytes(),
		HasAOF:               volume.HasAOF(),
		SupersededSnapshotAt: volume.SupersededSnapshotTime(),
	}
}

func (l *loop) observeSentinel(ctx context.Context, c *config.Cluster) topology.Sentinel {
	if state, isReady := l.sentinel.await(localWait, l.replied, func() topology.Sentinel {
		state, err := node.LocalSentinel(c).Observe(ctx)
		l.failures.Record(err, "watch: a Sentinel does not answer", "sentinel", c.Host)
		return state
	}); isReady {
		l.lastSentinel = state
	}
	return l.lastSentinel
}

func (l *loop) observeQuorum(ctx context.Context) control.Quorum {
	state, _ := l.election.await(localWait, nil, func() control.Quorum { return l.voter.Observe(ctx) })
	state.IsClosed, state.IsWaiting = l.voter.IsClosed(), l.voter.IsWaiting()
	return state
}

func (l *loop) observeSource(ctx context.Context, c *config.Cluster) control.Standby {
	if l.source.take(); l.source.result == nil {
		l.source.start(nil, func() struct{} {
			l.standby.Poll(ctx, c)
			return struct{}{}
		})
	}
	if c.Source == nil {
		return control.Standby{}
	}
	return control.Standby{IsAdmitted: l.standby.Admits(c.Source), HasDiverged: l.standby.HasDiverged(c.Source)}
}

func observeRestore(ctx context.Context, c *config.Cluster, r *topology.Redis) (found control.Restore, err error) {
	if !r.Loading {
		found.HasOldData, err = backup.HasOldData(ctx, c)
		found.HasDroppedOldData = err == nil && !found.HasOldData
	} else if r.LoadingMemory > 0 {
		found.FitsUncompressed, err = fitsUncompressed(int64(r.LoadingMemory))
	}
	return found, err
}

// fitsUncompressed reports whether the volume has room for an uncompressed AOF of dataBytes. The new AOF must fit in the free
// space now. The volume's capacity must also be three times dataBytes, because Redis lets an AOF double in size and then writes
// a replacement beside it.
func fitsUncompressed(dataBytes int64) (bool, error) {
	const reserve = 64 << 20
	_, free, err := files.Space(config.DataDir)
	if err != nil || free < dataBytes+reserve {
		return false, err
	}
	room, err := volume.Capacity()
	return err == nil && room >= 3*dataBytes, err
}

// queryOtherPods starts the queries that a decision has asked for. Their replies trigger a tick.
func (l *loop) queryOtherPods(ctx context.Context, s *control.Snapshot, d control.Decision) {
	c, primary := s.Cluster, s.Redis.PrimaryHost
	if d.NeedsPeers && l.peers.isDue(d.Memory.ChangedAt) {
		l.peers.start(l.replied, func() (reply peersReply) {
			if reply.survey = l.survey(ctx, c); d.Memory.IsEmpty {
				reply.upstream.AcceptsReplicas = acceptsReplicas(ctx, c, reply.survey.RedisAt(primary))
				reply.survey = l.renew(ctx, c, reply.survey)
			}
			return reply
		})
	}
	if d.NeedsPrimary && l.primary.isDue(d.Memory.ChangedAt) {
		l.primary.start(l.replied, func() *topology.Survey { return node.Survey(ctx, c, []string{primary}, nil, &l.failures) })
	}
}

func (l *loop) survey(ctx context.Context, c *config.Cluster) *topology.Survey {
	hosts := c.PeersAndLeaving()
	return node.Survey(ctx, c, config.Without(hosts, c.Host), hosts, &l.failures)
}

// renew repeats a survey whose replies have aged while the agent waited for another request.
func (l *loop) renew(ctx context.Context, c *config.Cluster, s *topology.Survey) *topology.Survey {
	if time.Since(s.Ended) > c.Limits.ReplyTimeout/4 {
		return l.survey(ctx, c)
	}
	return s
}

func acceptsReplicas(ctx context.Context, c *config.Cluster, primary *topology.Redis) bool {
	return primary.IsPrimary() && quorum.AcceptsReplicas(ctx, c, primary.Host)
}
