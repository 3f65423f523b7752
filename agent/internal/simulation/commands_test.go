package simulation

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
)

const charmUser = "charm"

// execute runs a pipeline, and returns the first error. A transaction is only its commands, because nothing runs in between.
func (r *redis) execute(commands []node.Command) (replies []any, err error) {
	replies = make([]any, len(commands))
	for i, command := range commands {
		replies[i] = r.answer(command)
		if failure, isError := replies[i].(error); isError && err == nil {
			err = failure
		}
	}
	return replies, err
}

func (r *redis) answer(c node.Command) any {
	switch c[0] {
	case "INFO":
		return r.infoText(c[1:])
	case "MULTI", "EXEC", "PUBLISH", "PING", "SLOWLOG":
	case "PUBSUB":
		var counts []any
		for _, channel := range c[2:] {
			counts = append(counts, channel, int64(count(r.subscriptions, func(s *subscription) bool { return s.channel == channel })))
		}
		return counts
	case "CONFIG":
		if c[1] == "GET" {
			return r.settings(c[2:])
		}
		r.set(c[2].(string), c[3])
	case "CLIENT":
		return r.answerClient(c)
	case "ACL":
		return r.answerACL(c)
	case "REPLICAOF":
		if r.isLoading() {
			return errorReply("LOADING Redis is loading the dataset in memory")
		} else if c[1] == "NO" {
			r.promote()
		} else if r.replicaOf(r.at(c[1].(string))); c[2] != redisPort {
			r.reconnect()
		}
	default:
		r.fail("the model cannot answer: %s", c)
	}
	return "OK"
}

func (r *redis) number(name string) *int {
	switch name {
	case config.GuardSetting:
		return &r.guard
	case config.MaxLagSetting:
		return &r.maxLag
	case config.PrioritySetting:
		return &r.priority
	case config.PingSetting:
		return &r.pingSeconds
	case config.WrittenAtSetting:
		return &r.writtenAtMS
	case config.StandbyEpochSetting, "repl-backlog-ttl":
		return new(0)
	}
	return nil
}

var yesOrNo = map[bool]string{true: "yes", false: "no"}

// settings is CONFIG GET, which omits the names that it does not know.
func (r *redis) settings(names []any) (pairs []any) {
	for _, name := range names {
		switch name {
		case "masteruser":
			pairs = append(pairs, name, r.login)
		case config.StaleDataSetting:
			pairs = append(pairs, name, yesOrNo[r.servesStaleData])
		case config.LacksVolumeSetting:
			pairs = append(pairs, name, yesOrNo[r.lacksVolume])
		case config.ShortOfRoomSetting:
			pairs = append(pairs, name, yesOrNo[r.isShortOfRoom])
		case config.RoutineRewriteSetting:
			pairs = append(pairs, name, yesOrNo[!r.isRoutineRewrite])
		case config.CompressionSetting:
			pairs = append(pairs, name, "yes")
		default:
			if setting := r.number(name.(string)); setting != nil {
				pairs = append(pairs, name, strconv.Itoa(*setting))
			}
		}
	}
	return pairs
}

func (r *redis) set(name string, value any) {
	if large, isLarge := value.(int64); isLarge {
		value = int(large)
	}
	switch name {
	case "masteruser":
		r.login = value.(string)
	case "appendonly":
		r.hasAOF, r.rewrittenAt = value == "yes", r.now+r.copyTime
	case config.LacksVolumeSetting:
		r.lacksVolume = value == "yes"
	case config.ShortOfRoomSetting:
		r.isShortOfRoom = value == "yes"
	case config.RoutineRewriteSetting:
		r.isRoutineRewrite = value == "no"
	case config.StaleDataSetting:
		r.servesStaleData = true
	default:
		if setting := r.number(name); setting == nil {
			r.fail("the model has no such setting: %s", name)
		} else if *setting != value {
			r.note(name, value, "from", r.running.unit)
			if *setting = value.(int); name == config.PrioritySetting && value == config.Eligible {
				r.isAppointed = r.isAppointed || r.running == r.hook ||
					r.running.unit == r.primary && r.primary.redis == nil && (r.primary.volume.aof == nil || slices.Contains(r.primary.agent.ahead, r.host))
				r.checkEligibility(r.running.unit)
			}
		}
	}
}

