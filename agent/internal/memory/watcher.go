package memory

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/redis/go-redis/v9"

	"pod-agent/internal/config"
	"pod-agent/internal/juju/notify"
	"pod-agent/internal/pod/image"
	"pod-agent/internal/pod/status"
	"pod-agent/internal/pod/volume"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
	"pod-agent/internal/util/poll"
)

// loadRetry is how long Redis stays stopped if its data did not fit. The primary may have less data by then.
const loadRetry = time.Minute

var replicaOverflow = regexp.MustCompile(` flags=\w*S.* for overcoming of output buffer limits`)

// Watcher applies the decisions to one Redis process. Nothing that it changes outlasts that process.
type Watcher struct {
	cluster     *config.Cluster
	fileBytes   int
	pid         int
	state       State
	pause       time.Duration // between two checks
	busyPause   time.Duration // between two decisions while Redis does not reply
	purges      bool
	own         map[string]*ownership // by the name of the setting
	option      config.MaxMemory      // as of the last check
	isManual    bool
	lacksDefrag bool // the server is built without active defragmentation
	published   status.Memory
	failures    errlog.Log

	wake        poll.Signal
	volume      atomic.Pointer[Volume]
	hasOverflow atomic.Bool
	isPausing   atomic.Bool
	endedLoad   atomic.Pointer[endedLoad]
}

type endedLoad struct {
	limit int
	at    time.Time
}

// NewWatcher returns a Watcher for a Redis that is about to start, and the lines to add to its redis.conf.
func NewWatcher(c *config.Cluster) (w *Watcher, lines []string) {
	w = &Watcher{
		cluster:   c,
		fileBytes: int(volume.AOFSize() + files.Size(config.Snapshot)),
		pause:     poll.Fast,
		busyPause: poll.Fast,
		own:       map[string]*ownership{},
		option:    c.MaxMemory,
		wake:      make(poll.Signal, 1),
	}
	w.volume.Store(&Volume{})
	status.OfRedis.Update(func(s *status.Redis) { s.Memory = w.published })
	values := startSettings(&Observation{Memory: image.ReadMemory(), FileBytes: w.fileBytes, Option: c.MaxMemory}).values()
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if !slices.Contains(c.ClientMemoryOverrides, name) {
			w.own[name] = &ownership{value: values[name]}
			lines = append(lines, name+" "+values[name])
		}
	}
	return w, lines
}

// ReadLog receives the output of Redis. Copy-on-write is too fast to wait for the next check, and Redis 7 counts no overflows.
func (w *Watcher) ReadLog(output string) {
	if replicaOverflow.MatchString(output) {
		w.hasOverflow.Store(true)
	}
	if strings.Contains(output, " started by pid ") {
		w.wake.Send()
	}
}

// FollowVolume receives each decision of the control loop. A nil Watcher ignores it.
func (w *Watcher) FollowVolume(v Volume) {
	if w == nil {
		return
	}
	if old := w.volume.Swap(&v); *old != v {
		w.wake.Send()
	}
}

// CheckRoom returns an error while a new Redis would run out of memory like the watched one. A nil Watcher has no objection.
func (w *Watcher) CheckRoom() error {
	if w == nil {
		return nil
	}
	if ended := w.endedLoad.Load(); ended != nil && time.Since(ended.at) < loadRetry && image.ReadMemory().Limit == ended.limit {
		return fmt.Errorf("out of memory: the data exceeds the container's limit of %d MiB", ended.limit/mib)
	}
	return nil
}

