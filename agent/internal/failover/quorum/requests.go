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
	mostWords       = 8
	mostWordBytes   = 64 << 10
	mostConnections = 64

	// Multiplier of Limits.ReplyTimeout for requests that write the record, because the volume may be slow.
	storePatience = 5
)

// ask sends a request to the agent of a host.
func ask(ctx context.Context, c *config.Cluster, host string, what verb, r request) (Answer, error) {
	r.Activation = c.FailoverQuorum
	question, err := json.Marshal(r)
	if err != nil {
		return Answer{}, err
	}
	patient := *c
	if what != verbVote {
		patient.Limits.Answer *= storePatience
	}
	replies, err := node.AgentAt(&patient, host).Ask(ctx, node.Command{string(what), string(question)})
	if err != nil {
		return Answer{}, fmt.Errorf("%s to the agent of %s: %w", what, config.ShortName(host), errors.Unwrap(err))
	}
	var answer Answer
	text, _ := replies[0].(string)
	if err := json.Unmarshal([]byte(text), &answer); err != nil {
		return Answer{}, fmt.Errorf("%s to the agent of %s: %w", what, config.ShortName(host), err)
	} else if answer.Vote.Host != host {
		// A lost pod's address may have been reassigned to another pod.
		return Answer{}, fmt.Errorf("%s answers in place of %s", answer.Vote.Host, host)
	}
	return answer, nil
}

// answers holds one Response per unit that replied.
type answers []Answer

func (all answers) votes() (votes Votes) {
	for _, each := range all {
		votes = append(votes, each.Vote)
	}
	return votes
}

// ready returns the responses of the units whose Redis is running and has loaded its data.
func (all answers) ready() answers {
	return slices.DeleteFunc(slices.Clone(all), func(each Answer) bool { return !each.IsReady })
}

// gather queries all hosts concurrently and returns as soon as isEnough is satisfied. The remaining requests continue in the
// background.
func gather(known answers, hosts []string, failures *errlog.Log, ask func(host string) (Answer, error), isEnough func(answers) bool) answers {
	incoming := make(chan *Answer, len(hosts))
	for _, host := range hosts {
		go func() {
			answer, err := ask(host)
			failures.Note(err, "quorum: a unit did not vote", "unit", config.ShortName(host))
			if err == nil {
				incoming <- &answer
			} else {
				incoming <- nil
			}
		}()
	}
	for range hosts {
		if isEnough != nil && isEnough(known) {
			break
		}
		if answer := <-incoming; answer != nil {
			known = append(known, *answer)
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
		slots := make(chan struct{}, mostConnections)
		for {
			slots <- struct{}{}
			connection, err := port.Accept()
			if errors.Is(err, net.ErrClosed) {
				return
			}
			failures.Note(err, "quorum: a connection cannot be accepted")
			go func() {
				defer func() { <-slots }()
				if err == nil {
					defer files.Release(connection)
					failures.Note(u.serve(ctx, c.Reload(), connection), "quorum: a request cannot be answered")
				}
			}()
		}
	}()
	return port, nil
}

// serve handles one connection. Any pod may connect, so client misbehaviour is not an error.
func (u *Unit) serve(ctx context.Context, c *config.Cluster, connection net.Conn) error {
	if err := connection.SetDeadline(time.Now().Add(storePatience * c.Limits.Answer)); err != nil {
		return err
	}
	if served := c.Metrics.Serves; served.Cert != "" {
		settings, err := node.ServerTLS(c, served.Cert, served.Key)
		if err != nil {
			return err
		}
		connection = tls.Server(connection, settings)
	}
	commands, isAuthenticated := bufio.NewReader(connection), false
	for {
		words, readErr := resp.ReadWords(commands, mostWords, mostWordBytes)
		reply := "-NOAUTH only the pod agents use this port"
		switch {
		case readErr != nil:
		case len(words) == 3 && strings.EqualFold(words[0], "AUTH"):
			if isAuthenticated = isCharmsPassword(ctx, c, words[2]); isAuthenticated {
				reply = "+OK"
			}
		case len(words) == 2 && isAuthenticated:
			if text, err := u.answer(ctx, c, verb(words[0]), words[1]); err != nil {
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

// isCharmsPassword checks the charm's password. It also accepts any password that the local Redis accepts, because units rotate
// it at different times.
func isCharmsPassword(ctx context.Context, c *config.Cluster, password string) bool {
	return subtle.ConstantTimeCompare([]byte(password), []byte(c.Password)) == 1 || node.LocalRedis(c).Accepts(ctx, password)
}

func (u *Unit) answer(ctx context.Context, c *config.Cluster, what verb, question string) ([]byte, error) {
	var r request
	if err := json.Unmarshal([]byte(question), &r); err != nil {
		return nil, err
	} else if r.Activation != c.FailoverQuorum {
		return nil, errors.New("the option does not apply on this unit yet")
	}
	answer, err := Answer{}, fmt.Errorf("no such request: %.20q", what)
	switch what {
	case verbVote:
		answer, err = u.vote(ctx, c)
	case verbPromise:
		answer, err = u.promise(ctx, c, r.Generation)
	case verbJoin:
		answer, err = u.join(ctx, c, r.Generation, r.Process, r.Floor)
	case verbVolunteer:
		answer, err = u.volunteer(ctx, c, r.Generation.Primary)
	case verbForce:
		answer, err = u.force(ctx, c, r.Generation.Number, r.Generation.Primary)
	}
	if err != nil {
		return nil, err
	}
	return json.Marshal(answer)
}
