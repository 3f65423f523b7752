package archiver

import (
	"context"
	"strconv"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/formats/resp"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
	"pod-agent/internal/util/poll"
)

const (
	timeChannel = "redis-k8s:time"
	// Message published when continuous backup is turned off. Archiving stops at this message, because no timestamps follow.
	offMessage = "off"
	// Publishes the current time. The script reads the clock inside Redis, because a timestamp taken by the agent could be older
	// than writes that precede it in the stream.
	tickScript = `local now = redis.call('TIME')
return redis.call('PUBLISH', ARGV[1], string.format('%.0f', now[1] * 1000 + math.ceil(now[2] / 1000)))`
)

// PublishTime regularly publishes a timestamp into the replication stream while continuous backup is on. It returns when Redis
// exits. It also runs on replicas, where PUBLISH is not replicated, so that timestamps resume immediately after a promotion.
func PublishTime(ctx context.Context, c *config.Cluster, exited <-chan struct{}) {
	var failures errlog.Log
	clock := node.Connect(node.LocalRedis(c).Server, c.Limits.SlowReplyTimeout, timeChannel)
	defer func() { files.CloseQuietly(clock) }()
	for loaded := time.Now(); ; {
		pause := poll.Aligned(time.Second)
		if c.ContinuousBackup {
			pause = tickPeriodMS * time.Millisecond
			err := clock.Eval(ctx, tickScript, nil, timeChannel).Err()
			// Do not log that Redis is unreachable or loading, because package supervisor already does.
			node.RecordErrorReply(&failures, err, "continuous backup: the time is not published", "LOADING")
			if node.IsConnRefused(err) {
				// Create a new client, because go-redis would keep returning the cached dial error for a second.
				files.CloseQuietly(clock)
				clock = node.Connect(node.LocalRedis(c).Server, c.Limits.SlowReplyTimeout, timeChannel)
			}
		}
		if !poll.Wait(exited, pause) {
			return
		}
		if !c.ContinuousBackup || time.Since(loaded) >= time.Second {
			wasOn := c.ContinuousBackup
			c, loaded = c.Reload(), time.Now()
			if wasOn && !c.ContinuousBackup {
				errlog.Warn(clock.Publish(ctx, timeChannel, offMessage).Err(), "continuous backup: its end is not published")
			}
		}
	}
}

// parseTick reports whether a command is a tick (a PUBLISH of the current time), and returns that time.
func parseTick(command resp.Command) (timeMS int64, isTick bool) {
	if !command.Is("PUBLISH") || string(command.Words[1]) != timeChannel {
		return 0, false
	}
	timeMS, err := strconv.ParseInt(string(command.Words[2]), 10, 64)
	return timeMS, err == nil
}

func isOff(command resp.Command) bool {
	return command.Is("PUBLISH") && string(command.Words[1]) == timeChannel && string(command.Words[2]) == offMessage
}

// encodeTick returns the PUBLISH command for the timestamp timeMS, exactly as it appears in the replication stream.
func encodeTick(timeMS int64) string {
	return resp.Encode("PUBLISH", timeChannel, strconv.FormatInt(timeMS, 10))
}
