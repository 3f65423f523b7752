package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
)

// Any process may be killed during a restore, so the outcome is read from the data: the old data get a mark, an empty Redis
// function. Redis replicates, persists and drops the function with the keys, but never evicts or flushes it.

const (
	markLibrary = "redis_k8s_restore"
	// Exists until the outcome is known. The function name is written to it just before the last block of the backup is sent.
	markFile = dataDir + "restore-mark"
	// Read by the charm, also after the pod is replaced: a line from the charm, then "loads", "serves" or the error.
	restoreState = dataDir + "restore-state"
)

// markOldData loads the mark, waits until the replicas have it, and returns its function name.
func markOldData(primary Node) (string, error) {
	c, ctx := primary.cluster, context.Background()
	// The name is unique, because a backup may contain the mark of an earlier restore.
	name := fmt.Sprintf("%s_%d", markLibrary, time.Now().UnixNano())
	code := fmt.Sprintf("#!lua name=%s\nredis.register_function('%s', function() end)", markLibrary, name)
	client := primary.connect(c.Limits.Patient, "")
	defer client.Close()
	err := client.FunctionLoadReplace(ctx, code).Err()
	if most := primary.setting("maxmemory"); redis.IsOOMError(err) && most > 0 {
		// A restore must also work at maxmemory. Redis receives these three commands in one packet.
		batch := client.Pipeline()
		batch.ConfigSet(ctx, "maxmemory", "0")
		batch.FunctionLoadReplace(ctx, code)
		batch.ConfigSet(ctx, "maxmemory", fmt.Sprint(most))
		_, err = batch.Exec(ctx)
	}
	if err != nil {
		return "", err
	}
	lacksMark := func(host string) bool { mark, _ := c.redis(host).mark(); return mark != name }
	replicas := slices.DeleteFunc(primary.info("replication").onlineReplicas(),
		func(host string) bool { return !slices.Contains(c.Peers, host) })
	if !pollUntil(sentinelWait, poll, func() bool { return !slices.ContainsFunc(replicas, lacksMark) }) {
		return "", errors.New("a replica lags behind")
	}
	return name, nil
}

// recordMark records that the primary may receive the whole backup. Before that, the old data remain even if the mark is lost.
func recordMark(name string) error {
	return errors.Join(writeAtomic(markFile, name), flush(markFile), flush(restoreState), flush(dataDir))
}

// mark returns the function name of the mark; "" if there is none.
func (n Node) mark() (string, error) {
	client := n.connect(n.cluster.Limits.Answer, "")
	defer client.Close()
	found, err := client.FunctionList(context.Background(), redis.FunctionListQuery{LibraryNamePattern: markLibrary}).Result()
	if len(found) == 0 {
		return "", err
	}
	return found[0].Functions[0].Name, nil
}

// conclude waits until the outcome of a restore is certain, and records it. On failure it returns cause, or a generic error.
func (c *Cluster) conclude(cause error) error {
	isCertain, failure := c.outcome(cause)
	for !isCertain {
		time.Sleep(200 * time.Millisecond)
		isCertain, failure = c.reload().outcome(cause)
	}
	if failure == nil {
		setRestoreState("loads", "serves")
	} else {
		setRestoreState("loads", failure.Error())
	}
	os.Remove(markFile)
	wake("now")
	pollUntil(c.Limits.Patient, 200*time.Millisecond, func() bool {
		primary, _ := c.reload().servingPrimary()
		mark, err := primary.mark()
		// If the lock is held, the mark may belong to another restore.
		return err == nil && (mark == "" || !primary.isLocked() && primary.runOK("FUNCTION DELETE "+markLibrary))
	})
	return failure
}

func (c *Cluster) outcome(cause error) (isCertain bool, failure error) {
	cause = cmp.Or(cause, errors.New("it was cut off; see the log of the primary"))
	name, _ := os.ReadFile(markFile)
	if len(name) == 0 {
		return true, cause
	}
	primary, serves := c.servingPrimary()
	if !serves {
		return false, nil
	}
	mark, err := primary.mark()
	info := primary.info("default")
	switch {
	case err != nil || !info.isPrimary():
		return false, nil
	case mark == string(name):
		return true, cause
	case c.Persistence == "none" && info.number("master_repl_offset") < offsetLead:
		return true, errors.New("Redis was restarted, and keeps no data")
	}
	// Until a replica has the backup, the loss of one volume would bring the old data back.
	return slices.Contains(c.eligibilities(info.onlineReplicas(), primary.host), promotable) || c.isAlone(), nil
}

// concludeKilledRestores records the outcome of each killed restore command in this pod, and removes its file.
func concludeKilledRestores(cluster *Cluster) {
	for range time.Tick(time.Second) {
		if !exists(markFile) && !exists(incomingFile) {
			continue
		}
		if port, err := cluster.openBackupPort(); err == nil {
			os.Remove(incomingFile)
			if exists(markFile) {
				cluster.reload().conclude(nil)
			}
			port.Close()
		}
	}
}

func setRestoreState(from, to string) {
	text, _ := os.ReadFile(restoreState)
	if name, state, _ := strings.Cut(string(text), "\n"); name != "" && state == from {
		writeAtomic(restoreState, name+"\n"+to)
	}
}
