package standby

import (
	"cmp"
	"context"
	"errors"
	"regexp"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/files"
)

// observe polls the source once and returns a new report.
func (f *Controller) observe(ctx context.Context, c *config.Cluster) Report {
	before := f.lastReport()
	report := Report{ID: c.Source.ID, StandbyEpoch: c.Source.StandbyEpoch, Link: LinkDown, IsAlone: before.IsAlone}
	if before.StandbyEpoch == report.StandbyEpoch {
		report.SavedState, report.Warning = before.SavedState, before.Warning
	}
	var err error
	switch {
	case c.Source.IsFormer:
		f.dropLinkIf(func(*link) bool { return true })
		report.Warning = ""
		report.AcceptsWrites, err = f.former.acceptsWrites(ctx, c)
	case c.Source.StandbyEpoch == 0:
		err = f.check(ctx, c, &report)
	default:
		f.former = writeWatch{}
		err = cmp.Or(f.listen(ctx, c), f.measure(ctx, c, &report))
	}
	if errors.As(err, new(*node.RequestError)) {
		// The failed request went to this application's own Redis, so it says nothing about the source. Clear the ID to mark the
		// report as outdated. The agent's supervisor loop logs such failures.
		report.ID = ""
		return report
	}
	if err != nil {
		report.Problem, report.IsTransient, report.IsDiverged = withoutArguments(err), isTransient(err), errors.Is(err, topology.ErrDiverged)
		err = errors.New(report.Problem)
	}
	if c.Source.IsFormer {
		f.failures.Record(err, "source: it cannot be checked for writes")
	} else {
		f.failures.Record(err, "source: cannot replicate from it")
	}
	return report
}

// The reply to an unknown command repeats its arguments, which may be a password.
var quotedArguments = regexp.MustCompile(", with args beginning with:( *['`].*['`])?")

func withoutArguments(err error) string { return quotedArguments.ReplaceAllString(err.Error(), "") }

// describe fills in the report fields that derive from the source's INFO.
func (r *Report) describe(source remote, own topology.Info) {
	r.RunID, r.IsAlone, r.Warning = source.info.RunID, isAlone(source.info, r.IsAlone), warningAbout(source, own)
}

// check validates a source before replication starts.
func (f *Controller) check(ctx context.Context, c *config.Cluster, report *Report) error {
	f.dropLinkIf(func(*link) bool { return true })
	source, err := findSource(ctx, c.Source)
	if err != nil {
		return err
	}
	defer files.CloseQuietly(source)
	own, err := node.LocalRedis(c).Info(ctx, node.General)
	if err != nil {
		return err
	}
	report.describe(source, own)
	if err := cmp.Or(checkNotSelf(ctx, c, source.info), checkFit(ctx, c, source.info)); err != nil {
		return err
	}
	if subject := c.Source.ID + source.info.Server; f.sampledKey != subject {
		sender, err := chooseSender(ctx, source, report.IsAlone)
		if err != nil {
			return err
		}
		if f.sampleErr = checkReplication(ctx, c, source, sender); f.sampleErr == nil || errors.As(f.sampleErr, new(fullSyncError)) {
			f.sampledKey = subject
		}
	}
	return f.sampleErr
}

