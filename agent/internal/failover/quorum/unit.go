package quorum

import (
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"slices"
	"sync/atomic"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/position"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/poll"
)

// Unit holds this unit's quorum state and controls replication on the local Redis. The zero value is ready to use.
//
// A unit is "blank" if it has no saved election state (Record), because it is new or has lost its volume. A primary is "open"
// once it has won an election and created the ACL user that its replicas log in as. Without that user it is "closed".
type Unit struct {
	Position position.Keeper

	lock       poll.Mutex
	host       string
	activation string // ID that changes each time failover-quorum is enabled; empty while it is off
	record     Record
	isUnstored bool // the election state is kept only in memory, because the AOF may be missing writes
	redis      process

	isClosed atomic.Bool
	status   atomic.Pointer[Status]
	failures errlog.Log
}

// process is the known state of the running Redis process.
type process struct {
	id       string // random ID of this run of Redis; empty if Redis is not running
	progress Progress
	aof      topology.AOFProgress
	info     topology.Info // latest INFO reply

	isLoaded bool // false if Redis skipped loading its data and has not synced yet
	isOpen   bool // Redis is the elected primary, and has the ACL user that its replicas log in as
	isChosen bool // Redis was just promoted, or started as the primary

	isLockedOut bool // Redis has started under the option, and the first election may have taken place

	hasFailedFsync bool // an fsync has failed, so Redis may acknowledge writes that are not in the AOF
}

// Response is an agent's reply to any quorum request.
type Response struct {
	Vote       Vote
	Process    string
	IsReady    bool // Redis is reachable and not loading
	IsAttached bool
	IsOpen     bool
	Status     *Status `json:"Finding"`
}

var (
	errNotReady  = errors.New("its Redis is not running, or is loading its data")
	errRestarted = errors.New("its Redis has restarted")
)

// Prepare must be called before Redis starts. If failover-quorum is on, Prepare returns a redis.conf line that sets an unusable
// masteruser. Redis then cannot replicate until the elected primary lets this unit join.
//
// A missing AOF means that the unit has lost its data. In that case Prepare also deletes the saved election state.
func (u *Unit) Prepare(hasAOF, skipsLoad bool) (settings []string, err error) {
	u.lock.Lock()
	defer u.lock.Unlock()
	c, err := config.Load()
	if err == nil && !hasAOF {
		err = u.forget()
	}
	if err == nil {
		err = u.activate(c)
	}
	if err != nil {
		return nil, err
	}
	u.reset(process{id: rand.Text(), isLoaded: !skipsLoad, isLockedOut: u.activation != ""})
	if u.activation == "" {
		return nil, nil
	} else if u.record.IsBlank() {
		return []string{loginSetting + " " + config.BlankUser}, nil
	}
	return []string{loginSetting + " " + config.FencedUser}, nil
}

// NoteExit resets the process state after Redis has exited. isClean means that Redis has shut down without an error.
func (u *Unit) NoteExit(isClean bool) {
	u.lock.Lock()
	defer u.lock.Unlock()
	exit := u.redis.progress.ExitAt(u.Position.NoteExit(isClean && !u.redis.hasFailedFsync))
	if record := u.record; exit != (Exit{}) && record.Joined.Primary != u.host {
		record.Exit = exit
		errlog.Warn(u.store(record, nil), "quorum: the final offset of this replica cannot be stored")
	}
	if u.isUnstored || u.mayLackWrites(u.record) {
		// Writes that were missing from the AOF are now lost, but the in-memory election state still claims that this unit has
		// them. Clear that state, or the next vote would save it to the volume.
		u.record, u.isUnstored = Record{}, false
	}
	u.reset(process{})
}

// NoteFailedFsync notes that the AOF is no longer reliable. Call it before switching to "appendfsync everysec", with which Redis
// may acknowledge writes that are not in the AOF.
func (u *Unit) NoteFailedFsync() {
	u.lock.Lock()
	defer u.lock.Unlock()
	u.redis.hasFailedFsync = true
	u.syncStoredRecord()
}

// NoteRepairedAOF undoes NoteFailedFsync, after Redis has rewritten the AOF and has its usual appendfsync again.
func (u *Unit) NoteRepairedAOF() {
	u.lock.Lock()
	defer u.lock.Unlock()
	u.redis.hasFailedFsync = false
	u.syncStoredRecord()
}

// Forget deletes this unit's saved election state, as if the volume were lost. Redis must not be running.
func (u *Unit) Forget() error {
	u.lock.Lock()
	defer u.lock.Unlock()
	return u.forget()
}

// IsClosed reports whether replicas are locked out of the local Redis because it has not won an election yet.
func (u *Unit) IsClosed() bool { return u.isClosed.Load() || u.IsWaiting() }

