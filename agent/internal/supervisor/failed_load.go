package supervisor

import (
	"context"
	"fmt"
	"strings"
	"syscall"

	"pod-agent/internal/config"
	"pod-agent/internal/pod/image"
	"pod-agent/internal/pod/volume"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/errlog"
)

// maxFailedLoads is the number of exits in a row during the load that count as damage, whatever Redis has logged.
const maxFailedLoads = 3

// detectDamage records damage if the exit of the previous Redis process shows some. crashed is nil if that had loaded its data.
func (l *loop) detectDamage(crashed *process) (isDamaged bool) {
	failedLoads := l.failedLoads + 1
	l.failedLoads = 0
	if crashed == nil || !crashed.wasReadingVolume() || l.volume.IsIncompatible() {
		return false
	}
	if l.volume.RecordDamage(crashed.lines(), listCommands) {
		return true
	}
	load := crashed.load()
	if !load.IsUnfinished() || !hasMemoryToSpare(crashed.peakBytes(), image.MemoryLimit(), int64(image.NodeAvailableMemory())) {
		return false
	}
	if failedLoads < maxFailedLoads {
		l.failedLoads = failedLoads
		return false
	}
	// An unknown message may quote clients' data, so the reason has none.
	l.volume.RecordFailedLoad(load, fmt.Sprintf("it has exited %d times while loading (%s)", failedLoads, crashed.exitStatus()))
	return true
}

// hasMemoryToSpare reports whether the peak memory of a process that has exited was well below the container's limit and what
// the node can provide. Each of those is 0 if it is unknown.
func hasMemoryToSpare(peak, limit, available int64) bool {
	const percent = 85
	fits := func(room int64) bool { return room == 0 || peak < room/100*percent }
	return fits(limit) && fits(available)
}

// peakBytes returns the largest RSS of a process that has exited.
func (p *process) peakBytes() int64 {
	return p.command.ProcessState.SysUsage().(*syscall.Rusage).Maxrss << 10
}

func (p *process) load() volume.Load {
	p.last.lock.Lock()
	defer p.last.lock.Unlock()
	return p.last.load
}

// quietLogLevel returns the loglevel of the charm's redis.conf if it hides notices, or else "".
func quietLogLevel() string {
	level, err := config.RedisSetting("loglevel")
	errlog.Warn(err, "guarded start: the log level is not known")
	if level = strings.ToLower(strings.Trim(level, `"'`)); level == "warning" || level == "nothing" {
		return level
	}
	return ""
}

// restoreLogLevel gives Redis the user's loglevel, once the notices of its start are no longer needed.
func restoreLogLevel(c *config.Cluster) {
	if level := quietLogLevel(); level != "" {
		err := node.LocalRedis(c).Set(context.Background(), "loglevel", level)
		errlog.Warn(err, "guarded start: the log level cannot be lowered")
	}
}
