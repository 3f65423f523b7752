package supervisor

import (
	"cmp"
	"context"
	"strings"

	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
)

// While it loads, Redis answers only after each such part of the data. A load from the socket may wait long for the next part, so
// it gets a short interval. No other load does, because clients that retry would then take most of its time.
const (
	loadIntervalSetting                   = "loading-process-events-interval-bytes"
	socketLoadInterval, usualLoadInterval = "65536", "2097152"
)

// socketLoadSettings returns the lines of redis.conf with which an empty replica loads its first sync from the socket.
func socketLoadSettings() []string {
	return []string{config.SocketLoadSetting + " on-empty-db", loadIntervalSetting + " " + loadInterval(socketLoadInterval)}
}

func disableSocketLoad(ctx context.Context, own node.Redis) error {
	return own.Do(ctx, node.ConfigSet(loadIntervalSetting, loadInterval(usualLoadInterval)), node.ConfigSet(config.SocketLoadSetting, "disabled"))
}

// loadInterval prefers the value of the option redis-conf.
func loadInterval(fallback string) string {
	chosen, _ := config.RedisSetting(loadIntervalSetting) // The control loop logs an unreadable file.
	return cmp.Or(strings.Trim(chosen, `"`), fallback)
}
