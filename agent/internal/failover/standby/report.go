package standby

import (
	"encoding/json"
	"fmt"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/topology"
	"pod-agent/internal/util/files"
)

// Link is the state of the link from the source to the primary of this application.
type Link string

const (
	LinkDown    Link = "down"
	LinkCopying Link = "copying" // a full sync is in progress
	LinkUp      Link = "up"
)

// Report tells the charm and the exporter how the source is. It is on the volume, because a new pod needs Memory.
type Report struct {
	ID         string      `json:"id"`   // of the config.Source
	Term       config.Term `json:"term"` // of the config.Source
	Link       Link        `json:"link"`
	Problem    string      `json:"problem"`   // why replication from the source is impossible; empty: it is possible
	MayPass    bool        `json:"mayPass"`   // that problem may end without the operator
	IsDiverged bool        `json:"isEmptied"` // it is topology.ErrDiverged
	Warning    string      `json:"warning"`   // what may go wrong later
	RunID      string      `json:"runId"`     // of the source
	LagBytes   int         `json:"lagBytes"`

	// AcceptsWrites is for the former source of a promoted application.
	AcceptsWrites bool `json:"acceptsWrites"`
	// IsAlone says that the primary of the source has had no replica since it was last seen without a write guard.
	IsAlone bool `json:"isAlone"`

	Memory
}

// Memory is what cannot be asked for after a restart of Redis. It is valid for one term.
type Memory struct {
	InSync int64 `json:"inSync"` // the primary has all writes until then, in seconds since 1970; 0: not known
	// Failure is a replicated command that has failed since the last full sync, so that the data differs from that of the source.
	Failure string `json:"failure"`
	// Known is from topology.Lineage.
	Known struct {
		History string `json:"history"`
		Seen    int64  `json:"offset"`
	} `json:"known"`
}

// ReadReport returns the latest report; an empty one if there is none.
func ReadReport() (report Report, err error) {
	text, err := files.ReadIfExists(config.SourceReport)
	if err != nil || text == "" {
		return Report{}, err
	}
	if err := json.Unmarshal([]byte(text), &report); err != nil {
		return Report{}, fmt.Errorf("read %s: %w", config.SourceReport, err)
	}
	return report, nil
}

func linkOf(primary topology.Info) Link {
	switch {
	case !primary.FollowsSource:
		return LinkDown
	case primary.Link == topology.LinkUp:
		return LinkUp
	case primary.Syncing:
		return LinkCopying
	}
	return LinkDown
}

// sample is the offset that the source had at one time.
type sample struct {
	offset int
	time   time.Time
}

// lagMeter finds the last time until which a standby has all writes.
type lagMeter struct{ pending []sample }

// Beyond this many samples, a standby that catches up is shown as further behind than it is.
const mostSamples = 3600

// note takes a sample of the source and the standby's offset after it. isReached is false if the standby has reached no sample.
func (m *lagMeter) note(source sample, follower int) (inSync time.Time, isReached bool) {
	if len(m.pending) < mostSamples {
		m.pending = append(m.pending, source)
	}
	for len(m.pending) > 0 && m.pending[0].offset <= follower {
		inSync, isReached = m.pending[0].time, true
		m.pending = m.pending[1:]
	}
	return inSync, isReached
}
