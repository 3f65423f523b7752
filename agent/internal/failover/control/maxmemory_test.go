package control

import (
	"testing"
	"time"
)

// nearMaxMemory returns a primary that uses 90% of its maxmemory.
func nearMaxMemory(t *testing.T) *unit {
	u := healthyUnit(t, a)
	u.Redis.MaxMemory, u.Redis.UsedMemory = 100*mib, 90*mib
	return u
}

func TestRefusalsAtMaxMemoryAreReportedOnceUntilTheyCease(t *testing.T) {
	u := nearMaxMemory(t)
	u.expect()
	u.Redis.OOMErrors++
	u.expect(ReportMemoryFull)
	u.Redis.OOMErrors, u.now = u.Redis.OOMErrors+1, u.now.Add(oomHold-time.Second)
	u.expect()
	u.Redis.OOMErrors, u.now = 0, u.now.Add(oomHold/2) // CONFIG RESETSTAT
	u.expect()
	u.now = u.now.Add(oomHold / 2)
	u.expect(ReportMemoryFree)
	u.expect()
}

func TestFreedMemoryEndsTheReportAtOnce(t *testing.T) {
	u := nearMaxMemory(t)
	u.Redis.OOMErrors++
	u.expect(ReportMemoryFull)
	u.Redis.UsedMemory--
	u.expect(ReportMemoryFree)
	u.Redis.UsedMemory++
	u.expect()
	u.Redis.OOMErrors++
	u.expect(ReportMemoryFull)
}

func TestRefusalFarBelowMaxMemoryIsNotReported(t *testing.T) {
	u := nearMaxMemory(t)
	u.Redis.OOMErrors, u.Redis.UsedMemory = 1, 50*mib
	u.expect()
}
