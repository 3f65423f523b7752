package service

import (
	"reflect"
	"sync"

	"pod-agent/internal/config"
	"pod-agent/internal/juju/notify"
	"pod-agent/internal/util/files"
)

// reportFile is the one report to the charm, of which each loop has a part.
type reportFile struct {
	lock    sync.Mutex
	content struct {
		Report
		External *ExternalReport `json:"external,omitempty"`
		// A Service of the charm is open, and this agent does not keep it.
		HasExternal bool `json:"hasExternal,omitempty"`
	}
}

func (f *reportFile) setPrimary(report Report) {
	f.lock.Lock()
	defer f.lock.Unlock()
	f.content.Report = report
	files.WriteReport(config.ServiceReport, f.content)
}

// setExternal writes a report that has changed, and wakes the charm for it. With nil it removes that part.
func (f *reportFile) setExternal(report *ExternalReport) {
	f.lock.Lock()
	defer f.lock.Unlock()
	if reflect.DeepEqual(report, f.content.External) {
		return
	}
	f.content.External = report
	files.WriteReport(config.ServiceReport, f.content)
	if report != nil {
		notify.Charm(notify.Now)
	}
}

// setHasExternal writes that claim if it has changed, and wakes the charm when it becomes true.
func (f *reportFile) setHasExternal(hasExternal bool) {
	f.lock.Lock()
	defer f.lock.Unlock()
	if hasExternal == f.content.HasExternal {
		return
	}
	f.content.HasExternal = hasExternal
	files.WriteReport(config.ServiceReport, f.content)
	if hasExternal {
		notify.Charm(notify.Now)
	}
}
