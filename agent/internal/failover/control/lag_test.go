package control

import (
	"testing"
	"time"

	"pod-agent/internal/config"
)

func TestReplicaFarBehindIsNotEligible(t *testing.T) {
	u := healthyUnit(t, b)
	own, primary := &u.Redis.Stream, &u.others.Redis[0].Stream
	primary.Offset, u.now = maxLagBytes, u.now.Add(time.Minute)
	u.expect()
	primary.Offset, u.now = maxLagBytes+1, u.now.Add(time.Minute)
	u.expect(SetPriority)

	u.Redis.Priority = config.NotEligible
	u.expect()
	own.Offset, primary.Offset = primary.Offset, primary.Offset+maxLagBytes+1
	u.expect()
	own.Offset = primary.Offset - 1000
	u.expect(SetPriority)
}
