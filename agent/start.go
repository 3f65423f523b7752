package main

import (
	"errors"
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"time"
)

const startTopic = "guarded start"

// Start is one guarded start of Redis, from finding the primary until Redis serves.
type Start struct {
	cluster     *Cluster
	volume      Volume
	crashed     *Process         // the previous Redis of this pod, if it exited before it served
	isSlow      bool             // the data load slowly, whatever their size
	yieldReason string           // why a replica should replace this node, if possible; empty: no reason
	unreadable  UnreadableReport // the last one
}

// Role is the configuration with which Redis starts.
type Role struct {
	settings  []string
	guarded   bool // a primary that refuses writes until most Sentinels have reached it
	skipsLoad bool // a replica that has not loaded its own data
}

func runRedis(cluster *Cluster, _ []string) error {
	syscall.Umask(0o077)
	// The kernel kills Redis when the thread that started it exits, so Redis never runs without the agent.
	runtime.LockOSThread()
	stopped := make(chan os.Signal, 1)
	signal.Notify(stopped, syscall.SIGTERM, syscall.SIGINT)
	removeAll(liveDir+"damaged", liveDir+"may-repair", liveDir+"unread", liveDir+"ended")
	go concludeKilledRestores(cluster)
	start := Start{cluster: cluster}
	// The first start in a pod happens during a hook, which checks the result itself.
	wakesCharm := exists(liveDir + "redis.conf")
	pause := time.Duration(0)
	for {
		removeStaleFiles()
		if err := exposeLostManifest(); err != nil {
			return err
		}
		role, ready := start.waitForRole(stopped)
		if !ready {
			return nil
		}
		redis, err := launch(start.cluster, liveDir+"redis.conf")
		if err != nil {
			return err
		}
		watch := &Watch{cluster: start.cluster, redis: redis, role: role, wakesCharm: wakesCharm}
		wakesCharm = true
		go watch.run()
		go limitClients(redis, cluster.RedisPort)
		go closeRefusedWriters(redis, start.cluster)
		go maintainAOF(redis)
		select {
		case <-stopped:
			shutDown(start.cluster, redis)
			return nil
		case <-redis.exited:
		}
		start = Start{cluster: start.cluster, isSlow: watch.isSlow.Load()}
		if watch.hasLoaded.Load() && time.Since(redis.started) > time.Second {
			pause = 0
			continue
		}
		if !watch.hasLoaded.Load() {
			start.crashed = redis
			if pause > 0 {
				// Redis has failed more than once in a row.
				writeAtomic(liveDir+"ended", redis.lastLogLine())
			}
		}
		pause = min(2*pause+100*time.Millisecond, 5*time.Second)
		select {
		case <-stopped:
			return nil
		case <-time.After(pause):
		}
	}
}

// waitForRole polls the Sentinels until this node has a role. ready is false if a stop signal arrives first.
func (s *Start) waitForRole(stopped <-chan os.Signal) (role Role, ready bool) {
	s.volume.cluster = s.cluster
	s.volume.detectForeign()
	if s.isLarge() {
		s.yieldReason = "with much to load and to copy"
	}
	if s.crashed != nil && s.volume.foreign.Format == "" {
		s.yieldReason = "whose Redis ended before it served"
		s.volume.recordDamage(s.crashed.lines())
	}
	var downSince, lastRequest, lastLogged time.Time
	var lastReason string
	for {
		// The charm may change the peers during the wait.
		s.cluster = s.cluster.reload()
		s.volume.cluster = s.cluster
		if err := s.volume.repair(); err != nil {
			logf(startTopic, "the log cannot be repaired: %v", err)
		}
		if s.volume.databasesChanged() {
			s.volume.clearDamage()
		}
		sentinels := s.cluster.askSentinels(append(s.cluster.others(), s.cluster.Leaving...))
		facts := Facts{
			Cluster:       s.cluster,
			Sentinels:     sentinels,
			Data:          s.volume.data(),
			MayStartEmpty: exists(liveDir + "may-start-empty"),
			ShouldYield:   s.yieldReason != "",
		}
		if !anyReportsDown(sentinels, s.cluster.Host) {
			downSince = time.Time{}
		} else if downSince.IsZero() {
			downSince = time.Now()
		}
		if !downSince.IsZero() {
			facts.DownFor = time.Since(downSince)
		}
		if !lastRequest.IsZero() {
			facts.SinceRequest = time.Since(lastRequest)
		}
		decision := decide(facts)
		switch decision.Action {
		case toFollow:
			if role, ready := s.asReplica(decision.Hosts[0]); ready {
				return role, true
			}
		case toBePrimary, toBeGuardedPrimary:
			if role, ready := s.asPrimary(decision); ready {
				return role, true
			}
		case toAskFailover:
			lastRequest = time.Now()
			if !s.askFailover(decision.Hosts) {
				s.yieldReason = ""
			}
		case toRefuse:
			s.reportUnreadable("volume", s.volume.foreign)
		case toWait:
			if lastReason != decision.Reason || time.Since(lastLogged) >= 10*time.Second {
				logf(startTopic, "waiting: %s", decision.Reason)
				lastReason, lastLogged = decision.Reason, time.Now()
			}
		}
		select {
		case <-stopped:
			return Role{}, false
		case <-time.After(200 * time.Millisecond):
		}
	}
}

// isLarge returns whether the append-only file takes long to load.
func (s *Start) isLarge() bool { return s.isSlow || aofSize() > s.cluster.Limits.LargeBytes }

