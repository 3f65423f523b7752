package simulation

import (
	"slices"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
	"pod-agent/internal/failover/quorum"
)

// voter models quorum.Unit for one Redis process. Records, progress and votes are the real code.
type voter struct {
	record                          quorum.Record
	progress                        quorum.Progress
	wasPrimary, isChosen, isWaiting bool
}

func (r *redis) isOpen() bool { return r != nil && r.validLogin != 0 }

func (u *unit) observeQuorum() control.Quorum {
	r := u.redis
	if !u.hasQuorum || !r.isRunning() {
		return control.Quorum{}
	}
	r.refresh()
	return control.Quorum{
		IsClosed: !r.record.IsBlank() && !r.isOpen() || r.isWaiting, IsWaiting: r.isWaiting,
		IsIdle:  !r.isLoading() && (u.agent.election == nil || u.agent.election.isDone),
		IsBlank: r.record.IsBlank(), IsOpen: r.isOpen(), IsChosen: r.isChosen, HasCompleteAOF: r.isPersisted(),
	}
}

func (r *redis) refresh() {
	r.isChosen, r.wasPrimary = r.isPrimary() && (r.isChosen || !r.wasPrimary), r.isPrimary()
	r.progress.Observe(r.info())
	if r.store(r.record, nil); !r.isPrimary() {
		r.isWaiting = false
		r.close()
	}
}

// store keeps the record of a primary with a full volume in memory only.
func (r *redis) store(record quorum.Record, err error) bool {
	if err != nil || r.isFull() && record.Joined.Primary != r.host {
		return false
	}
	if r.record, r.volume.record = record, record; r.isFull() {
		r.volume.record = quorum.Record{}
	}
	return true
}

func (r *redis) close() {
	if r.isOpen() {
		r.validLogin = 0
		r.closeLinks()
		r.progress.Leave(r.info())
	}
}

func (r *redis) logIn(generation int, primary string) {
	if r.login, r.isChosen = generation, false; !r.isPrimary() && primary != r.host {
		r.replicaOf(r.at(primary))
	}
	r.reconnect()
}

func (u *unit) vote() quorum.Vote {
	r := u.redis
	if r == nil {
		return quorum.VoteOf(u.host, u.volume.record, quorum.Progress{}, false)
	}
	r.refresh()
	return quorum.VoteOf(u.host, r.record, r.progress, !r.isLoading() && r.data != nil)
}

func (u *unit) promise(g quorum.Generation) bool {
	r := u.redis
	if r == nil {
		record, err := u.volume.record.Promise(g)
		u.volume.record = record
		return err == nil
	}
	if r.refresh(); !r.store(r.record.Promise(g)) {
		return false
	}
	if r.progress.HasJoined {
		r.close()
		r.progress.IsAttached = false
		r.logIn(0, g.Primary)
	}
	return true
}

func (r *redis) join(g quorum.Generation, floor int64) {
	if r.isLoading() || !r.store(r.record.Join(g)) {
		return
	}
	r.close()
	r.progress = quorum.Progress{HasJoined: true, Floor: floor, IsAttached: true}
	if r.logIn(g.Number, g.Primary); !slices.Contains(g.Members, r.host) {
		r.login = 0
	}
}

func (r *redis) open(g quorum.Generation) bool {
	if !r.isPrimary() || !r.isPersisted() || !r.store(r.record.Join(g)) {
		return false
	}
	r.note("opens generation", g.Number)
	r.checkConfirmedWrites()
	r.logIn(0, r.host)
	r.progress, r.validLogin, r.isWaiting = quorum.Progress{HasJoined: true, Offset: r.stream.Offset}, g.Number, false
	return true
}

func (r *redis) volunteer(primary *unit) {
	r.refresh()
	r.close()
	r.promote()
	r.progress.Observe(r.info())
	r.replicaOf(primary)
	r.priority, r.wasAppointed = config.Eligible, true
}
