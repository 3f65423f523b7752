package follow

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"regexp"
	"sync"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failure"
	"pod-agent/internal/files"
	"pod-agent/internal/node"
	"pod-agent/internal/topology"
	"pod-agent/internal/wake"
)

const (
	// How often the source is asked, and how often cluster.json is read while there is none.
	lookInterval, idleInterval = time.Second, 250 * time.Millisecond
	// For the source to begin the copy that shows its format.
	sampleLimit = 2 * time.Minute
)

// Follower looks at the source, reports how it is, and relays its data when the local Redis asks for them. The zero value is ready.
type Follower struct {
	failures  failure.Log
	lag       lagMeter
	isSampled string // the source and server whose replication was checked with a lasting result
	sampleErr error

	lock      sync.Mutex // for the rest, which the relay shares
	report    Report
	listens   bool
	current   *link
	linkErr   error     // why the last link has ended before Redis had the data
	wasted    int       // full copies in a row that Redis has not loaded
	notBefore time.Time // the next link
}

// Run never returns.
func (f *Follower) Run(ctx context.Context, c *config.Cluster) {
	report, err := ReadReport()
	failure.Warn(err, "source: what was known of it is lost")
	f.setReport(report)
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
		for began := time.Now(); time.Since(began) < lookInterval && isSameOrder(c.Source, c.Reload().Source); {
			time.Sleep(idleInterval)
		}
	}
}

func isSameOrder(a, b *config.Source) bool { return b != nil && a.ID == b.ID && a.Term == b.Term }

// Admits returns whether the local Redis may begin to follow the source.
func (f *Follower) Admits(source *config.Source) bool {
	f.lock.Lock()
	defer f.lock.Unlock()
	return f.listens && f.report.ID == source.ID && f.report.Term == source.Term && f.report.Problem == ""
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
	isNews := report.ID != before.ID || report.Term != before.Term || report.Link != before.Link
	if isNews || gist(report.Problem) != gist(before.Problem) {
		wake.Charm(wake.Now)
	}
}

// gist is the beginning of a problem, without the figures and causes that may change with each look.
func gist(problem string) string { return problem[:min(len(problem), 12)] }

// look returns a new report.
func (f *Follower) look(ctx context.Context, c *config.Cluster) Report {
	report := Report{ID: c.Source.ID, Term: c.Source.Term, Link: LinkDown}
	if before := f.lastReport(); before.Term == report.Term {
		report.Known, report.InSync = before.Known, before.InSync
	}
	var err error
	if c.Source.Term == 0 {
		err = f.check(ctx, c, &report)
	} else {
		err = cmp.Or(f.listen(ctx, c), f.measure(ctx, c, &report))
	}
	if errors.As(err, new(*node.RequestError)) {
		// A Redis of this application does not answer, which watch logs. So there is no verdict on the source.
		report.ID = ""
		return report
	}
	if err != nil {
		report.Problem = quotedArguments.ReplaceAllString(err.Error(), "")
		report.MayPass, report.IsEmptied = errors.As(err, new(passingError)), errors.Is(err, topology.ErrEmptied)
		err = errors.New(report.Problem)
	}
	f.failures.Note(err, "source: it cannot be followed")
	return report
}

// The reply to an unknown command repeats its arguments, which may be a password.
var quotedArguments = regexp.MustCompile(", with args beginning with:( *['`].*['`])?")

// check is look for a source that is not followed yet.
func (f *Follower) check(ctx context.Context, c *config.Cluster, report *Report) error {
	f.dropLinkIf(func(*link) bool { return true })
	source, err := findSource(ctx, c.Source)
	if err != nil {
		return err
	}
	report.RunID = source.info.RunID
	if err := cmp.Or(checkIsOther(ctx, c, source.info), checkFit(ctx, c, source.info)); err != nil {
		return err
	}
	if subject := c.Source.ID + source.info.Server; f.isSampled != subject {
		sender, err := chooseSender(ctx, source)
		if err != nil {
			return err
		}
		ctx, cancel := context.WithTimeout(ctx, sampleLimit)
		defer cancel()
		if f.sampleErr = checkReplication(ctx, c, sender); f.sampleErr == nil || errors.Is(f.sampleErr, errFormat) {
			f.isSampled = subject
		}
	}
	return f.sampleErr
}

// measure is look for a source that is followed.
func (f *Follower) measure(ctx context.Context, c *config.Cluster, report *Report) error {
	asked := time.Now()
	source, err := findSource(ctx, c.Source)
	f.dropLinkIf(func(l *link) bool { return l.isOutdated(c.Source, source, err) })
	primary, primaryErr := ownPrimary(ctx, c)
	report.Link = linkOf(primary)
	if err != nil {
		return err
	}
	report.RunID = source.info.RunID
	if primaryErr != nil || primary.Loading {
		// That is no problem of the source, and watch logs it. What was refused stays so, until the keys can be compared.
		if report.Known.IsEmptied && source.info.RunID != c.Source.Confirmed {
			return topology.ErrEmptied
		}
		return nil
	}
	if report.Link == LinkUp && primary.Stream.History == source.info.Stream.History {
		report.Known = topology.Lineage{History: source.info.Stream.History, RunID: source.info.RunID}
		report.LagBytes = max(0, source.info.Offset-primary.Offset)
		if inSync, isReached := f.lag.note(sample{source.info.Offset, asked}, primary.Offset); isReached {
			report.InSync = inSync.Unix()
		}
		return nil
	}
	f.lag = lagMeter{}
	if report.Link != LinkDown {
		return nil
	}
	err = admit(ctx, c, source.info, primary, report.Known)
	report.Known.IsEmptied = report.Known.IsEmptied || errors.Is(err, topology.ErrEmptied)
	if !primary.FollowsSource {
		return err
	}
	return cmp.Or(err, f.lastLinkErr())
}

// admit returns an error unless the data of a source may replace those of the primary.
func admit(ctx context.Context, c *config.Cluster, source, primary topology.Info, known topology.Lineage) error {
	if source.Continues(primary.Stream.History) {
		return nil
	}
	if err := topology.CheckLineage(source, primary, known, c.Source.Confirmed); err != nil {
		return err
	}
	return cmp.Or(checkIsOther(ctx, c, source), checkFit(ctx, c, source))
}

// ownPrimary returns what the primary of this application says: the local Redis, or the one from which that replicates.
func ownPrimary(ctx context.Context, c *config.Cluster) (topology.Info, error) {
	info, err := node.LocalRedis(c).Info(ctx, node.DefaultSections)
	if err != nil || info.IsPrimary() {
		return info, err
	}
	return node.RedisAt(c, info.PrimaryHost).Info(ctx, node.DefaultSections)
}