// IsWaiting reports whether the local Redis is a primary that could not prove that it has every confirmed write.
func (u *Unit) IsWaiting() bool {
	found := u.status.Load()
	return found != nil && found.IsWaiting
}

func (u *Unit) isLockedOut() bool {
	u.lock.Lock()
	defer u.lock.Unlock()
	return u.redis.isLockedOut
}

func (u *Unit) reset(next process) {
	u.redis = next
	u.publish()
}

func (u *Unit) publish() {
	u.isClosed.Store((!u.record.IsBlank() || u.redis.isLockedOut) && !u.redis.isOpen)
}

func (u *Unit) forget() error {
	u.record, u.isUnstored = Record{}, false
	return Local.RemoveRecord()
}

func (u *Unit) activate(c *config.Cluster) error {
	record, err := Local.LoadRecord(c.FailoverQuorum)
	if err == nil {
		u.host, u.activation, u.record, u.isUnstored = c.Host, c.FailoverQuorum, record, false
		u.publish()
	}
	return err
}

// mayLackWrites reports whether this unit is the elected primary and its AOF may be missing writes, for example on a full volume.
// The election state is then kept only in memory, so that after a restart the unit does not claim to have all writes.
func (u *Unit) mayLackWrites(record Record) bool {
	isUnreliable := u.redis.info.LastAOFWrite == topology.WriteFailed || u.redis.hasFailedFsync
	return isUnreliable && !record.IsBlank() && record.Joined.Primary == u.host
}

func (u *Unit) store(record Record, err error) error {
	if err != nil {
		return err
	}
	isUnstored := u.mayLackWrites(record)
	if isUnstored {
		err = Local.RemoveRecord()
	} else {
		err = Local.StoreRecord(u.activation, record)
	}
	if err != nil {
		return err
	}
	if isUnstored && !u.isUnstored {
		slog.Warn("quorum: the append-only file may lack writes; after a restart this unit counts as a lost volume")
	}
	u.record, u.isUnstored = record, isUnstored
	u.publish()
	return nil
}

// syncStoredRecord deletes the election state file if this unit is the primary and its AOF may be missing writes. Without the
// file, the unit cannot claim after a restart to have all writes. The file is saved again once the AOF is reliable.
func (u *Unit) syncStoredRecord() {
	var err error
	// Repeat the deletion even if the file was already deleted, because a save that failed halfway may have recreated the file.
	if u.isUnstored || u.mayLackWrites(u.record) {
		err = u.store(u.record, nil)
	}
	u.failures.Record(err, "quorum: the record cannot be kept in line with the append-only file")
}

// applyOption reloads the configuration, applies any change of failover-quorum, and returns the configuration.
func (u *Unit) applyOption(ctx context.Context) (*config.Cluster, error) {
	u.lock.Lock()
	defer u.lock.Unlock()
	c, err := config.Load()
	if err != nil || c.FailoverQuorum == u.activation {
		return c, err
	}
	if u.activation != "" {
		if err := u.deactivate(ctx, c); err != nil {
			return nil, err
		}
	}
	return c, u.activate(c)
}

// deactivate restores normal replication after failover-quorum is turned off. Existing links stay up.
func (u *Unit) deactivate(ctx context.Context, c *config.Cluster) error {
	if err := u.forget(); err != nil {
		return err
	}
	if u.redis.id != "" {
		redis := node.LocalRedis(c)
		if err := redis.Set(ctx, loginSetting, config.ReplicationUser); err != nil {
			return err
		}
		if err := disableUsers(ctx, redis); err != nil {
			return err
		}
	}
	u.redis.progress, u.redis.isOpen, u.redis.isLockedOut = Progress{}, false, false
	slog.Info("quorum: the option no longer applies")
	return nil
}

// observe updates u.redis from INFO. If the local Redis was demoted from primary, observe also disconnects its replicas.
func (u *Unit) observe(ctx context.Context, c *config.Cluster) error {
	p := &u.redis
	if p.id == "" {
		return errNotReady
	}
	info, err := node.LocalRedis(c).Info(ctx, node.Replication, node.Persistence)
	if err != nil {
		return err
	}
	p.aof.Observe(&info)
	p.isLoaded = p.isLoaded || info.Link == topology.LinkUp
	p.isChosen = info.IsMaster() && (p.isChosen || !p.info.IsMaster())
	p.info = info
	p.progress.Observe(info)
	u.syncStoredRecord()
	if !info.IsMaster() {
		err = u.close(ctx, c)
		u.failures.Record(err, "quorum: this former primary cannot disconnect its replicas")
	}
	return err
}