func (r *redis) answerClient(c node.Command) any {
	switch {
	case c[1] == "PAUSE":
		millis, isInt := c[2].(int)
		if !isInt {
			millis = int(c[2].(int64))
		}
		r.pausedUntil = max(r.pausedUntil, r.now+time.Duration(millis)*ms)
	case c[1] == "UNPAUSE":
		r.pausedUntil = 0
		for _, u := range r.units {
			if u.sentinel != nil {
				u.sentinel.servers[r.id].isBlocked = false
			}
		}
	case c[1] == "LIST":
		var list []byte
		for _, s := range r.subscriptions {
			if c[3] == string(node.Subscribers) {
				list = fmt.Appendf(list, "id=%d name=%s user=%s age=%d idle=%d\n", s.id, s.name, charmUser, r.since(s.openedAt)/second, r.since(s.pingedAt)/second)
			}
		}
		return string(list)
	case c[2] == "ID":
		r.disconnect(func(s *subscription) bool { return s.id == c[3] })
	case c[3] == string(node.Subscribers):
		r.disconnectAll()
	case c[3] == string(node.ReplicaLinks):
		r.closeLinks()
	}
	return "OK"
}

// answerACL keeps only the names of the users for replicas [login].
func (r *redis) answerACL(c node.Command) any {
	if c[1] == "USERS" {
		return slices.Clone(r.users)
	}
	switch name, exists := c[2], r.hasUser(c[2].(string)); {
	case c[1] == "GETUSER" && exists:
		return []any{"flags", []any{"on"}}
	case c[1] == "GETUSER":
		return errorReply("redis: nil")
	case c[1] == "SETUSER" && !exists:
		// The same user returns without an election if the reply to its deletion is lost. And a pod that froze after its election
		// opens a generation that a majority has left, as a stale leader does in Raft.
		isLater := func(u *unit) bool { return u.volume.record.Joined.Number > r.volume.record.Joined.Number }
		if name != r.lastUser && 2*count(r.units, isLater) <= len(r.volume.record.Joined.Members) {
			r.checkConfirmedWrites()
		}
		r.users, r.lastUser = append(r.users, name), name
	case c[1] == "DELUSER":
		r.users = slices.DeleteFunc(r.users, func(each any) bool { return each == name })
		for id, l := range r.links {
			if l != nil && l.user == name {
				r.links[id] = nil
			}
		}
	}
	return "OK"
}

func (r *redis) hasUser(name string) bool {
	return name == config.ReplicationUser || slices.ContainsFunc(r.users, func(each any) bool { return each == name })
}

// infoLines is the text of INFO. It omits the fields that are zero, which are parsed the same and take time.
type infoLines []byte

func (l *infoLines) text(name, value string) {
	if value != "" {
		*l = append(append(append(append(*l, name...), ':'), value...), '\n')
	}
}

func (l *infoLines) number(name string, value int) {
	if value != 0 {
		l.text(name, strconv.Itoa(value))
	}
}

func (l *infoLines) flag(name string, isSet bool) {
	if isSet {
		l.text(name, "1")
	}
}

var infoBuffer [1024]byte

