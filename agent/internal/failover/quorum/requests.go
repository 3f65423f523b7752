package quorum

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/position"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/poll"
)

// Agents exchange RESP requests on config.QuorumPort, using Redis's TLS settings and the charm's password.

type verb string

const (
	verbVote      verb = "VOTE"
	verbPromise   verb = "PROMISE"
	verbJoin      verb = "JOIN"
	verbVolunteer verb = "VOLUNTEER"
	verbForce     verb = "FORCE"
)

// request holds the arguments of all request types.
type request struct {
	Activation string
	Generation Generation
	Process    string
	Floor      int64
}

// Multiplier of Limits.ReplyTimeout for requests that save election state to the volume, which may be slow.
const storeTimeoutFactor = 5

// call sends a request to the agent of a host.
func call(ctx context.Context, c *config.Cluster, host string, action verb, r request) (Response, error) {
	r.Activation = c.FailoverQuorum
	payload, err := json.Marshal(r)
	if err != nil {
		return Response{}, err
	}
	relaxed := *c
	if action != verbVote {
		relaxed.Limits.ReplyTimeout *= storeTimeoutFactor
	}
	text, err := node.Ask[string](ctx, node.AgentAt(&relaxed, host), node.Command{string(action), string(payload)})
	if err != nil {
		return Response{}, fmt.Errorf("%s to the agent of %s: %w", action, config.ShortName(host), errors.Unwrap(err))
	}
	var response Response
	if err := json.Unmarshal([]byte(text), &response); err != nil {
		return Response{}, fmt.Errorf("%s to the agent of %s: %w", action, config.ShortName(host), err)
	} else if response.Vote.Host != host {
		// A lost pod's address may have been reassigned to another pod.
		return Response{}, fmt.Errorf("%s answers in place of %s", response.Vote.Host, host)
	}
	return response, nil
}

// responses holds one Response per unit that replied.
type responses []Response

func (all responses) votes() (votes Votes) {
	for _, each := range all {
		votes = append(votes, each.Vote)
	}
	return votes.WithComparedFiles()
}

// ready returns the responses of the units whose Redis is running and has loaded its data.
func (all responses) ready() responses {
	return slices.DeleteFunc(slices.Clone(all), func(each Response) bool { return !each.IsReady })
}

// gather queries all hosts concurrently and returns as soon as isEnough is satisfied. The remaining requests continue in the
// background.
func gather(known responses, hosts []string, failures *errlog.Log, call func(host string) (Response, error), isEnough func(responses) bool) responses {
	incoming := make(chan *Response, len(hosts))
	for _, host := range hosts {
		poll.Go(func() {
			response, err := call(host)
			failures.Record(err, "quorum: a unit did not vote", "unit", config.ShortName(host))
			if err == nil {
				incoming <- &response
			} else {
				incoming <- nil
			}
		})
	}
	for range hosts {
		if isEnough != nil && isEnough(known) {
			break
		}
		if response := poll.Receive(incoming); response != nil {
			known = append(known, *response)
		}
	}
	return known
}

func (u *Unit) handle(ctx context.Context, c *config.Cluster, action, payload string) ([]byte, error) {
	if action == position.Verb {
		return u.Position.Answer(ctx, c, u.IsClosed())
	}
	var r request
	if err := json.Unmarshal([]byte(payload), &r); err != nil {
		return nil, err
	} else if r.Activation != c.FailoverQuorum {
		return nil, errors.New("the option does not apply on this unit yet")
	}
	response, err := Response{}, fmt.Errorf("no such request: %.20q", action)
	switch verb(action) {
	case verbVote:
		response, err = u.vote(ctx, c)
	case verbPromise:
		response, err = u.promise(ctx, c, r.Generation)
	case verbJoin:
		response, err = u.join(ctx, c, r.Generation, r.Process, r.Floor)
	case verbVolunteer:
		response, err = u.volunteer(ctx, c, r.Generation.Primary)
	case verbForce:
		response, err = u.force(ctx, c, r.Generation.Number, r.Generation.Primary)
	}
	if err != nil {
		return nil, err
	}
	return json.Marshal(response)
}
