package position

import (
	"context"
	"sync/atomic"

	"pod-agent/internal/config"
	"pod-agent/internal/pod/volume"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/poll"
)

// Keeper keeps the position of this unit. The zero value is ready to use.
type Keeper struct {
	state    atomic.Pointer[state] // replaced as a whole, so that a claim never waits for the disk
	lock     poll.Mutex            // for changes of state
	disk     poll.Mutex            // for changes of stored; taken before lock
	isBusy   atomic.Bool           // a Store is running
	failures errlog.Log
}

type state struct {
	run    int      // counts the exits of Redis
	stored Position // as on the volume
	file   File     // the state of the file before Redis started
	stream stream

	hasStored  bool // this agent has stored a position, so the volume has not been replaced since
	isCurrent  bool // the stored position comes from the running Redis
	storedSize size // the size of the AOF at that position
	aof        topology.AOFProgress
	last       Sample
}

// Sample is the state of Redis at one instant. It can be stored once the AOF has been fsynced.
type Sample struct {
	run                 int
	stream              stream
	aof                 volume.Extent // zero unless the file has all data of the stream
	isPrimary, isLinked bool
}

func (k *Keeper) current() state {
	if s := k.state.Load(); s != nil {
		return *s
	}
	return state{}
}

func (k *Keeper) change(do func(s *state)) {
	k.lock.Lock()
	defer k.lock.Unlock()
	s := k.current()
	do(&s)
	k.state.Store(&s)
}

// Examine reads the position while Redis is not running. The last damagedBytes of the AOF cannot be loaded.
func (k *Keeper) Examine(damagedBytes int64) {
	k.disk.Lock()
	defer k.disk.Unlock()
	k.examine(damagedBytes)
}

func (k *Keeper) examine(damagedBytes int64) {
	stored, err := Local.LoadPosition()
	k.failures.Record(err, "position: it cannot be read, so the file counts as one without a position")
	aof := Local.AOF()
	k.change(func(s *state) {
		*s = state{run: s.run, stored: stored, hasStored: s.hasStored}
		if stored.Stamp != 0 {
			s.file, s.stream.Data = stored.claim(aof, damagedBytes, Local.Boot())
		}
	})
}

// Synced returns the extent of the AOF that is known to have been on the disk, or zero.
func (k *Keeper) Synced() volume.Extent { return k.current().stored.AOF }

// Claim returns what this unit can show. info is a recent reply of its Redis, or zero.
func (k *Keeper) Claim(host string, info *topology.Info, isClosed bool) Claim {
	s := k.current()
	if info.Role != "" {
		s.stream = s.stream.after(info, isClosed)
	}
	claim := Claim{Host: host, File: s.file, Data: s.stream.Data}
	if s.isCurrent {
		p := s.stored
		claim.File = File{Trust: Whole, ReplID: p.Data.ReplID, Offset: p.Data.Offset, Reach: p.Data.Offset, Stamp: p.Stamp}
		if grown, isKnown := s.stream.size.since(s.storedSize); isKnown && info.AOFEnabled {
			claim.File.Trust, claim.File.Reach, claim.File.IsLast = Cached, p.Data.Offset+grown, grown == 0
		}
	}
	return claim
}

// Sample observes the local Redis. The result is zero if that does not answer, which the control loop logs.
func (k *Keeper) Sample(ctx context.Context, c *config.Cluster, isClosed bool) (sample Sample) {
	run, before := k.current().run, Local.AOF()
	info, err := node.LocalRedis(c).Info(ctx, node.Replication, node.Persistence)
	after := Local.AOF()
	k.change(func(s *state) {
		if err != nil || s.run != run {
			return
		}
		s.aof.Observe(&info)
		if info.IsRestoring(c) || info.IsReplica() && !c.IsUnit(info.PrimaryHost) {
			s.stream = stream{}
		} else {
			s.stream = s.stream.after(&info, isClosed)
		}
		s.last = Sample{run: run, stream: s.stream, isPrimary: info.IsPrimary(), isLinked: info.IsReplica() && info.Link == topology.LinkUp}
		if !info.AOFEnabled || info.Loading || before.Base != after.Base {
			return
		}
		isSound := s.stream.follows(&info) && info.LastAOFWrite != topology.WriteFailed
		// During a rewrite, the file of a replica may still be that from before a full sync.
		isComplete := info.HasCompleteAOF() || info.IsMaster() && s.aof.IsComplete
		if isSound && isComplete && info.Stream.Offset == s.stream.Offset {
			s.last.aof = extentAt(&info, before, after)
		}
		sample = s.last
	})
	return sample
}

