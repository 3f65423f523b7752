package node

import (
	"context"
	"maps"
	"path/filepath"
	"slices"
	"strconv"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/poll"
)

// Redis is a client for the Redis on one host.
type Redis struct{ Server }

// RedisAt returns a client for the Redis on host, without connecting.
func RedisAt(c *config.Cluster, host string) Redis {
	return Redis{Server{Host: host, kind: "Redis", port: c.RedisPort, cluster: c}}
}

// LocalRedis returns a client for this pod's Redis.
func LocalRedis(c *config.Cluster) Redis { return RedisAt(c, c.Local) }

// Section is the name of an INFO section.
type Section string

const (
	DefaultSections Section = "default"
	CommandStats    Section = "commandstats"
	General         Section = "server"
	Memory          Section = "memory"
	Persistence     Section = "persistence"
	Replication     Section = "replication"
)

// Info returns parsed INFO sections. On error it returns the zero Info, which package topology treats as unreachable.
func (r Redis) Info(ctx context.Context, sections ...Section) (topology.Info, error) {
	command := Command{"INFO"}
	for _, each := range sections {
		command = append(command, string(each))
	}
	text, err := Ask[string](ctx, r.Server, command)
	if err == nil && text == "" {
		err = r.wrapError(command, errUnexpected)
	}
	if err != nil {
		return topology.Info{}, err
	}
	return topology.ParseInfo(text), nil
}

// InfoAfter pipelines commands followed by INFO replication, and returns the parsed INFO.
func (r Redis) InfoAfter(ctx context.Context, commands ...Command) (topology.Info, error) {
	replies, err := r.Query(ctx, append(commands, Command{"INFO", string(Replication)})...)
	if err != nil {
		return topology.Info{}, err
	}
	text, _ := replies[len(commands)].(string)
	return topology.ParseInfo(text), nil
}

// IsPrimary reports whether this Redis is reachable and a primary.
func (r Redis) IsPrimary(ctx context.Context) bool {
	info, err := r.Info(ctx, Replication)
	return err == nil && info.IsPrimary()
}

// IsReplica reports whether this Redis is reachable and a replica.
func (r Redis) IsReplica(ctx context.Context) bool {
	info, err := r.Info(ctx, Replication)
	return err == nil && info.IsReplica()
}

// HasData reports whether this Redis is a primary that has loaded its data, or a replica in sync. It returns false if the request
// fails.
func (r Redis) HasData(ctx context.Context) bool {
	info, err := r.Info(ctx, DefaultSections)
	return err == nil && info.SyncState() == topology.HasData
}

// Set runs CONFIG SET.
func (r Redis) Set(ctx context.Context, name string, value any) error {
	return r.expectOK(ctx, ConfigSet(name, value))
}

// ConfigSet returns a CONFIG SET command.
func ConfigSet(name string, value any) Command { return Command{"CONFIG", "SET", name, value} }

// Settings runs CONFIG GET for the given names.
func (r Redis) Settings(ctx context.Context, names ...string) (map[string]string, error) {
	command := Command{"CONFIG", "GET"}
	for _, name := range names {
		command = append(command, name)
	}
	replies, err := r.Query(ctx, command)
	if err != nil {
		return nil, err
	}
	return topology.ParsePairs(replies[0]), nil
}

// Setting returns a numeric setting.
func (r Redis) Setting(ctx context.Context, name string) (int, error) {
	command := Command{"CONFIG", "GET", name}
	replies, err := r.Query(ctx, command)
	if err != nil {
		return 0, err
	}
	return r.parseSetting(command, replies[0], name)
}

func (r Redis) parseSetting(command Command, reply any, name string) (int, error) {
	number, err := strconv.Atoi(topology.ParsePairs(reply)[name])
	if err != nil {
		return 0, r.wrapError(command, errUnexpected)
	}
	return number, nil
}

// Modules returns the paths of the loaded modules, excluding built-in ones.
func (r Redis) Modules(ctx context.Context) (paths []string, err error) {
	modules, err := Ask[[]any](ctx, r.Server, Command{"MODULE", "LIST"})
	for _, each := range modules {
		if path := topology.ParsePairs(each)["path"]; filepath.IsAbs(path) {
			paths = append(paths, path)
		}
	}
	return paths, err
}

// SetPriority sets replica-priority.
func (r Redis) SetPriority(ctx context.Context, priority int) error {
	return r.Set(ctx, config.PrioritySetting, priority)
}

