package supervisor

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/quorum"
	"pod-agent/internal/failover/topology"
	"pod-agent/internal/juju/notify"
	"pod-agent/internal/pod/volume"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/redis/rdb"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
	"pod-agent/internal/util/poll"
)

// startup holds the state used to find the primary and configure Redis before launching it. Logs call this a "guarded start".
type startup struct {
	cluster     *config.Cluster
	volume      volume.Volume
	voter       *quorum.Unit
	crashed     *process            // previous Redis process, if it exited before it was ready
	isSlow      bool                // the previous Redis process was slow to load its data
	yieldReason string              // why a failover is better than restarting as the primary; empty if it is not
	waitReason  string              // last logged reason for waiting
	unreadable  UnreadableReport    // last report to the charm about an unsupported RDB format
	epoch       config.StandbyEpoch // standby epoch to start Redis with
	failures    errlog.Log
}

// role is the configuration with which Redis starts.
type role struct {
	settings  []string
	isFenced  bool // start as a primary that refuses writes until a majority of Sentinels has reached it
	skipsLoad bool // start as an empty replica, without loading the data on the volume
}

// waitForRole polls the Sentinels until this node has a role. isReady is false if a stop signal arrives first.
func (s *startup) waitForRole(ctx context.Context, stopped <-chan struct{}) (r role, isReady bool) {
	s.examineVolume()
	var downSince, lastRequest time.Time
	for {
		// The charm may change the peers during the wait.
		s.cluster = s.cluster.Reload()
		s.volume.Server = rdb.Server(s.cluster.Server)
		s.failures.Record(s.repair(), "guarded start: the append-only file cannot be repaired")
		if s.volume.DatabasesChanged() || s.volume.ModulesChanged() {
			s.volume.ClearDamage()
		}
		sentinels, sentinelErrs := node.SurveySentinels(ctx, s.cluster, s.cluster.PeersAndLeaving())
		facts := topology.Facts{
			Cluster:       s.cluster,
			Sentinels:     sentinels,
			Data:          s.volume.Data(),
			MayStartEmpty: files.Exists(config.EmptyPrimaryPermit),
			ShouldYield:   s.yieldReason != "",
		}
		if !topology.AnyReportsDown(sentinels, s.cluster.Host) {
			downSince = time.Time{}
		} else if downSince.IsZero() {
			downSince = time.Now()
		}
		if !downSince.IsZero() {
			facts.DownFor = time.Since(downSince)
		}
		if !lastRequest.IsZero() {
			facts.SinceRequest = time.Since(lastRequest)
		}
		decision := topology.Decide(facts)
		switch decision.Action {
		case topology.ToReplicate:
			if r, isReady := s.asReplica(ctx, decision.Hosts[0]); isReady {
				return r, true
			}
		case topology.ToBePrimary, topology.ToBeFencedPrimary:
			if r, isReady := s.asPrimary(decision); isReady {
				return r, true
			}
		case topology.ToRequestFailover:
			lastRequest = time.Now()
			if !s.requestReplacement(ctx, decision.Hosts) {
				s.yieldReason = ""
			}
		case topology.ToReportUnreadable:
			s.reportUnreadable(ownVolume, s.volume.Incompatible)
		case topology.ToWait:
			s.logWait(decision.Reason)
			for _, host := range s.cluster.PeersAndLeaving() {
				s.failures.Record(sentinelErrs[host], "sentinel: no answer to a Redis that waits for its role", "sentinel", host)
			}
		}
		select {
		case <-stopped:
			return role{}, false
		case <-time.After(poll.Long):
		}
	}
}

// repair truncates a damaged AOF if the operator has permitted that.
//
// It first deletes the election state that this unit saved for the failover-quorum option. That state tells other units which
// writes this unit has, and would be wrong if the truncation drops some of those writes.
func (s *startup) repair() error {
	if s.volume.Data() == topology.Damaged && files.Exists(config.RepairPermit) {
		if err := s.voter.Forget(); err != nil {
			return err
		}
	}
	return s.volume.Repair()
}

