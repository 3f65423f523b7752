package backup

import (
	"bufio"
	"cmp"
	"context"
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

	"pod-agent/internal/config"
	"pod-agent/internal/files"
	"pod-agent/internal/image"
	"pod-agent/internal/node"
	"pod-agent/internal/rdb"
)

// Checks that run before a restore changes any data.

var (
	usedMemory = regexp.MustCompile(`used-mem = '(\d+)'`)
	database   = regexp.MustCompile(`Selecting DB ID (\d+)`)
	endOfData  = regexp.MustCompile(`(?m)^\[offset (\d+)\] \\o/ RDB looks OK`)
	// "redis-cli --rdb -" leaves the marker that ends a transfer in its output. Charmed Valkey makes its backups so.
	transferMarker = regexp.MustCompile(`^[0-9a-f]{40}$`)
)

// CanRestore reads the start of a backup and returns an error if Restore would reject it.
func CanRestore(c *config.Cluster, from io.Reader) error {
	if files.Exists(markFile) {
		return errors.New("another restore is in progress")
	}
	_, origin, err := unwrap(from)
	if err != nil {
		return err
	}
	return rdb.Server(c.Server).CheckReads(origin)
}

// checkBackup returns an error if a Redis configured like the local one could not load an RDB file and keep its data.
func checkBackup(ctx context.Context, c *config.Cluster, path string) error {
	server, own := rdb.Server(c.Server), node.LocalRedis(c)
	origin, err := rdb.OriginOf(path)
	if err != nil {
		return fmt.Errorf("it cannot be checked: %w", err)
	}
	if err := server.CheckReads(origin); err != nil {
		return err
	}
	output, err := exec.Command(server.RDBChecker(), path).CombinedOutput()
	if errors.As(err, new(*exec.ExitError)) {
		return fmt.Errorf("it is damaged: %s", rdb.CheckerCause(string(output), err))
	} else if err != nil {
		return fmt.Errorf("it cannot be checked: %w", err)
	}
	if err := checkEnd(path, int64(maxMatch(endOfData, output))); err != nil {
		return err
	}
	memory, err := own.Info(ctx, node.Memory)
	if err != nil {
		return fmt.Errorf("Redis gives no answer: %w", err)
	}
	databases, err := own.Setting(ctx, "databases")
	if err != nil {
		return fmt.Errorf("Redis gives no answer: %w", err)
	}
	if last := maxMatch(database, output); last >= databases {
		return fmt.Errorf("it has keys in database %d: raise the option databases to %d", last, last+1)
	}
	needed, limit := cmp.Or(maxMatch(usedMemory, output), int(files.Size(path))), int(image.MemoryLimit())
	// used-mem includes buffers, which do not count.
	if most := cmp.Or(memory.MaxMemory, limit); most > 0 && needed*9/10 > most {
		return fmt.Errorf("its data take %d MiB of memory, and Redis may take %d", needed>>20, most>>20)
	}
	if limit > 0 && memory.ResidentMemory+needed > limit*3/4 {
		// A helper would exceed the container's memory limit. The checker has already loaded each value, one at a time.
		return nil
	}
	modules, err := own.Modules(ctx)
	if err != nil {
		return fmt.Errorf("Redis gives no answer: %w", err)
	}
	return loadInHelper(c.Server, path, databases, modules)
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
	defer files.Release(file)
	rest, err := io.ReadAll(io.NewSectionReader(file, end, sampleBytes))
	switch {
	case err != nil:
		return err
	case len(rest) == 0 || transferMarker.Match(rest):
		return nil
	case commandsBegin.Match(rest):
		return errAppendOnly
	}
	return fmt.Errorf("it is more than an RDB file: %d bytes follow the end of the data, at byte %d", files.Size(path)-end, end)
}

func maxMatch(pattern *regexp.Regexp, text []byte) (most int) {
	for _, found := range pattern.FindAllSubmatch(text, -1) {
		if number, err := strconv.Atoi(string(found[1])); err == nil {
			most = max(most, number)
		}
	}
	return most
}

// loadInHelper loads the file in a second Redis without a TCP port, because the checker accepts module values and duplicate keys.
func loadInHelper(server string, path string, databases int, modules []string) error {
	helper := exec.Command(server, "--port", "0", "--unixsocket", config.LiveDir+"helper", "--save", "", "--crash-log-enabled", "no",
		"--dir", filepath.Dir(path), "--dbfilename", filepath.Base(path), "--databases", strconv.Itoa(databases))
	for _, module := range modules {
		helper.Args = append(helper.Args, "--loadmodule", module)
	}
	runtime.LockOSThread()
	helper.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	output, err := helper.StdoutPipe()
	if err != nil {
		return err
	}
	if err := helper.Start(); err != nil {
		return fmt.Errorf("start a helper Redis: %w", err)
	}
	defer func() {
		// The helper may have ended already, and its output has the result.
		_ = helper.Process.Kill()
		_ = helper.Wait()
	}()
	// The first warning during loading names the cause.
	cause := ""
	for lines := bufio.NewScanner(output); lines.Scan(); {
		switch line := lines.Text(); {
		case strings.Contains(line, "DB loaded from disk"):
			return nil
		case strings.Contains(strings.ToLower(line), "ready to accept"):
			return errors.New("a helper Redis does not find it")
		case strings.Contains(line, "Server initialized"), strings.Contains(line, "WARNING"), strings.Contains(line, "' loaded from"):
			cause = ""
		case cause == "" && strings.Contains(line, " # "):
			cause = rdb.LogText(line)
		}
	}
	return fmt.Errorf("a helper Redis cannot load it: %s", cmp.Or(cause, "it was killed"))
}
