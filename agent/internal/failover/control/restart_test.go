package control

import (
	"testing"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
)

func TestRestartWaitsWhileTheUnitMayBePromoted(t *testing.T) {
	situations{
		"no sign of that": {unchanged, []Kind{StartReplica}},
		"the primary yields, and a Sentinel is silent": {func(u *unit) {
			u.others.Redis[0].Guard, u.others.Sentinels = config.FailoverGuard, u.others.Sentinels[:2]
		}, nil},
		"it is empty, and Sentinel still sees it eligible": {func(u *unit) {
			u.Volume.Data = topology.NoData
			u.sentinelsName(b, withReplica(a, config.Eligible))
		}, nil},
		"only a departing Sentinel contradicts its promotion": {func(u *unit) {
			u.others.Sentinels = append(u.others.Sentinels[:2], reports(c, a, epoch(1)), reports(d, b, epoch(1)))
		}, nil},
	}.check(t, b, func(u *unit) { u.exit(false) })
}

func TestDataIsGivenUpOnlyIfASyncCanReplaceIt(t *testing.T) {
	situations{
		"damaged":                {func(u *unit) { u.Volume.Data = topology.Damaged }, []Kind{Quarantine}},
		"damaged, no primary":    {func(u *unit) { u.Volume.Data, u.Upstream = topology.Damaged, Upstream{} }, nil},
		"too new, no primary":    {func(u *unit) { u.Volume.Data, u.Upstream = topology.Incompatible, Upstream{} }, []Kind{ReportUnreadable}},
		"the primary is too new": {func(u *unit) { u.Upstream.IsUnreadable = true }, []Kind{ReportUnreadable}},
	}.check(t, b, func(u *unit) { u.exit(false) })
}

func TestPermitToStartEmptyDoesNotOutlastAStart(t *testing.T) {
	u := healthyUnit(t, a)
	u.Volume.MayStartEmpty = true
	u.expect(DiscardPermit)
}

func TestSentinelDropsItsPromotionOnlyIfTheOldPrimaryResumes(t *testing.T) {
	for name, test := range map[string]struct {
		change func(u *unit, old *topology.Redis)
		drops  bool
	}{
		"it accepts writes":      {func(*unit, *topology.Redis) {}, true},
		"it is demoted":          {func(_ *unit, old *topology.Redis) { *old = healthyRedis(b, a) }, false},
		"it is fenced":           {func(_ *unit, old *topology.Redis) { old.Guard = config.StartGuard }, false},
		"the promotion is known": {func(u *unit, _ *topology.Redis) { u.sentinelsName(a, epoch(1)) }, false},
		"a later failover":       {func(u *unit, _ *topology.Redis) { u.sentinelsName(b, epoch(2)) }, false},
	} {
		u := healthyUnit(t, b)
		u.others.Redis = append(u.others.Redis, healthyRedis(a, a))
		test.change(u, &u.others.Redis[0])
		if _, drops := AbandonedPromotion(u.Cluster, 1, &u.others); drops != test.drops {
			t.Errorf("%s: %t", name, drops)
		}
	}
}
