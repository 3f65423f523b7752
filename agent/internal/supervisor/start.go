package supervisor

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"

	"pod-agent/internal/backups/archiver"
	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
	"pod-agent/internal/formats/rdb"
	"pod-agent/internal/juju/notify"
	"pod-agent/internal/memory"
	"pod-agent/internal/monitoring/clientlog"
	"pod-agent/internal/pod/status"
	"pod-agent/internal/pod/volume"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/redis/preflight"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
	"pod-agent/internal/util/poll"
)

// examineVolume checks whether this server can load the data on the volume. crashed is the previous Redis process, if it exited
// before it had loaded that data.
func (l *loop) examineVolume(crashed *process) (err error) {
	if err := volume.RemoveStaleFiles(); err != nil {
		return err
	}
	if err := volume.ExposeLostManifest(); err != nil {
		return fmt.Errorf("the append-only file has no manifest: %w", err)
	}
	l.voter.Position.Examine(0)
	l.hasWholeTail, err = volume.CutTornTail(l.voter.Position.Synced())
	errlog.Warn(err, "guarded start: the incomplete end of the append-only file cannot be cut off")
	l.storedEpoch, err = volume.StandbyEpoch()
	errlog.Warn(err, "term: it cannot be read from the volume")
	l.volume = volume.Volume{Server: rdb.Server(l.cluster.Server)}
	l.volume.DetectIncompatible()
	if l.detectDamage(crashed) {
		notify.Charm(notify.Now)
	}
	l.voter.Position.Examine(l.volume.DamagedBytes())
	return nil
}

// listCommands returns the commands of a temporary Redis with the given loadmodule lines.
func listCommands(modules string) ([]string, error) {
	dir, err := os.MkdirTemp("", "commands")
	if err != nil {
		return nil, err
	}
	defer files.Discard(dir)
	found, err := preflight.ListCommands(context.Background(), dir, preflight.StartRequest{Lines: []string{modules}})
	return found.Commands, err
}

// repairVolume removes damaged data if the operator has permitted that and no other unit has more. It forgets damage that a new
// setting may resolve.
func (l *loop) repairVolume(compared control.Comparison) (hasChanged bool) {
	l.volume.Server = rdb.Server(l.cluster.Server)
	wasDamaged := l.volume.Data() == topology.Damaged
	if l.volume.ReportBetterCopies(compared.Ahead) {
		notify.Charm(notify.Now)
	}
	if len(compared.Ahead) > 0 && files.Exists(config.RepairPermit) {
		slog.Warn("guarded start: the file is not repaired, since another unit has more", "units", config.ShortNames(compared.Ahead))
		files.Discard(config.RepairPermit)
	}
	var err error
	isPermitted := wasDamaged && files.Exists(config.RepairPermit)
	if isPermitted {
		// The election state of failover-quorum tells other units which writes this unit has. The truncation may drop some.
		err = l.voter.Forget()
	}
	if err == nil {
		err = l.volume.Repair()
	}
	l.failures.Record(err, "guarded start: the append-only file cannot be repaired")
	if isPermitted && l.volume.Data() == topology.NoData {
		reportEnded("")
		notify.Charm(notify.Now)
	}
	if l.volume.SettingsChanged() {
		l.volume.ClearDamage()
	}
	return wasDamaged && l.volume.Data() != topology.Damaged
}

// checkFormat returns the RDB format of the primary if the local server cannot read it. A format that cannot be determined counts
// as readable, so that the start is not delayed.
func (l *loop) checkFormat(ctx context.Context, primary *topology.Redis) (_ rdb.Origin, isUnreadable bool) {
	if l.volume.Server.HasVersion(primary.Server) {
		return rdb.Origin{}, false
	}
	payload, err := node.Ask[string](ctx, node.RedisAt(l.cluster, primary.Host).Server, node.Command{"FUNCTION", "DUMP"})
	if err != nil {
		return rdb.Origin{}, false
	}
	format, err := rdb.FormatOfPayload(payload)
	return rdb.Origin{Format: format, Server: primary.Server}, err == nil && !l.volume.Server.CanRead(format)
}

