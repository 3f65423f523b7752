package standby

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"runtime"
	"strconv"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/redis/replication"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
	"pod-agent/internal/util/poll"
)

// Bounds of the exponential backoff after a full sync that Redis did not load. Retries are costly, because each full sync makes
// the source fork.
const minBackoff, maxBackoff = 2 * time.Second, 5 * time.Minute

// unreachableLimit is how long the polls of the source may fail before the link is closed. A source that forks or is busy misses
// a poll, and a new link may need a full sync.
const unreachableLimit = 10 * time.Second

// link is the relay's connection to the source.
type link struct {
	sourceID  string
	sender    topology.Info
	end       context.CancelFunc
	reachedAt time.Time // when the source last answered
}

// isOutdated reports whether the link must be closed. source and err are the latest result of findSource.
func (l *link) isOutdated(wanted *config.Source, source topology.Info, err error, wasAlone bool, now time.Time) bool {
	if !errors.Is(err, errUnreachable) {
		l.reachedAt = now
	}
	switch {
	case wanted.ID != l.sourceID:
		return true
	case errors.Is(err, errShuttingDown):
		// An open link would delay the shutdown: Redis waits for its replicas to acknowledge the latest offset, and a standby
		// never reports its real offset to a primary that runs this charm.
		return l.sender.IsPrimary()
	case err != nil:
		// If the link goes to a primary that stays unreachable, close the link without waiting for repl-timeout. If the link
		// goes to one of the source's replicas, keep it open, because that replica may still have data to send.
		return now.Sub(l.reachedAt) >= unreachableLimit && l.sender.IsPrimary()
	case source.RunID == l.sender.RunID:
		// The server is the same process, so do not compare replication IDs: a primary changes its ID when its first replica
		// connects.
		return wouldCountStandby(wanted, source, wasAlone)
	}
	return source.Stream.ReplID != l.sender.Stream.ReplID
}

func (f *Controller) dropLinkIf(isOutdated func(*link) bool) {
	f.lock.Lock()
	defer f.lock.Unlock()
	if f.current != nil && isOutdated(f.current) {
		f.current.end()
	}
}

func (f *Controller) lastLinkErr() error {
	f.lock.Lock()
	defer f.lock.Unlock()
	return f.linkErr
}

// listen opens the relay port, unless it is already open.
func (f *Controller) listen(ctx context.Context, c *config.Cluster) error {
	f.lock.Lock()
	defer f.lock.Unlock()
	if f.isListening {
		return nil
	}
	port, err := net.Listen("tcp", net.JoinHostPort(c.Local, strconv.Itoa(config.RelayPort)))
	if err != nil {
		return fmt.Errorf("the relay cannot start: %w", err)
	}
	f.isListening = true
	go func() {
		// One connection at a time: Redis has one primary.
		for {
			connection, err := port.Accept()
			f.failures.Record(err, "source: the relay cannot accept a connection")
			if err != nil {
				time.Sleep(poll.Long)
				continue
			}
			f.serve(ctx, c.Reload(), connection)
		}
	}()
	return nil
}

// serve relays the source's replication stream to one connection from the local Redis. If the source cannot be used, it closes
// the connection without answering PSYNC, so Redis keeps its data and retries.
func (f *Controller) serve(ctx context.Context, c *config.Cluster, connection net.Conn) {
	defer files.CloseQuietly(connection)
	downstream, err := acceptReplica(ctx, c, connection)
	f.failures.Record(err, "source: the relay refuses a connection")
	if err != nil {
		return
	}
	// Wait until the relay is allowed to contact the source, and keep the local Redis connected meanwhile. If disconnected, Redis
	// would wait a second before it retries, which would delay replication.
	if !poll.Until(config.TransferTimeout, poll.Short, func() bool { return f.mayLink(c.Reload().Source) }) {
		return
	}
	ctx, end := context.WithCancel(ctx)
	defer end()
	relay, err := f.open(ctx, c.Reload(), end)
	if err == nil {
		// While the link lasts, a second CPU keeps the relay from delaying the control loop.
		defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2))
		relay.To = downstream
		err = relay.Run()
	}
	f.recordLinkClosed(relay, err)
}

