package service

import (
	"reflect"
	"sync"

	"pod-agent/internal/juju/notify"
)

// Status is the state of the Services, for the charm.
type Status struct {
	Report
	External *ExternalReport `json:"external,omitempty"`
	// HasExternal is true if a charm-created external Service exists, although the charm has not asked this agent for one.
	HasExternal bool `json:"hasExternal,omitempty"`
}

// reportFile joins the reports of the loops for internal and external Services.
type reportFile struct {
	lock    sync.Mutex
	content Status
	write   func(Status)
}

func (f *reportFile) setPrimary(report Report) {
	f.lock.Lock()
	defer f.lock.Unlock()
	f.content.Report = report
	f.write(f.content)
}

// setExternal updates the external part of the report and notifies the charm of a change. nil removes that part.
func (f *reportFile) setExternal(report *ExternalReport) {
	f.lock.Lock()
	defer f.lock.Unlock()
	if reflect.DeepEqual(report, f.content.External) {
		return
	}
	f.content.External = report
	f.write(f.content)
	if report != nil {
		notify.Charm(notify.Now)
	}
}

// setHasExternal updates HasExternal and notifies the charm when it becomes true.
func (f *reportFile) setHasExternal(hasExternal bool) {
	f.lock.Lock()
	defer f.lock.Unlock()
	if hasExternal == f.content.HasExternal {
		return
	}
	f.content.HasExternal = hasExternal
	f.write(f.content)
	if hasExternal {
		notify.Charm(notify.Now)
	}
}
