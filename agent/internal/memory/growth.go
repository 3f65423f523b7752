package memory

import "time"

// Volume is what the control loop has decided about the volume.
type Volume struct {
	StopsGrowth      bool
	RefusesAllGrowth bool // even just after a large delete, because writes are not stored
	AllowsRewrites   bool // there is room for those that Redis starts by itself
}

func (s *State) isStoppingGrowth() bool { return s.Stopped > 0 || s.formerPolicy != "" }

// stopGrowth keeps maxmemory below the data of a primary, even as that shrinks, since every new write would lengthen the AOF.
//
// So would evictions. The policy is therefore noeviction before maxmemory falls, and until it has risen again.
func (d *Decision) stopGrowth(o *Observation, now time.Time) {
	switch r := o.Redis; {
	case !o.Volume.StopsGrowth || o.IsManual || !r.IsMaster():
		if d.Stopped, d.stoppedData = 0, 0; r.MayEvict {
			d.formerPolicy = ""
		}
		d.Policy = d.formerPolicy
	case r.MayEvict:
		d.formerPolicy, d.Policy = r.Policy, "noeviction"
	case o.Volume.RefusesAllGrowth:
		d.Stopped = 1
	default:
		// The gap below the data is what an operator evicts by turning eviction on, so it is narrow. It widens while deletes could
		// cross it between two checks. Redis logs each change.
		data := r.UsedMemory - r.UncountedMemory - r.ClientMemory
		deleted := d.stoppedData - data - max(0, r.ClientMemory-d.stoppedClients) // Redis counts a new buffer as a client's only later.
		wanted := d.gap.follow(max(data/64, min(8*deleted, data/2)), now)
		if gap := data - d.Stopped; d.Stopped == 0 || gap < wanted/2 || gap > 2*wanted {
			d.Stopped = max(1, data-wanted)
		}
		d.stoppedData, d.stoppedClients = data, r.ClientMemory
	}
}