// close disconnects this primary's replicas and deletes their ACL user. No replica can acknowledge a write afterwards.
func (u *Unit) close(ctx context.Context, c *config.Cluster) error {
	if !u.redis.isOpen {
		return nil
	}
	info, err := deleteUsers(ctx, node.LocalRedis(c))
	if err == nil {
		u.redis.progress.Leave(info)
		u.redis.isOpen = false
		u.publish()
	}
	return err
}

// fence stops replication to and from the local Redis, until this unit wins an election or joins an elected primary.
func (u *Unit) fence(ctx context.Context, c *config.Cluster, primary string) error {
	if err := u.close(ctx, c); err != nil {
		return err
	}
	u.redis.progress.IsAttached, u.redis.isChosen = false, false
	info, err := logInAs(ctx, c, config.FencedUser, primary)
	if err == nil {
		u.redis.progress.Observe(info)
	}
	return err
}

// change is a state change that runs under the unit's lock. isReady is true if Redis is reachable and not loading.
type change func(isReady bool) error

// apply runs a change under the lock and returns the resulting state.
func (u *Unit) apply(ctx context.Context, c *config.Cluster, do change) (Response, error) {
	u.lock.Lock()
	defer u.lock.Unlock()
	if u.activation == "" || u.activation != c.FailoverQuorum {
		return Response{}, errors.New("the option does not apply on this unit yet")
	}
	p, err := &u.redis, u.observe(ctx, c)
	// A vote needs the current offset, so a failed INFO is normally an error. But if Redis has not joined a primary since it
	// started, it has replicated nothing, and the unit can vote without the offset.
	if err != nil && p.progress.HasJoined {
		return Response{}, err
	}
	isReady := err == nil && !p.info.Loading
	if do != nil {
		if err := do(isReady); err != nil {
			return Response{}, err
		}
	}
	vote := VoteOf(c.Host, u.record, p.progress, isReady && p.isLoaded, u.Position.Claim(c.Host, &p.info, u.IsClosed()))
	return Response{vote, p.id, isReady, p.progress.IsAttached, p.isOpen, u.status.Load()}, nil
}

func (u *Unit) vote(ctx context.Context, c *config.Cluster) (Response, error) {
	return u.apply(ctx, c, nil)
}

// inspect returns this unit's vote and a consistent snapshot of its Redis state.
func (u *Unit) inspect(ctx context.Context, c *config.Cluster) (own Response, local process, err error) {
	own, err = u.apply(ctx, c, func(bool) error {
		local = u.redis
		return nil
	})
	return own, local, err
}

// noteLostElection records that this unit lost an election. The unit will try again only if the Sentinels name it as the primary.
func (u *Unit) noteLostElection() {
	u.lock.Lock()
	defer u.lock.Unlock()
	u.redis.isChosen = false
}

// promise casts this unit's binding vote for g. It saves the vote and stops replication, so that the offset in the response is
// final: the unit acknowledges no more writes from earlier primaries.
func (u *Unit) promise(ctx context.Context, c *config.Cluster, g Generation) (Response, error) {
	return u.apply(ctx, c, func(isReady bool) error {
		if !isReady && u.redis.progress.HasJoined {
			return errNotReady
		} else if err := u.store(u.record.Promise(g)); err != nil {
			return err
		} else if !u.redis.progress.HasJoined {
			return nil
		}
		return u.fence(ctx, c, g.Primary)
	})
}

// join accepts the elected primary of generation g. If this unit is a member of g, it also starts replicating from that primary.
//
// After a restart, Redis no longer knows which offset it last acknowledged. floor is an upper bound for that offset: it is the
// primary's offset at the time of the request. Another restart would make floor outdated, so join fails unless processID matches
// the running Redis process.
func (u *Unit) join(ctx context.Context, c *config.Cluster, g Generation, processID string, floor int64) (Response, error) {
	return u.apply(ctx, c, func(isReady bool) error {
		p := &u.redis
		if !isReady {
			return errNotReady
		} else if p.id != processID {
			return errRestarted
		} else if u.record.IsBlank() && !p.isLockedOut && p.info.PrimaryHost != g.Primary {
			// A failover before the first generation has had no election that could stop that primary.
			return errors.New("it does not replicate from that primary")
		} else if p.progress.IsAttached && u.record.Joined.Number == g.Number {
			// The primary repeats a slow request. Reconnecting would make it refuse writes, if this is its only replica so far.
			return nil
		}
		// Close first: a former primary that is still open with the new record would act as the primary of g.
		joined, err := u.record.Join(g)
		if err == nil {
			err = u.close(ctx, c)
		}
		if err := u.store(joined, err); err != nil {
			return err
		}
		p.progress, p.isChosen = Progress{HasJoined: true, Floor: floor}, false
		user := config.FencedUser
		if slices.Contains(g.Members, c.Host) {
			user = userOf(u.activation, g)
		}
		info, err := logInAs(ctx, c, user, g.Primary)
		if err == nil {
			p.progress.IsAttached = true
			p.progress.Observe(info)
			slog.Info("quorum: this unit has joined a generation", "generation", g.Number, "primary", g.Primary)
		}
		return err
	})
}

