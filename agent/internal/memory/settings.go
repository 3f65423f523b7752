package memory

import (
	"cmp"
	"math"
	"time"

	"pod-agent/internal/topology"
)

const (
	// connectionBytes is the most that the buffers of a healthy, active connection take.
	connectionBytes = 48 << 10
	// A bound falls only after this time. After a large write, Redis takes a moment to free the writer's query buffer, and an
	// immediate cut would evict that client.
	boundHold = time.Second
	// Bounds are multiples of the memory limit divided by this value, so that they rarely change.
	boundSteps = 64
	// unlimitedStep is that step in a container without a limit.
	unlimitedStep = 256 * mib
)

// Values of maxmemory-eviction-tenacity. With Redis's default, writes can outrun the eviction of small keys. With the higher
// value, each command first evicts for up to 130 ms.
const usualTenacity, highTenacity = 10, 50

// Settings are what Redis should have. Sizes are in bytes.
type Settings struct {
	MaxMemory int
	Tenacity  int
	Backlog   int
	Replicas  int  // how far a replica may lag before it is disconnected; replicas share one buffer
	Clients   int  // the buffers of all clients together; 0 if the container has no limit
	Reply     int  // the replies of one client; likewise
	Defrag    int  // the fragmentation from which Redis defragments; 0 if it does not
	SyncDelay int  // seconds before a full sync
	Rewrites  bool // Redis rewrites the AOF by itself
}

// bound is a size that rises at once, and falls after boundHold.
type bound struct {
	bytes       int
	confirmedAt time.Time
}

func (b *bound) follow(bytes int, now time.Time) int {
	if bytes >= b.bytes || now.Sub(b.confirmedAt) >= boundHold {
		*b = bound{bytes, now}
	}
	return b.bytes
}

// startSettings returns the settings that Redis starts with. They apply until it first replies.
func startSettings(o *Observation) Settings {
	maxMemory := o.Option.For(o.Limit)
	return Settings{MaxMemory: maxMemory, Tenacity: usualTenacity, Backlog: backlog(o, maxMemory), Replicas: 4 * backlog(o, 0)}
}

func (d *Decision) settings(o *Observation, now time.Time) Settings {
	r, configured := o.Redis, o.Option.For(o.Limit)
	if o.IsManual {
		configured = r.MaxMemory
	}
	s := Settings{MaxMemory: cmp.Or(d.Lowered, configured), Tenacity: usualTenacity, Backlog: backlog(o, configured)}
	if d.Lowered > 0 {
		s.Tenacity = highTenacity
	}
	s.Rewrites = o.Volume.AllowsRewrites
	if tries := d.failedForks - triesBeforeBackoff; tries >= 0 {
		s.SyncDelay = 15 << min(tries, 2)
	}
	// During a full sync, a Redis 8 replica buffers the primary's writes up to its own bound for replicas. The memory that is free
	// then is needed for the data.
	most := math.MaxInt
	if !r.IsMaster() && r.SyncState() != topology.HasData {
		most = 4 * backlog(o, 0)
	}
	if o.Limit == 0 {
		// Other pods need the node's memory too.
		share := (o.NodeAvailable + r.ReplicationMemory) / 4 / unlimitedStep * unlimitedStep
		s.Replicas = d.replicas.follow(min(max(share, 4*backlog(o, 0)), most), now)
		return s
	}
	step := max(1, o.Limit/boundSteps)
	rounded := func(bytes int) int { return max(bytes/step, 2) * step } // 0 would turn a bound off.
	s.Replicas = d.replicas.follow(min(rounded(o.high()-d.overhead-o.Sockets-r.UsedMemory+r.ReplicationMemory), most), now)
	one, all := d.clientRoom(o, s.MaxMemory)
	s.Reply, s.Clients = d.reply.follow(rounded(one), now), d.clients.follow(rounded(all), now)
	if d.Lowered > 0 || r.UsedMemory+d.overhead > o.high()-2*o.margin() {
		s.Defrag = o.margin()
	}
	return s
}

// clientRoom returns how many bytes the buffers of one client may take, and those of all clients.
func (d *Decision) clientRoom(o *Observation, maxMemory int) (one, all int) {
	r, usable := o.Redis, o.Limit-d.overhead
	data := max(0, r.UsedMemory-r.ClientMemory)
	// The last quarter is for replicas, forks and the reply that exceeds the bound.
	room := (usable - data) * 3 / 4
	if 0 < maxMemory && maxMemory < o.Limit {
		// Buffers count against maxmemory. They stay below it, so that Redis neither refuses writes nor evicts keys because of
		// them. But a full Redis must still serve large values.
		room = min(room, max((maxMemory-data)*9/10, (usable-maxMemory)*3/4))
	}
	// A stalled reader fills its socket first. Idle connections may all become active, but no single client gets their share.
	most := usable - data - o.margin()
	return min(room, most) - o.Sockets, min(max(room-o.Sockets, r.Clients*connectionBytes), most-o.Sockets)
}

// backlog returns repl-backlog-size: a sixteenth of the memory limit or, without a limit, of the data files. The backlog counts
// against maxMemory, and takes at most an eighth of it.
func backlog(o *Observation, maxMemory int) int {
	bytes := max(o.FileBytes/16, 64*mib)
	if o.Limit > 0 {
		bytes = max(o.Limit/16, 8*mib)
	}
	if maxMemory > 0 {
		const least = 16 << 10 // Redis rounds up to this.
		bytes = min(bytes, max(least, maxMemory/8))
	}
	return min(bytes, 512*mib)
}
