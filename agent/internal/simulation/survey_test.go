package simulation

import (
	"slices"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
)

const replyTimeout = second

func (u *unit) redisReply(to *unit) topology.Reply {
	return u.reply(to, to.redis != nil, to.redis.isRunning())
}

func (u *unit) sentinelReply(to *unit) topology.Reply {
	return u.reply(to, to.sentinel != nil, to.sentinel.isRunning())
}

func (u *unit) agentReply(to *unit) topology.Reply {
	return u.reply(to, to.agent != nil && to.agent.handle != nil, to.now >= to.frozenUntil)
}

func (u *unit) reply(to *unit, isListening, isRunning bool) topology.Reply {
	switch {
	case !u.reaches(to), isListening && !isRunning:
		return topology.Stalled
	case !isListening:
		return topology.Refused
	}
	return topology.Replied
}

// query is a node.Survey in progress. After a timeout, it asks the servers that did reply again.
type query struct {
	from                      *unit
	redisHosts, sentinelHosts []string // without those that time out
	began                     time.Time
	readAt, endsAt            instant
	result                    *topology.Survey
}

func (u *unit) startQuery(redisHosts, sentinelHosts []string) *query {
	q := &query{from: u, began: u.clock(), readAt: u.now}
	responsive := func(all []string, reply func(*unit) topology.Reply) []string {
		return slices.DeleteFunc(slices.Clone(all), func(host string) bool { return reply(u.at(host)) == topology.Stalled || u.isUnlucky() })
	}
	q.redisHosts, q.sentinelHosts = responsive(redisHosts, u.redisReply), responsive(sentinelHosts, u.sentinelReply)
	if len(q.redisHosts) < len(redisHosts) || len(q.sentinelHosts) < len(sentinelHosts) {
		q.readAt += replyTimeout
	}
	if q.endsAt = q.readAt + step; u.isUnlucky() {
		q.endsAt += u.upTo(500 * ms)
	}
	return q
}

func (u *unit) queryPeers() *query {
	all := u.cluster.PeersAndLeaving()
	return u.startQuery(config.Without(all, u.host), all)
}

// poll reports whether the result has arrived. It is at least one step old by then.
func (q *query) poll() bool {
	if q != nil && q.result == nil && q.from.now >= q.readAt {
		q.result = q.read()
	}
	return q != nil && q.from.now >= q.endsAt
}

func (q *query) read() *topology.Survey {
	u := q.from
	found := &topology.Survey{Began: q.began, Ended: time.Unix(0, int64(q.endsAt))}
	found.Redis, found.Sentinels = make([]topology.Redis, len(q.redisHosts)), make([]topology.Sentinel, 0, len(q.sentinelHosts))
	for i, host := range q.redisHosts {
		found.Redis[i] = u.readRedis(u.at(host))
	}
	for _, host := range q.sentinelHosts {
		if other := u.at(host); u.sentinelReply(other) == topology.Replied {
			found.Sentinels = append(found.Sentinels, other.sentinel.state())
		}
	}
	return found
}

func (u *unit) readRedis(of *unit) topology.Redis {
	if reply := u.redisReply(of); reply != topology.Replied {
		return topology.Redis{Host: of.host, Reply: reply}
	}
	return of.redis.state()
}

func (t *task) survey() *topology.Survey {
	q := t.queryPeers()
	for !q.poll() {
		t.sleep(step)
	}
	return q.result
}
