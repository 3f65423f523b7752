package supervisor

import (
	"context"
	"log/slog"
	"regexp"
	"strings"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/formats/rdb"
	"pod-agent/internal/pod/status"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/errlog"
)

// Failovers are timed by Sentinel's log, which has the events in order. Its scripts run concurrently, and may start seconds late.

type loggedEvent struct {
	kind string
	host string // the primary; only valid for +try-failover
	at   time.Time
}

var timedEvent = regexp.MustCompile(`^([+-]sdown master|\+try-failover master|\+promoted-slave|\+switch-master|\+reset-master) \S+ (\S+)`)

// startFailoverTimer returns the callback for Sentinel's output.
func startFailoverTimer(ctx context.Context, c *config.Cluster) func(output string) {
	events := make(chan loggedEvent, 64)
	go timeFailovers(events, func() (topology.Sentinel, bool) {
		// Sentinel syncs its configuration file at the start of a failover, so it may be slow to reply.
		patient := *c.Reload()
		patient.Limits.ReplyTimeout = config.SentinelWait
		state, err := node.LocalSentinel(&patient).State(ctx)
		errlog.Warn(err, "failover: the primary's last reply is unknown, so the duration may be too short")
		return state, patient.StandbyEpoch.IsReadOnly()
	}, func(led status.Failover) { status.OfSentinel.Update(func(s *status.Sentinel) { s.Failover = led }) })
	return readEvents(events)
}

// readEvents returns a callback that parses Sentinel's output, and never blocks.
func readEvents(events chan<- loggedEvent) func(output string) {
	var unfinished string
	return func(output string) {
		lines := strings.Split(unfinished+output, "\n")
		unfinished = lines[len(lines)-1]
		for _, line := range lines[:len(lines)-1] {
			if found := timedEvent.FindStringSubmatch(rdb.LogText(line)); found != nil {
				select {
				case events <- loggedEvent{found[1], found[2], time.Now()}:
				default:
					slog.Warn("failover: too many events wait, so one is not timed", "event", found[1])
				}
			}
		}
	}
}

// timeFailovers records each failover that the local Sentinel leads, from the old primary's last reply to the promotion.
func timeFailovers(events <-chan loggedEvent, ask func() (s topology.Sentinel, isStandby bool), record func(status.Failover)) {
	var downAt, lastReply time.Time
	for e := range events {
		switch e.kind {
		case "+sdown master":
			downAt = e.at
		case "+try-failover master":
			lastReply = e.at
			if s, isStandby := ask(); s.Recorded == e.host {
				lastReply = time.Now().Add(-max(time.Since(e.at), time.Duration(s.PongAgeMS)*time.Millisecond))
			} else if !downAt.IsZero() && !isStandby {
				// Sentinel has already switched, so count from the first PING without a reply. A standby's primary is always down.
				lastReply = downAt.Add(-time.Duration(s.DownAfterMS) * time.Millisecond)
			}
		case "+promoted-slave":
			took := e.at.Sub(lastReply).Round(time.Millisecond)
			slog.Info("failover: a replica is promoted", "since_last_reply", took)
			record(status.Failover{Time: e.at.Unix(), TookMS: took.Milliseconds()})
		default:
			downAt = time.Time{}
		}
	}
}
