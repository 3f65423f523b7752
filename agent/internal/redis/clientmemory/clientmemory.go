// Package clientmemory bounds the buffers of Redis's clients, so that they cannot exhaust the container's memory.
//
// No fixed bound fits. Redis 7 counts a value twice while it receives it, so a large value needs half of the container's memory.
// A full Redis can spare only a quarter. The bound therefore follows the size of the data.
package clientmemory

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/topology"
	"pod-agent/internal/pod/image"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
	"pod-agent/internal/util/poll"
)

const (
	checkInterval = 250 * time.Millisecond
	// The bound is the highest result of this many checks. After a large write, Redis takes a moment to free the writer's query
	// buffer, and an immediate cut would evict that client.
	recentChecks = 4
	// The bound is a multiple of the memory limit divided by this value, so that it rarely changes.
	steps = 64
)

// bound returns how many bytes all clients together may use in a container with the given memory limit.
func bound(limit int, info topology.Info) int {
	data := max(0, info.UsedMemory-info.ClientMemory)
	// Buffers count against maxmemory. Staying below it keeps Redis from refusing writes or evicting keys because of them.
	belowMaxMemory := (info.MaxMemory - data) * 9 / 10
	// A full Redis must still serve large values. The last third is for replicas, forks and the reply that exceeds the bound.
	aboveMaxMemory := (limit - info.MaxMemory) * 2 / 3
	bytes := min(max(belowMaxMemory, aboveMaxMemory), (limit-data)*2/3)
	step := max(1, limit/steps)
	return max(bytes/step, 2) * step
}

// setting is a Redis setting that holds the bound.
type setting struct {
	name   string // with the client class, if any
	format string // of the value in CONFIG SET

	applied int // the bound at the last successful update; 0 if an update is due
	// own lists the values that the agent may replace. Any other value was set with CONFIG SET, and stays. Nil means any value.
	own []string
}

func (s *setting) update(ctx context.Context, client *redis.Client, bytes int) error {
	if bytes == s.applied {
		return nil
	}
	name, _, _ := strings.Cut(s.name, " ")
	found, err := client.ConfigGet(ctx, name).Result()
	if err != nil {
		return fmt.Errorf("CONFIG GET %s: %w", name, err)
	}
	// client-output-buffer-limit has four words for each class, and lists the class normal first.
	words := strings.Fields(found[name])
	current := strings.Join(words[:min(len(words), 4)], " ")
	if s.own == nil || slices.Contains(s.own, current) {
		value := fmt.Sprintf(s.format, bytes)
		s.own, s.applied = []string{current, value}, 0 // After a timeout, Redis may have either value.
		if err := client.ConfigSet(ctx, name, value).Err(); err != nil {
			return fmt.Errorf("CONFIG SET %s: %w", name, err)
		}
		s.own = []string{value}
	}
	s.applied = bytes
	return nil
}

// Limit keeps the bound up to date until Redis exits. It does nothing if the container has no memory limit.
func Limit(ctx context.Context, c *config.Cluster, exited <-chan struct{}) {
	limit := int(image.MemoryLimit())
	if limit == 0 {
		return
	}
	settings := []*setting{
		{name: config.ClientBoundSetting, format: "%d"},
		// Redis checks maxmemory-clients only between commands. This limit also ends a single reply, such as that of EXEC.
		{name: config.ReplyLimitSetting, format: "normal %d 0 0"},
	}
	var recent []int
	check := func(client *redis.Client) error {
		text, err := client.Info(ctx, string(node.Memory)).Result()
		if err != nil {
			return fmt.Errorf("INFO memory: %w", err)
		}
		recent = append(recent[max(0, len(recent)+1-recentChecks):], bound(limit, topology.ParseInfo(text)))
		c = c.Reload()
		for _, each := range settings {
			if slices.Contains(c.ClientMemoryOverrides, each.name) {
				each.applied, each.own = 0, nil
			} else if err := each.update(ctx, client, slices.Max(recent)); err != nil {
				return err
			}
		}
		return nil
	}
	connect := func() *redis.Client { return node.Connect(node.LocalRedis(c).Server, c.Limits.SlowReplyTimeout, "") }
	client := connect()
	defer func() { files.CloseQuietly(client) }()
	var failures errlog.Log
	for {
		// The control loop already logs a Redis that is unreachable or busy.
		if err := check(client); err == nil || node.IsErrorReply(err) && !node.HasErrorCode(err, "BUSY") {
			failures.Record(err, "clients: their memory cannot be limited")
		} else if node.IsConnRefused(err) {
			// Create a new client, because go-redis would keep returning the cached dial error for a second.
			files.CloseQuietly(client)
			client = connect()
		}
		select {
		case <-exited:
			return
		case <-time.After(poll.Aligned(checkInterval)):
		}
	}
}