// Priority returns replica-priority. It uses CONFIG GET, because INFO omits the value on a primary.
func (r Redis) Priority(ctx context.Context) (int, error) {
	return r.Setting(ctx, config.PrioritySetting)
}

// Guard returns min-replicas-to-write.
func (r Redis) Guard(ctx context.Context) (int, error) { return r.Setting(ctx, config.GuardSetting) }

// SetGuard sets min-replicas-to-write. If the application is read-only, SetGuard uses at least config.StartGuard, a value so high
// that Redis refuses all writes.
func (r Redis) SetGuard(ctx context.Context, guard int) error {
	if guard < config.StartGuard {
		if epoch, err := r.StandbyEpoch(ctx); err != nil {
			return err
		} else if epoch.IsReadOnly() {
			guard = config.StartGuard
		}
	}
	return r.Set(ctx, config.GuardSetting, guard)
}

// RaiseGuard raises min-replicas-to-write to the given value, unless it is already higher.
func (r Redis) RaiseGuard(ctx context.Context, minimum int) error {
	guard, err := r.Guard(ctx)
	if err != nil || guard >= minimum {
		return err
	}
	return r.ChangeGuard(ctx, &topology.Redis{Guard: guard}, minimum)
}

// ChangeGuard sets min-replicas-to-write on a Redis whose state the caller has read as seen. Redis has no conditional CONFIG SET.
// So ChangeGuard reads the settings in the same round trip, and puts the fence back if it has been raised meanwhile. A fence that
// is raised over another shows in the setting that changes with it: min-replicas-max-lag in a handover, or the standby epoch.
func (r Redis) ChangeGuard(ctx context.Context, seen *topology.Redis, guard int) error {
	get := Command{"CONFIG", "GET", config.GuardSetting, config.MaxLagSetting, config.StandbyEpochSetting}
	replies, err := r.Query(ctx, get, ConfigSet(config.GuardSetting, guard))
	if err != nil {
		return err
	}
	isUnchanged := maps.Equal(topology.ParsePairs(replies[0]), map[string]string{
		config.GuardSetting:        strconv.Itoa(seen.Guard),
		config.MaxLagSetting:       strconv.Itoa(seen.MaxLag),
		config.StandbyEpochSetting: strconv.Itoa(int(seen.StandbyEpoch)),
	})
	replaced, err := r.parseSetting(get, replies[0], config.GuardSetting)
	if err != nil || isUnchanged || replaced < config.StartGuard {
		return err
	}
	return r.SetGuard(ctx, replaced)
}

// IsUnfenced reports whether Redis is reachable and not fenced by min-replicas-to-write.
func (r Redis) IsUnfenced(ctx context.Context) bool {
	guard, err := r.Guard(ctx)
	return err == nil && guard < config.StartGuard
}

// Demote makes this Redis a replica, closes its client connections, and ends any CLIENT PAUSE.
//
// The connections are closed because Pub/Sub clients get no error from a replica and would never move to the new primary. CLIENT
// KILL and REPLICAOF run in one transaction, so that no client gets an UNBLOCKED or READONLY error.
//
// Sentinel, its script and the control loop may demote at the same time, and each closes the connections of the others.
func (r Redis) Demote(ctx context.Context, primary string) error {
	var info topology.Info
	err := repeatIfClosed(func() (err error) {
		info, err = r.Info(ctx, Replication)
		return err
	})
	if err != nil {
		return err
	}
	if !info.IsReplica() || info.PrimaryHost != primary {
		follow := Command{"REPLICAOF", primary, r.cluster.RedisPort}
		// Send CLIENT PAUSE first. Without the pause, Redis rejects the transaction if memory use exceeds maxmemory.
		commands := []Command{Pause(r.cluster), {"MULTI"}, kill(NormalClients), kill(Subscribers), follow, {"EXEC"}}
		replies, err := r.Query(ctx, commands...)
		if isConnClosed(err) && r.follows(ctx, primary) {
			return r.Resume(ctx)
		} else if err != nil {
			return err
		}
		results, _ := replies[len(replies)-1].([]any)
		for _, result := range results {
			if err, isError := result.(error); isError {
				return r.wrapError(follow, err)
			}
		}
	}
	return repeatIfClosed(func() error { return r.Resume(ctx) })
}

func (r Redis) follows(ctx context.Context, primary string) bool {
	info, err := r.Info(ctx, Replication)
	return err == nil && info.IsReplica() && info.PrimaryHost == primary
}

