package main

import (
	"bufio"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"time"

	"filippo.io/age"
)

// A backup is restored by a replica. It starts again with the backup in place of its own data, follows its primary in name
// only, and then takes over from it: the others copy it. Whatever fails before that, the primary has served all the while, and
// the replica copies it again.
//
// A Redis that is alone starts again with the backup, and takes no write before it has loaded it. Until then its own data
// are kept, and come back whatever happens.

const (
	// A backup that comes, laid out as an append-only file. What has such a name is removed with the next start.
	incoming = dataDir + "temp-restored"
	// What it has replaced, as long as it has not been loaded.
	replaced = dataDir + "replaced"
	// Asks the agent beside Redis to load it, and says how that went.
	restoreOrder  = liveDir + "restore"
	restoreResult = liveDir + "restore-result"
	// For the charm, also in a later pod: a line that the charm has written, then "loads",
	// "serves", or why it does not.
	restoreState = dataDir + "restore-state"
	// While it is there, a Sentinel may promote this node with the backup at any moment.
	takingOver = dataDir + "restore-takeover"

	// With this name a replica cannot log in to its primary, which Sentinel does not mind.
	nobody = "restores-a-backup"
	// A takeover may come to nothing as any handover may.
	takeoverLimit = 30 * time.Second
	// Left free on the volume by what is restored.
	spareBytes = 64 << 20
)

var usedMemory = regexp.MustCompile(`used-mem = '(\d+)'`)

// restore reads an RDB file of so many bytes with that digest ("-": not known) from the standard input or a port of this pod,
// checks it, and has the Redis of this pod load it and serve it.
func restore(cluster *Cluster, words []string) error {
	size, err := strconv.ParseInt(words[0], 10, 64)
	if err != nil {
		return err
	}
	from, err := stream(words[2:], os.Stdin)
	if err != nil {
		return err
	}
	defer from.Close()
	own := cluster.own()
	if info := own.info("replication"); !cluster.isAlone() && (!info.isReplica() || info["master_link_status"] != "up") {
		return errors.New("the Redis of this unit is no replica in sync")
	}
	var volume syscall.Statfs_t
	if err := syscall.Statfs(dataDir, &volume); err != nil {
		return err
	}
	if free := int64(volume.Bavail) * volume.Bsize; free < size+spareBytes {
		return fmt.Errorf("the volume has %d MiB free, %d are needed", free>>20, (size+spareBytes)>>20)
	}
	syscall.Umask(0o077)
	removeAll(incoming)
	defer removeAll(incoming)
	if err := os.Mkdir(incoming, 0o700); err != nil {
		return err
	}
	base := "appendonly.aof.1.base.rdb"
	if err := receive(from, filepath.Join(incoming, base), size, words[1]); err != nil {
		return err
	}
	if err := cluster.check(filepath.Join(incoming, base)); err != nil {
		return err
	}
	manifest := fmt.Sprintf("file %s seq 1 type b\n", base)
	if err := os.WriteFile(filepath.Join(incoming, "appendonly.aof.manifest"), []byte(manifest), 0o600); err != nil {
		return err
	}
	os.Remove(restoreResult)
	noteRestore("", "loads")
	if err := write(restoreOrder, ""); err != nil {
		return err
	}
	for !exists(restoreResult) {
		time.Sleep(200 * time.Millisecond)
	}
	if reason, err := os.ReadFile(restoreResult); err != nil || len(reason) > 0 {
		return errors.Join(err, errors.New(string(reason)))
	}
	return nil
}

func receive(from io.Reader, path string, size int64, digest string) error {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer file.Close()
	sum, received := sha256.New(), counter(0)
	content, err := decrypted(io.TeeReader(from, io.MultiWriter(sum, &received)))
	if err != nil {
		return err
	}
	_, err = io.Copy(file, content)
	if err = errors.Join(err, file.Sync()); err != nil {
		return err
	}
	if int64(received) != size || digest != "-" && digest != hex.EncodeToString(sum.Sum(nil)) {
		return fmt.Errorf("the backup has changed since it was made: %d of %d bytes, or another digest", received, size)
	}
	return nil
}