func (f *Controller) mayLink(source *config.Source) bool {
	f.lock.Lock()
	defer f.lock.Unlock()
	return source != nil && source.StandbyEpoch != 0 && f.report.StandbyEpoch == source.StandbyEpoch && time.Now().After(f.notBefore)
}

func acceptReplica(ctx context.Context, c *config.Cluster, connection net.Conn) (*replication.Downstream, error) {
	password, settings, err := replication.PrimaryLogin(ctx, c, node.LocalRedis(c))
	if err != nil {
		return nil, err
	}
	if settings != nil {
		connection = tls.Server(connection, settings)
	}
	return replication.AcceptReplica(connection, password)
}

// open connects to the source and returns a relay for its replication stream. The source is validated again, because it may have
// changed since the last poll.
func (f *Controller) open(ctx context.Context, c *config.Cluster, end context.CancelFunc) (*replication.Relay, error) {
	if c.Source == nil {
		return nil, transientf("the application no longer replicates from the source")
	}
	source, err := findSource(ctx, c.Source)
	if err != nil {
		return nil, err
	}
	defer files.CloseQuietly(source)
	wasAlone := f.lastReport().IsAlone
	address, err := chooseSender(ctx, source, wasAlone)
	if err != nil {
		return nil, err
	}
	upstream, err := connectUpstream(ctx, c, address) // Cancelling ctx closes this connection.
	if err != nil {
		return nil, err
	}
	// Send INFO on the replication connection itself, so that the reply is certain to describe the process that sends the data.
	sender, err := upstream.Info()
	if err != nil {
		return nil, transientf("%w: %w", errUnreachable, errlog.RootCause(err))
	}
	if err := checkSender(source, sender, wasAlone); err != nil {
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
		return nil, transientf("a replicated command has failed")
	}
	if err := f.admit(ctx, c, source.info, own); err != nil {
		return nil, err
	}
	f.lock.Lock()
	defer f.lock.Unlock()
	if f.lineage.IsAheadOf(sender) || sender.Stream.ReplID == own.Stream.ReplID && sender.Offset < own.Offset {
		// The sending server is behind this standby, so it would answer PSYNC with a full sync that could replace newer data.
		return nil, transientf("the server that sends its data is behind this application")
	}
	f.current, f.linkErr = &link{c.Source.ID, sender, end, time.Now()}, nil
	return &replication.Relay{
		From: upstream,
		CheckFullSync: func(head []byte, err error) error {
			return cmp.Or(checkFullSync(c, sender, head, err), checkStreamDatabase(sender, head, databases))
		},
		HidesOffset: func(replID string) bool { return c.Source.IsThisCharm() && sender.MayBePrimaryOf(replID) },
		Databases:   databases,
		Tail:        &f.tail,
	}, nil
}

// recordLinkClosed records why a link closed, for the next report. relay is nil if the link was never established.
func (f *Controller) recordLinkClosed(relay *replication.Relay, err error) {
	f.lock.Lock()
	defer f.lock.Unlock()
	f.current = nil
	switch {
	case relay == nil || replication.IsErrorReply(err):
		f.linkErr = explainSync(err)
	case relay.HasWastedFullSync():
		f.notBefore = time.Now().Add(min(minBackoff<<min(f.wasted, 10), maxBackoff))
		f.wasted++
		f.linkErr = err
		if !errors.As(err, new(fullSyncError)) {
			f.linkErr = transientf("the full sync was not loaded; see the logs of both sides: %w", errlog.RootCause(err))
		}
	default:
		f.wasted = 0
		slog.Info("source: a replication link was closed", "cause", errlog.RootCause(err))
	}
}
