package supervisor

import (
	"context"
	"fmt"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
	"pod-agent/internal/pod/volume"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/files"
)

// Other pods need facts about this volume, as for topology.Rank. The agent keeps them in settings of the local Redis.

// candidacySettings returns the lines for redis.conf. Once Redis runs, the time of the files may no longer be that of the data:
// it truncates an incomplete last command, and writes a snapshot out as an AOF.
func candidacySettings(c *config.Cluster, a control.Action) (lines []string) {
	if a.Host == "" || !c.Persists() {
		return nil
	}
	if at := volume.LastWrite(); !at.IsZero() {
		lines = append(lines, fmt.Sprint(config.WrittenAtSetting, " ", at.UnixMilli()))
	}
	// The charm may decide on a promotion as soon as Redis has loaded, before the next tick.
	if size, free, err := files.Space(config.DataDir); err == nil && free < config.FullBelow(size) {
		lines = append(lines, config.LacksVolumeSetting+" yes")
	}
	return lines
}

var yesOrNo = map[bool]string{true: "yes", false: "no"}

// candidacy keeps these settings current.
type candidacy struct {
	request              query[struct{}]
	marking              query[error]
	wasSyncing, hadHeard bool
	// The process and the history that WrittenAtSetting describes. A link may come and go between two ticks.
	runID, replID string
}

// PublishCandidacy corrects one of these settings, in the background because the volume may be slow.
func (p *Applier) PublishCandidacy(ctx context.Context, s *control.Snapshot) {
	r, k := &s.Redis, &p.candidacy
	if r.Reply != topology.Replied {
		return
	}
	p.markSync(s)
	if k.request.take(); k.request.result != nil || r.Loading {
		return
	}
	isRenamed := r.Stream.FormerReplID == k.replID && r.Stream.FormerUntil == r.Stream.Offset // a new ID, and no new data
	if r.RunID != k.runID || r.WrittenAt.IsZero() || isRenamed {
		k.runID, k.replID = r.RunID, r.Stream.ReplID
	}
	set := func(name string, value func() any) {
		k.request.start(nil, func() struct{} {
			p.failures.Record(node.LocalRedis(s.Cluster).Set(ctx, name, value()), "watch: the state of the volume cannot be published")
			return struct{}{}
		})
	}
	isRoutineRewrite := r.IsReplica() && p.Memory.HasCompleteAOF() && !r.HasCompleteAOF()
	switch isDetached, lacks := r.IsReplica() && r.Link != topology.LinkUp, p.Memory.LacksVolume(); {
	case !r.WrittenAt.IsZero() && (!isDetached || r.Stream.ReplID != k.replID):
		set(config.WrittenAtSetting, func() any { return config.NotWritten })
	case lacks != r.LacksVolume:
		set(config.LacksVolumeSetting, func() any { return yesOrNo[lacks] })
	case p.Memory.IsShortOfRoom() != r.IsShortOfRoom:
		set(config.ShortOfRoomSetting, func() any { return yesOrNo[!r.IsShortOfRoom] })
	case isRoutineRewrite != r.IsRoutineRewrite:
		set(config.RoutineRewriteSetting, func() any { return yesOrNo[!isRoutineRewrite] })
	case isDetached && r.WrittenAt.IsZero() && !r.HasLostData() && r.AOFEnabled:
		set(config.WrittenAtSetting, func() any { return max(p.Pod.LastWrite().UnixMilli(), config.NotWritten) })
	}
}

// markSync keeps config.SyncMarker current. It is on the volume, because the pod may restart before the primary is heard.
func (p *Applier) markSync(s *control.Snapshot) {
	r, k := &s.Redis, &p.candidacy
	if k.marking.take() != nil {
		k.wasSyncing, k.hadHeard = false, false // Try again.
	}
	if k.marking.result != nil || !s.Cluster.Persists() {
		return
	}
	isSyncing, hasHeard := r.Syncing, r.IsPrimary() || r.Link == topology.LinkUp && !r.AwaitsStream(p.Memory.StandbyEpoch)
	if isSyncing && !k.wasSyncing || hasHeard && !k.hadHeard {
		k.marking.start(nil, func() error {
			err := p.Pod.MarkSync(isSyncing)
			p.failures.Record(err, "volume: the marker of a full sync cannot be changed")
			return err
		})
	}
	k.wasSyncing, k.hadHeard = isSyncing, hasHeard
}
