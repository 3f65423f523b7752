package standby

import (
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/files"
)

// Link is the state of the link from the source to the primary of this application.
type Link string

const (
	LinkDown    Link = "down"
	LinkSyncing Link = "copying" // a full sync is in progress
	LinkUp      Link = "up"
)

// Report is the standby status for the charm and the exporter. It is stored on the volume, so that SavedState survives the pod.
type Report struct {
	ID           string              `json:"id"`   // ID of the config.Source that this report describes
	StandbyEpoch config.StandbyEpoch `json:"term"` // standby epoch of the config.Source that this report describes
	Link         Link                `json:"link"`
	Problem      string              `json:"problem"`   // why replication is impossible, or empty
	IsTransient  bool                `json:"mayPass"`   // Problem may resolve without intervention
	IsDiverged   bool                `json:"isEmptied"` // the source may lack writes that this application has
	Warning      string              `json:"warning"`   // non-fatal compatibility warning
	RunID        string              `json:"runId"`     // the source's run ID
	LagBytes     int                 `json:"lagBytes"`

	// AcceptsWrites is true if the former source accepts writes after a promotion.
	AcceptsWrites bool `json:"acceptsWrites"`
	// IsAlone is true if the source appears to be a single-unit deployment. See isAlone for the criteria.
	IsAlone bool `json:"isAlone"`

	SavedState
}

// SavedState is the replication state that the agent saves because Redis loses it on restart. It is reset whenever the standby
// epoch changes, for example on promotion.
type SavedState struct {
	InSync int64 `json:"inSync"` // the standby has every write that the source accepted before this Unix time; 0 if unknown
	// Failure names a replicated command that has failed since the last full sync. If Failure is set, the standby's data differs
	// from the source's data.
	Failure string `json:"failure"`
	// Known is the last observed position of the standby in the source's replication stream; see topology.Lineage.
	Known struct {
		ReplID     string `json:"history"`
		SeenOffset int64  `json:"offset"`
	} `json:"known"`
}

// ReadReport returns the latest report, or an empty one if there is none.
func ReadReport() (Report, error) { return files.ReadJSON[Report](config.SourceReport) }

func linkOf(primary topology.Info) Link {
	switch {
	case !primary.ReplicatesSource:
		return LinkDown
	case primary.Link == topology.LinkUp:
		return LinkUp
	case primary.Syncing:
		return LinkSyncing
	}
	return LinkDown
}

// sample is the source's replication offset at a point in time.
type sample struct {
	offset int
	time   time.Time
}

// lagMeter measures a standby's replication lag in time. It keeps timestamped source offsets until the standby reaches them.
type lagMeter struct{ pending []sample }

// maxSamples limits the number of source offsets that a lagMeter keeps. At the limit, new samples are dropped, so the reported
// lag can be too high until the standby has caught up.
const maxSamples = 3600

// add queues a sample of the source's offset. It then removes the samples that the standby's offset has reached, and returns the
// time of the newest removed sample. isReached is false if no sample was removed.
func (m *lagMeter) add(source sample, standby int) (inSync time.Time, isReached bool) {
	if len(m.pending) < maxSamples {
		m.pending = append(m.pending, source)
	}
	for len(m.pending) > 0 && m.pending[0].offset <= standby {
		inSync, isReached = m.pending[0].time, true
		m.pending = m.pending[1:]
	}
	return inSync, isReached
}
