package topology

import (
	"cmp"
	"net"
	"strconv"
	"strings"
	"time"

	"pod-agent/internal/config"
)

// ParseInfo parses the reply to INFO.
func ParseInfo(text string) Info {
	// Redis reports both offsets as the next byte.
	info := Info{MayEvict: true, Stream: Stream{FormerUntil: -1, BacklogFrom: -1}}
	for line := range strings.Lines(text) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ":")
		if set := infoFields[name]; set != nil {
			set(&info, value)
		} else if strings.HasPrefix(name, "slave") && strings.HasPrefix(value, "ip=") {
			info.addReplica(value)
		} else if strings.HasPrefix(value, "keys=") {
			info.addDatabase(name, value)
		}
	}
	info.Stream.Offset = int64(info.Offset)
	if info.IsReplica() && info.PrimaryPort == config.RelayPort && net.ParseIP(info.PrimaryHost).IsLoopback() {
		info.Role, info.ReplicatesSource = RolePrimary, true
	}
	return info
}

func (i *Info) addReplica(v string) {
	if port := number(part(v, "port")); port != config.ArchiverPort {
		isOnline := part(v, "state") == "online"
		i.Replicas = append(i.Replicas, Replica{Host: part(v, "ip"), Port: port, Online: isOnline, LagSeconds: number(part(v, "lag"))})
	}
}

func (i *Info) addDatabase(name, v string) {
	if index, err := strconv.Atoi(strings.TrimPrefix(name, "db")); err == nil {
		i.HasKeys, i.Keys, i.LastDatabase = true, i.Keys+number(part(v, "keys")), max(i.LastDatabase, index)
		i.HasLastingKeys = i.HasLastingKeys || part(v, "keys") != part(v, "expires")
	}
}

func (i *Info) addModule(v string) {
	// Skip Lua, which Valkey lists as a module but Redis has built in.
	if name := part(v, "name"); name != "lua" {
		i.Modules = append(i.Modules, name)
	}
}

