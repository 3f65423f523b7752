// Package standby replicates from an external Redis, the source, and promotes the application on request. See
// docs/contribute/design/standby-protocol.md.
package standby

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/redis/go-redis/v9"

	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
	"pod-agent/internal/util/poll"
)

// errUnreachable is wrapped by the errors for a source that cannot be reached.
var errUnreachable = errors.New("it does not answer")

// errShuttingDown is the error for a source that runs this charm, and waits for its replicas before it exits.
var errShuttingDown = fmt.Errorf("%w: it is shutting down", errUnreachable)

// transientError is an error that may resolve without intervention, such as a failover of the source.
type transientError struct{ error }

func (e transientError) Unwrap() error { return e.error }

func transientf(format string, values ...any) error {
	return transientError{fmt.Errorf(format, values...)}
}

func isTransient(err error) bool { return errors.As(err, new(transientError)) }

// remote is a connection to one Redis server of the source deployment. The caller must close it.
type remote struct {
	source  *config.Source
	address string
	client  *redis.Client
	info    topology.Info // INFO at connection time
}

func (r remote) Close() error { return r.client.Close() }

// The source's address may be a load balancer, so reaching a specific server can take several connections. maxTries limits the
// attempts. If the first singleServerTries attempts all reach the same server, the address is assumed to have no other servers.
const maxTries, singleServerTries = 40, 6

// findSource connects to the source's primary, through its Sentinels or its address. If the address reaches no primary, it
// returns an in-sync replica.
func findSource(ctx context.Context, source *config.Source) (remote, error) {
	if source.Address == "" {
		return findBySentinels(ctx, source)
	}
	var replica remote
	seen := map[string]bool{}
	for try := 1; ; try++ {
		found, err := openRemote(ctx, source, source.Address)
		answers := err == nil
		if answers {
			seen[found.info.RunID] = true
			if err = checkServes(source, found.info); err != nil {
				files.CloseQuietly(found)
			} else {
				if replica.client != nil {
					files.CloseQuietly(replica)
				}
				if found.info.IsPrimary() {
					return found, nil
				}
				replica = found
			}
		}
		if answers && try < maxTries && (try < singleServerTries || len(seen) > 1) {
			continue
		} else if replica.client != nil {
			return replica, nil
		}
		return remote{}, err
	}
}

func findBySentinels(ctx context.Context, source *config.Source) (remote, error) {
	address, _, err := querySentinels(ctx, source)
	if err != nil {
		return remote{}, err
	}
	found, err := openRemote(ctx, source, address)
	if err != nil {
		return remote{}, err
	}
	if err = checkServes(source, found.info); err == nil && !found.info.IsPrimary() {
		err = transientf("its Sentinels name %s, which is a replica", address)
	}
	if err != nil {
		files.CloseQuietly(found)
		return remote{}, err
	}
	return found, nil
}

func openRemote(ctx context.Context, source *config.Source, address string) (found remote, err error) {
	found = remote{source: source, address: address, client: connect(source, address, source.User, source.Password)}
	if found.info, err = found.queryInfo(ctx); err != nil {
		files.CloseQuietly(found)
		return remote{}, err
	}
	return found, nil
}

// queryInfo runs INFO on the existing connection.
func (r remote) queryInfo(ctx context.Context) (topology.Info, error) {
	text, err := r.client.Info(ctx).Result()
	if err != nil {
		return topology.Info{}, explain(err)
	}
	return topology.ParseInfo(text), nil
}

// undo sends the commands that make a fenced source writable again. If the connection is lost, undo reconnects and checks the run
// ID first, because the same address may lead to a different server.
func (r remote) undo(ctx context.Context, commands ...node.Command) error {
	for _, command := range commands {
		err := r.client.Do(ctx, command...).Err()
		for try := 0; err != nil && !node.IsErrorReply(err) && try < maxTries; try++ {
			again, openErr := openRemote(ctx, r.source, r.address)
			if openErr != nil {
				break
			}
			if again.info.RunID == r.info.RunID {
				err = again.client.Do(ctx, command...).Err()
			}
			files.CloseQuietly(again)
		}
		if err != nil {
			return fmt.Errorf("the source may still be fenced; send its primary %s: %w", command, errlog.RootCause(err))
		}
	}
	return nil
}

var errIsStandby = errors.New("it is itself a standby of another Redis")

// checkServes returns an error if the standby cannot replicate from the server that info describes.
func checkServes(source *config.Source, info topology.Info) error {
	switch {
	case info.Role == "":
		return errors.New("it is not a Redis; a Sentinel belongs under the key sentinels")
	case info.IsCluster:
		return errors.New("it is a node of Redis Cluster, which has only a part of the keys")
	case info.Loading:
		return transientf("it is loading its data")
	case info.IsShuttingDown && source.IsThisCharm():
		return transientError{errShuttingDown}
	case info.ReplicatesSource:
		return errIsStandby
	case info.SyncState() != topology.HasData:
		return transientf("it is a replica that is not in sync")
	}
	return nil
}