type counter int64

func (c *counter) Write(block []byte) (int, error) {
	*c += counter(len(block))
	return len(block), nil
}

// decrypted returns what is in a backup, which need not be encrypted.
func decrypted(from io.Reader) (io.Reader, error) {
	const mark = "age-encryption.org/"
	content := bufio.NewReader(from)
	if begin, _ := content.Peek(len(mark)); string(begin) != mark {
		return content, nil
	}
	keys, err := backupKeys()
	if err != nil {
		return nil, err
	} else if len(keys) == 0 {
		return nil, errors.New("it is encrypted: set the option backup-key")
	}
	opened, err := age.Decrypt(content, keys...)
	if err != nil {
		return nil, fmt.Errorf("the secret of backup-key does not decrypt it: %w", err)
	}
	return opened, nil
}

// canRestore returns why a backup that begins so could not be restored.
func canRestore(cluster *Cluster, words []string) error {
	from, err := stream(words, os.Stdin)
	if err != nil {
		return err
	}
	defer from.Close()
	content, err := decrypted(from)
	if err != nil {
		return err
	}
	begin := make([]byte, headBytes)
	read, _ := io.ReadFull(content, begin)
	return cluster.checkOrigin(originIn(begin[:read]))
}

func (c *Cluster) checkOrigin(origin Origin) error {
	volume := Volume{cluster: c}
	if origin.Format == "" {
		return errors.New("it is no RDB file")
	} else if !volume.reads(origin.Format) {
		return fmt.Errorf("%s does not read the data of %s, %s", volume.ownVersion(), origin.Server, origin.Format)
	}
	return nil
}

// check returns why this Redis could not load and keep an RDB file.
func (c *Cluster) check(path string) error {
	if err := c.checkOrigin(originOf(path)); err != nil {
		return err
	}
	volume := Volume{cluster: c}
	said, err := exec.Command(volume.checker("rdb"), path).CombinedOutput()
	if err != nil {
		return fmt.Errorf("it is damaged: %s", lastLine(string(said)))
	}
	found := usedMemory.FindSubmatch(said)
	if found == nil {
		return nil
	}
	needed, _ := strconv.ParseInt(string(found[1]), 10, 64)
	most := int64(c.own().setting("maxmemory"))
	if most < 0 {
		return errors.New("Redis gives no answer")
	} else if most == 0 {
		most = memoryLimit()
	}
	// Redis had buffers too, which do not count.
	if most > 0 && needed*9/10 > most {
		return fmt.Errorf("its data take %d MiB of memory, and Redis may take %d", needed>>20, most>>20)
	}
	return nil
}

// takeBackup puts a backup that is ordered in the place of the data. Redis does not run now.
func (s *Start) takeBackup() {
	if exists(replaced) {
		// A Redis has ended over a backup, which says nothing of the data.
		bringBack()
		s.before = nil
	}
	ordered := exists(restoreOrder) && exists(incoming)
	os.Remove(restoreOrder)
	if !ordered {
		return
	}
	if err := exchange(); err != nil {
		bringBack()
		reportRestore(err.Error())
		return
	}
	s.backup = true
}

// exchange keeps the data, with the mark that says whether they count. What is not there is kept as an empty folder, so
// that what has taken its place goes when it comes back.
func exchange() error {
	if err := os.Mkdir(replaced, 0o700); err != nil {
		return err
	}
	kept := filepath.Join(replaced, filepath.Base(logDir))
	if err := os.Rename(logDir, kept); errors.Is(err, os.ErrNotExist) {
		err = os.Mkdir(kept, 0o700)
		if err != nil {
			return err
		}
	} else if err != nil {
		return err
	}
	if exists(outdated) {
		if err := os.Rename(outdated, filepath.Join(replaced, filepath.Base(outdated))); err != nil {
			return err
		}
	}
	return os.Rename(incoming, logDir)
}