var infoFields = map[string]func(i *Info, v string){
	"redis_version":            func(i *Info, v string) { i.Server = cmp.Or(i.Server, "Redis "+v) }, // Valkey reports both.
	"valkey_version":           func(i *Info, v string) { i.Server = "Valkey " + v },
	"module":                   (*Info).addModule,
	"run_id":                   func(i *Info, v string) { i.RunID = v },
	"uptime_in_seconds":        func(i *Info, v string) { i.Uptime = time.Duration(number(v)) * time.Second },
	"config_file":              func(i *Info, v string) { i.RunsThisCharm = v == config.LiveRedisConf },
	"cluster_enabled":          func(i *Info, v string) { i.IsCluster = v == "1" },
	"shutdown_in_milliseconds": func(i *Info, v string) { i.IsShuttingDown = v != "" },

	"connected_clients": func(i *Info, v string) { i.Clients = number(v) },
	"maxclients":        func(i *Info, v string) { i.MaxClients = number(v) },

	"used_memory":         func(i *Info, v string) { i.UsedMemory = number(v) },
	"used_memory_peak":    func(i *Info, v string) { i.PeakMemory = number(v) },
	"used_memory_dataset": func(i *Info, v string) { i.DatasetMemory = number(v) },
	"maxmemory":           func(i *Info, v string) { i.MaxMemory = number(v) },
	"mem_clients_normal":  func(i *Info, v string) { i.ClientMemory = number(v) },
	"number_of_libraries": func(i *Info, v string) { i.Libraries = number(v) },

	"mem_total_replication_buffers": func(i *Info, v string) { i.ReplicationMemory = number(v) },
	"mem_not_counted_for_evict":     func(i *Info, v string) { i.UncountedMemory = number(v) },
	"allocator_rss_bytes":           func(i *Info, v string) { i.ReusableMemory = number(v) },
	"allocator_frag_bytes":          func(i *Info, v string) { i.FragmentedMemory = number(v) },
	"maxmemory_policy":              func(i *Info, v string) { i.MayEvict, i.Policy = v != "noeviction", v },
	"lazyfree_pending_objects":      func(i *Info, v string) { i.IsFreeing = number(v) > 0 },

	"unexpected_error_replies": func(i *Info, v string) { i.FailedCommands = number(v) },
	"total_error_replies":      func(i *Info, v string) { i.ErrorReplies = number(v) },
	"expired_subkeys":          func(i *Info, v string) { i.ExpiredFields += number(v) },
	"expired_fields":           func(i *Info, v string) { i.ExpiredFields += number(v) },
	"pubsub_channels":          func(i *Info, v string) { i.Channels = number(v) },

	"loading":                     func(i *Info, v string) { i.Loading = v == "1" },
	"loading_loaded_perc":         func(i *Info, v string) { i.LoadedPercent, i.HasLoadedPercent = number(v), true },
	"loading_rdb_used_mem":        func(i *Info, v string) { i.LoadingMemory = number(v) },
	"rdb_bgsave_in_progress":      func(i *Info, v string) { i.Saving = v == "1" },
	"module_fork_in_progress":     func(i *Info, v string) { i.HasModuleFork = v == "1" },
	"current_fork_perc":           func(i *Info, v string) { i.ForkPercent = number(v) },
	"rdb_changes_since_last_save": func(i *Info, v string) { i.Changes = number(v) },
	"rdb_last_save_time":          func(i *Info, v string) { i.LastSave = number(v) },
	"rdb_last_bgsave_status":      func(i *Info, v string) { i.LastSaveStatus = WriteStatus(v) },
	"aof_enabled":                 func(i *Info, v string) { i.AOFEnabled = v == "1" },
	"aof_rewrite_in_progress":     func(i *Info, v string) { i.AOFRewriting = v == "1" },
	"aof_rewrite_scheduled":       func(i *Info, v string) { i.AOFRewriteDue = v == "1" },
	"aof_last_bgrewrite_status":   func(i *Info, v string) { i.LastAOFRewrite = WriteStatus(v) },
	"aof_current_size":            func(i *Info, v string) { i.AOFBytes = number(v) },
	"aof_base_size":               func(i *Info, v string) { i.AOFBaseBytes = number(v) },
	"aof_buffer_length":           func(i *Info, v string) { i.AOFBufferBytes = number(v) },
	"aof_pending_bio_fsync":       func(i *Info, v string) { i.PendingFsyncs = number(v) },
	"aof_last_write_status":       func(i *Info, v string) { i.LastAOFWrite = WriteStatus(v) },

	"role":                           func(i *Info, v string) { i.Role = Role(v) },
	"master_repl_offset":             func(i *Info, v string) { i.Offset = number(v) },
	"master_replid":                  func(i *Info, v string) { i.Stream.ReplID = v },
	"master_replid2":                 func(i *Info, v string) { i.Stream.FormerReplID = v },
	"second_repl_offset":             func(i *Info, v string) { i.Stream.FormerUntil += int64(number(v)) },
	"repl_backlog_active":            func(i *Info, v string) { i.Stream.HasBacklog = v == "1" },
	"repl_backlog_first_byte_offset": func(i *Info, v string) { i.Stream.BacklogFrom += int64(number(v)) },
	"min_slaves_good_slaves":         func(i *Info, v string) { i.GoodReplicas, i.HasGuard = number(v), true },

	"master_host":                    func(i *Info, v string) { i.PrimaryHost = v },
	"master_port":                    func(i *Info, v string) { i.PrimaryPort = number(v) },
	"master_link_status":             func(i *Info, v string) { i.Link = Link(v) },
	"master_link_down_since_seconds": func(i *Info, v string) { i.SilentSeconds, i.LinkNeverUp = max(0, number(v)), v == "-1" },
	"master_last_io_seconds_ago":     func(i *Info, v string) { i.SilentSeconds = max(i.SilentSeconds, number(v)) },
	"master_sync_in_progress":        func(i *Info, v string) { i.Syncing = v == "1" },
	"master_sync_read_bytes":         func(i *Info, v string) { i.SyncedBytes = number(v) },
	"slave_repl_offset":              func(i *Info, v string) { i.ReplicaOffset = number(v) },
	"slave_priority":                 func(i *Info, v string) { i.Priority = number(v) },

	"cmdstat_subscribe":  func(i *Info, v string) { i.RefusedSubscribes = number(part(v, "rejected_calls")) },
	"errorstat_READONLY": func(i *Info, v string) { i.ReadOnlyErrors = number(part(v, "count")) },
	"errorstat_OOM":      func(i *Info, v string) { i.OOMErrors = number(part(v, "count")) },
}
