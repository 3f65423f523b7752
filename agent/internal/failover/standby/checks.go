package standby

import (
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"

	"pod-agent/internal/config"
	"pod-agent/internal/formats/rdb"
	"pod-agent/internal/memory"
	"pod-agent/internal/pod/volume"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/redis/replication"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/files"
	"pod-agent/internal/util/poll"
)

// checkFit returns an error unless the local Redis can hold the data of a source.
func checkFit(ctx context.Context, c *config.Cluster, source topology.Info) error {
	own := node.LocalRedis(c)
	info, err := own.Info(ctx, node.DefaultSections)
	if err != nil {
		return err
	}
	databases, err := own.Setting(ctx, "databases")
	if err != nil {
		return err
	}
	room, err := volume.Capacity()
	if err != nil {
		return err
	}
	capacity, err := memory.Capacity(c, info.MaxMemory)
	if err != nil {
		return err
	}
	return topology.CheckFit(source, topology.Capacity{
		Server:      topology.ReleaseOf(info.Server),
		MemoryBytes: capacity,
		VolumeBytes: int(room),
		Databases:   databases,
		Modules:     info.Modules,
	})
}

// checkNotSelf returns an error if a source is a unit of this application.
func checkNotSelf(ctx context.Context, c *config.Cluster, source topology.Info) error {
	same := poll.Filter(c.PeersAndLeaving(), func(host string) bool {
		info, err := node.RedisAt(c, host).Info(ctx, node.General)
		return err == nil && info.RunID == source.RunID
	})
	if len(same) > 0 {
		return errors.New("it is this application itself")
	}
	return nil
}

// fullSyncError means that the agent rejected the data of a full sync, for example for its RDB format. A retry would probably
// fail too.
type fullSyncError struct{ error }

// checkReplication verifies that the source allows replication and sends an RDB format that the local Redis can read. Checking
// the format requires a full sync, which makes the source fork. So the format is checked only if the source's version is not
// known to be compatible.
func checkReplication(ctx context.Context, c *config.Cluster, source remote, sender string) error {
	ctx, cancel := context.WithTimeout(ctx, sampleTimeout)
	defer cancel()
	upstream, err := connectUpstream(ctx, c, sender)
	if err != nil {
		return err
	}
	if supports(c, source.info) {
		return explainSync(upstream.CheckPermission())
	}
	return explainSync(upstream.Sample(func(head []byte, err error) error { return checkFullSync(c, source.info, head, err) }))
}

func supports(c *config.Cluster, source topology.Info) bool {
	own, err := rdb.Server(c.Server).Version()
	return err == nil && topology.ReleaseOf(own).Supports(topology.ReleaseOf(source.Server))
}

// checkFullSync returns an error if a full sync failed or its RDB format is unreadable.
func checkFullSync(c *config.Cluster, source topology.Info, head []byte, err error) error {
	if errors.Is(err, io.EOF) && !supports(c, source) {
		// Valkey sends an older RDB format to an older replica, and closes the connection if a value cannot be encoded in that
		// format.
		return fmt.Errorf("it aborted the full sync, perhaps because its data needs a newer RDB format: %s", useImageOf(source))
	} else if err != nil {
		return err
	}
	if err := rdb.Server(c.Server).CheckReadable(rdb.ParseOrigin(head)); err != nil {
		return fullSyncError{fmt.Errorf("%w: %s", err, useImageOf(source))}
	}
	return nil
}

func useImageOf(source topology.Info) string {
	return fmt.Sprintf("use the image %s or a later one", topology.ReleaseOf(source.Server).Image(false))
}

// checkStreamDatabase returns an error if the replication stream writes to a database number that the local Redis lacks. Redis
// would silently apply those writes to database 0. The number comes from the RDB header. The header matters only if the sender is
// a replica, because a primary begins its stream with an explicit SELECT.
func checkStreamDatabase(sender topology.Info, head []byte, databases int) error {
	if database := rdb.ParseStreamDatabase(head); !sender.IsPrimary() && database >= databases {
		return fullSyncError{fmt.Errorf("it writes to database %d: raise the option databases to %d", database, database+1)}
	}
	return nil
}

// warningAbout returns non-fatal compatibility warnings about a source, or "".
func warningAbout(source remote, own topology.Info) string {
	var warnings []string
	if other := topology.ReleaseOf(source.info.Server); !topology.ReleaseOf(own.Server).Supports(other) {
		warnings = append(warnings, fmt.Sprintf("it runs %s, whose newer commands would fail on %s: use the image %s",
			source.info.Server, own.Server, other.Image(false)))
	}
	if source.info.RunsThisCharm && !source.source.IsThisCharm() {
		warnings = append(warnings, "a promotion cannot fence it: "+useFollowerCredentials)
	}
	return strings.Join(warnings, "; ")
}

// connectUpstream connects to the source as a replica. The caller must cancel ctx to close the connection, also after an error.
func connectUpstream(ctx context.Context, c *config.Cluster, address string) (*replication.Upstream, error) {
	connection, err := dial(ctx, c.Source, address)
	if err != nil {
		return nil, explain(err)
	}
	context.AfterFunc(ctx, func() { files.CloseQuietly(connection) })
	upstream, err := replication.Handshake(connection, c.Source.User, c.Source.Password, rdb.Server(c.Server).ValkeyVersion())
	return upstream, explainSync(err)
}

var isBusy = regexp.MustCompile(`\b(NOMASTERLINK|LOADING|BUSY)\b`)

// explainSync turns an error reply to REPLCONF or PSYNC into an actionable error.
func explainSync(err error) error {
	if replication.IsErrorReply(err) && isBusy.MatchString(err.Error()) {
		return transientError{err}
	} else if replication.IsErrorReply(err) {
		return fmt.Errorf("it does not let this application replicate (%w): "+
			"give its user +psync +replconf, or migrate an RDB file with the restore action", err)
	}
	return err
}
