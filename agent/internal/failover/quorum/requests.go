package quorum

import (
	"bufio"
	"context"
	"crypto/subtle"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/redis/resp"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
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

const (
	maxWords       = 8
	maxWordBytes   = 64 << 10
	maxConnections = 64

	// Multiplier of Limits.ReplyTimeout for requests that save election state to the volume, which may be slow.
	storeTimeoutFactor = 5
)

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
	replies, err := node.AgentAt(&relaxed, host).Query(ctx, node.Command{string(action), string(payload)})
	if err != nil {
		return Response{}, fmt.Errorf("%s to the agent of %s: %w", action, config.ShortName(host), errors.Unwrap(err))
	}
	var response Response
	text, _ := replies[0].(string)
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
	return votes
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
		go func() {
			response, err := call(host)
			failures.Record(err, "quorum: a unit did not vote", "unit", config.ShortName(host))
			if err == nil {
				incoming <- &response
			} else {
				incoming <- nil
			}
		}()
	}
	for range hosts {
		if isEnough != nil && isEnough(known) {
			break
		}
		if response := <-incoming; response != nil {
			known = append(known, *response)
		}
	}
	return known
}

// listen opens the quorum port and serves requests in the background until the listener is closed.
func (u *Unit) listen(ctx context.Context, c *config.Cluster) (net.Listener, error) {
	// Like Redis, listen on all addresses unless the host is an IP address.
	port, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.ParseIP(c.Host), Port: config.QuorumPort})
	if err != nil {
		return nil, err
	}
	go func() {
		var failures errlog.Log
		slots := make(chan struct{}, maxConnections)
		for {
			slots <- struct{}{}
			connection, err := port.Accept()
			if errors.Is(err, net.ErrClosed) {
				return
			}
			failures.Record(err, "quorum: a connection cannot be accepted")
			go func() {
				defer func() { <-slots }()
				if err == nil {
					defer files.CloseQuietly(connection)
					failures.Record(u.serve(ctx, c.Reload(), connection), "quorum: a request cannot be answered")
				}
			}()
		}
	}()
	return port, nil
}

// serve handles one connection to the quorum port. Any pod can reach the port, so malformed requests and dropped connections are
// not returned as errors.
func (u *Unit) serve(ctx context.Context, c *config.Cluster, connection net.Conn) error {
	extendDeadline := func() error {
		return connection.SetDeadline(time.Now().Add(storeTimeoutFactor * c.Limits.ReplyTimeout))
	}
	if err := extendDeadline(); err != nil {
		return err
	}
	if served := c.Metrics.Certificate; served.Cert != "" {
		settings, err := node.ServerTLS(c, served.Cert, served.Key)
		if err != nil {
			return err
		}
		connection = tls.Server(connection, settings)
	}
	commands, isAuthenticated := bufio.NewReader(connection), false
	for {
		words, readErr := resp.ReadWords(commands, maxWords, maxWordBytes)
		reply := "-NOAUTH only the pod agents use this port"
		switch {
		case readErr != nil:
		case len(words) == 3 && strings.EqualFold(words[0], "AUTH"):
			if isAuthenticated = isCharmPassword(ctx, c, words[2]); isAuthenticated {
				reply = "+OK"
			}
		case len(words) == 2 && isAuthenticated:
			// Keep a connection in use open, unless the password or the certificate has changed since it was accepted.
			current := c.Reload()
			if current.Password == c.Password && current.Metrics.Certificate == c.Metrics.Certificate {
				if err := extendDeadline(); err != nil {
					return err
				}
			}
			if text, err := u.handle(ctx, current, verb(words[0]), words[1]); err != nil {
				reply = "-ERR " + strings.Join(strings.Fields(err.Error()), " ")
			} else {
				reply = "+" + string(text)
			}
		}
		if _, err := io.WriteString(connection, reply+"\r\n"); err != nil || readErr != nil {
			return nil
		}
	}
}

// isCharmPassword reports whether password is valid for the charm's Redis user. It accepts the configured password, and any
// password that the local Redis accepts. The second check is needed because units learn a rotated password at different times.
func isCharmPassword(ctx context.Context, c *config.Cluster, password string) bool {
	return subtle.ConstantTimeCompare([]byte(password), []byte(c.Password)) == 1 || node.LocalRedis(c).AcceptsPassword(ctx, password)
}

func (u *Unit) handle(ctx context.Context, c *config.Cluster, action verb, payload string) ([]byte, error) {
	var r request
	if err := json.Unmarshal([]byte(payload), &r); err != nil {
		return nil, err
	} else if r.Activation != c.FailoverQuorum {
		return nil, errors.New("the option does not apply on this unit yet")
	}
	response, err := Response{}, fmt.Errorf("no such request: %.20q", action)
	switch action {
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