// Run watches the Redis with the given process ID until it exits.
func (w *Watcher) Run(ctx context.Context, pid int, exited <-chan struct{}) {
	w.pid = pid
	connect := func() *redis.Client {
		return node.Connect(node.LocalRedis(w.cluster).Server, w.cluster.Limits.SlowReplyTimeout, "")
	}
	client := connect()
	defer func() { files.CloseQuietly(client) }()
	for {
		err := w.check(ctx, client)
		// The control loop already logs a Redis that is unreachable or busy.
		node.RecordErrorReply(&w.failures, err, "memory: Redis cannot be kept within its limit", "BUSY")
		if node.IsConnRefused(err) {
			// Create a new client, because go-redis would keep returning the cached dial error for a second.
			files.CloseQuietly(client)
			client = connect()
		}
		select {
		case <-exited:
			return
		case <-w.wake:
		case <-time.After(poll.Aligned(w.pause)):
		}
	}
}

// Valkey sends a large value by reference from these sizes on, unless they are 0. Such a reply counts for no limit while its
// client does not read, so a slow subscriber could fill the container.
const shareFromSetting, threadedShareFromSetting = "min-string-size-avoid-copy-reply", "min-string-size-avoid-copy-reply-threaded"

// check observes Redis, decides, and updates its settings.
func (w *Watcher) check(ctx context.Context, client *redis.Client) error {
	w.cluster = w.cluster.Reload()
	batch := client.Pipeline()
	if w.purges {
		batch.Do(ctx, "MEMORY", "PURGE")
	}
	text := batch.Info(ctx, "clients", string(node.Memory), string(node.Persistence), string(node.Replication))
	pairs := batch.Do(ctx, "CONFIG", "GET", maxMemorySetting, backlogSetting, bufferSetting, config.ClientBoundSetting, config.TenacitySetting,
		syncDelaySetting, defragSetting, defragFromSetting, rewriteFromSetting, shareFromSetting, threadedShareFromSetting)
	var err error
	w.await(ctx, func() { _, err = batch.Exec(ctx) })
	if text.Val() == "" || pairs.Val() == nil { // A refused purge, as during a load, is no reason to stop.
		w.act(ctx, nil)
		return fmt.Errorf("INFO and CONFIG GET: %w", err)
	}
	found := withClasses(topology.ParsePairs(pairs.Val()))
	isNewOption := w.cluster.MaxMemory != w.option
	if w.option = w.cluster.MaxMemory; isNewOption {
		delete(w.own, maxMemorySetting)
		defer notify.Charm(notify.Soon) // The hook that changed the option has seen the old value.
	}
	w.isManual = !w.own[maxMemorySetting].owns(found[maxMemorySetting], time.Now())
	info := new(topology.ParseInfo(text.Val()))
	d := w.act(ctx, info)
	values := d.Settings.values()
	for _, name := range []string{shareFromSetting, threadedShareFromSetting} {
		if _, exists := found[name]; exists {
			values[name] = "0"
		}
	}
	for name, value := range values {
		if err := w.update(ctx, client, name, found[name], value); err != nil {
			return err
		}
	}
	if d.Policy != "" {
		if w.await(ctx, func() { err = client.ConfigSet(ctx, "maxmemory-policy", d.Policy).Err() }); err != nil {
			return fmt.Errorf("CONFIG SET maxmemory-policy: %w", err)
		}
	}
	isFragmented := d.Lowered > 0 && info.FragmentedMemory > d.Lowered/4
	w.publish(status.Memory{
		IsLowered: d.Lowered > 0, IsFragmented: isFragmented, IsManual: w.isManual, StopsGrowth: d.isStoppingGrowth(), Delay: string(w.state.Delay),
	})
	return nil
}

// await runs a request, and keeps deciding meanwhile: a script that blocks Redis can still fill the memory.
func (w *Watcher) await(ctx context.Context, request func()) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		request()
	}()
	for poll.Wait(done, w.busyPause) {
		w.act(ctx, nil)
	}
}