// repeatIfClosed sends a request once more if a concurrent demotion has closed its connection.
func repeatIfClosed(request func() error) error {
	if err := request(); !isConnClosed(err) {
		return err
	}
	return request()
}

// StepDown demotes an old primary after a failover. It also sets replica-priority to 0, so that Sentinel cannot promote this
// server again before it has resynced. The server's data is stale, but unreplicated writes may give it the highest replication
// offset, and Sentinel prefers the highest offset.
func (r Redis) StepDown(ctx context.Context, primary string) error {
	demoteErr := r.Demote(ctx, primary)
	return errlog.Join(demoteErr, repeatIfClosed(func() error { return r.SetPriority(ctx, config.NotEligible) }))
}

// TakeMasterRole runs REPLICAOF NO ONE on the primary unit. That unit's Redis runs as a replica while it replicates from an
// external server or receives a backup during a restore. TakeMasterRole makes it a master again afterwards.
func (r Redis) TakeMasterRole(ctx context.Context) error {
	return r.Do(ctx, Command{"REPLICAOF", "NO", "ONE"})
}

// Promote runs REPLICAOF NO ONE and returns INFO replication from just before the promotion.
func (r Redis) Promote(ctx context.Context) (before topology.Info, err error) {
	replies, err := r.Query(ctx, Command{"INFO", string(Replication)}, Command{"REPLICAOF", "NO", "ONE"})
	if err != nil {
		return topology.Info{}, err
	}
	text, _ := replies[0].(string)
	return topology.ParseInfo(text), nil
}

// ClientType is a kind of connection in CLIENT LIST and CLIENT KILL.
type ClientType string

const (
	NormalClients ClientType = "normal"
	Subscribers   ClientType = "pubsub"
	PrimaryLink   ClientType = "master"
	ReplicaLinks  ClientType = "replica"
)

// Clients lists the connections of the given type.
func (r Redis) Clients(ctx context.Context, kind ClientType) ([]topology.Client, error) {
	list, err := Ask[string](ctx, r.Server, Command{"CLIENT", "LIST", "TYPE", string(kind)})
	return topology.ParseClients(list), err
}

// Disconnect closes all connections of the given types.
func (r Redis) Disconnect(ctx context.Context, kinds ...ClientType) error {
	var commands []Command
	for _, kind := range kinds {
		commands = append(commands, kill(kind))
	}
	return r.Do(ctx, commands...)
}

func kill(kind ClientType) Command { return Command{"CLIENT", "KILL", "TYPE", string(kind)} }

// CloseAppClients disconnects the application clients that isSpared does not choose, and reports whether any was in use. Replicas,
// Sentinels and agents stay connected, because an agent would lose the handover lock along with its connection.
//
// A new connection that has sent no command yet may belong to a pod agent, so it gets a moment to log in.
func (r Redis) CloseAppClients(ctx context.Context, isSpared func(topology.Client) bool) (wasUsed bool, err error) {
	var fresh []int
	err = r.closeAppClients(ctx, func(each topology.Client) bool {
		if each.IsNew() {
			fresh = append(fresh, each.ID)
		}
		isClosed := !each.IsNew() && !isSpared(each)
		wasUsed = wasUsed || isClosed
		return isClosed
	})
	if err != nil || len(fresh) == 0 {
		return wasUsed, err
	}
	poll.Sleep(poll.Fast)
	return wasUsed, r.closeAppClients(ctx, func(each topology.Client) bool { return slices.Contains(fresh, each.ID) })
}

func (r Redis) closeAppClients(ctx context.Context, isChosen func(topology.Client) bool) error {
	var ids []int
	for _, kind := range []ClientType{NormalClients, Subscribers} {
		clients, err := r.Clients(ctx, kind)
		if err != nil {
			return err
		}
		for _, each := range clients {
			if !slices.Contains(r.cluster.SystemUsers, each.User) && isChosen(each) {
				ids = append(ids, each.ID)
			}
		}
	}
	return r.CloseClients(ctx, ids)
}

// CloseClients closes connections by their IDs, of which some may be closed already.
func (r Redis) CloseClients(ctx context.Context, ids []int) error {
	if len(ids) == 0 {
		return nil
	}
	commands := make([]Command, len(ids))
	for i, id := range ids {
		commands[i] = Command{"CLIENT", "KILL", "ID", id}
	}
	return r.Do(ctx, commands...)
}