// examineVolume checks whether this server can read the data on the volume. It also sets yieldReason if a failover to a replica
// would be better than restarting this node as the primary.
func (s *startup) examineVolume() {
	s.volume.Server = rdb.Server(s.cluster.Server)
	s.volume.DetectIncompatible()
	if s.isLarge() {
		s.yieldReason = "which has a large dataset to load and sync"
	} else if s.cluster.ContinuousBackup {
		// Continuous backup needs the replication ID and offset to resume. A primary loses both when it restarts from its AOF.
		s.yieldReason = "whose restart would leave a gap in continuous backup"
	}
	if s.crashed != nil && !s.volume.IsIncompatible() {
		s.yieldReason = "whose Redis exited before it was ready"
		if s.volume.RecordDamage(s.crashed.lines()) {
			notify.Charm(notify.Now)
		}
	}
}

func (s *startup) logWait(reason string) {
	if reason != s.waitReason {
		slog.Info("guarded start: waiting: " + reason)
		s.waitReason = reason
	}
}

// isLarge reports whether the AOF is expected to load slowly.
func (s *startup) isLarge() bool { return s.isSlow || volume.AOFSize() > s.cluster.Limits.LargeBytes }

// asReplica configures Redis to start as a replica of host.
//
// Redis skips the local AOF and starts empty if the AOF is large or has just failed to load. It does so only if the primary has
// the data. Skipping the AOF causes no extra sync: an AOF stores no replication offset, so a full sync is needed either way. The
// old AOF stays on the volume until the synced data has been persisted.
func (s *startup) asReplica(ctx context.Context, host string) (r role, isReady bool) {
	primary := node.RedisAt(s.cluster, host)
	if other, canRead := s.canReplicate(ctx, primary); !canRead {
		if s.volume.IsIncompatible() {
			s.reportUnreadable(ownVolume, s.volume.Incompatible)
		} else {
			s.reportUnreadable(host, other)
		}
		return role{}, false
	}
	if data := s.volume.Data(); data == topology.Damaged || data == topology.Incompatible {
		if !acceptsReplicas(ctx, s.cluster, primary) {
			if data == topology.Incompatible {
				s.reportUnreadable(ownVolume, s.volume.Incompatible)
			}
			s.logWait("Redis cannot load the data of this node, and the primary does not answer as a primary")
			return role{}, false
		}
		err := s.volume.Quarantine(host)
		s.failures.Record(err, "guarded start: the data cannot be set aside")
		if err != nil {
			return role{}, false
		}
	}
	r.settings = []string{
		fmt.Sprintf("replicaof %s %d", host, s.cluster.RedisPort),
		fmt.Sprintf("replica-priority %d", config.NotEligible),
	}
	message := "guarded start: replica"
	if (s.isLarge() || s.crashed != nil) && acceptsReplicas(ctx, s.cluster, primary) && primary.HasData(ctx) {
		message += ", by full sync without loading local data"
		files.Discard(config.Snapshot)
		r.skipsLoad = true
		r.settings = append(r.settings, "appendonly no", "replica-serve-stale-data no")
	}
	if isReady = s.configure(r); isReady {
		slog.Info(message, "primary", host)
	}
	return r, isReady
}

// acceptsReplicas reports whether the given server is a primary and allows replicas to sync. It returns false on errors.
func acceptsReplicas(ctx context.Context, c *config.Cluster, primary node.Redis) bool {
	return primary.IsPrimary(ctx) && quorum.AcceptsReplicas(ctx, c, primary.Host)
}

// canReplicate returns the primary's RDB format and whether the local server can read that format. With an unreadable format, a
// replica would drop its in-memory data and retry the full sync forever, making the primary fork each time. If the format cannot
// be determined, canRead is true, so that the start is not delayed.
func (s *startup) canReplicate(ctx context.Context, primary node.Redis) (other rdb.Origin, canRead bool) {
	info, err := primary.Info(ctx, node.General)
	if err != nil || s.volume.Server.HasVersion(info.Server) {
		return rdb.Origin{}, true
	}
	payload, err := primary.DumpFunctions(ctx)
	if err != nil {
		return rdb.Origin{}, true
	}
	format, err := rdb.FormatOfPayload(payload)
	if err != nil {
		return rdb.Origin{}, true
	}
	return rdb.Origin{Format: format, Server: info.Server}, s.volume.Server.CanRead(format)
}

