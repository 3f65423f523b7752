package simulation

import (
	"context"
	"encoding/json"
	"testing"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
	"pod-agent/internal/failover/quorum"
)

var fiveWithQuorum = setup{size: 5, hasQuorum: true}

func closePorts(units ...*unit) {
	for _, u := range units {
		u.agent.handle = nil
	}
}

// ask sends a request of failover-quorum to this unit.
func (u *unit) ask(verb string, g quorum.Generation, process string) (response quorum.Response, err error) {
	u.do(func(ctx context.Context) {
		var text []byte
		if text, err = json.Marshal(map[string]any{"Activation": u.cluster.FailoverQuorum, "Generation": g, "Process": process}); err != nil {
			return
		} else if text, err = u.agent.handle(ctx, u.cluster, verb, string(text)); err == nil {
			err = json.Unmarshal(text, &response)
		}
	})
	return response, err
}

func (u *unit) vote() (quorum.Response, error) { return u.ask("VOTE", quorum.Generation{}, "") }

// promiseLater has this unit vote in an election that nobody completes.
func (u *unit) promiseLater() {
	_, err := u.ask("PROMISE", quorum.Generation{Number: 9, Primary: u.lastWriter.host, Members: u.planned}, "")
	u.require(err == nil && u.redis.login == config.FencedUser, "it has promised, and replicates no more")
}

func (u *unit) restartRedis() {
	u.killRedis()
	u.until(func() bool { return u.redis != nil })
}

func (u *unit) restartWithoutRecord() {
	u.volume.record = quorum.Record{}
	u.killRedis()
	u.startAgent()
	u.until(func() bool { return u.redis != nil })
}

// changeInElection restarts the primary, and makes a change while it waits for the promises. That election must fail.
func changeInElection(change func(a, b, c *unit), cause string) func(w *world, a, b, c *unit) {
	return func(w *world, a, b, c *unit) {
		isAsking := false
		w.before("PROMISE", func() {
			isAsking = true
			w.running.sleep(second)
		})
		a.killRedis()
		w.until(func() bool { return isAsking })
		change(a, b, c)
		w.runFor(1500 * ms)
		w.require(w.hasLogged(cause) && !a.redis.isOpen(), "the election fails: "+cause)
	}
}

// renewSlowly has the primary start a generation whose promises take long, and returns when its pause has ended.
func (w *world) renewSlowly(primary, voter *unit, took time.Duration, whenPaused func()) {
	voter.promiseLater()
	w.before("PROMISE", func() { w.running.sleep(took) })
	w.until(primary.redis.isPaused)
	whenPaused()
	w.until(func() bool { return !primary.redis.isPaused() })
}

// delayHellos sets the time until each Sentinel sends its next hello, which a pause blocks.
func (w *world) delayHellos(by time.Duration) {
	for _, u := range w.plannedUnits() {
		u.sentinel.helloAt = w.now + by
	}
}

// isolateAsItOpens adds a third unit, and cuts this primary off when it has started the first generation and admitted nobody.
func (u *unit) isolateAsItOpens(d time.Duration) {
	u.addThirdUnit()
	u.settle(30*second, 0)
	u.hasQuorum = true
	u.before("JOIN", func() { u.running.sleep(d) })
	u.plan(u.planned, nil)
	u.until(u.redis.isOpen)
	u.trap = nil
	u.isolate(d)
}

