package node

import (
	"context"
	"syscall"
	"testing"

	"pod-agent/internal/config"
)

// closingRedis is a primary that closes the connection of one request instead of running it.
type closingRedis struct {
	Transport
	closesAt, requests int
	hasRival           bool // it does so because another client demotes it

	isReplica, isUnpaused, isIneligible bool
}

func (r *closingRedis) Query(_ context.Context, to Server, commands []Command) (replies []any, _ error) {
	if r.requests++; r.requests == r.closesAt {
		r.isReplica, r.isUnpaused = r.hasRival, r.isUnpaused && r.isReplica
		return nil, to.wrapError(commands[0], syscall.ECONNRESET)
	}
	for _, each := range commands {
		reply := "OK"
		switch each.String() {
		case "INFO replication":
			if reply = "role:master"; r.isReplica {
				reply = "role:slave\nmaster_host:new"
			}
		case "EXEC":
			r.isReplica = true
		case "CLIENT UNPAUSE":
			r.isUnpaused = true
		case "CONFIG SET replica-priority 0":
			r.isIneligible = true
		}
		replies = append(replies, reply)
	}
	return replies, nil
}

func (r *closingRedis) stepDown(ctx context.Context) error {
	defer func(before Transport) { Network = before }(Network)
	Network = r
	return LocalRedis(&config.Cluster{}).StepDown(ctx, "new")
}

func TestStepDownSurvivesConcurrentDemotionAtEachRequest(t *testing.T) {
	for request := 1; request <= 4; request++ {
		r := closingRedis{closesAt: request, hasRival: true}
		if err := r.stepDown(t.Context()); err != nil || !r.isReplica || !r.isUnpaused || !r.isIneligible {
			t.Errorf("%+v: %v", r, err)
		}
	}
}

// A promotion closes connections too.
func TestDemotionIsNotRepeatedOnPrimary(t *testing.T) {
	r := closingRedis{closesAt: 2}
	if err := r.stepDown(t.Context()); err == nil || r.isReplica {
		t.Errorf("%+v: %v", r, err)
	}
}