// explain turns a failed request to the source into an actionable error.
func explain(err error) error {
	switch {
	case node.HasErrorCode(err, "NOPERM"):
		return fmt.Errorf("its user needs the ACL rules +psync +replconf +ping +info: %w", err)
	case redis.IsAuthError(err) || node.HasErrorCode(err, "AUTH") || node.HasErrorCode(err, "invalid password"):
		return fmt.Errorf("authentication failed; check the user and the password: %w", err)
	case node.IsErrorReply(err):
		return fmt.Errorf("it returned an error: %w", err)
	case errors.As(err, new(handshakeError)):
		return err
	}
	if errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) {
		return transientf("%w, and closes the connection: it may need TLS or a client certificate", errUnreachable)
	}
	return transientf("%w: %w", errUnreachable, errlog.RootCause(err))
}

// querySentinels returns the primary's address from the Sentinel with the highest config epoch, and whether a failover is imminent
// or running.
func querySentinels(ctx context.Context, source *config.Source) (address string, isFailingOver bool, err error) {
	type result struct {
		primary map[string]string
		err     error
	}
	answers := poll.All(source.Sentinels, func(address string) result {
		client := connect(source, address, source.SentinelUser, source.SentinelPassword)
		defer files.CloseQuietly(client)
		reply, err := client.Do(ctx, "SENTINEL", "MASTER", source.PrimaryName).Result()
		return result{topology.ParsePairs(reply), err}
	})
	latest, rejection := -1, answers[0].err
	for _, each := range answers {
		flags := strings.Split(each.primary["flags"], ",")
		isFailingOver = isFailingOver || slices.Contains(flags, "o_down") || slices.Contains(flags, "failover_in_progress")
		if epoch, err := strconv.Atoi(each.primary["config-epoch"]); err == nil && epoch > latest {
			address, latest = net.JoinHostPort(each.primary["ip"], each.primary["port"]), epoch
		} else if node.IsErrorReply(each.err) {
			rejection = each.err
		}
	}
	if address != "" {
		return address, isFailingOver, nil
	}
	err = fmt.Errorf("none of its Sentinels names the primary %s: %w", source.PrimaryName, errlog.RootCause(rejection))
	if node.IsErrorReply(rejection) {
		// A wrong master name or password is a permanent error.
		return "", false, err
	}
	return "", false, transientError{err}
}

// chooseSender returns the address to replicate from, normally that of the source's primary. If the primary would count this
// standby towards min-replicas-to-write, one of the source's replicas is chosen instead. wasAlone says whether the source last
// appeared to be a single unit.
func chooseSender(ctx context.Context, primary remote, wasAlone bool) (string, error) {
	if !wouldCountStandby(primary.source, primary.info, wasAlone) {
		return primary.address, nil
	}
	addresses := slices.Clone(primary.source.Replicas)
	for _, each := range primary.info.Replicas {
		if each.Online && each.HasValidPort() {
			addresses = append(addresses, net.JoinHostPort(each.Host, strconv.Itoa(each.Port)))
		}
	}
	for _, address := range addresses {
		// Skip unreachable replicas.
		replica, err := openRemote(ctx, primary.source, address)
		if err != nil {
			continue
		}
		files.CloseQuietly(replica)
		if replica.info.IsReplica() && checkSender(primary, replica.info, wasAlone) == nil {
			return address, nil
		}
	}
	return "", transientf("none of its replicas is reachable and in sync; from another cluster the secret needs the key replicas")
}

// checkSender returns an error unless it is safe to replicate the source's stream from sender.
func checkSender(found remote, sender topology.Info, wasAlone bool) error {
	if err := checkServes(found.source, sender); err != nil {
		return err
	} else if sender.Stream.ReplID != found.info.Stream.ReplID || wouldCountStandby(found.source, sender, wasAlone) {
		return transientf("it has changed just now")
	}
	return nil
}

// wouldCountStandby reports whether server would count this standby towards min-replicas-to-write. The server could then accept
// writes that reach none of its own replicas. Only primaries that run this charm are checked.
//
// The result is false for a single-unit source. Such a source sets min-replicas-to-write only to become read-only, and uses a
// value too high for a standby to satisfy.
func wouldCountStandby(source *config.Source, server topology.Info, wasAlone bool) bool {
	return source.IsThisCharm() && server.IsPrimary() && server.HasGuard && !isAlone(server, wasAlone)
}

// isAlone reports whether the source appears to be a single-unit deployment. The result becomes true when the primary has no
// replicas and min-replicas-to-write is off. It stays true until a replica connects. wasAlone is the previous result.
func isAlone(primary topology.Info, wasAlone bool) bool {
	return !primary.HasReplicas() && (wasAlone || !primary.HasGuard)
}