// bringBack may be cut off at any point, and goes on with the next start.
func bringBack() {
	kept, _ := os.ReadDir(replaced)
	for _, each := range kept {
		noteRestore("serves", "Redis was restarted meanwhile")
		place := dataDir + each.Name()
		removeAll(place)
		os.Rename(filepath.Join(replaced, each.Name()), place)
	}
	os.Remove(replaced)
}

// forgetReplaced has the backup count from now on.
func forgetReplaced() {
	if exists(replaced) {
		os.Rename(replaced, dataDir+"temp-replaced")
		removeAll(dataDir + "temp-replaced")
	}
}

// reportRestore says once how it went; empty: the backup serves.
func reportRestore(reason string) {
	noteRestore("loads", cmp.Or(reason, "serves"))
	if !exists(restoreResult) {
		write(restoreResult, reason)
	}
}

func noteRestore(before, now string) {
	text, _ := os.ReadFile(restoreState)
	if name, state, _ := strings.Cut(string(text), "\n"); name != "" && state == before {
		write(restoreState, name+"\n"+now)
	}
}

// reportCutRestore says what has become of a restore whose Redis or agent has ended, once this node has its role again.
func reportCutRestore(role Role) {
	if wasTakingOver := os.Remove(takingOver) == nil; wasTakingOver && role.guarded {
		reportRestore("")
	} else if wasTakingOver {
		reportRestore("its takeover was cut off")
	}
}

// serveBackup has a Redis that has loaded a backup serve it.
func (w *Watch) serveBackup(info Info) (pause time.Duration, serves bool) {
	const soon = 100 * time.Millisecond
	own := w.cluster.own()
	if info == nil || info["loading"] != "0" {
		return soon, false
	}
	if info.isReplica() {
		say("restore", "the backup is loaded; this node takes over from %s", info["master_host"])
		w.hasLoaded.Store(true)
		write(takingOver, "")
		err := w.takeOver(info["master_host"])
		if !w.redis.runs() {
			return soon, false
		}
		defer os.Remove(takingOver)
		if err != nil {
			reportRestore(err.Error())
			w.restart("this node cannot take over with the backup: " + err.Error())
			return soon, false
		}
		for !own.set("masteruser", confValue("masteruser")) && w.redis.runs() {
			time.Sleep(soon)
		}
	} else {
		// It has taken no write yet.
		noteRestore("loads", "serves")
		forgetReplaced()
		w.role.guarded = !own.setGuard(w.cluster.MinReplicas)
	}
	say("restore", "the backup serves")
	w.role.restores = false
	w.hasLoaded.Store(true)
	reportRestore("")
	return soon, false
}

// takeOver has a Sentinel promote this replica, though it has other data than the primary.
func (w *Watch) takeOver(primary string) error {
	c, err := w.cluster, errors.New("no Sentinel was ready")
	until(takeoverLimit, time.Second, func() bool {
		if !w.redis.runs() {
			// The next Redis of this pod copies the old data, and must not be promoted for the backup.
			return true
		}
		h := newHandover(c, primary)
		release, claimed := h.node.claim(stayChannel)
		if claimed != nil {
			err = claimed
			return false
		}
		defer release()
		h.restored = w.redis
		h.epoch = latestEpoch(c.askSentinels(c.Peers))
		// The old primary lacks what this one is about to take. Its own agent makes it eligible again.
		if !h.node.setPriority(notEligible) || !c.own().setPriority(eligible) {
			return false
		}
		if failed := h.to(c.Host, c.Host); failed != nil {
			err = failed
		}
		return until(shown, poll, c.own().isPrimary)
	})
	if c.own().isPrimary() {
		return nil
	}
	return err
}
