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

// limitClients keeps room in a Redis or a Sentinel for other nodes, the charm and probes, for which neither reserves
// connections: if clients take all while a primary starts again, it takes no write. So a server accepts more connections
// than clients may have, and this closes the newest of those that are too many. It has one connection, opened as soon
// as the server listens, since there may be none left later.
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

// closeNewest returns when to look again.
func closeNewest(client *redis.Client, cluster *Cluster) (time.Duration, error) {
	const soon, usual = 100 * time.Millisecond, time.Second
	ctx := context.Background()
	text, err := client.Info(ctx, "clients").Result()
	if err != nil {
		return soon, err
	}
	info := parseInfo(text)
	if info.number("maxclients") == 0 {
		return usual, nil // This server does not say how many it accepts.
	}
	// Where maxclients was set by hand, or the container may open few files, half of a small number is room.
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
		// One that has sent nothing yet may be a replica.
		isNew := each["age"] == "0" && each["cmd"] == "NULL"
		return isNew || slices.Contains(cluster.OwnUsers, each["user"])
	})
	id := func(each map[string]string) int { number, _ := strconv.Atoi(each["id"]); return number }
	slices.SortFunc(clients, func(a, b map[string]string) int { return id(a) - id(b) })
	batch := client.Pipeline()
	for _, each := range clients[min(most, len(clients)):] {
		batch.Do(ctx, "CLIENT", "KILL", "ID", each["id"])
	}
	// One may have gone by itself, which Redis calls an error.
	if _, err := batch.Exec(ctx); err != nil && !isReply(err) {
		return soon, err
	}
	return 2 * soon, nil
}

// maintainAOF has the disk keep the append-only file, once a second, or Redis keep none.
//
// Redis can do the first by itself (appendfsync everysec). But as long as the disk is busy with what it got, Redis
// acknowledges writes before they are in the file, and a process that is killed then takes them with it. With "no" each
// write is in the file, with the kernel, before it is acknowledged; and this does the rest.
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
			continue // Redis waits for the disk itself.
		}
		if failed = failed || !syncAOF(); failed {
			// What the disk did not keep is gone. Redis takes no more writes once it learns of that, and it learns of it
			// from no fsync but its own.
			logf("sync", "the append-only file could not be kept; Redis is to try by itself")
			failed = !cluster.own().set("appendfsync", "everysec")
		}
	}
}

func syncAOF() bool {
	return !slices.ContainsFunc(globAOFDir("*.incr.aof"), func(path string) bool { return flush(path) != nil })
}

// flush has the disk keep a file, unless that is gone.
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

// disableAOF has Redis go on without a file. What there is on the volume falls behind from then on, so that is marked
// first; nothing is, before Redis has the data.
func disableAOF(own Node) {
	if exists(outdatedMarker) || !own.hasData() || os.WriteFile(outdatedMarker, nil, 0o600) != nil {
		return
	}
	if !own.set("appendonly", "no") {
		os.Remove(outdatedMarker)
	}
}

// enableAOF has Redis keep a file again; it counts when everything is in it.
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
	// A replica that has lost its primary is as good as before: its pod stays ready for the one that takes over. That
	// it was in sync counts for the Redis that was, by its run ID, and no longer.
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
