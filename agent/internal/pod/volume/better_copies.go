package volume

import (
	"slices"

	"pod-agent/internal/pod/status"
)

// ReportBetterCopies tells the charm which units have more than a repair of the damaged file would leave. It returns true if that
// is news.
func (v *Volume) ReportBetterCopies(hosts []string) (hasChanged bool) {
	if hasChanged = v.damage != nil && !slices.Equal(hosts, v.betterCopies); hasChanged {
		status.OfRedis.Update(func(s *status.Redis) { s.Damage.BetterCopies = hosts })
	}
	if v.betterCopies = nil; v.damage != nil {
		v.betterCopies = hosts
	}
	return hasChanged
}
