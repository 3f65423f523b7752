package main

import (
	"context"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"
)

// An open connection stays with its pod, whatever a Service selects later. Many clients keep their connection after an error
// reply, so one that reaches a former primary would get READONLY for good. The agent closes such connections.

const (
	// Between two checks for refused writes: at rest, and after a check that found some.
	writersCheckInterval, writersRecheckInterval = 250 * time.Millisecond, 50 * time.Millisecond
	// The Service counts as switched after so many probes in a row reach the primary. For a second it may route to both pods.
	switchedProbes = 6
	probeInterval  = 300 * time.Millisecond
)

// These commands may write, although Redis does not list them in the category "write".
var indirectWrites = []string{"exec", "eval", "evalsha", "fcall"}

// closeRefusedWriters closes the connections of clients that try to write to a replica, for as long as the server runs. Clients
// that only read stay connected.
func closeRefusedWriters(server *Process, cluster *Cluster) {
	client := cluster.own().connect(cluster.Limits.Answer, "")
	defer client.Close()
	refused := "" // the counter of READONLY errors at the last check
	for server.isRunning() {
		began, pause := time.Now(), writersCheckInterval
		// Watch reports a Redis that does not reply. The next check tries again.
		text, err := client.Info(context.Background(), "errorstats").Result()
		if now := parseInfo(text)["errorstat_READONLY"]; err == nil && now != refused && closeWriters(client, cluster) == nil {
			// Listing thousands of clients takes Redis a while, and must not keep it busy.
			refused, pause = now, max(writersRecheckInterval, 5*time.Since(began))
		}
		time.Sleep(pause)
	}
}

// closeWriters closes the connections whose last command was a write, if Redis is a replica.
func closeWriters(client *redis.Client, cluster *Cluster) error {
	ctx := context.Background()
	batch := client.Pipeline()
	replication := batch.Info(ctx, "replication")
	writes := batch.CommandList(ctx, &redis.FilterBy{ACLCat: "write"})
	list := batch.Do(ctx, "CLIENT", "LIST", "TYPE", "normal")
	if _, err := batch.Exec(ctx); err != nil {
		return err
	}
	// During a restore the primary is a replica for a while, and keeps its clients.
	if info := parseInfo(replication.Val()); !info.isReplica() || info.followsBackup() {
		return nil
	}
	clients, _ := list.Val().(string)
	for _, each := range parseClients(clients) {
		isWrite := slices.Contains(writes.Val(), each["cmd"]) || slices.Contains(indirectWrites, each["cmd"])
		if isWrite && !slices.Contains(cluster.OwnUsers, each["user"]) {
			batch.Do(ctx, "CLIENT", "KILL", "ID", each["id"])
		}
	}
	_, err := batch.Exec(ctx)
	return err
}

// closeClientsAfterSwitch closes all client connections of a former primary once the primary Service routes to the new one,
// however long that takes. A client that only reads or publishes gets no error from a replica, and would not notice the change.
func (c *Cluster) closeClientsAfterSwitch() {
	if c.serviceHost() == "" {
		return
	}
	service := c.redis(c.serviceHost())
	for streak := 0; streak < switchedProbes; {
		time.Sleep(probeInterval)
		if service.isPrimary() {
			streak++
		} else {
			streak = 0
		}
	}
	if c.own().isReplica() {
		c.own().closeClients()
	}
}
