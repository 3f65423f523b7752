package standby

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strconv"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/topology"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/redis/replication"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
	"pod-agent/internal/util/poll"
)

// Each full sync costs the source a fork. After one that Redis has not loaded, the pause doubles from the first to the last.
const firstPause, lastPause = 2 * time.Second, 5 * time.Minute

// link is the connection by which the relay reads from the source.
type link struct {
	sourceID string
	sender   topology.Info
	end      context.CancelFunc
}

// isOutdated returns whether a link must end, given what findSource has just returned for the source that is wanted.
func (l *link) isOutdated(wanted *config.Source, source topology.Info, err error, wasAlone bool) bool {
	switch {
	case wanted.ID != l.sourceID:
		return true
	case err != nil:
		// A connection to a host that is gone would stay open until Redis gives up. A replica may still have data to send.
		return errors.Is(err, errSilent) && l.sender.IsPrimary()
	case source.RunID == l.sender.RunID:
		// A primary gets a new replication ID with its first replica.
		return wouldCountStandby(wanted, source, wasAlone)
	}
	return source.Stream.History != l.sender.Stream.History
}

func (f *Follower) dropLinkIf(isOutdated func(*link) bool) {
	f.lock.Lock()
	defer f.lock.Unlock()
	if f.current != nil && isOutdated(f.current) {
		f.current.end()
	}
}

func (f *Follower) lastLinkErr() error {
	f.lock.Lock()
	defer f.lock.Unlock()
	return f.linkErr
}

// listen opens the port of the relay, once.
func (f *Follower) listen(ctx context.Context, c *config.Cluster) error {
	f.lock.Lock()
	defer f.lock.Unlock()
	if f.listens {
		return nil
	}
	port, err := net.Listen("tcp", net.JoinHostPort(c.Local, strconv.Itoa(config.RelayPort)))
	if err != nil {
		return fmt.Errorf("the relay cannot start: %w", err)
	}
	f.listens = true
	go func() {
		// One connection at a time: Redis has one primary.
		for {
			connection, err := port.Accept()
			f.failures.Note(err, "source: the relay cannot accept a connection")
			if err != nil {
				time.Sleep(poll.Long)
				continue
			}
			f.serve(ctx, c.Reload(), connection)
		}
	}()
	return nil
}

// serve answers one connection of the local Redis. If that ends without an answer, Redis keeps its data and asks again.
func (f *Follower) serve(ctx context.Context, c *config.Cluster, connection net.Conn) {
	defer files.Release(connection)
	downstream, err := welcome(ctx, c, connection)
	f.failures.Note(err, "source: the relay refuses a connection")
	if err != nil {
		return
	}
	// Redis asks again at once after a link has ended, and would wait a second after a refusal.
	if !poll.Until(replication.StallLimit, poll.Short, func() bool { return f.mayLink(c.Reload().Source) }) {
		return
	}
	ctx, end := context.WithCancel(ctx)
	defer end()
	relay, err := f.open(ctx, c.Reload(), end)
	if err == nil {
		relay.To = downstream
		err = relay.Run()
	}
	f.noteEnd(relay, err)
}

func (f *Follower) mayLink(source *config.Source) bool {
	f.lock.Lock()
	defer f.lock.Unlock()
	return source != nil && source.Term != 0 && f.report.Term == source.Term && time.Now().After(f.notBefore)
}

func welcome(ctx context.Context, c *config.Cluster, connection net.Conn) (*replication.Downstream, error) {
	password, settings, err := replication.PrimaryLogin(ctx, c, node.LocalRedis(c))
	if err != nil {
		return nil, err
	}
	if settings != nil {
		connection = tls.Server(connection, settings)
	}
	return replication.Welcome(connection, password)
}

// open connects to the source, if that is admitted now: it may have changed since the last look.
func (f *Follower) open(ctx context.Context, c *config.Cluster, end context.CancelFunc) (*replication.Relay, error) {
	if c.Source == nil {
		return nil, passing("the application no longer replicates from the source")
	}
	source, err := findSource(ctx, c.Source)
	if err != nil {
		return nil, err
	}
	defer files.Release(source)
	wasAlone := f.lastReport().IsAlone
	address, err := chooseSender(ctx, source, wasAlone)
	if err != nil {
		return nil, err
	}
	upstream, _, err := greet(ctx, c, address) // The end of ctx closes it.
	if err != nil {
		return nil, err
	}
	// A server that restarts from here on closes the connection. So the one that answers now is the one that sends.
	sender, err := upstream.Info()
	if err != nil {
		return nil, passing("%w: %w", errSilent, errlog.RootCause(err))
	}
	if err := checkSends(source, sender, wasAlone); err != nil {
		return nil, err
	}
	own, _, err := ownPrimary(ctx, c)
	if err != nil {
		return nil, err
	}
	databases, err := node.LocalRedis(c).Setting(ctx, "databases")
	if err != nil {
		return nil, err
	}
	if own.FailedCommands > 0 {
		return nil, passing("a replicated command has failed")
	}
	if err := f.admit(ctx, c, source.info, own); err != nil {
		return nil, err
	}
	f.lock.Lock()
	defer f.lock.Unlock()
	if f.lineage.IsAheadOf(sender) || sender.Stream.History == own.Stream.History && sender.Offset < own.Offset {
		// It would answer with a full sync, and perhaps one of older data.
		return nil, passing("the server that sends its data is behind this application")
	}
	f.current, f.linkErr = &link{c.Source.ID, sender, end}, nil
	return &replication.Relay{
		From: upstream,
		CheckCopy: func(head []byte, err error) error {
			return cmp.Or(checkCopy(c, sender, head, err), checkStreamDatabase(sender, head, databases))
		},
		HidesOffset: func(history string) bool { return c.Source.IsThisCharm() && sender.MayBePrimaryOf(history) },
		Databases:   databases,
		Tail:        &f.tail,
	}, nil
}

// noteEnd records how a link has ended; relay is nil if it has not begun. The next look reports and logs a problem.
func (f *Follower) noteEnd(relay *replication.Relay, err error) {
	f.lock.Lock()
	defer f.lock.Unlock()
	f.current = nil
	switch {
	case relay == nil || replication.IsRefusal(err):
		f.linkErr = explainSync(err)
	case relay.HasWastedCopy():
		f.notBefore = time.Now().Add(min(firstPause<<min(f.wasted, 10), lastPause))
		f.wasted++
		f.linkErr = err
		if !errors.As(err, new(refusedCopy)) {
			f.linkErr = passing("the full sync was not loaded; see the logs of both sides: %w", errlog.RootCause(err))
		}
	default:
		f.wasted = 0
		slog.Info("source: a replication link was closed", "cause", errlog.RootCause(err))
	}
}
