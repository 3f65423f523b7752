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
	var typeQueries, sizeQueries []node.Command
	for _, key := range keys {
		typeQueries = append(typeQueries, node.Command{"SELECT", key.Database}, node.Command{"TYPE", key.Name})
	}
	types, err := redis.Query(ctx, typeQueries...)
	if err != nil {
		return nil, err
	}
	sizes, places := map[config.Key]int64{}, map[config.Key]int{}
	for i, key := range keys {
		kind := types[2*i+1]
		if command, isKnown := sizeCommands[kind]; isKnown {
			sizeQueries = append(sizeQueries, node.Command{"SELECT", key.Database}, node.Command{command, key.Name})
			places[key] = len(sizeQueries) - 1
		} else if kind == "none" {
			sizes[key] = 0
		}
	}
	if len(sizeQueries) == 0 {
		return sizes, nil
	}
	replies, err := redis.Query(ctx, sizeQueries...)
	if err != nil {
		return sizes, err
	}
	for key, place := range places {
		sizes[key], _ = replies[place].(int64)
	}
	return sizes, nil
}