// startRedis starts Redis in the role that the action names, with the loops that must not wait for a tick.
func (l *loop) startRedis(ctx context.Context, a control.Action) error {
	c := l.cluster
	l.unreadable = status.Unreadable{}
	status.OfRedis.Update(func(s *status.Redis) { s.Unreadable = l.unreadable })
	if a.Kind == control.StartEmptyReplica {
		files.Discard(config.Snapshot) // Without appendonly, Redis would load it.
	}
	if err := l.writeConf(a); err != nil {
		return err
	}
	redis, err := launch(c, l.readLog, config.LiveRedisConf)
	if err != nil {
		return err
	}
	redis.skipsVolume = a.Kind == control.StartEmptyReplica
	l.reportStartFailure("")
	if a.Host == "" {
		files.Discard(config.EmptyPrimaryPermit)
	}
	l.redis, l.process = redis, control.Process{Started: redis.started}
	go limitClients(ctx, redis, func(c *config.Cluster) node.Server { return node.LocalRedis(c).Server })
	isFull := make(poll.Signal, 1)
	go closeRefusedWriters(ctx, redis, c, isFull)
	go admit(ctx, c, "standby", waitingStandby(), isFull, redis.exited)
	go l.memoryWatcher.Run(ctx, redis.command.Process.Pid, redis.exited)
	go clientlog.Copy(ctx, node.LocalRedis(c).Server, redis.exited, &clientlog.SlowlogReader{}, &clientlog.ACLLogReader{})
	go maintainAOF(ctx, redis, &l.voter.Unit, l.newHistory)
	go archiver.PublishTime(ctx, c, redis.exited)
	return nil
}

// reportStartFailure tells the charm why Redis cannot start; an empty cause withdraws the report. The charm is notified of each
// new cause.
func (l *loop) reportStartFailure(cause string) {
	if cause == l.startFailure {
		return
	}
	reportEnded(cause)
	if l.startFailure = cause; cause == "" {
		l.notifiesCharm = true
		return
	}
	notify.Charm(notify.Soon)
}

func reportEnded(cause string) { status.OfRedis.Update(func(s *status.Redis) { s.Ended = cause }) }

// writeConf writes the file that Redis starts with: the charm's redis.conf plus the settings for its role.
//
// If the volume has only an RDB snapshot, appendonly starts off, because Redis would otherwise ignore the snapshot. If the volume
// has an AOF, Redis loads it even if the persistence option is now off.
func (l *loop) writeConf(a control.Action) error {
	c := l.cluster
	text, err := os.ReadFile(config.RedisConf)
	if err != nil {
		return err
	}
	var sizes []string
	l.memoryWatcher, sizes = memory.NewWatcher(c)
	lines := append([]string{string(text)}, sizes...)
	switch l.volume.Data() {
	case topology.Snapshot:
		lines = append(lines, "appendonly no")
	case topology.AOF:
		// Redis takes a corrupt length for an incomplete last command, and would truncate all that follows it.
		lines = append(lines, "appendonly yes", "aof-load-truncated "+yesOrNo[!l.hasWholeTail])
	case topology.NoData:
		if !c.Persists() {
			if err := volume.MarkOutdated(); err != nil {
				return err
			}
		}
	}
	login, err := l.voter.Prepare(l.volume.Data() == topology.AOF, a.Kind == control.StartEmptyReplica)
	if err != nil {
		return err
	}
	lines = slices.Concat(lines, roleSettings(c, a), candidacySettings(c, a), login)
	if a.Value > 0 {
		for pair := range slices.Chunk(c.StandbyEpochSettings(config.StandbyEpoch(a.Value)), 2) {
			lines = append(lines, fmt.Sprintf("%v %v", pair...))
		}
	}
	return files.WriteAtomic(config.LiveRedisConf, strings.Join(lines, "\n")+"\n")
}

func roleSettings(c *config.Cluster, a control.Action) []string {
	primary := []string{fmt.Sprint(config.PrioritySetting, " ", config.Eligible)}
	replica := []string{fmt.Sprint("replicaof ", a.Host, " ", c.RedisPort), fmt.Sprint(config.PrioritySetting, " ", config.NotEligible)}
	switch a.Kind {
	case control.StartPrimary:
		return primary
	case control.StartFencedPrimary:
		return append(primary, fmt.Sprint(config.GuardSetting, " ", config.StartGuard))
	case control.StartEmptyReplica:
		return slices.Concat(replica, []string{"appendonly no", config.StaleDataSetting + " no"}, socketLoadSettings())
	}
	return replica
}

// reportUnreadable tells the charm that the local server cannot read the data of the primary on host or, if host is empty, the
// data on the volume. An unchanged report is not sent again.
func (l *loop) reportUnreadable(host string) {
	other := l.upstreamFormat
	if host == "" {
		other = l.volume.Incompatible
	}
	own, err := l.volume.Server.Version()
	l.failures.Record(err, "guarded start: the version of the server is not known")
	report := status.Unreadable{Source: cmp.Or(host, "volume"), Format: other.Format, Theirs: other.Server, Own: own}
	if report == l.unreadable {
		return
	}
	l.unreadable = report
	status.OfRedis.Update(func(s *status.Redis) { s.Unreadable = report })
	slog.Error("guarded start: this server cannot read the data", "server", own, "source", report.Source, "origin", other)
	notify.Charm(notify.Now)
}
