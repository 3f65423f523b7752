package standby

import (
	"cmp"
	"context"
	"log/slog"
	"strings"
	"sync"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/formats/rdb"
	"pod-agent/internal/juju/notify"
	"pod-agent/internal/redis/replication"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
)

const (
	// pollInterval is the shortest time between polls of the source: just under the interval of an idle control loop.
	pollInterval = 900 * time.Millisecond
	// Interval between test writes to the former source after a promotion. These writes detect a source that is writable again.
	// The interval is longer than pollInterval because each rejected write shows up in the source's error statistics.
	formerInterval = 3 * time.Second
	// Timeout for the trial full sync that the agent starts in order to read the source's RDB version.
	sampleTimeout = 2 * time.Minute
)

// Controller monitors the source, reports its state, and relays its stream to the local Redis. The zero value is ready to use.
type Controller struct {
	failures   errlog.Log
	polled     config.Source
	polledAt   time.Time
	lag        lagMeter
	former     writeWatch
	sampledKey string // cache key for sampleErr, the result of the last trial sync; made of source ID and server version
	sampleErr  error
	tail       replication.Tail

	lock          sync.Mutex // guards the fields below, which the relay also uses
	report        Report
	lineage       topology.Lineage // how far the standby has replicated the source; reset when lineageEpoch changes
	lineageEpoch  config.StandbyEpoch
	failedCommand string // first failed replicated command in the local Redis log
	isListening   bool
	current       *link
	linkErr       error     // why the last link failed before the sync completed
	wasted        int       // consecutive full syncs that Redis did not load
	notBefore     time.Time // earliest time for the next connection to the source
}

// Load reads the saved state from the volume. Call it before Poll.
func (f *Controller) Load() {
	report, err := ReadReport()
	errlog.Warn(err, "source: its saved state cannot be read")
	f.setReport(report)
	f.withLineage(report.StandbyEpoch, func(lineage *topology.Lineage) {
		lineage.ReplID, lineage.SeenOffset = report.Known.ReplID, report.Known.SeenOffset
	})
	f.invalidateReport()
}

// Poll checks the source and publishes a report, unless it has just done so. It may take minutes, and must not run concurrently
// with itself.
func (f *Controller) Poll(ctx context.Context, c *config.Cluster) {
	if c.Source == nil {
		f.polled = config.Source{}
		f.dropLinkIf(func(*link) bool { return true })
		f.invalidateReport()
		return
	}
	interval := pollInterval
	if c.Source.IsFormer {
		interval = formerInterval
	}
	if c.Source.ID != f.polled.ID || c.Source.StandbyEpoch != f.polled.StandbyEpoch || time.Since(f.polledAt) >= interval {
		f.polled, f.polledAt = *c.Source, time.Now()
		f.publish(f.observe(ctx, c))
	}
}

// Admits reports whether the local Redis may start to replicate from the source.
func (f *Controller) Admits(source *config.Source) bool {
	f.lock.Lock()
	defer f.lock.Unlock()
	return f.isListening && f.report.ID == source.ID && f.report.StandbyEpoch == source.StandbyEpoch && f.report.Problem == ""
}

// HasDiverged reports whether the latest check found that the source may lack writes that this standby has.
func (f *Controller) HasDiverged(source *config.Source) bool {
	report := f.lastReport()
	return report.ID == source.ID && report.StandbyEpoch == source.StandbyEpoch && report.IsDiverged
}

// ReadLog scans the local Redis's output for failed replicated commands, which Redis names only in its log.
func (f *Controller) ReadLog(output string) {
	if !strings.Contains(output, "== CRITICAL ==") {
		return
	}
	f.lock.Lock()
	defer f.lock.Unlock()
	f.failedCommand = cmp.Or(f.failedCommand, rdb.FailedCommand(output))
}

// withLineage calls use with the standby's replication progress, while holding f.lock. If epoch has changed since the last call,
// it first resets the progress and the recorded errors. The epoch changes when the application becomes a standby or is promoted.
func (f *Controller) withLineage(epoch config.StandbyEpoch, use func(*topology.Lineage)) {
	f.lock.Lock()
	defer f.lock.Unlock()
	if epoch != f.lineageEpoch {
		f.lineage, f.lineageEpoch, f.failedCommand = topology.Lineage{}, epoch, ""
		f.linkErr, f.wasted, f.notBefore = nil, 0, time.Time{}
	}
	use(&f.lineage)
}

func (f *Controller) lastReport() Report {
	f.lock.Lock()
	defer f.lock.Unlock()
	return f.report
}

func (f *Controller) setReport(report Report) {
	f.lock.Lock()
	defer f.lock.Unlock()
	f.report = report
}

// invalidateReport marks the report as outdated by clearing its ID. The other fields are kept.
func (f *Controller) invalidateReport() {
	if report := f.lastReport(); report.ID != "" {
		report.ID = ""
		f.setReport(report)
		files.WriteReportDurably(config.SourceReport, report)
	}
}

// publish writes the report, and notifies the charm if the change may affect a status.
func (f *Controller) publish(report Report) {
	before := f.lastReport()
	f.setReport(report)
	if report == before {
		return
	}
	// The report changes with every poll, and a slow volume would delay the next one. So times and offsets alone are not synced.
	if report.Failure != "" || report.StandbyEpoch != before.StandbyEpoch || report.Known.ReplID != before.Known.ReplID {
		files.WriteReportDurably(config.SourceReport, report)
	} else {
		files.WriteReport(config.SourceReport, report)
	}
	if report.Link != before.Link && report.StandbyEpoch != 0 {
		slog.Info("source: the link is "+string(report.Link), "term", report.StandbyEpoch)
	}
	if report.Failure != "" && before.Failure == "" {
		slog.Error("source: a replicated command has failed, so the data differs from that of the source", "cause", report.Failure)
	}
	if report.AcceptsWrites && !before.AcceptsWrites {
		slog.Error("source: it accepts writes, although this application was promoted")
	}
	hasChanged := report.ID != before.ID || report.StandbyEpoch != before.StandbyEpoch || report.Link != before.Link || before.InSync == 0 && report.InSync != 0
	hasChanged = hasChanged || report.Failure != before.Failure || report.Warning != before.Warning || report.AcceptsWrites != before.AcceptsWrites
	if hasChanged || stablePrefix(report.Problem) != stablePrefix(before.Problem) {
		notify.Charm(notify.Now)
	}
}

// stablePrefix returns the start of an error message, without the numbers and causes that vary between polls.
func stablePrefix(problem string) string { return problem[:min(len(problem), 12)] }
