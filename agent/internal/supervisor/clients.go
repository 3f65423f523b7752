package supervisor

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"

	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
	"pod-agent/internal/util/poll"
)

// limitClients keeps some connections of a Redis or Sentinel free for other nodes, the charm and probes. maxclients includes
// this reserve. When applications start to use the reserve, this loop closes their newest connections.
//
// Without a reserve, applications could take every connection of a restarted primary. No replica could then connect, so the
// primary would refuse writes. The loop opens its own connection early and keeps it, because the server may be full later.
// A pooled connection would expire.
func limitClients(ctx context.Context, server *process, locate func(*config.Cluster) node.Server) {
	var client *redis.Client
	var failures errlog.Log
	for server.isRunning() {
		cluster, err := config.Load()
		if client == nil && err == nil {
			client = node.Connect(locate(cluster), cluster.Limits.SlowReplyTimeout, "")
		}
		pause := poll.Short
		if err == nil {
			pause, err = closeNewest(ctx, client, cluster)
		}
		node.RecordErrorReply(&failures, err, "clients: their number cannot be limited")
		if err != nil && client != nil {
			files.CloseQuietly(client)
			client = nil
		}
		time.Sleep(pause)
	}
}

// closeNewest closes excess client connections and returns the delay until the next check.
func closeNewest(ctx context.Context, client *redis.Client, cluster *config.Cluster) (time.Duration, error) {
	const soon, usual = poll.Short, time.Second
	text, err := client.Info(ctx, "clients").Result()
	if err != nil {
		return soon, fmt.Errorf("INFO clients: %w", err)
	}
	info := topology.ParseInfo(text)
	if info.MaxClients == 0 {
		return poll.Aligned(usual), nil // This server does not report maxclients.
	}
	// If maxclients is small (changed at runtime, or capped by the open-file limit), reserve half of it.
	maximum := info.MaxClients - cluster.ReservedClients
	if maximum <= 0 {
		maximum = info.MaxClients / 2
	}
	if info.Clients <= maximum+cluster.ReservedClients/10 {
		return poll.Aligned(usual), nil
	}
	list, err := client.ClientList(ctx).Result()
	if err != nil {
		return soon, fmt.Errorf("CLIENT LIST: %w", err)
	}
	clients := slices.DeleteFunc(topology.ParseClients(list), func(each topology.Client) bool {
		// Do not close a connection that has sent no command yet, because it may belong to a replica.
		return each.IsNew() || slices.Contains(cluster.SystemUsers, each.User)
	})
	slices.SortFunc(clients, func(a, b topology.Client) int { return a.ID - b.ID })
	batch := client.Pipeline()
	for _, each := range clients[min(maximum, len(clients)):] {
		batch.Do(ctx, "CLIENT", "KILL", "ID", each.ID)
	}
	// A client may have disconnected already, which Redis reports as an error.
	if _, err := batch.Exec(ctx); err != nil && !node.IsErrorReply(err) {
		return soon, fmt.Errorf("CLIENT KILL: %w", err)
	}
	return 2 * soon, nil
}

// Intervals between checks for READONLY errors: normally, and after finding some.
const writersCheckInterval, writersRecheckInterval = 250 * time.Millisecond, 50 * time.Millisecond

// These commands may write, although Redis does not list them in the category "write".
var indirectWrites = []string{"exec", "eval", "evalsha", "fcall"}

// closeRefusedWriters disconnects clients that try to write to a replica, for as long as the server runs. Clients that only read
// stay connected. Kubernetes does not move open connections when a Service switches pods, and many clients do not reconnect after
// an error reply. Without this, a client of a former primary would get READONLY errors forever.
//
// It also sends isFull whenever it finds further OOM errors.
func closeRefusedWriters(ctx context.Context, server *process, cluster *config.Cluster, isFull poll.Signal) {
	client := node.Connect(node.LocalRedis(cluster).Server, cluster.Limits.ReplyTimeout, "")
	defer files.CloseQuietly(client)
	var failures errlog.Log
	refused, outOfMemory := 0, 0 // the counters of READONLY and OOM errors at the last check
	for server.isRunning() {
		began := time.Now()
		// Ignore an error here: the control loop logs an unreachable Redis, and the next iteration retries.
		text, err := client.Info(ctx, "errorstats").Result()
		pause := poll.Aligned(writersCheckInterval)
		info := topology.ParseInfo(text)
		if err == nil && info.OOMErrors != outOfMemory {
			outOfMemory = info.OOMErrors
			isFull.Send()
		}
		if now := info.ReadOnlyErrors; err == nil && now != refused {
			err = closeWriters(ctx, client, cluster)
			node.RecordErrorReply(&failures, err, "clients: those that write to this replica cannot be disconnected")
			if err == nil {
				// CLIENT LIST is slow with thousands of clients, so back off in proportion.
				refused, pause = now, max(writersRecheckInterval, 5*time.Since(began))
			}
		}
		time.Sleep(pause)
	}
}

// closeWriters closes the connections whose last command was a write, if Redis is a replica.
func closeWriters(ctx context.Context, client *redis.Client, cluster *config.Cluster) error {
	batch := client.Pipeline()
	replication := batch.Info(ctx, "replication")
	writes := batch.CommandList(ctx, &redis.FilterBy{ACLCat: "write"})
	list := batch.Do(ctx, "CLIENT", "LIST", "TYPE", "normal")
	if _, err := batch.Exec(ctx); err != nil {
		return fmt.Errorf("list the clients that write: %w", err)
	}
	// During a restore, the primary temporarily acts as a replica to receive the backup. Do not disconnect its clients.
	if info := topology.ParseInfo(replication.Val()); !info.IsReplica() || info.IsRestoring(cluster) {
		return nil
	}
	clients, _ := list.Val().(string)
	for _, each := range topology.ParseClients(clients) {
		isWrite := slices.Contains(writes.Val(), each.LastCommand) || slices.Contains(indirectWrites, each.LastCommand)
		if isWrite && !slices.Contains(cluster.SystemUsers, each.User) {
			batch.Do(ctx, "CLIENT", "KILL", "ID", each.ID)
		}
	}
	if _, err := batch.Exec(ctx); err != nil {
		return fmt.Errorf("CLIENT KILL: %w", err)
	}
	return nil
}