func (s *startup) asPrimary(decision topology.Decision) (r role, isReady bool) {
	r.settings = []string{fmt.Sprintf("replica-priority %d", config.Eligible)}
	if r.isFenced = decision.Action == topology.ToBeFencedPrimary; r.isFenced {
		r.settings = append(r.settings, fmt.Sprintf("%s %d", config.GuardSetting, config.StartGuard))
	}
	if isReady = s.configure(r); isReady {
		slog.Info("guarded start: primary, " + decision.Reason)
		files.Discard(config.EmptyPrimaryPermit)
	}
	return r, isReady
}

// configure writes the configuration for a role and reports whether that succeeded. Errors are logged.
func (s *startup) configure(r role) bool {
	err := s.writeConf(r)
	s.failures.Record(err, "guarded start: Redis cannot be configured")
	files.Discard(config.UnreadableReport)
	s.unreadable = UnreadableReport{}
	return err == nil
}

// writeConf writes the file that Redis starts with: the charm's redis.conf plus the settings for role r.
//
// If the volume has only an RDB snapshot, appendonly starts off, because Redis would otherwise ignore the snapshot. ensureAOF
// turns appendonly on later. If the volume has an AOF, Redis loads it even if the persistence option is now off.
func (s *startup) writeConf(r role) error {
	text, err := os.ReadFile(config.RedisBase)
	if err != nil {
		return err
	}
	lines := append([]string{string(text)}, replicationBuffers()...)
	switch s.volume.Data() {
	case topology.Snapshot:
		lines = append(lines, "appendonly no")
	case topology.AOF:
		lines = append(lines, "appendonly yes")
	case topology.NoData:
		if !s.cluster.Persists() {
			if err := volume.MarkOutdated(); err != nil {
				return err
			}
		}
	}
	fence, err := s.voter.Prepare(s.volume.Data() == topology.AOF, r.skipsLoad)
	if err != nil {
		return err
	}
	lines = slices.Concat(lines, r.settings, fence)
	if s.epoch = max(s.epoch, initialEpoch(s.cluster)); s.epoch > 0 {
		for pair := range slices.Chunk(s.cluster.StandbyEpochSettings(s.epoch), 2) {
			lines = append(lines, fmt.Sprintf("%v %v", pair...))
		}
	}
	return files.WriteAtomic(config.RedisConf, strings.Join(lines, "\n")+"\n")
}

// requestReplacement requests a failover away from this node. It tries the Sentinel on each host until one accepts.
func (s *startup) requestReplacement(ctx context.Context, hosts []string) (isAccepted bool) {
	reason := s.yieldReason
	if reason == "" {
		reason = fmt.Sprintf("which has no data that it can load (%s)", s.volume.Data())
	}
	for _, host := range hosts {
		if requestFailover(ctx, s.cluster, host, "guarded start: the Sentinels name this node, "+reason, &s.failures) {
			return true
		}
	}
	return false
}

// UnreadableReport reports an unsupported RDB format to the charm.
type UnreadableReport struct {
	Source string `json:"source"` // where the unreadable data is: ownVolume, or the primary's host
	Format string `json:"format"`
	Theirs string `json:"theirs"` // the server that wrote the data
	Own    string `json:"own"`    // version of the Redis server in this pod
}

const ownVolume = "volume"

// reportUnreadable tells the charm that the local server cannot read an RDB format. source says where the data is: ownVolume, or
// the primary's host. An unchanged report is not sent again.
func (s *startup) reportUnreadable(source string, other rdb.Origin) {
	own, err := s.volume.Server.Version()
	s.failures.Record(err, "guarded start: the version of the server is not known")
	report := UnreadableReport{source, other.Format, other.Server, own}
	if report == s.unreadable {
		return
	}
	s.unreadable = report
	files.WriteReport(config.UnreadableReport, report)
	slog.Error("guarded start: this server cannot read the data", "server", own, "source", source, "origin", other)
	notify.Charm(notify.Now)
}
