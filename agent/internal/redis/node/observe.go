package node

import (
	"context"
	"slices"
	"strconv"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/poll"
)

var redisQueries = []Command{
	{"INFO", string(DefaultSections)},
	{
		"CONFIG", "GET", config.GuardSetting, config.MaxLagSetting, config.PrioritySetting, config.PingSetting,
		config.StandbyEpochSetting, config.StaleDataSetting, config.CompressionSetting, "loglevel", "save", "stop-writes-on-bgsave-error",
		config.SocketLoadSetting, config.WrittenAtSetting, config.LacksVolumeSetting,
		config.ShortOfRoomSetting, config.RoutineRewriteSetting,
	},
	{"PUBSUB", "NUMSUB", config.StoppingChannel, config.HandoverChannel, config.FenceChannel, suspensionChannel},
	{"CLIENT", "LIST", "TYPE", string(Subscribers)},
}

// Observe reads the state of this Redis. After an error, only Host and Reply are set.
func (r Redis) Observe(ctx context.Context) (topology.Redis, error) {
	// CLIENT LIST is slow with many clients, so send it only if the subscribers matter. Repeat the other queries then, so that
	// the settings and the lock are from the same moment.
	replies, err := r.Query(ctx, redisQueries[:3]...)
	if err == nil && (hasSubscriber(replies[2], config.HandoverChannel) || hasSubscriber(replies[2], config.FenceChannel)) {
		replies, err = r.Query(ctx, redisQueries...)
	}
	if err != nil {
		return topology.Redis{Host: r.Host, Reply: replyOf(err)}, err
	}
	text, _ := replies[0].(string)
	settings := topology.ParsePairs(replies[1])
	number := func(name string) int {
		value, parseErr := strconv.Atoi(settings[name])
		if parseErr != nil {
			err = r.wrapError(Command{"CONFIG", "GET", name}, errUnexpected)
		}
		return value
	}
	found := topology.Redis{
		Host:            r.Host,
		Reply:           topology.Replied,
		Info:            topology.ParseInfo(text),
		Guard:           number(config.GuardSetting),
		MaxLag:          number(config.MaxLagSetting),
		PingSeconds:     number(config.PingSetting),
		StandbyEpoch:    config.StandbyEpoch(number(config.StandbyEpochSetting)),
		ServesStaleData: settings[config.StaleDataSetting] == "yes",
		Compresses:      settings[config.CompressionSetting] == "yes",
		LoadsFromSocket: settings[config.SocketLoadSetting] == "on-empty-db",
		LogsNotices:     settings["loglevel"] != "warning" && settings["loglevel"] != "nothing",
		IsStopping:      hasSubscriber(replies[2], config.StoppingChannel),
	}
	found.Priority = number(config.PrioritySetting) // INFO omits it on a master.
	found.HasSuspendedAOF = !found.AOFEnabled && hasSubscriber(replies[2], suspensionChannel)
	found.LacksVolume = settings[config.LacksVolumeSetting] == "yes"
	found.IsShortOfRoom = settings[config.ShortOfRoomSetting] == "yes"
	found.IsRoutineRewrite = settings[config.RoutineRewriteSetting] == "no"
	if ms, _ := strconv.ParseInt(settings[config.WrittenAtSetting], 10, 64); ms > config.NotWritten {
		found.WrittenAt = time.UnixMilli(ms)
	}
	needsSave := settings["save"] != "" && settings["stop-writes-on-bgsave-error"] == "yes"
	found.HasDiskError = found.AOFEnabled && found.LastAOFWrite == topology.WriteFailed || needsSave && found.LastSaveStatus == topology.WriteFailed
	if err != nil {
		return topology.Redis{Host: r.Host}, err
	}
	if len(replies) > 3 {
		list, _ := replies[3].(string)
		r.readSubscribers(&found, replies[2], topology.ParseClients(list))
	}
	return found, nil
}

func (r Redis) readSubscribers(found *topology.Redis, counts any, clients []topology.Client) {
	if hasSubscriber(counts, config.HandoverChannel) {
		found.IsLocked = r.countHolders(clients, config.StoppingChannel) > 0
		found.IsHandingOver = r.countHolders(clients, config.WithdrawalName) > 0
		found.StaleLockHolders = r.staleHolders(clients)
	}
	// Other clients may subscribe to that channel too, and the connection of a lost pod stays open for minutes.
	found.IsFenceRequested = hasSubscriber(counts, config.FenceChannel) && slices.ContainsFunc(clients, func(each topology.Client) bool {
		return each.User == config.StandbyUser && each.Age <= r.cluster.Limits.LockTTL
	})
}

// hasSubscriber looks up a channel in the reply to PUBSUB NUMSUB.
func hasSubscriber(counts any, channel string) bool {
	words, _ := counts.([]any)
	i := slices.Index(words, any(channel))
	return i >= 0 && i+1 < len(words) && words[i+1] != int64(0)
}

func replyOf(err error) topology.Reply {
	switch {
	case IsConnRefused(err):
		return topology.Refused
	case IsStalled(err):
		return topology.Stalled
	}
	return topology.Failed
}

// Survey queries the Redis servers and Sentinels on the given hosts concurrently, and logs the failed requests.
//
// After a timeout, it asks the servers that did reply once more. So their replies are recent although a peer is down.
func Survey(ctx context.Context, c *config.Cluster, redisHosts, sentinelHosts []string, failures *errlog.Log) *topology.Survey {
	found := &topology.Survey{Began: poll.Now(), Redis: make([]topology.Redis, len(redisHosts))}
	sentinels := make([]topology.Sentinel, len(sentinelHosts))
	errs := make([]error, len(redisHosts)+len(sentinelHosts))
	redisErrs, sentinelErrs := errs[:len(redisHosts)], errs[len(redisHosts):]
	for range 2 {
		var group poll.Group
		for i, host := range redisHosts {
			if !IsTimeout(redisErrs[i]) {
				group.Go(func() { found.Redis[i], redisErrs[i] = RedisAt(c, host).Observe(ctx) })
			}
		}
		for i, host := range sentinelHosts {
			if !IsTimeout(sentinelErrs[i]) {
				group.Go(func() { sentinels[i], sentinelErrs[i] = SentinelAt(c, host).Observe(ctx) })
			}
		}
		group.Wait()
		if !slices.ContainsFunc(errs, IsTimeout) {
			break
		}
	}
	for i, host := range redisHosts {
		failures.Record(redisErrs[i], "watch: a Redis does not answer", "redis", host)
	}
	for i, host := range sentinelHosts {
		failures.Record(sentinelErrs[i], "watch: a Sentinel does not answer", "sentinel", host)
		if sentinelErrs[i] == nil {
			found.Sentinels = append(found.Sentinels, sentinels[i])
		}
	}
	found.Ended = poll.Now()
	return found
}
