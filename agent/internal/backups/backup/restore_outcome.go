package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"time"

	"github.com/redis/go-redis/v9"

	"pod-agent/internal/config"
	"pod-agent/internal/juju/notify"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
	"pod-agent/internal/util/poll"
)

// This file determines whether a restore succeeded, even if a process was killed halfway. Before the restore, an empty Redis
// function is added to the old data as a marker. Loading the backup removes the marker. A function is used because Redis
// replicates and persists it like a key, but neither eviction nor FLUSHALL removes it.

const (
	markLibrary = "redis_k8s_restore"
	// This file exists while the outcome of a restore is unknown. It is empty until just before the last block of the backup is
	// sent, and then holds the name of the Redis function that marks the old data. If it is empty, Redis never got the whole backup.
	markFile = config.DataDir + "restore-mark"
)

// markOldData adds a marker function to the current dataset, waits until the replicas have it, and returns its name.
func markOldData(ctx context.Context, c *config.Cluster, primary node.Redis) (string, error) {
	// Use a unique name, because the backup may contain the marker of an earlier restore.
	name := fmt.Sprintf("%s_%d", markLibrary, time.Now().UnixNano())
	code := fmt.Sprintf("#!lua name=%s\nredis.register_function('%s', function() end)", markLibrary, name)
	client := node.Connect(primary.Server, c.Limits.SlowReplyTimeout, "")
	defer files.CloseQuietly(client)
	err := client.FunctionLoadReplace(ctx, code).Err()
	if maximum, settingErr := primary.Setting(ctx, "maxmemory"); redis.IsOOMError(err) && settingErr == nil && maximum > 0 {
		// Redis rejects FUNCTION LOAD when maxmemory is reached. Disable maxmemory, load the function, and restore maxmemory. The
		// three commands are pipelined, so the limit is off only for an instant.
		batch := client.Pipeline()
		batch.ConfigSet(ctx, "maxmemory", "0")
		batch.FunctionLoadReplace(ctx, code)
		batch.ConfigSet(ctx, "maxmemory", strconv.Itoa(maximum))
		_, err = batch.Exec(ctx)
	}
	if err != nil {
		return "", fmt.Errorf("mark the current data: %w", err)
	}
	info, err := primary.Info(ctx, node.Replication)
	if err != nil {
		return "", err
	}
	replicas := slices.DeleteFunc(info.OnlineReplicas(), func(host string) bool { return !slices.Contains(c.Peers, host) })
	return name, poll.Retry(config.SentinelWait, poll.Fast, func() error {
		for _, host := range replicas {
			if mark, err := readMark(ctx, c, node.RedisAt(c, host)); mark != name {
				return errlog.Join(fmt.Errorf("a replica lags behind: %s", config.ShortName(host)), err)
			}
		}
		return nil
	})
}

// readMark returns the name of the restore marker function, or "" if there is none.
func readMark(ctx context.Context, c *config.Cluster, server node.Redis) (string, error) {
	client := node.Connect(server.Server, c.Limits.ReplyTimeout, "")
	defer files.CloseQuietly(client)
	found, err := client.FunctionList(ctx, redis.FunctionListQuery{LibraryNamePattern: markLibrary}).Result()
	if err != nil {
		return "", fmt.Errorf("FUNCTION LIST to %s: %w", server, err)
	} else if len(found) == 0 {
		return "", nil
	}
	return found[0].Functions[0].Name, nil
}

// HasOldData reports whether the local Redis still has the data from before a restore.
func HasOldData(ctx context.Context, c *config.Cluster) (bool, error) {
	mark, err := readMark(ctx, c, node.LocalRedis(c))
	return mark != "", err
}

// finalize waits until the outcome of a restore is known, and writes it to the status file. If the restore failed, finalize
// returns the result of cause, or a generic error if that is nil.
func finalize(ctx context.Context, c *config.Cluster, cause func() error) error {
	isCertain, result := outcome(ctx, c, cause())
	for !isCertain {
		time.Sleep(poll.Long)
		isCertain, result = outcome(ctx, c.Reload(), cause())
	}
	if result == nil {
		advanceStatus(Loading, Restored, "")
	} else {
		advanceStatus(Loading, Failed, result.Error())
	}
	files.Discard(markFile)
	notify.Charm(notify.Now)
	err := poll.Retry(c.Limits.SlowReplyTimeout, poll.Long, func() error { return removeMark(ctx, c.Reload()) })
	errlog.Warn(err, "restore: its mark may remain among the functions of Redis", "library", markLibrary)
	return result
}

func removeMark(ctx context.Context, c *config.Cluster) error {
	host, err := node.FindPrimary(ctx, c)
	if err != nil {
		return err
	}
	primary := node.RedisAt(c, host)
	if mark, err := readMark(ctx, c, primary); err != nil || mark == "" {
		return err
	}
	if primary.IsLocked(ctx) {
		return errors.New("the handover lock is held, so the mark may belong to another restore")
	}
	return primary.Do(ctx, node.Command{"FUNCTION", "DELETE", markLibrary})
}

// outcome reports whether the outcome of the restore is known yet. If so, result is nil on success, or the cause of the failure.
func outcome(ctx context.Context, c *config.Cluster, cause error) (isCertain bool, result error) {
	cause = cmp.Or(cause, errors.New("it was interrupted; see the log of the primary"))
	name, err := files.ReadIfExists(markFile)
	if name == "" {
		return true, errlog.Join(cause, err)
	}
	// An error here means that the primary is loading or being replaced. The agent in the primary's pod already logs that.
	primary, err := findServingPrimary(ctx, c)
	if err != nil {
		return false, nil
	}
	mark, markErr := readMark(ctx, c, primary)
	info, infoErr := primary.Info(ctx, node.DefaultSections)
	switch {
	case markErr != nil || infoErr != nil || !info.IsPrimary():
		return false, nil
	case mark == name:
		return true, cause
	case !c.Persists() && info.Offset < config.RestoreOffsetLead:
		return true, errors.New("Redis was restarted, and has no persistence")
	}
	// With several units, report success only once a replica has the restored data. Until then, losing the primary's volume
	// would bring the old data back.
	isPromotable := func(each topology.Redis) bool { return each.IsReplica() && each.MayBeHandedOverTo(c) }
	return slices.ContainsFunc(node.Survey(ctx, c, info.OnlineUnits(c), nil, nil).Redis, isPromotable) || c.IsSingleUnit(), nil
}

// FinalizeKilledRestores watches for restore commands that were killed in this pod. It records whether each restore succeeded,
// and removes its temporary files. It never returns.
func FinalizeKilledRestores(ctx context.Context, c *config.Cluster) {
	migrateStatus()
	for {
		time.Sleep(poll.Aligned(time.Second))
		if !files.Exists(markFile) && !files.Exists(config.RestoreIncoming) {
			continue
		}
		port, err := openBackupPort(c)
		if err != nil {
			continue // The restore command is still running.
		}
		files.Discard(replayDir, config.RestoreIncoming)
		if files.Exists(markFile) {
			if err := finalize(ctx, c.Reload(), func() error { return nil }); err != nil {
				slog.Warn("restore: its command was killed, and it has failed", "error", err)
			} else {
				slog.Info("restore: its command was killed, but the backup was restored")
			}
		}
		files.CloseQuietly(port)
	}
}