func TestScriptsOfVoters(t *testing.T) {
	runScripts(t, []script{
		{"the record goes with the file", withQuorum, func(w *world, a, b, c *unit) {
			closePorts(b)
			b.volume.aof = nil
			b.restartRedis()
			w.require(b.volume.record.IsBlank() && b.redis.login == config.BlankUser, "it has no record and no login")
		}},
		{"a primary that cannot write removes its record", withQuorum, func(w *world, a, b, c *unit) {
			a.volume.fullUntil = w.lasting(5 * second)
			a.redis.log()
			w.runFor(4 * step)
			w.require(a.volume.record.IsBlank(), "it has no record")
		}},
		{"a primary that cannot lock its replicas out does not join", withQuorum, func(w *world, a, b, c *unit) {
			own, _ := a.ask("VOTE", quorum.Generation{}, "") // Without the process, JOIN fails for another reason.
			w.before("USERS", func() { a.redis.stalledUntil = w.lasting(1500 * ms) })
			_, err := a.ask("JOIN", quorum.Generation{Number: 9, Primary: b.host, Members: w.planned}, own.Process)
			w.require(err != nil && !a.redis.isRunning() && a.volume.record.Joined.Primary == a.host, "it keeps its record")
		}},
		{"a demoted primary locks its replicas out", withQuorum, func(w *world, a, b, c *unit) {
			a.redis.replicaOf(b)
			w.runFor(4 * step)
			w.require(!a.redis.isOpen(), "it has no user for replicas")
		}},
		{"a stalled replica does not vote", withQuorum, func(w *world, a, b, c *unit) {
			b.redis.stalledUntil = never
			_, err := b.vote()
			w.require(err != nil, "the request fails")
		}},
		{"a former primary that has not loaded its file claims nothing", setup{size: 3, hasQuorum: true, copyTime: 3 * second}, func(w *world, a, b, c *unit) {
			a.restartRedis()
			a.isolate(10 * second)
			found, err := a.vote()
			w.require(err == nil && a.redis.data == nil && found.Vote.Has == quorum.Position{}, "it has nothing")
		}},
		{"only the process that was asked joins, and only a member replicates", withQuorum, func(w *world, a, b, c *unit) {
			g := quorum.Generation{Number: 9, Primary: a.host, Members: []string{a.host, c.host}}
			_, err := b.ask("JOIN", g, "another")
			w.require(err != nil, "another process is refused")
			found, _ := b.vote() // After an error, the next request fails too.
			_, err = b.ask("JOIN", g, found.Process)
			w.require(err == nil && b.redis.login == config.FencedUser, "it has joined without a login")
		}},
		{"a unit with a record never replicates unchecked", withQuorum, func(w *world, a, b, c *unit) {
			a.redis.login = config.ReplicationUser
			b.do(func(ctx context.Context) {
				b.agent.voter.Start(ctx, b.cluster, control.Action{Kind: control.JoinUnchecked, Host: a.host}, func(error) {})
			})
			w.require(b.redis.login != config.ReplicationUser, "it keeps its login")
		}},
	})
}

