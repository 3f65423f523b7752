package main

import (
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"syscall"
	"time"
)

// The primary loads a backup through a full sync, so it keeps its process and its clients. The restore command makes the replicas
// ineligible, makes the primary its replica, and sends the file. The primary's own agent does the rest, even if the command dies:
// it makes Redis a primary again, with the backup or the old data, and lifts the write guard as after a start.

const (
	backupPort   = 6380
	incomingFile = dataDir + "restore-incoming"
	// A primary that receives no byte of the backup for this long keeps its old data.
	stallLimit = 5 * time.Second
)

// restore reads a backup from stdin or a local port, checks size, digest ("-": unknown) and content, and restores it.
func restore(cluster *Cluster, words []string) error {
	size, err := strconv.ParseInt(words[0], 10, 64)
	if err != nil {
		return err
	}
	from, err := openStream(words[2:], os.Stdin)
	if err != nil {
		return err
	}
	defer from.Close()
	port, err := cluster.openBackupPort()
	if err != nil {
		return err
	}
	defer port.Close()
	syscall.Umask(0o077)
	defer os.Remove(incomingFile)
	if err := receive(from, incomingFile, size, words[1]); err != nil {
		return err
	}
	// From here on, the restore does not depend on the charm's process.
	if err := writeAtomic(markFile, ""); err != nil {
		return err
	}
	setRestoreState("", "loads")
	if err = cluster.checkBackup(incomingFile); err == nil {
		err = cluster.reload().replaceData(port)
	}
	return cluster.conclude(err)
}

// openBackupPort also acts as a lock: only one process per pod can work on a restore.
func (c *Cluster) openBackupPort() (*net.TCPListener, error) {
	// A name may have an address of each family, and the primary may know either. So the port is open on all addresses of the
	// pod, as that of Redis is, unless the host is itself an address.
	port, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.ParseIP(c.Host), Port: backupPort})
	if errors.Is(err, syscall.EADDRINUSE) {
		return nil, fmt.Errorf("another restore may be in progress: %w", err)
	} else if err != nil {
		return nil, fmt.Errorf("open the port for the primary: %w", err)
	}
	return port, nil
}

// replaceData makes the primary sync from the backup. conclude determines later whether that succeeded.
func (c *Cluster) replaceData(port *net.TCPListener) error {
	primary, serves := c.servingPrimary()
	if !serves {
		return errors.New("no primary takes writes now")
	}
	source, err := newBackupSource(primary, port)
	if err != nil {
		return err
	}
	defer source.file.Close()
	release, err := primary.lockHandover(stoppingChannel)
	if err != nil {
		return err
	}
	defer release()
	// After one check interval, every agent has seen the lock.
	time.Sleep(c.Limits.Tend)
	// Sentinel reports a primary that has become a replica as down, and would fail over. Each replica makes itself eligible again
	// after it has synced from a primary.
	others := c.others(primary.host)
	askAll(others, func(host string) bool { return c.redis(host).setPriority(notEligible) })
	if i := slices.IndexFunc(c.eligibilities(others, primary.host), func(f eligibility) bool { return f != unpromotable }); i >= 0 {
		return fmt.Errorf("%s does not answer as a replica", podOf(others[i]))
	}
	if source.mark, err = markOldData(primary); err != nil {
		return fmt.Errorf("the primary cannot be prepared: %w", err)
	}
	if _, err := primary.ask(
		fmt.Sprintf("CLIENT PAUSE %d WRITE", c.PauseMS),
		fmt.Sprintf("CONFIG SET %s %d", guardSetting, startGuard),
		fmt.Sprintf("REPLICAOF %s %d", c.Host, backupPort),
	); err != nil {
		return err
	}
	if err := source.serve(); err != nil {
		return fmt.Errorf("the primary did not copy it from port %d: %w", backupPort, err)
	}
	if pollUntil(time.Duration(c.PauseMS)*time.Millisecond, poll, primary.isUnguarded) {
		primary.ask("CLIENT UNPAUSE")
	}
	return nil
}

func (n Node) isUnguarded() bool {
	guard := n.guard()
	return 0 <= guard && guard < startGuard
}

// servingPrimary returns the Redis that a majority of Sentinels names, and whether it accepts writes.
func (c *Cluster) servingPrimary() (Node, bool) {
	node := c.redis(c.findPrimary())
	return node, node.host != "" && node.isPrimary() && node.isUnguarded()
}

func (i Info) followsBackup() bool { return i.number("master_port") == backupPort }

// Transfer records how many bytes of a backup Redis has received, and when that number last grew.
type Transfer struct {
	bytes int
	since time.Time
}

// endTransfer makes a Redis that syncs from a backup the primary again, once it has loaded the backup or the transfer stalls.
func (w *Watch) endTransfer(info Info) {
	own := w.cluster.own()
	w.role.guarded, w.restoring, w.aofComplete, w.reachedSince = true, true, false, time.Time{}
	if bytes := info.number("master_sync_read_bytes"); bytes > w.transfer.bytes || w.transfer.since.IsZero() {
		w.transfer = Transfer{bytes, time.Now()}
	}
	// Redis reports -1 for a link that was never up.
	hasBackup := info["master_link_down_since_seconds"] != "-1"
	if info["loading"] != "0" || !hasBackup && time.Since(w.transfer.since) < stallLimit {
		return
	}
	if mark, err := own.mark(); err != nil {
		return
	} else if !hasBackup && mark == "" {
		// The append-only file still has the old data.
		w.restart("Redis has dropped its data, and has not loaded the backup")
	} else if own.runOK("REPLICAOF NO ONE") {
		// Redis stored the received backup in this file, and the append-only file needs the space.
		os.Remove(dumpFile)
		logf("restore", "this Redis is the primary again; with the backup: %t", hasBackup)
	}
}

// dropUnwrittenBackup kills a Redis that cannot write a restored backup to its append-only file, and so would never accept
// writes. The existing file still has the old data.
func (w *Watch) dropUnwrittenBackup(info Info) {
	if w.restoring && info["aof_last_bgrewrite_status"] == "err" && info["aof_rewrite_in_progress"] == "0" {
		logf("restore", "the backup cannot be written to the volume; starting again with the old data")
		w.redis.command.Process.Kill()
	}
}
