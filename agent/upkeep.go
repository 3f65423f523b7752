package main

import (
	"context"
	"errors"
	"os"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/redis/go-redis/v9"
)

// limitClients keeps connections of a Redis or Sentinel free for other nodes, the charm and probes. Neither server reserves any,
// and if clients take them all while a primary restarts, the primary accepts no writes. So the server accepts more connections
// than clients may have, and this loop closes the newest excess connections. It connects as soon as the server listens and keeps
// that connection, because none may be free later.
func limitClients(server *Process, port int) {
	var client *redis.Client
	for server.isRunning() {
		cluster, err := loadCluster()
		if client == nil && err == nil {
			client = Node{cluster, cluster.Local, port}.connect(cluster.Limits.Patient, "")
		}
		pause := 100 * time.Millisecond
		if err == nil {
			pause, err = closeNewest(client, cluster)
		}
		if err != nil && client != nil {
			client.Close()
			client = nil
		}
		time.Sleep(pause)
	}
}

// closeNewest closes excess client connections and returns the delay until the next check.
func closeNewest(client *redis.Client, cluster *Cluster) (time.Duration, error) {
	const soon, usual = 100 * time.Millisecond, time.Second
	ctx := context.Background()
	text, err := client.Info(ctx, "clients").Result()
	if err != nil {
		return soon, err
	}
	info := parseInfo(text)
	if info.number("maxclients") == 0 {
		return usual, nil // This server does not report maxclients.
	}
	// If maxclients is small (changed at runtime, or capped by the open-file limit), reserve half of it.
	most := info.number("maxclients") - cluster.ClientsRoom
	if most <= 0 {
		most = info.number("maxclients") / 2
	}
	if info.number("connected_clients") <= most+cluster.ClientsRoom/10 {
		return usual, nil
	}
	list, err := client.ClientList(ctx).Result()
	if err != nil {
		return soon, err
	}
	clients := slices.DeleteFunc(parseClients(list), func(each map[string]string) bool {
		// A connection that has sent nothing yet may be a replica.
		isNew := each["age"] == "0" && each["cmd"] == "NULL"
		return isNew || slices.Contains(cluster.OwnUsers, each["user"])
	})
	id := func(each map[string]string) int { number, _ := strconv.Atoi(each["id"]); return number }
	slices.SortFunc(clients, func(a, b map[string]string) int { return id(a) - id(b) })
	batch := client.Pipeline()
	for _, each := range clients[min(most, len(clients)):] {
		batch.Do(ctx, "CLIENT", "KILL", "ID", each["id"])
	}
	// A client may have disconnected already, which Redis reports as an error.
	if _, err := batch.Exec(ctx); err != nil && !isReply(err) {
		return soon, err
	}
	return 2 * soon, nil
}

// maintainAOF fsyncs the append-only file once a second, and turns it off or on when the persistence option changes.
//
// Redis can fsync by itself (appendfsync everysec). But while the disk is busy, Redis then acknowledges writes before they are in
// the file, and loses them if it is killed. With "no", each write is in the kernel's page cache before it is acknowledged, and
// this loop flushes the cache.
func maintainAOF(server *Process) {
	failed := false
	for server.isRunning() {
		time.Sleep(time.Second)
		cluster, err := loadCluster()
		if err != nil {
			continue
		}
		if cluster.Persistence == "none" {
			disableAOF(cluster.own())
			continue
		}
		enableAOF(cluster.own())
		if cluster.Persistence == "durable" {
			continue // Redis fsyncs every write itself.
		}
		if failed = failed || !syncAOF(); failed {
			// The data of a failed fsync are lost. Redis then has to refuse writes, but detects only failures of its own fsync.
			logf("sync", "the append-only file could not be kept; Redis is to try by itself")
			failed = !cluster.own().set("appendfsync", "everysec")
		}
	}
}

func syncAOF() bool {
	return !slices.ContainsFunc(globAOFDir("*.incr.aof"), func(path string) bool { return flush(path) != nil })
}

// flush syncs a file to disk. A missing file is not an error.
func flush(path string) error {
	file, err := os.Open(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer file.Close()
	return syscall.Fdatasync(int(file.Fd()))
}

// disableAOF turns appendonly off once Redis has the data. It first marks the files as outdated, because they will fall behind.
func disableAOF(own Node) {
	if exists(outdatedMarker) || !own.hasData() || os.WriteFile(outdatedMarker, nil, 0o600) != nil {
		return
	}
	if !own.set("appendonly", "no") {
		os.Remove(outdatedMarker)
	}
}

// enableAOF turns appendonly back on, and removes the outdated marker once the file has all data.
func enableAOF(own Node) {
	if !exists(outdatedMarker) {
		return
	}
	info := own.info("persistence")
	if info["aof_enabled"] == "0" {
		own.set("appendonly", "yes")
	} else if info.isAOFComplete("") && info["aof_last_bgrewrite_status"] == "ok" {
		os.Remove(outdatedMarker)
	}
}

func isReady(cluster *Cluster, _ []string) error {
	// A replica that loses its primary still has the data, so its pod stays ready for the next primary. The run ID restricts this
	// to the process that was in sync.
	state, run := cluster.own().progress()
	synced, _ := os.ReadFile(liveDir + "synced")
	switch {
	case run == "":
		return errors.New("Redis gives no answer")
	case state == "has" && string(synced) == run:
		return nil
	case state == "has":
		return writeAtomic(liveDir+"synced", run)
	case state == "waits" && string(synced) == run:
		return nil
	}
	return errors.New("Redis " + state + " its data")
}
