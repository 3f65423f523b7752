package node

import (
	"context"
	"errors"

	"pod-agent/internal/config"
	"pod-agent/internal/util/errlog"
)

// Failover is a request to fail over that no Sentinel has refused. Only the state of the servers shows its outcome.
type Failover struct {
	Sentinel string // the host that was asked last
	Doubt    error  // a lost reply or INPROG; nil if that Sentinel has accepted
}

// Answer returns the Sentinel's reply, or the reason for its loss.
func (f Failover) Answer() string {
	if f.Doubt == nil {
		return "OK"
	}
	return errlog.RootCause(f.Doubt).Error()
}

// RequestFailover sends SENTINEL FAILOVER to the Sentinels on hosts in turn, until one does not refuse. The caller has made sure
// that each would promote the right replica.
//
// An error means that all have refused, so the caller may try again or undo its preparations. A lost reply or INPROG is no
// error: that Sentinel may be failing over, and a second failover beside it could promote a second replica. The caller then waits
// for the outcome, as it does after OK.
func RequestFailover(ctx context.Context, c *config.Cluster, hosts ...string) (Failover, error) {
	if len(hosts) == 0 {
		return Failover{}, errors.New("no Sentinel can be asked to fail over")
	}
	var refusals error
	for _, host := range hosts {
		s := SentinelAt(c, host)
		err := s.expectOK(ctx, s.command("FAILOVER"))
		if isRefused := IsConnRefused(err) || IsErrorReply(err) && !HasErrorCode(err, "INPROG"); !isRefused {
			return Failover{host, err}, nil
		}
		refusals = errlog.Join(refusals, err)
	}
	return Failover{}, refusals
}
