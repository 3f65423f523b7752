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

// Any process may be killed during a restore, so the data themselves show how it has ended: the old ones get a mark, an empty
// function. Redis replicates and stores it with the keys, and drops it with them. Unlike a key it is never evicted or flushed.

const (
	markLibrary = "redis_k8s_restore"
	// Exists until the outcome is known. Has the name of the function from just before the last block of the backup is sent.
	markFile = dataDir + "restore-mark"
	// For the charm, also in a later pod: a line that the charm has written, then "loads", "serves", or why it does not.
	restoreState = dataDir + "restore-state"
)

// markOldData returns the name of the function, once the primary and its replicas have that.
func markOldData(primary Node) (string, error) {
	c, ctx := primary.cluster, context.Background()
	// A backup may have the mark of an earlier restore.
	name := fmt.Sprintf("%s_%d", markLibrary, time.Now().UnixNano())
	code := fmt.Sprintf("#!lua name=%s\nredis.register_function('%s', function() end)", markLibrary, name)
	client := primary.connect(c.Limits.Patient, "")
	defer client.Close()
	err := client.FunctionLoadReplace(ctx, code).Err()
	if most := primary.setting("maxmemory"); redis.IsOOMError(err) && most > 0 {
		// A full Redis can be restored too. It gets these three in one packet.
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
	replicas := slices.DeleteFunc(primary.info("replication").onlineReplicas(), func(host string) bool { return !slices.Contains(c.Peers, host) })
	if !pollUntil(sentinelWait, poll, func() bool { return !slices.ContainsFunc(replicas, lacksMark) }) {
		return "", errors.New("a replica lags behind")
	}
	return name, nil
}

// recordMark records that the primary may get the whole backup. Until then the old data stay, whatever becomes of their mark.
func recordMark(name string) error {
	return errors.Join(writeAtomic(markFile, name), flush(markFile), flush(restoreState), flush(dataDir))
}

// mark returns the name of the function; empty: there is none.
func (n Node) mark() (string, error) {
	client := n.connect(n.cluster.Limits.Answer, "")
	defer client.Close()
	found, err := client.FunctionList(context.Background(), redis.FunctionListQuery{LibraryNamePattern: markLibrary}).Result()
	if len(found) == 0 {
		return "", err
	}
	return found[0].Functions[0].Name, nil
}

// conclude waits until it is certain which data serve, and notes that. It returns why the backup does not: the cause, if known.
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
		// Whoever claims the primary may have marked it.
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

// concludeKilledRestores notes the outcome of each "restore" of this pod that was killed, and removes its file.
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