// measure updates the report with the link state and lag during replication.
func (f *Controller) measure(ctx context.Context, c *config.Cluster, report *Report) error {
	asked := time.Now()
	source, err := findSource(ctx, c.Source)
	if err == nil {
		defer files.CloseQuietly(source)
	}
	f.dropLinkIf(func(l *link) bool { return l.isOutdated(c.Source, source.info, err, report.IsAlone, time.Now()) })
	primary, isLocal, primaryErr := ownPrimary(ctx, c)
	report.Link = linkOf(primary)
	f.saveState(c.Source.StandbyEpoch, primary, &report.SavedState)
	if err != nil {
		return err
	} else if primaryErr != nil || primary.Loading {
		// The standby's own primary is unavailable (logged by the supervisor), so it cannot be compared with the source. If the
		// last comparison returned ErrDiverged, keep returning that error.
		if report.RunID = source.info.RunID; f.HasDiverged(c.Source) {
			return topology.ErrDiverged
		}
		return nil
	}
	report.describe(source, primary)
	if report.Link == LinkUp && primary.Stream.ReplID == source.info.Stream.ReplID && report.Failure == "" {
		report.LagBytes = max(0, source.info.Offset-primary.Offset)
		if inSync, isReached := f.lag.add(sample{source.info.Offset, asked}, primary.Offset); isReached {
			report.InSync = inSync.Unix()
		}
		return nil
	}
	f.lag = lagMeter{}
	if report.Link != LinkDown {
		return nil
	}
	err = f.admit(ctx, c, source.info, primary)
	switch {
	case !primary.ReplicatesSource:
		return err
	case !isLocal && errors.Is(err, topology.ErrDiverged):
		// Ignore ErrDiverged on a replica, where it may be a false alarm. Only the primary's pod agent knows the exact offset of
		// the last write. That agent stops the replication if the source has really diverged.
		return nil
	}
	return cmp.Or(err, f.lastLinkErr())
}

// saveState copies the primary's replication position and any failed replicated command into saved, because Redis forgets both on
// restart. primary is the zero Info if the primary was unreachable.
func (f *Controller) saveState(epoch config.StandbyEpoch, primary topology.Info, saved *SavedState) {
	f.withLineage(epoch, func(lineage *topology.Lineage) {
		lineage.Observe(primary, f.tail.Span())
		saved.Known.ReplID, saved.Known.SeenOffset = lineage.ReplID, lineage.SeenOffset
	})
	f.lock.Lock()
	defer f.lock.Unlock()
	if primary.FailedCommands > 0 {
		// f.failedCommand is read from the local Redis log, even if this unit is not the primary. A replica applies the same
		// commands as the primary, so its log shows the same failure.
		saved.Failure = cmp.Or(f.failedCommand, saved.Failure, "see the log of Redis on the primary")
	} else if linkOf(primary) == LinkUp && saved.Failure != "" {
		// After a replicated command fails, the standby's primary reconnects to the source only with a full sync. So a link that
		// is up again means that the data has been replaced, and the failure can be cleared.
		saved.Failure, f.failedCommand = "", ""
	}
}

// admit returns an error if syncing from source could lose writes that the standby's primary has. If a full sync is needed, it
// also checks that the source's data fits and that the source is not this application.
func (f *Controller) admit(ctx context.Context, c *config.Cluster, source, primary topology.Info) (err error) {
	f.withLineage(c.Source.StandbyEpoch, func(lineage *topology.Lineage) {
		err = lineage.Admit(source, primary, f.tail.Span(), c.Source.ConfirmedRunID)
	})
	if err != nil || source.Stream.CanResume(primary.Stream.ReplID, primary.Stream.Offset) {
		return err
	}
	return cmp.Or(checkNotSelf(ctx, c, source), checkFit(ctx, c, source))
}

// ownPrimary returns the INFO of this application's primary, which is either the local Redis or the local Redis's master. It
// fails if that server is no longer the primary, or if its standby epoch differs from the configured epoch.
func ownPrimary(ctx context.Context, c *config.Cluster) (_ topology.Info, isLocal bool, _ error) {
	primary := node.LocalRedis(c)
	own, err := primary.Info(ctx, node.Replication)
	if err != nil {
		return topology.Info{}, false, err
	} else if !own.IsPrimary() {
		primary = node.RedisAt(c, own.PrimaryHost)
	}
	epoch, err := primary.StandbyEpoch(ctx)
	if err != nil {
		return topology.Info{}, false, err
	}
	info, err := primary.Info(ctx, node.DefaultSections)
	if err == nil && (epoch != c.Source.StandbyEpoch || !info.IsPrimary()) {
		return topology.Info{}, false, transientf("the primary or its term is changing")
	}
	return info, own.IsPrimary(), err
}
