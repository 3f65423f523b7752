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
	"runtime"
	"strconv"
	"strings"
	"syscall"

	"filippo.io/age"
)

// Checks that run before a restore changes any data.

// Space that a restore leaves free on the volume.
const spareBytes = 64 << 20

var (
	usedMemory = regexp.MustCompile(`used-mem = '(\d+)'`)
	database   = regexp.MustCompile(`Selecting DB ID (\d+)`)
)

// checkSpace counts a backup twice: each Redis stores the RDB file that it receives, then writes its append-only file.
func checkSpace(size int64) error {
	var volume syscall.Statfs_t
	if err := syscall.Statfs(dataDir, &volume); err != nil {
		return err
	}
	if free, needed := int64(volume.Bavail)*volume.Bsize, 2*size+spareBytes; free < needed {
		return fmt.Errorf("the volume has %d MiB free, %d are needed", free>>20, needed>>20)
	}
	return nil
}

func receive(from io.Reader, path string, size int64, digest string) error {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o600)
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

// decrypted returns the plain content of a backup, whether or not it is encrypted.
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

// canRestore reads the start of a backup and returns an error if restore would reject it.
func canRestore(cluster *Cluster, words []string) error {
	from, err := openStream(words, os.Stdin)
	if err != nil {
		return err
	}
	defer from.Close()
	if exists(markFile) {
		return errors.New("another restore is in progress")
	}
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
	} else if !volume.canRead(origin.Format) {
		return fmt.Errorf("%s does not read the data of %s, %s", volume.ownVersion(), origin.Server, origin.Format)
	}
	return nil
}

// checkBackup returns an error if a Redis configured like the local one could not load an RDB file and keep its data.
func (c *Cluster) checkBackup(path string) error {
	if err := c.checkOrigin(originOf(path)); err != nil {
		return err
	}
	volume := Volume{cluster: c}
	output, err := exec.Command(volume.checker("rdb"), path).CombinedOutput()
	if err != nil {
		return fmt.Errorf("it is damaged: %s", lastLine(string(output)))
	}
	memory, databases := c.own().info("memory"), c.own().setting("databases")
	if memory == nil || databases < 0 {
		return errors.New("Redis gives no answer")
	}
	if last := maxMatch(database, output); last >= databases {
		return fmt.Errorf("it has keys in database %d: raise the option databases to %d", last, last+1)
	}
	needed, limit := cmp.Or(maxMatch(usedMemory, output), int(size(path))), int(memoryLimit())
	// used-mem includes buffers, which do not count.
	if most := cmp.Or(memory.number("maxmemory"), limit); most > 0 && needed*9/10 > most {
		return fmt.Errorf("its data take %d MiB of memory, and Redis may take %d", needed>>20, most>>20)
	}
	if limit > 0 && memory.number("used_memory_rss")+needed > limit*3/4 {
		// A helper would exceed the container's memory limit. The checker has already loaded each value, one at a time.
		return nil
	}
	return c.loadInHelper(path, databases)
}

func maxMatch(pattern *regexp.Regexp, text []byte) (most int) {
	for _, found := range pattern.FindAllSubmatch(text, -1) {
		number, _ := strconv.Atoi(string(found[1]))
		most = max(most, number)
	}
	return most
}

// loadInHelper loads the file in a second Redis without a TCP port, because the checker accepts module values and duplicate keys.
func (c *Cluster) loadInHelper(path string, databases int) error {
	helper := exec.Command(c.Server, "--port", "0", "--unixsocket", liveDir+"helper", "--save", "", "--crash-log-enabled", "no",
		"--dir", filepath.Dir(path), "--dbfilename", filepath.Base(path), "--databases", strconv.Itoa(databases))
	runtime.LockOSThread()
	helper.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	output, err := helper.StdoutPipe()
	if err != nil {
		return err
	}
	if err := helper.Start(); err != nil {
		return err
	}
	defer helper.Wait()
	defer helper.Process.Kill()
	// The first warning during loading names the cause.
	cause := ""
	for lines := bufio.NewScanner(output); lines.Scan(); {
		switch line := lines.Text(); {
		case strings.Contains(line, "DB loaded from disk"):
			return nil
		case strings.Contains(strings.ToLower(line), "ready to accept"):
			return errors.New("a helper Redis does not find it")
		case strings.Contains(line, "Server initialized"), strings.Contains(line, "WARNING"):
			cause = ""
		case cause == "" && strings.Contains(line, " # "):
			cause = logPrefix.ReplaceAllString(line, "")
		}
	}
	return fmt.Errorf("a helper Redis cannot load it: %s", cmp.Or(cause, "it was killed"))
}