// asReplica configures Redis as a replica. A starting replica always does a full sync, because the append-only file has no
// replication offset. So while the primary has the data, Redis skips a file that is slow to load or that it has just failed to
// load. The file stays on the volume until a new file has the synced data.
func (s *Start) asReplica(primary string) (role Role, ready bool) {
	node := s.cluster.redis(primary)
	if reads, theirs := s.volume.canFollow(primary); !reads {
		if s.volume.foreign.Format != "" {
			s.reportUnreadable("volume", s.volume.foreign)
		} else {
			s.reportUnreadable(primary, theirs)
		}
		return Role{}, false
	}
	if data := s.volume.data(); data == damaged || data == foreign {
		if !node.isPrimary() {
			if data == foreign {
				s.reportUnreadable("volume", s.volume.foreign)
			}
			return Role{}, false
		}
		if err := s.volume.setAside(primary); err != nil {
			logf(startTopic, "the data cannot be set aside: %v", err)
			return Role{}, false
		}
	}
	role.settings = []string{
		fmt.Sprintf("replicaof %s %d", primary, s.cluster.RedisPort),
		fmt.Sprintf("replica-priority %d", notEligible),
	}
	if (s.isLarge() || s.crashed != nil) && node.isPrimary() && node.hasData() {
		logf(startTopic, "replica of %s, by its copy alone", primary)
		os.Remove(dumpFile)
		role.skipsLoad = true
		role.settings = append(role.settings, "appendonly no", "replica-serve-stale-data no")
	} else {
		logf(startTopic, "replica of %s", primary)
	}
	return role, s.writeConf(role)
}

func (s *Start) asPrimary(decision Decision) (role Role, ready bool) {
	logf(startTopic, "primary, %s", decision.Reason)
	role.settings = []string{fmt.Sprintf("replica-priority %d", eligible)}
	if role.guarded = decision.Action == toBeGuardedPrimary; role.guarded {
		role.settings = append(role.settings, fmt.Sprintf("%s %d", guardSetting, startGuard))
	}
	if ready = s.writeConf(role); ready {
		os.Remove(liveDir + "may-start-empty")
	}
	return role, ready
}

// writeConf generates Redis' own copy of the charm's redis.conf, which Redis must not rewrite. With appendonly on and no
// append-only file, Redis creates an empty one and ignores the snapshot; so appendonly is off until Watch turns it on. An
// existing append-only file is always loaded, even if persistence has since been turned off.
func (s *Start) writeConf(role Role) bool {
	text, err := os.ReadFile(configDir + "redis.conf")
	lines := append([]string{string(text)}, replicationBuffers()...)
	switch s.volume.data() {
	case snapshot:
		lines = append(lines, "appendonly no")
	case aof:
		lines = append(lines, "appendonly yes")
	case noData:
		if s.cluster.Persistence == "none" {
			err = errors.Join(err, os.WriteFile(outdatedMarker, nil, 0o600))
		}
	}
	lines = append(lines, role.settings...)
	err = errors.Join(err, writeAtomic(liveDir+"redis.conf", strings.Join(lines, "\n")+"\n"))
	if err != nil {
		logf(startTopic, "Redis cannot be configured: %v", err)
	}
	os.Remove(liveDir + "unread")
	s.unreadable = UnreadableReport{}
	return err == nil
}

// replicationBuffers returns two settings. The backlog keeps writes for a replica that is disconnected or loading: a sixteenth of
// the memory limit, or else of the data files, within bounds. The output buffer limit sets how far a slow replica may lag before
// Redis drops it. Redis allocates this memory only as it fills.
func replicationBuffers() []string {
	const mib = 1 << 20
	least, most := int64(64*mib), int64(512*mib)
	size := (aofSize() + size(dumpFile)) / 16
	if limit := memoryLimit(); limit > 0 {
		least, size = 8*mib, limit/16
	}
	size = min(max(size, least), most)
	return []string{
		fmt.Sprintf("repl-backlog-size %d", size),
		fmt.Sprintf("client-output-buffer-limit replica %d %d 120", 4*size, 2*size),
	}
}

// memoryLimit returns the container's memory limit in bytes, from cgroup v2 or v1; 0: no limit.
func memoryLimit() int64 {
	for _, name := range []string{"memory.max", "memory/memory.limit_in_bytes"} {
		text, _ := os.ReadFile("/sys/fs/cgroup/" + name)
		limit, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
		if err == nil && limit < 1<<60 {
			return limit
		}
	}
	return 0
}

// askFailover asks the Sentinels of hosts, until one accepts, to promote a replica in place of this node.
func (s *Start) askFailover(hosts []string) bool {
	why := s.yieldReason
	if why == "" {
		why = string(s.volume.data()) + " of data"
	}
	for _, host := range hosts {
		if answer := s.cluster.failOver(host); answer != "" {
			logf(startTopic, "the Sentinels name this node, %s; %s was asked to fail over: %s", why, host, answer)
			if answer == "OK" {
				return true
			}
		}
	}
	return false
}

// UnreadableReport tells the charm that this server cannot read some data.
type UnreadableReport struct {
	Source string `json:"source"` // "volume", or the host of the primary
	Format string `json:"format"`
	Theirs string `json:"theirs"` // the server that wrote the data
	Own    string `json:"own"`    // the server of this image
}

// reportUnreadable reports to the charm, once, that this server cannot read the data of source: "volume" or a host.
func (s *Start) reportUnreadable(source string, theirs Origin) {
	report := UnreadableReport{source, theirs.Format, theirs.Server, s.volume.ownVersion()}
	if report == s.unreadable {
		return
	}
	s.unreadable = report
	writeReport(liveDir+"unread", report)
	logf(startTopic, "%s does not read the data of %s, %s %s", report.Own, source, theirs.Format, theirs.Server)
	wake("now")
}