func TestScriptsOfElections(t *testing.T) {
	runScripts(t, []script{
		{"Redis restarts", withQuorum, changeInElection(func(a, b, c *unit) { a.killRedis() }, "has restarted")},
		{"Redis is demoted", withQuorum, changeInElection(func(a, b, c *unit) { a.redis.replicaOf(b) }, "no longer the primary")},
		{"its file is incomplete", withQuorum, changeInElection(func(a, b, c *unit) { a.redis.hasAOF, a.copyTime = false, slowCopy }, "not complete")},
		{"too few promise", withQuorum, changeInElection(func(a, b, c *unit) { closePorts(b, c) }, "too few")},
		{"a primary without a record yields", withQuorum, func(w *world, a, b, c *unit) {
			a.restartWithoutRecord()
			w.untilEvent("quorum: a Sentinel was asked to promote another unit in place of this one")
			w.require(a.redis.login == config.BlankUser, "it has not replicated unchecked")
			w.settle(30*second, step)
		}},
		{"it does not yield while its role is disputed", withQuorum, func(w *world, a, b, c *unit) {
			a.restartWithoutRecord()
			c.sentinel.named, c.sentinel.configEpoch, c.sentinel.helloAt = b, 9, never
			w.runFor(3 * second)
			w.require(!b.redis.isAppointed && !c.redis.isAppointed, "no unit has volunteered")
		}},
		{"it does not replicate unchecked while the others are silent", withQuorum, func(w *world, a, b, c *unit) {
			closePorts(b, c)
			a.restartWithoutRecord()
			w.runFor(15 * second)
			w.require(a.redis.login == config.BlankUser && !a.redis.acceptsWrites(), "it has no login, and refuses writes")
		}},
		{"a primary restarts behind a NetworkPolicy that has prevented the first generation", withQuorum, func(w *world, a, b, c *unit) {
			w.arePortsClosed = true
			for _, u := range w.plannedUnits() {
				u.volume.record = quorum.Record{}
				u.replacePod(0)
			}
			w.until(func() bool {
				return a.redis != nil && a.redis.acceptsWrites() && b.redis.follows(a) && c.redis.follows(a)
			})
			w.require(a.volume.record.IsBlank(), "it replicates without a generation")
		}},
		{"the first generation waits for every unit", withQuorum, func(w *world, a, b, c *unit) {
			c.killPod()
			b.restartWithoutRecord()
			closePorts(b)
			a.restartWithoutRecord()
			b.restartWithoutRecord()
			w.runFor(10 * second)
			w.require(a.redis.login == config.ReplicationUser && a.volume.record.IsBlank(), "it replicates without a generation")
		}},
		{"a primary without a majority keeps its generation", fiveWithQuorum, func(w *world, a, b, c *unit) {
			closePorts(w.units[2:]...)
			b.promiseLater()
			w.runFor(3 * second)
			w.require(a.redis.acceptsWrites() && a.redis.isOpen(), "it serves")
		}},
		{"a lost volume waits for half of the members", fiveWithQuorum, func(w *world, a, b, c *unit) {
			closePorts(w.units[2:]...)
			b.restartWithoutRecord()
			w.runFor(3 * second)
			w.require(b.volume.record.IsBlank(), "it has not joined")
		}},
		{"the link of a restarted unit is closed before it joins", fiveWithQuorum, func(w *world, a, b, c *unit) {
			dead := b.redis.upstream
			b.restartRedis()
			w.before("VOTE", func() { a.redis.links[b.id] = dead })
			w.untilEvent("quorum: a unit returns while its former link is open; the replicas reconnect")
		}},
		{"a stopping primary releases its successor, whose votes are late", withQuorum, func(w *world, a, b, c *unit) {
			c.stopPod()
			w.until(func() bool { return !c.isUp })
			c.isolate(time.Minute)
			w.runFor(5 * second)
			w.before("PROMISE", func() { w.running.sleep(1800 * ms) })
			a.stopPod()
			w.until(func() bool { return !a.isUp })
			w.require(b.redis.acceptsWrites(), "the successor accepts writes")
		}},
		{"a departing unit has the writes, and a Sentinel with a new volume does not know it", withQuorum, func(w *world, a, b, c *unit) {
			b.frozenUntil = b.lasting(21 * second)
			w.runFor(1500 * ms)
			w.scale(2)
			w.runFor(3 * second)
			a.replacePod(0)
			a.volume, w.hasLostVolume = volume{}, true
			w.settle(60*second, step)
			w.require(w.hasSeen("quorum: a Sentinel was asked to promote another unit in place of this one"), "it is promoted")
		}},
		{"only the Sentinels of departing units know the one with the writes", withQuorum, func(w *world, a, b, c *unit) {
			b.frozenUntil = b.lasting(16 * second)
			w.runFor(2 * second)
			a.replacePod(5 * second)
			a.volume, w.hasLostVolume = volume{}, true
			w.runFor(1800 * ms)
			w.scale(1)
			w.settle(reviveAfter+60*second, step)
		}},
		{"the primary is cut off as it starts the first generation", two, func(w *world, a, b, c *unit) {
			a.isolateAsItOpens(8 * second)
			w.settle(30*second, untilFenced)
			w.require(w.lastWriter != a, "its successor keeps the writes since")
		}},
		{"a first generation is ended before it is passed over", two, func(w *world, a, b, c *unit) {
			a.isolateAsItOpens(15 * second)
			w.until(func() bool { return b.redis.isPrimary() || c.redis.isPrimary() })
			a.isolate(2 * second)
			w.until(func() bool { return b.redis.isOpen() || c.redis.isOpen() })
			w.require(!a.redis.isOpen(), "a unit that joins it late can confirm nothing")
			w.settle(60*second, untilFenced)
		}},
		{"a first generation is not passed over without the votes since its end", two, func(w *world, a, b, c *unit) {
			a.isolateAsItOpens(15 * second)
			w.until(func() bool { return b.redis.isPrimary() || c.redis.isPrimary() })
			a.isolate(2 * second)
			w.before("VOTE", func() {
				if a.volume.record.Latest() > 1 {
					w.trap = nil
					w.running.isolate(1500 * ms)
				}
			})
			w.until(func() bool { return w.trap == nil })
			w.runFor(1400 * ms)
			w.require(!b.redis.isOpen() && !c.redis.isOpen(), "it waits")
			w.settle(60*second, untilFenced)
		}},
		{"a primary whose file is suspended is elected again", withQuorum, func(w *world, a, b, c *unit) {
			a.agent.isSuspended, a.redis.guard = true, config.StartGuard
			a.do(func(ctx context.Context) {
				a.agent.ApplyAll(ctx, &control.Snapshot{Cluster: a.cluster, Redis: a.redis.state()}, []control.Action{{Kind: control.SuspendAOF}})
			})
			_, err := a.ask("PROMISE", quorum.Generation{Number: 9, Primary: b.host, Members: w.planned}, "")
			a.runLateTask(control.Action{Kind: control.Campaign})
			w.require(err == nil && !a.redis.hasAOF && a.redis.isOpen(), "it accepts replicas")
		}},
		{"departing units leave the generation at once", fiveWithQuorum, func(w *world, a, b, c *unit) {
			w.lasting(20 * second) // So the charm does not remove them yet.
			w.scale(3)
			w.runFor(4 * second)
			w.require(len(a.volume.record.Joined.Members) == 3 && len(w.leaving) == 2, "three members are left")
		}},
		{"a slow renewal that no Sentinel has noticed refuses no write", withQuorum, func(w *world, a, b, c *unit) {
			w.renewSlowly(a, b, 1600*ms, func() { w.delayHellos(3 * second) })
			w.require(a.redis.acceptsWrites(), "the primary accepts writes")
		}},
		{"a slow renewal leaves a fence if a Sentinel will soon report it", withQuorum, func(w *world, a, b, c *unit) {
			w.renewSlowly(a, b, 1600*ms, func() {
				w.delayHellos(3 * second)
				c.sentinel.helloAt, c.sentinel.servers[a.id].pendingSince = w.now, w.now
			})
			w.require(a.redis.guard >= config.StartGuard, "the primary is fenced")
		}},
		{"a renewal keeps the fence of a Sentinel", withQuorum, func(w *world, a, b, c *unit) {
			w.renewSlowly(a, b, 500*ms, func() {
				w.runFor(200 * ms)
				a.redis.guard = config.FailoverGuard
			})
			w.require(a.redis.guard == config.FailoverGuard, "the primary is fenced")
		}},
		{"a slow renewal that fails leaves a fence", withQuorum, func(w *world, a, b, c *unit) {
			w.renewSlowly(a, b, 1600*ms, func() {
				w.delayHellos(4 * second)
				closePorts(b, c)
			})
			w.require(a.redis.guard >= config.StartGuard, "the primary is fenced")
		}},
		{"a slow renewal leaves a fence if a Sentinel has switched", withQuorum, func(w *world, a, b, c *unit) {
			w.renewSlowly(a, b, 1600*ms, func() {
				w.delayHellos(4 * second)
				c.sentinel.monitor(b)
				c.sentinel.helloAt = never
			})
			w.require(a.redis.guard >= config.StartGuard, "the primary is fenced")
		}},
		{"a slow renewal leaves a fence if a Sentinel is silent", withQuorum, func(w *world, a, b, c *unit) {
			w.renewSlowly(a, b, 1600*ms, func() {
				w.delayHellos(3 * second)
				c.frozenUntil = c.lasting(5 * second)
			})
			w.require(a.redis.guard >= config.StartGuard, "the primary is fenced")
		}},
		{"a slow renewal leaves a fence if the Sentinels have reported it", withQuorum, func(w *world, a, b, c *unit) {
			w.renewSlowly(a, b, 3200*ms, func() { w.delayHellos(0) })
			w.require(!a.redis.acceptsWrites(), "the primary refuses writes")
		}},
	})
}