// extentAt returns the extent of the AOF at an INFO reply, given those on the volume just before and after it.
func extentAt(info *topology.Info, before, after volume.Extent) volume.Extent {
	bytes := sizeOf(info).bytes
	if info.AOFBaseBytes == 0 {
		bytes += after.BaseBytes // INFO omits the base file that Redis creates at its first start.
	}
	// It also counts an incomplete command that Redis has cut off.
	after.Bytes = min(max(bytes, before.Bytes), after.Bytes)
	return after
}

// Store stores a sample in the background, if it has news and the previous one is stored. The AOF must have been fsynced since
// the sample was taken.
func (k *Keeper) Store(ctx context.Context, c *config.Cluster, sample Sample) {
	if !sample.stream.isLive || !k.isBusy.CompareAndSwap(false, true) {
		return
	}
	poll.Go(func() {
		defer k.isBusy.Store(false)
		if sample.isLinked && !sample.stream.isSettled {
			sample.stream = k.consult(ctx, c, sample)
		}
		if sample.aof == (volume.Extent{}) {
			return
		}
		k.disk.Lock()
		defer k.disk.Unlock()
		s, next := k.current(), sample.position(Local.Boot())
		next.Data.WrittenTo, next.Data.Needs, next.Data.IdleBytes, next.IsDurable = 0, 0, 0, c.Persistence == config.Durable
		same := next
		same.Stamp, same.Data.Offset = s.stored.Stamp, s.stored.Data.Offset // Without a write, a higher offset is no news.
		if s.run == sample.run && !(s.isCurrent && same == s.stored) && k.store(next) {
			k.change(func(s *state) { s.isCurrent, s.storedSize = true, sample.stream.size })
		}
	})
}

// consult asks the primary for its position, and returns the stream of the sample with that knowledge.
func (k *Keeper) consult(ctx context.Context, c *config.Cluster, sample Sample) stream {
	primary, err := Ask(ctx, c, sample.stream.Source)
	k.failures.Record(err, "position: the primary does not report its position")
	heard := sample.stream.hear(primary)
	k.change(func(s *state) {
		if now := s.stream; s.run == sample.run && now.isLive && now.ReplID == heard.ReplID {
			if s.stream = heard; now.size != heard.size {
				s.stream.size, s.stream.WrittenTo, s.stream.isSettled = now.size, now.WrittenTo, false
			}
			s.stream.Offset = now.Offset
		}
	})
	return heard
}

func (s Sample) position(boot string) Position {
	return Position{Data: s.stream.Data, AOF: s.aof, IsPrimary: s.isPrimary, Boot: boot}
}

// store gives a position its stamp, and writes it. The caller holds the lock of the disk.
func (k *Keeper) store(next Position) (isStored bool) {
	before := k.current().stored
	if next.Stamp = before.Stamp; next.AOF != before.AOF || next.Data.ReplID != before.Data.ReplID {
		// By the clock, a volume that has gone back and is used all the same overtakes the stamps that it has forgotten.
		next.Stamp = max(before.Stamp+1, poll.Now().UnixMilli())
	}
	err := Local.StorePosition(next)
	k.failures.Record(err, "position: it cannot be stored")
	if err == nil {
		k.change(func(s *state) { s.stored, s.hasStored = next, true })
	}
	return err == nil
}

// PrepareExit makes a replica apply no more writes, so that its position will be exact if it exits at once.
func (k *Keeper) PrepareExit(ctx context.Context, c *config.Cluster, isClosed bool) {
	if last := k.current().last; last.stream.isLive && k.Sample(ctx, c, isClosed).isLinked {
		pause := node.Command{"CLIENT", "PAUSE", c.Limits.ReplyTimeout.Milliseconds(), "WRITE"}
		errlog.Warn(node.LocalRedis(c).Do(ctx, pause), "position: this replica cannot be paused, so its position will be a lower bound")
		k.Sample(ctx, c, isClosed)
	}
}

// NoteExit ends a run of Redis. isClean means that it has fsynced its AOF, and that no fsync has failed. The result is the exact
// position of a replica, or zero.
func (k *Keeper) NoteExit(isClean bool) (exact Data) {
	k.disk.Lock()
	defer k.disk.Unlock()
	s, aof := k.current(), Local.AOF()
	k.change(func(s *state) { s.run++ })
	defer k.examine(0)
	if last := s.last; isClean && last.aof != (volume.Extent{}) && (last.isPrimary || last.aof == aof) {
		final := last.position("")
		if s.stream.size == last.stream.size && s.stream.ReplID == last.stream.ReplID {
			final.Data = s.stream.Data // with what the primary has told since
		}
		if k.store(final) && !last.isPrimary {
			exact = final.Data
		}
	}
	return exact
}
