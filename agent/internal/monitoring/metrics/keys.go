package metrics

import (
	"context"
	"fmt"

	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
)

// sizeCommands has the command that returns the size of a key in constant time, by the key's type.
var sizeCommands = map[any]string{"list": "LLEN", "set": "SCARD", "zset": "ZCARD", "hash": "HLEN", "stream": "XLEN", "string": "STRLEN"}

// collectKeys adds redis_key_size for the option metrics-keys, in place of redis_exporter's collector. That one fetches the value
// of each string, and omits a missing key, which is what an empty queue is.
func collectKeys(to scrape, c *config.Cluster) {
	if len(c.Metrics.Keys) == 0 {
		return
	}
	sizes, err := keySizes(context.Background(), node.LocalRedis(c).Server, c.Metrics.Keys)
	// redis_up and redis_loading_dump_file explain the other failures.
	node.RecordErrorReply(&failures, err, "metrics: redis_key_size is missing", "LOADING")
	for key, size := range sizes {
		to.gauge("redis_key_size", "Number of elements of the key, or bytes of a string; 0 if it does not exist",
			float64(size), label{"db", fmt.Sprint("db", key.Database)}, label{"key", key.Name})
	}
}

// keySizes omits the keys of other types, such as those of modules.
func keySizes(ctx context.Context, redis node.Server, keys []config.Key) (map[config.Key]int64, error) {
	commands := map[config.Key]string{}
	for _, key := range keys {
		commands[key] = "TYPE"
	}
	types, err := askEach(ctx, redis, commands)
	if err != nil {
		return nil, err
	}
	sizes := map[config.Key]int64{}
	clear(commands)
	for key, kind := range types {
		if command, isKnown := sizeCommands[kind]; isKnown {
			commands[key] = command
		} else if kind == "none" {
			sizes[key] = 0
		}
	}
	replies, err := askEach(ctx, redis, commands)
	for key, reply := range replies {
		if size, isNumber := reply.(int64); isNumber {
			sizes[key] = size
		}
	}
	return sizes, err
}

// askEach sends one command for each key, all in one pipeline.
func askEach(ctx context.Context, redis node.Server, commands map[config.Key]string) (map[config.Key]any, error) {
	if len(commands) == 0 {
		return nil, nil
	}
	var pipeline []node.Command
	places := map[config.Key]int{}
	for key, command := range commands {
		pipeline = append(pipeline, node.Command{"SELECT", key.Database}, node.Command{command, key.Name})
		places[key] = len(pipeline) - 1
	}
	replies, err := redis.Query(ctx, pipeline...)
	if err != nil {
		return nil, err
	}
	found := map[config.Key]any{}
	for key, place := range places {
		found[key] = replies[place]
	}
	return found, nil
}