func (r *redis) infoText(sections []any) string {
	i, l := r.info(), infoLines(infoBuffer[:0])
	has := func(section node.Section) bool {
		return slices.ContainsFunc(sections, func(each any) bool { return each == string(section) || each == string(node.DefaultSections) })
	}
	if has(node.General) {
		l.text("run_id", i.RunID)
		l.number("uptime_in_seconds", int(i.Uptime/second))
	}
	if has(node.Persistence) {
		l.flag("loading", i.Loading)
		l.flag("aof_enabled", i.AOFEnabled)
		l.number("aof_current_size", i.AOFBytes)
		l.number("aof_base_size", i.AOFBaseBytes)
		l.flag("aof_rewrite_in_progress", i.AOFRewriting)
		l.text("aof_last_write_status", string(i.LastAOFWrite))
	}
	if has(node.Replication) {
		l.text("role", string(i.Role))
		l.text("master_replid", i.Stream.ReplID)
		l.text("master_replid2", i.Stream.FormerReplID)
		l.number("master_repl_offset", i.Offset)
		l.number("second_repl_offset", int(i.Stream.FormerUntil)+1)
		l.flag("repl_backlog_active", i.Stream.HasBacklog)
		l.number("repl_backlog_first_byte_offset", int(i.Stream.BacklogFrom)+1)
		l.number("min_slaves_good_slaves", i.GoodReplicas)
		l.text("master_host", i.PrimaryHost)
		l.text("master_link_status", string(i.Link))
		l.number("master_port", i.PrimaryPort)
		if i.LinkNeverUp {
			l.number("master_link_down_since_seconds", -1)
		}
		l.number("master_last_io_seconds_ago", i.SilentSeconds)
		l.flag("master_sync_in_progress", i.Syncing)
		l.number("slave_repl_offset", i.ReplicaOffset)
		l.number("slave_priority", i.Priority)
		l.number("connected_slaves", len(i.Replicas))
		for n, each := range i.Replicas {
			state := "wait_bgsave"
			if each.Online {
				state = "online"
			}
			l.text("slave"+strconv.Itoa(n), "ip="+each.Host+",state="+state+",lag="+strconv.Itoa(each.LagSeconds))
		}
	}
	if has(node.DefaultSections) && i.HasKeys {
		l.text("db0", "keys=1")
		l.number("used_memory_dataset", i.DatasetMemory)
	}
	return string(l)
}

func (s *sentinel) execute(commands []node.Command) ([]any, error) {
	replies, state := make([]any, len(commands)), s.state()
	for i, c := range commands {
		switch c[1] {
		case "GET-MASTER-ADDR-BY-NAME":
			replies[i] = []any{state.Advertised, "6379"}
		case "MASTER":
			replies[i] = []any{
				"ip", state.Recorded, "flags", flagsText(state.Flags), "config-epoch", strconv.Itoa(state.Epoch),
				"last-ok-ping-reply", strconv.Itoa(state.PongAgeMS), "quorum", strconv.Itoa(state.Quorum),
				"down-after-milliseconds", strconv.Itoa(state.DownAfterMS), "last-ping-sent", strconv.Itoa(state.SilentMS),
			}
		case "SET":
			s.downAfter, replies[i] = time.Duration(c[4].(int))*ms, "OK"
			s.note("Sentinel's timer is", s.downAfter)
		case "REPLICAS":
			replies[i] = nodesReply(state.Replicas)
		case "SENTINELS":
			replies[i] = nodesReply(state.Others)
		case "sentinel":
			var l infoLines
			l.flag("sentinel_tilt", state.IsInTilt)
			replies[i] = string(l)
		case config.HelloChannel:
			words := strings.Split(c[2].(string), ",")
			epoch, _ := strconv.Atoi(words[7])
			s.hear(s.at(words[0]), epoch, s.at(words[5]), epoch)
		case "FAILOVER":
			if s.stage != idle {
				return nil, errorReply("INPROG Failover already in progress")
			} else if !s.force() {
				return nil, errorReply("NOGOODSLAVE No suitable replica to promote")
			}
			replies[i] = "OK"
		default:
			s.fail("the model cannot answer: %s", c)
		}
	}
	return replies, nil
}

func nodesReply(nodes []topology.KnownNode) []any {
	reply := make([]any, len(nodes))
	for i, each := range nodes {
		silence := "last-ping-sent"
		if slices.Contains(each.Flags, "s_down") {
			silence = "last-ok-ping-reply"
		}
		reply[i] = []any{
			"runid", each.Host, "port", "6379",
			"ip", each.Host, "flags", flagsText(each.Flags), "slave-priority", strconv.Itoa(each.Priority),
			"info-refresh", strconv.Itoa(each.InfoAgeMS), silence, strconv.Itoa(each.SilentMS),
			"link-pending-commands", strconv.Itoa(each.PendingCommands), "slave-repl-offset", strconv.Itoa(each.Offset),
		}
	}
	return reply
}

func flagsText(flags []topology.Flag) (text string) {
	for _, each := range flags {
		text += "," + string(each)
	}
	return strings.TrimPrefix(text, ",")
}
