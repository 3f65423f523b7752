package service

import (
	"cmp"
	"context"
	"slices"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/formats/segment"
	"pod-agent/internal/k8s/hostsync"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/poll"
)

// Stage says how far a pod's Redis has come since it last lacked the data. Each agent publishes it as a label of its own pod.
// Readiness cannot say this: Kubernetes marks a new pod ready before its first hook has started Redis.
type Stage string

const (
	noData Stage = "no-data" // Redis is down, starting, loading or in a full sync
	synced Stage = "synced"  // Redis answers reads, but could not take over yet
	// Joined means that Redis has been able to take over. It stays so while the replica is ineligible or has no link, as in a
	// handover. Otherwise the disruption budget would stop protecting a pod just when its data is needed.
	Joined Stage = "joined"
)

// stages is in ascending order.
var stages = []Stage{noData, synced, Joined}

// advance returns the stage that follows a finding. Only a lack of data lowers it. An empty finding changes nothing.
func (s Stage) advance(found Stage) Stage {
	if found == noData || slices.Index(stages, found) >= slices.Index(stages, s) {
		return found
	}
	return s
}

// orNoData returns the stage to publish, which is noData while nothing is known.
func (s Stage) orNoData() Stage { return cmp.Or(s, noData) }

// sample is one observation of the local servers.
type sample struct {
	info            topology.Info // zero if Redis does not answer
	isRefused       bool          // nothing listens on the port of Redis
	hasRestarted    bool          // since the last sample with an answer
	mayTakeOver     bool          // in a handover
	sentinelPrimary string        // the primary that Sentinel monitors
	isNameStale     bool          // the cluster DNS does not return this pod's address yet
	syncedFor       time.Duration
}

// stage returns the stage that a sample proves, or "" if it proves none, as with a stalled Redis or a replica without a link.
func (s sample) stage(isArchived bool) Stage {
	switch state := s.info.SyncState(); {
	case s.isRefused || s.hasRestarted || state == topology.Loading || state == topology.Syncing:
		return noData
	case state != topology.HasData:
		return ""
	case s.info.IsPrimary():
		return Joined
	case !s.mayTakeOver || s.sentinelPrimary != s.info.PrimaryHost:
		return synced
	case s.isNameStale:
		// Clients of Sentinel resolve the pod's name, and could not follow a handover to it.
		return synced
	case isArchived && s.syncedFor < segment.UploadLag:
		// A full sync empties the backlog. Until it reaches back to the last upload, a new archiver could not continue from here.
		return synced
	}
	return Joined
}

// watchStage sends the stage of the local Redis whenever it changes. It has its own loop, so that a stalled Redis cannot delay
// the routing after a failover.
func watchStage(ctx context.Context, c *config.Cluster, changes chan<- Stage) {
	var stage Stage
	var runID string
	var syncedAt time.Time
	startedAt := time.Now()
	for ; ctx.Err() == nil; time.Sleep(poll.Aligned(checkInterval)) {
		c = c.Reload()
		// The control loop logs why Redis or Sentinel does not answer.
		info, err := node.LocalRedis(c).Info(ctx, node.General, node.Persistence, node.Replication)
		seen := sample{info: info, isRefused: node.IsConnRefused(err)}
		if err == nil {
			seen.hasRestarted, runID = runID != "" && runID != info.RunID, info.RunID
		}
		if stage == synced {
			seen.syncedFor = time.Since(syncedAt)
		} else {
			syncedAt = time.Now()
		}
		if stage != Joined && info.Link == topology.LinkUp {
			sentinel, _ := node.LocalSentinel(c).State(ctx)
			redis, _ := node.LocalRedis(c).Observe(ctx)
			seen.sentinelPrimary, seen.mayTakeOver = sentinel.Recorded, redis.MayBeHandedOverTo(c)
			seen.isNameStale = hostsync.IsOwnNameStale(c.Host, time.Since(startedAt))
		}
		if next := stage.advance(seen.stage(c.ContinuousBackup)); next != stage {
			stage = next
			changes <- stage
		}
	}
}
