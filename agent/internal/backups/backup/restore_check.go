package backup

import (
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
	"syscall"

	"pod-agent/internal/config"
	"pod-agent/internal/formats/rdb"
	"pod-agent/internal/memory"
	"pod-agent/internal/pod/image"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/redis/tempredis"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
)

// Checks that run before a restore changes any data.

var (
	usedMemory = regexp.MustCompile(`used-mem = '(\d+)'`)
	database   = regexp.MustCompile(`Selecting DB ID (\d+)`)
	endOfData  = regexp.MustCompile(`(?m)^\[offset (\d+)\] \\o/ RDB looks OK`)
	// "redis-cli --rdb -" leaves the EOF marker in its output. Charmed Valkey creates its backups that way.
	transferMarker = regexp.MustCompile(`^[0-9a-f]{40}$`)
)

// CanRestore runs the checks that need only the start of a backup. Restore may still reject a backup that passes them.
func CanRestore(ctx context.Context, c *config.Cluster, request RestoreRequest, from io.Reader) error {
	if files.Exists(markFile) {
		return errors.New("another restore is in progress")
	}
	if err := awaitEndOfDryRun(c); err != nil {
		return err
	}
	content, origin, err := unwrap(from)
	if err != nil {
		return err
	}
	if err := rdb.Server(c.Server).CheckReadable(origin); err != nil {
		return err
	}
	if _, _, err := maxRDBSize(request.Bytes); err != nil {
		return err
	}
	head, _ := io.ReadAll(io.LimitReader(content, rdb.PositionBytes)) // Cannot fail: unwrap has buffered these bytes.
	if request.IsDryRun {
		if err := checkHeadroom(request, rdb.ParseUsedMemory(head), request.Bytes); err != nil {
			return err
		}
	}
	// A point-in-time restore does not check its base backup against maxmemory, because the replayed writes may delete data.
	return checkMemory(ctx, c, rdb.ParseUsedMemory(head), request.Point == nil)
}

// checkMemory returns an error if a dataset of `used` bytes does not fit in memory. isForRedis selects the limit: true for this
// unit's Redis server, false for the temporary server that replays a point-in-time restore.
func checkMemory(ctx context.Context, c *config.Cluster, used int64, isForRedis bool) error {
	maximum := tempredis.MemoryBudget()
	if isForRedis {
		info, err := node.LocalRedis(c).Info(ctx, node.Memory)
		if err != nil {
			return fmt.Errorf("Redis does not respond: %w", err)
		}
		capacity, err := memory.Capacity(c, info.MaxMemory)
		if err != nil {
			return err
		}
		maximum = int64(capacity)
	}
	// Subtract 10%, because used_memory includes buffers as well as data.
	if maximum > 0 && used*9/10 > maximum {
		return errlog.ResourceError("its data needs %d MiB of memory, and Redis is limited to %d", used>>20, maximum>>20)
	}
	return nil
}

// verify checks that the received RDB file is valid and fits the local Redis's memory and databases. It returns the number of keys.
func verify(ctx context.Context, c *config.Cluster, request RestoreRequest) (keys int, err error) {
	const path = config.RestoreIncoming
	output, err := runChecker(rdb.Server(c.Server), path)
	if err != nil {
		return 0, err
	}
	databases, err := node.LocalRedis(c).Setting(ctx, "databases")
	if err != nil {
		return 0, fmt.Errorf("Redis does not respond: %w", err)
	}
	if last := maxMatch(database, output); last >= databases {
		return 0, fmt.Errorf("it has keys in database %d: raise the option databases to %d", last, last+1)
	}
	used := cmp.Or(int64(maxMatch(usedMemory, output)), files.Size(path))
	if err := checkMemory(ctx, c, used, true); err != nil {
		return 0, err
	}
	// Test-load the file in a temporary Redis server. Skip the test if memory is short; redis-check-rdb has at least parsed every
	// value. Also skip it for a point-in-time restore, where Redis itself has just written the file.
	if limit := image.MemoryLimit(); request.Point == nil && (limit == 0 || used <= limit*3/4) {
		err = loadInHelper(ctx, c, path, databases)
	}
	return maxMatch(keysRead, output), err
}

// runChecker runs redis-check-rdb (or its Valkey equivalent) on a file and returns the output.
func runChecker(server rdb.Server, path string) ([]byte, error) {
	origin, err := rdb.ReadOrigin(path)
	if err != nil {
		return nil, fmt.Errorf("it cannot be checked: %w", err)
	}
	if err := server.CheckReadable(origin); err != nil {
		return nil, err
	}
	checker := exec.Command(server.RDBChecker(), path)
	// Pdeathsig kills the child process when the parent thread exits, so keep this goroutine on its thread.
	runtime.LockOSThread()
	checker.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	output, err := checker.CombinedOutput()
	if errors.As(err, new(*exec.ExitError)) {
		return nil, fmt.Errorf("it is damaged: %s", rdb.CheckerCause(string(output), err))
	} else if err != nil {
		return nil, fmt.Errorf("it cannot be checked: %w", err)
	}
	return output, checkEnd(path, int64(maxMatch(endOfData, output)))
}

// checkEnd returns an error if the file has trailing bytes after the RDB data. Redis and redis-check-rdb silently ignore such bytes.
func checkEnd(path string, end int64) error {
	if end == 0 {
		return errors.New("it cannot be checked: the checker of this image does not say where the data ends")
	}
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer files.CloseQuietly(file)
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

func maxMatch(pattern *regexp.Regexp, text []byte) (maximum int) {
	for _, found := range pattern.FindAllSubmatch(text, -1) {
		if number, err := strconv.Atoi(string(found[1])); err == nil {
			maximum = max(maximum, number)
		}
	}
	return maximum
}

// loadInHelper test-loads the file in a temporary Redis. This finds two problems that redis-check-rdb misses: duplicate keys, and
// values that need a missing module.
func loadInHelper(ctx context.Context, c *config.Cluster, path string, databases int) error {
	modules, err := node.LocalRedis(c).Modules(ctx)
	if err != nil {
		return fmt.Errorf("Redis does not respond: %w", err)
	}
	helper, err := tempredis.Start(tempredis.Options{
		Program: c.Server, Socket: config.LiveDir + "helper", Dir: filepath.Dir(path), Modules: modules,
		Settings: []string{"crash-log-enabled no", "dbfilename " + filepath.Base(path), "databases " + strconv.Itoa(databases)},
	})
	if err != nil {
		return err
	}
	defer helper.Stop()
	go helper.EnforceLimits(0)
	if err := helper.AwaitReady(ctx); err != nil {
		return helper.Failure("load it", err)
	}
	return nil
}