// open makes the local Redis the elected primary of generation g, and creates the ACL user that lets replicas connect. It fails
// if Redis has restarted or been demoted since this unit voted.
func (u *Unit) open(ctx context.Context, c *config.Cluster, g Generation, voted Response) (Response, error) {
	return u.apply(ctx, c, func(isReady bool) error {
		p := &u.redis
		switch {
		case !isReady || p.id != voted.Process:
			return errRestarted
		case !p.info.IsMaster() || u.record.Joined.Number != voted.Vote.Record.Joined.Number:
			return errors.New("this Redis is no longer the primary")
		case !p.aof.IsComplete:
			// A suspended file lacks no write. That primary needs its replicas to hand over.
			if seen, err := node.LocalRedis(c).Observe(ctx); !seen.HasSuspendedAOF {
				return errlog.Join(errors.New("its append-only file is not complete"), err)
			}
		}
		if err := u.fence(ctx, c, c.Host); err != nil {
			return err
		}
		if err := u.store(u.record.Join(g)); err != nil {
			return err
		}
		// Set isOpen first: the ACL user may be created even if the request returns an error.
		p.progress, p.isOpen = Progress{HasJoined: true, Offset: p.info.Stream.Offset}, true
		u.publish()
		return grantUser(ctx, node.LocalRedis(c), userOf(u.activation, g))
	})
}

// refreshUser copies the current replication passwords to the ACL user that this primary's replicas log in as.
func (u *Unit) refreshUser(ctx context.Context, c *config.Cluster) (Response, error) {
	return u.apply(ctx, c, func(bool) error {
		if !u.redis.isOpen {
			return nil
		}
		return grantUser(ctx, node.LocalRedis(c), userOf(u.activation, u.record.Joined))
	})
}

// replicateUnchecked sets the default masteruser, so that the local Redis can replicate before the first election. It does
// nothing if this unit already has election state.
func (u *Unit) replicateUnchecked(ctx context.Context, c *config.Cluster) error {
	_, err := u.apply(ctx, c, func(isReady bool) error {
		if !isReady || !u.record.IsBlank() {
			return nil
		}
		_, err := logInAs(ctx, c, config.ReplicationUser, c.Host)
		if err == nil {
			u.redis.isLockedOut = false
			u.publish()
		}
		return err
	})
	return err
}

// volunteer makes this replica promotable. Sentinel skips a replica whose link has been down for longer than 10 *
// down-after-milliseconds. To reset the link's downtime, volunteer briefly makes Redis a master.
func (u *Unit) volunteer(ctx context.Context, c *config.Cluster, primary string) (Response, error) {
	return u.apply(ctx, c, func(isReady bool) error {
		if !isReady {
			return errNotReady
		} else if err := u.close(ctx, c); err != nil {
			return err
		}
		replies, err := node.LocalRedis(c).Query(ctx,
			node.Command{"REPLICAOF", "NO", "ONE"},
			node.Command{"INFO", string(node.Replication)},
			node.Command{"REPLICAOF", primary, c.RedisPort},
			node.ConfigSet(config.PrioritySetting, config.Eligible),
		)
		if err != nil {
			return err
		}
		text, _ := replies[1].(string)
		info := topology.ParseInfo(text)
		u.redis.progress.Observe(info)
		u.redis.info.Stream = info.Stream
		return nil
	})
}

// force lets this unit win the next election even if it lacks writes, at the operator's request. It does so by saving a made-up
// newer generation in which this unit is the primary and the only member.
func (u *Unit) force(ctx context.Context, c *config.Cluster, number int, primary string) (Response, error) {
	return u.apply(ctx, c, func(isReady bool) error {
		if !isReady || !u.redis.isLoaded || !u.redis.aof.IsComplete {
			return errors.New("its Redis has not loaded its data, or its append-only file is not complete")
		} else if err := u.fence(ctx, c, primary); err != nil {
			return err
		} else if err := u.store(u.record.Join(Generation{number, c.Host, []string{c.Host}})); err != nil {
			return err
		}
		u.redis.progress = Progress{}
		slog.Warn("quorum: an operator has chosen this unit as the primary, without evidence", "generation", number)
		return nil
	})
}
