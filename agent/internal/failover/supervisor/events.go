package supervisor

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"strconv"
	"strings"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
	"pod-agent/internal/juju/notify"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
	"pod-agent/internal/util/poll"
)

// Sentinel runs OnEvent and OnSwitch as scripts, and their output appears in Sentinel's log. They never return an error, because
// Sentinel would rerun a failed script 30 s later with stale arguments.

// OnEvent is Sentinel's notification-script.
func OnEvent(ctx context.Context, c *config.Cluster, kind, text string) {
	switch kind {
	case "+elected-leader":
		// This Sentinel leads the failover. The event text is: "master", name, host, port.
		if about := strings.Fields(text); len(about) > 2 {
			fenceDuringFailover(ctx, c, about[2])
		}
	case "+sdown", "-sdown", "+odown", "-odown":
		notify.Charm(notify.Soon)
	case "+try-failover":
		errlog.Warn(recordLastReply(ctx, c), "failover: its start cannot be recorded")
	case "+promoted-slave":
		errlog.Warn(recordFailover(), "failover: its duration cannot be recorded")
	case "+failover-end", "+reboot":
		notify.Charm(notify.Now)
	default:
		if reason, isAbort := strings.CutPrefix(kind, "-failover-abort-"); isAbort {
			files.Discard(failoverSinceFile)
			notify.Charm(notify.Now)
			slog.Warn("failover: aborted by this Sentinel", "reason", reason)
		}
	}
}

// fenceDuringFailover makes the old primary refuse writes. Otherwise a stalled primary could resume and acknowledge writes that
// are then lost. Its own agent lowers the fence once it is demoted or the failover is aborted.
func fenceDuringFailover(ctx context.Context, c *config.Cluster, host string) {
	patient := *c
	patient.Limits.ReplyTimeout = c.Limits.SlowReplyTimeout
	if err := node.RedisAt(&patient, host).SetGuard(ctx, config.FailoverGuard); err != nil {
		slog.Info("failover: the old primary is unreachable, and gets no write guard", "error", err)
	} else {
		slog.Info("failover: the old primary answers, and refuses writes until the failover ends", "host", host)
	}
}

// failoverSinceFile stores the time of the old primary's last reply, from which the duration of a failover is measured. A file
// is needed because Sentinel runs a separate script process for the start of the failover and for the promotion.
const failoverSinceFile = config.LiveDir + "failover-since"

func recordLastReply(ctx context.Context, c *config.Cluster) error {
	askedAt := time.Now()
	// Sentinel syncs its configuration file at the start of a failover, so it may be slow to reply.
	patient := *c
	patient.Limits.ReplyTimeout = config.SentinelWait
	state, err := node.LocalSentinel(&patient).State(ctx)
	if err != nil {
		return err
	}
	sinceMS := min(askedAt.UnixMilli(), time.Now().UnixMilli()-int64(state.PongAgeMS))
	return files.WriteAtomic(failoverSinceFile, strconv.FormatInt(sinceMS, 10))
}

func recordFailover() error {
	nowMS := time.Now().UnixMilli()
	// Sentinel runs scripts concurrently, so on a slow disk recordLastReply may still be writing.
	poll.Until(config.SentinelWait, poll.Short, func() bool { return files.Exists(failoverSinceFile) })
	defer files.Discard(failoverSinceFile)
	text, err := os.ReadFile(failoverSinceFile)
	if err != nil {
		return err
	}
	sinceMS, err := strconv.ParseInt(string(text), 10, 64)
	if err != nil {
		return fmt.Errorf("read %s: %w", failoverSinceFile, err)
	}
	slog.Info("failover: a replica is promoted", "since_last_reply", time.Duration(nowMS-sinceMS)*time.Millisecond)
	return files.WriteAtomic(config.FailoverReport, fmt.Sprintf("%d %d\n", nowMS/1000, nowMS-sinceMS))
}

// OnSwitch is Sentinel's client-reconfig-script, called when the primary has changed.
func OnSwitch(ctx context.Context, c *config.Cluster, oldPrimary, primary string) {
	if oldPrimary == primary {
		return
	}
	if oldPrimary == c.Host && node.LocalSentinel(c).Advertises(ctx, primary) {
		errlog.Warn(demoteLocal(ctx, c, primary), "failover: the local Redis is replaced, and cannot be demoted")
	}
	notify.Charm(notify.Now)
	slog.Info("failover: the primary has changed", "from", oldPrimary, "to", primary)
}

func demoteLocal(ctx context.Context, c *config.Cluster, primary string) error {
	patient := *c
	patient.Limits.ReplyTimeout *= 2
	own := node.LocalRedis(&patient)
	seen, _ := own.Observe(ctx) // The control loop logs and handles a Redis that does not answer.
	for _, a := range control.AfterSwitch(c, &seen, primary) {
		if err := send(ctx, c, own, &seen, a); err != nil {
			return err
		}
	}
	return nil
}