// act decides, and does what needs no reply from the local Redis. info is nil if Redis has not replied.
func (w *Watcher) act(ctx context.Context, info *topology.Info) Decision {
	o := w.observe(info)
	d := Decide(o, w.state, time.Now())
	if d.EndsFork {
		// Redis ends its own forks with this signal, and does not count it as a failure, which could make it refuse writes.
		_ = syscall.Kill(o.Fork, syscall.SIGUSR1) // Fails only once the fork has exited.
	}
	if d.EndsLoad {
		// A Redis that has held its data before may only be fragmented, and restarts at once.
		if !d.HasHadData {
			w.endedLoad.Store(&endedLoad{o.Limit, time.Now()})
		}
		_ = syscall.Kill(w.pid, syscall.SIGKILL) // Fails only once Redis has exited.
	}
	if c := w.cluster; d.PausesWrites && !w.isPausing.Swap(true) {
		go func() {
			defer w.isPausing.Store(false)
			w.failures.Record(node.SlowWrites(ctx, c, info), "memory: writes cannot be slowed")
		}()
	}
	for _, each := range d.Interventions {
		slog.Warn(Interventions[each], "used", o.Used, "limit", o.Limit)
		status.OfRedis.Update(each.count)
	}
	if w.state.Lowered > 0 && d.Lowered == 0 {
		slog.Info("memory: maxmemory is no longer lowered", "maxmemory", d.Settings.MaxMemory)
	}
	if was, is := w.state.isStoppingGrowth(), d.isStoppingGrowth(); is && !was {
		slog.Warn("volume: it is nearly full, and no rewrite fits; growth is stopped")
	} else if was && !is {
		slog.Info("volume: growth is no longer stopped")
	}
	w.state, w.pause, w.busyPause = d.State, d.Pause, d.Pause
	if o.Limit > 0 {
		w.busyPause = min(d.Pause, poll.Fast) // This decision may not know of a fork yet.
	}
	if info != nil {
		w.purges = d.Purges
	}
	return d
}

func (w *Watcher) observe(info *topology.Info) *Observation {
	o := &Observation{Memory: image.ReadMemory(), FileBytes: w.fileBytes, Option: w.option, IsManual: w.isManual, Redis: info}
	o.Volume = *w.volume.Load()
	o.IsForUnit = info != nil && info.ForksForUnit(w.cluster) && !w.cluster.StandbyEpoch.IsReadOnly()
	if o.Limit == 0 {
		o.NodeAvailable = image.NodeAvailableMemory()
	} else if known := w.state.fork.pid; known != 0 || info != nil && info.HasFork() || info == nil && o.Used > o.Limit/2 {
		// Measure again, or the memory of a fork that has just exited would count as that of Redis.
		o.Fork = findChild(w.pid, known)
		o.Memory = image.ReadMemory()
	}
	o.HasReplicaOverflow = w.hasOverflow.Swap(false)
	return o
}

// update changes a setting, unless redis-conf or an operator's CONFIG SET has set it.
func (w *Watcher) update(ctx context.Context, client *redis.Client, name, current, value string) (err error) {
	if slices.Contains(w.cluster.ClientMemoryOverrides, name) || name == defragSetting && w.lacksDefrag {
		delete(w.own, name)
		return nil
	}
	if own := w.own[name]; !own.owns(current, time.Now()) || own != nil && own.value == value && current == value {
		return nil
	}
	own := &ownership{value: value, previous: current, setAt: time.Now()}
	w.own[name] = own
	setting, class, _ := strings.Cut(name, " ")
	w.await(ctx, func() { err = client.ConfigSet(ctx, setting, strings.TrimSpace(class+" "+value)).Err() })
	if own.isConfirmed = err == nil; err != nil {
		w.lacksDefrag = w.lacksDefrag || name == defragSetting && node.IsErrorReply(err) && !node.HasErrorCode(err, "BUSY")
		return fmt.Errorf("CONFIG SET %s: %w", name, err)
	}
	return nil
}

// publish tells the charm of a new status.
func (w *Watcher) publish(found status.Memory) {
	if found != w.published {
		w.published = found
		status.OfRedis.Update(func(s *status.Redis) { s.Memory = found })
		notify.Charm(notify.Soon)
	}
}
