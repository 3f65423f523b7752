package main

import (
	"bufio"
	"cmp"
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
)

// Checks that run before a restore changes any data.

var (
	usedMemory = regexp.MustCompile(`used-mem = '(\d+)'`)
	database   = regexp.MustCompile(`Selecting DB ID (\d+)`)
	endOfData  = regexp.MustCompile(`(?m)^\[offset (\d+)\] \\o/ RDB looks OK`)
	// "redis-cli --rdb -" leaves the marker that ends a transfer in its output. Charmed Valkey makes its backups so.
	transferMarker = regexp.MustCompile(`^[0-9a-f]{40}$`)
)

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
	_, origin, err := unwrap(from)
	if err != nil {
		return err
	}
	return cluster.checkOrigin(origin)
}

func (c *Cluster) checkOrigin(origin Origin) error {
	volume := Volume{cluster: c}
	if !volume.canRead(origin.Format) {
		return fmt.Errorf("%s does not read the data of %s", cmp.Or(volume.ownVersion(), c.Server), origin)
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
	if errors.As(err, new(*exec.ExitError)) {
		return fmt.Errorf("it is damaged: %s", checkerCause(string(output), err))
	} else if err != nil {
		return fmt.Errorf("it cannot be checked: %w", err)
	}
	if err := checkEnd(path, int64(maxMatch(endOfData, output))); err != nil {
		return err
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

// checkEnd returns an error if a file goes on after its RDB data. The checker and Redis would ignore the rest.
func checkEnd(path string, end int64) error {
	if end == 0 {
		return errors.New("it cannot be checked: the checker of this image does not say where the data end")
	}
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	rest, err := io.ReadAll(io.NewSectionReader(file, end, sampleBytes))
	switch {
	case err != nil:
		return err
	case len(rest) == 0 || transferMarker.Match(rest):
		return nil
	case commandsBegin.Match(rest):
		return errAppendOnly
	}
	return fmt.Errorf("it is more than an RDB file: %d bytes follow the end of the data, at byte %d", size(path)-end, end)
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
