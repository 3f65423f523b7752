package standby

import (
	"cmp"
	"context"
	"log/slog"
	"strings"
	"sync"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/topology"
	"pod-agent/internal/juju/notify"
	"pod-agent/internal/redis/rdb"
	"pod-agent/internal/redis/replication"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
)

const (
	// How often the source is asked, and how often cluster.json is read while there is none.
	lookInterval, idleInterval = time.Second, 250 * time.Millisecond
	// How often a former source is asked. A probe that is refused shows in its statistics.
	formerInterval = 3 * time.Second
	// For the source to begin the copy that shows its format.
	sampleLimit = 2 * time.Minute
)

// Follower looks at the source, reports how it is, and relays its data when the local Redis asks for it. The zero value is ready.
type Follower struct {
	failures  errlog.Log
	lag       lagMeter
	former    writeWatch
	isSampled string // the source and server whose replication was checked with a lasting result
	sampleErr error
	tail      replication.Tail

	lock          sync.Mutex // for the rest, which the relay shares
	report        Report
	lineage       topology.Lineage // in lineageTerm
	lineageTerm   config.Term
	failedCommand string // the first in the log of the local Redis, for Memory.Failure
	listens       bool
	current       *link
	linkErr       error     // why the last link has ended before Redis had the data
	wasted        int       // full syncs in a row that Redis has not loaded
	notBefore     time.Time // the next link
}

// Run never returns.
func (f *Follower) Run(ctx context.Context, c *config.Cluster) {
	report, err := ReadReport()
	errlog.Warn(err, "source: its saved state cannot be read")
	f.setReport(report)
	f.withLineage(report.Term, func(lineage *topology.Lineage) {
		lineage.History, lineage.Seen = report.Known.History, report.Known.Seen
	})
	f.retract()
	for {
		c = c.Reload()
		if c.Source == nil {
			f.dropLinkIf(func(*link) bool { return true })
			f.retract()
			time.Sleep(idleInterval)
			continue
		}
		f.publish(f.look(ctx, c))
		interval := lookInterval
		if c.Source.IsFormer {
			interval = formerInterval
		}
		for began := time.Now(); time.Since(began) < interval && isSameOrder(c.Source, c.Reload().Source); {
			time.Sleep(idleInterval)
		}
	}
}

func isSameOrder(a, b *config.Source) bool { return b != nil && a.ID == b.ID && a.Term == b.Term }

// Admits returns whether the local Redis may start to replicate from the source.
func (f *Follower) Admits(source *config.Source) bool {
	f.lock.Lock()
	defer f.lock.Unlock()
	return f.listens && f.report.ID == source.ID && f.report.Term == source.Term && f.report.Problem == ""
}

// HasDiverged returns whether the source was last found to lack writes of this application.
func (f *Follower) HasDiverged(source *config.Source) bool {
	report := f.lastReport()
	return report.ID == source.ID && report.Term == source.Term && report.IsDiverged
}

// ReadLog takes output of the local Redis. Only there does Redis say which replicated command has failed.
func (f *Follower) ReadLog(output string) {
	if !strings.Contains(output, "== CRITICAL ==") {
		return
	}
	f.lock.Lock()
	defer f.lock.Unlock()
	f.failedCommand = cmp.Or(f.failedCommand, rdb.FailedCommand(output))
}

// withLineage gives access to what is known of the data in a term.
func (f *Follower) withLineage(term config.Term, use func(*topology.Lineage)) {
	f.lock.Lock()
	defer f.lock.Unlock()
	if term != f.lineageTerm {
		f.lineage, f.lineageTerm, f.failedCommand = topology.Lineage{}, term, ""
		f.linkErr, f.wasted, f.notBefore = nil, 0, time.Time{}
	}
	use(&f.lineage)
}

func (f *Follower) lastReport() Report {
	f.lock.Lock()
	defer f.lock.Unlock()
	return f.report
}

func (f *Follower) setReport(report Report) {
	f.lock.Lock()
	defer f.lock.Unlock()
	f.report = report
}

// retract marks the report as outdated. What it knows of the source stays.
func (f *Follower) retract() {
	if report := f.lastReport(); report.ID != "" {
		report.ID = ""
		f.setReport(report)
		files.WriteReport(config.SourceReport, report)
	}
}

// publish writes a report, and wakes the charm if a status may change by it.
func (f *Follower) publish(report Report) {
	before := f.lastReport()
	f.setReport(report)
	if report == before {
		return
	}
	files.WriteReport(config.SourceReport, report)
	if report.Link != before.Link && report.Term != 0 {
		slog.Info("source: the link is "+string(report.Link), "term", report.Term)
	}
	if report.Failure != "" && before.Failure == "" {
		slog.Error("source: a replicated command has failed, so the data differs from that of the source", "cause", report.Failure)
	}
	if report.AcceptsWrites && !before.AcceptsWrites {
		slog.Error("source: it accepts writes, although this application was promoted")
	}
	isNews := report.ID != before.ID || report.Term != before.Term || report.Link != before.Link || before.InSync == 0 && report.InSync != 0
	isNews = isNews || report.Failure != before.Failure || report.Warning != before.Warning || report.AcceptsWrites != before.AcceptsWrites
	if isNews || gist(report.Problem) != gist(before.Problem) {
		notify.Charm(notify.Now)
	}
}

// gist is the beginning of a problem, without the figures and causes that may change with each look.
func gist(problem string) string { return problem[:min(len(problem), 12)] }
