package notify

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/topology"
	"pod-agent/internal/redis/node"
)

// request is a parsed line from the request pipe.
type request struct {
	when     When
	units    int
	hasUnits bool
}

func parseRequest(line string) (r request) {
	words := strings.Fields(line)
	if len(words) > 0 {
		r.when = When(words[0])
	}
	if r.hasUnits = len(words) == 2; r.hasUnits {
		r.units, _ = strconv.Atoi(words[1]) // An invalid count gives 0, which disables health polling.
	}
	return r
}

// scheduler decides when the charm gets a notice.
type scheduler struct {
	due         time.Time // time of the next notice; zero if none is requested
	lastNotice  time.Time
	lastRequest time.Time // time of the last request from a hook
	hooks       int       // number of notices that hooks have requested; reset after a minute without any
	units       int       // number of units that the health check expects; 0 disables the check
	baseline    string    // state of the pod when polling began
}

// Serve reads requests from the pipe and sends notices. It returns only on error.
func Serve(ctx context.Context) error {
	// The permissions of the directory control access to the pipe.
	if err := syscall.Mkfifo(config.RequestPipe, 0o666); err != nil && !errors.Is(err, os.ErrExist) {
		return fmt.Errorf("create %s: %w", config.RequestPipe, err)
	}
	if err := os.Chmod(config.RequestPipe, 0o666); err != nil {
		return err
	}
	pipe, err := os.OpenFile(config.RequestPipe, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	incoming := make(chan string)
	go func() {
		for lines := bufio.NewScanner(pipe); lines.Scan(); {
			incoming <- lines.Text()
		}
		close(incoming)
	}()
	go runAlarms()
	var w scheduler
	for {
		var timer <-chan time.Time
		if !w.due.IsZero() {
			wait := time.Until(w.due)
			if w.units > 0 {
				wait = min(wait, 600*time.Millisecond)
			}
			timer = time.After(wait)
		}
		select {
		case words, isOpen := <-incoming:
			if !isOpen {
				return errors.New("no more requests can be read")
			}
			w.schedule(ctx, parseRequest(words), time.Now())
		case <-timer:
			w.checkPod(ctx)
		}
		if !w.due.IsZero() && !time.Now().Before(w.due) {
			sendNotice()
			w.due, w.units, w.lastNotice = time.Time{}, 0, time.Now()
		}
	}
}

// schedule sets the time of the next Pebble notice. The delay is longer after a slow hook or after many requests. The request
// count is reset after a minute without requests.
func (w *scheduler) schedule(ctx context.Context, r request, now time.Time) {
	switch r.when {
	case Now:
		w.due = now
	case Soon:
		if w.due.IsZero() {
			w.due = now.Add(time.Second)
		}
	case OnceHealthy, Later, Again:
		if now.Sub(w.lastRequest) > time.Minute {
			w.hooks = 0
		}
		pause := 2 * time.Second
		w.units = 0
		if r.when == OnceHealthy && r.hasUnits {
			// Start polling this pod's health, so that checkPod can notify the charm of a change. Polling can miss a change that
			// has already happened, so also schedule a fallback notice.
			w.units = r.units
			w.baseline, _ = observePod(ctx, w.units)
			pause = time.Duration(8*(w.hooks+1)) * time.Second
			if w.hooks >= 3 {
				pause = 30 * time.Second
			}
		} else if took := now.Sub(w.lastNotice); r.when == Again && took > pause && took <= 30*time.Second {
			// Wait as long as the requesting hook has run, so that hooks leave time for other work. The last notice triggered
			// that hook, so lastNotice serves as the hook's start time.
			pause = min(took, 15*time.Second)
		}
		if w.hooks >= 15 {
			pause, w.units = 30*time.Second, 0
		}
		w.hooks++
		w.lastRequest = now
		// Never postpone a scheduled notice. If the notice arrives too early, the charm requests another.
		if due := now.Add(pause); w.due.IsZero() || due.Before(w.due) {
			w.due = due
		}
	}
}

// checkPod polls the local Redis and Sentinel while a OnceHealthy request is pending. It schedules an immediate Pebble notice if
// both are healthy. It also does so if their state has changed and the request is at least 4 s old.
func (w *scheduler) checkPod(ctx context.Context) {
	if w.units == 0 {
		return
	}
	state, isHealthy := observePod(ctx, w.units)
	hasChanged, waited := state != w.baseline, time.Since(w.lastRequest)
	// If the pod is healthy, notify after 2 s even without a change, because it may have become healthy just before polling
	// began.
	if isHealthy && (hasChanged || waited >= 2*time.Second) || hasChanged && waited >= 4*time.Second {
		w.due = time.Now()
	}
}

// observePod checks the local Redis and Sentinel. It returns a summary of their state, for detecting changes, and whether both
// are healthy. A healthy Sentinel must know units-1 replicas and units-1 other Sentinels.
func observePod(ctx context.Context, units int) (state string, isHealthy bool) {
	cluster, err := config.Load()
	if err != nil {
		return "", false
	}
	// An unreachable server yields a zero value, which counts as unhealthy.
	redis, _ := node.LocalRedis(cluster).Info(ctx, node.DefaultSections)
	sentinel, _ := node.LocalSentinel(cluster).State(ctx)
	hasQuorum := node.LocalSentinel(cluster).HasQuorum(ctx)
	state = fmt.Sprintln(
		redis.Role, redis.PrimaryHost, redis.Link, len(redis.Replicas),
		redis.GoodReplicas, redis.Loading, redis.AOFEnabled, redis.LastAOFWrite,
		sentinel.Flags, sentinel.Recorded, sentinel.Quorum, sentinel.NumReplicas, sentinel.NumOtherSentinels, hasQuorum,
	)
	serves := redis.IsPrimary() || redis.Link == topology.LinkUp
	return state, serves && hasQuorum && sentinel.NumReplicas == units-1 && sentinel.NumOtherSentinels == units-1
}
