package memory

// Volume is what the control loop has decided about the volume.
type Volume struct {
	StopsGrowth    bool
	AllowsRewrites bool // there is room for those that Redis starts by itself
	FreeShare      float64
}

func (s *State) isStoppingGrowth() bool { return s.Stopped > 0 || s.formerPolicy != "" }

// stopGrowth keeps maxmemory below the data of a primary, even as that shrinks, since every new write would lengthen the AOF.
//
// So would evictions. The policy is therefore noeviction before maxmemory falls, and until it has risen again.
func (d *Decision) stopGrowth(o *Observation) {
	switch r := o.Redis; {
	case !o.Volume.StopsGrowth || o.IsManual || !r.IsMaster():
		if d.Stopped = 0; r.MayEvict {
			d.formerPolicy = ""
		}
		d.Policy = d.formerPolicy
	case r.MayEvict:
		d.Stopped, d.formerPolicy, d.Policy = 0, r.Policy, "noeviction"
	default:
		// An operator who turns eviction on loses the gap, so it begins at a fifth. It widens as the volume fills further, which
		// fast deletes could otherwise allow by crossing it between two checks.
		data := r.UsedMemory - r.UncountedMemory - r.ClientMemory
		if wanted := max(1, int(float64(data)*min(0.8, 4*o.Volume.FreeShare))); d.Stopped == 0 || wanted < d.Stopped/16*15 {
			d.Stopped = wanted
		}
	}
}
