package control

import (
	"testing"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
)

const externalHost = "192.0.2.1"

func TestExternalReplicaDoesNotStandInForAUnit(t *testing.T) {
	fences := []Kind{SetGuard, CloseReplicaLinks}
	situations{
		"the unit is in sync": {unchanged, nil},
		"it syncs":            {func(u *unit) { u.Redis.Replicas[0].Online = false }, fences},
		"it lags":             {func(u *unit) { u.Redis.Replicas[0].LagSeconds = 3 }, fences},
	}.check(t, a, func(u *unit) {
		u.Redis.Replicas[1].Host = externalHost
		u.expect(NotifyCharm)
	})
}

func TestUnitLeavesAnExternalPrimary(t *testing.T) {
	situations{
		"the primary is fenced first": {unchanged, []Kind{SetGuard}},
		"then it takes its role back": {func(u *unit) { u.Redis.Guard = config.StartGuard }, []Kind{UndoReplicaOf}},
		"not during a failover":       {func(u *unit) { inFailover(&u.others.Sentinels[2]) }, nil},
		"not without a majority":      {func(u *unit) { u.others.Sentinels = []topology.Sentinel{reports(a, externalHost)} }, nil},
		"another unit is the primary": {func(u *unit) { u.sentinelsName(b) }, []Kind{StepDown}},
		"Sentinel has promoted it":    {func(u *unit) { u.sentinelsName(externalHost) }, []Kind{RequestFailover}},
	}.check(t, a, func(u *unit) { u.Redis = healthyRedis(a, externalHost) })
}
