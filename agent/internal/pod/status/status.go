// Package status holds what the agent tells the charm and the exporter: one file for each container and user. The charm parses
// them in src/workload/agent_reports.py.
package status

import "pod-agent/internal/config"

const (
	OfRedis    File[Redis]    = config.RedisStatus
	OfSentinel File[Sentinel] = config.SentinelStatus
)

// Redis is the status that the Redis user writes in the container "redis".
type Redis struct {
	Ended      string          `json:"ended,omitzero"` // why Redis keeps exiting, or cannot be started
	Damage     Damage          `json:"damage,omitzero"`
	Unreadable Unreadable      `json:"unreadable,omitzero"`
	ReplicaOf  UndoneReplicaOf `json:"replicaOf,omitzero"`
	Memory     Memory          `json:"memory,omitzero"`

	IsAtMaxMemory bool           `json:"isAtMaxMemory,omitzero"` // the local primary refuses writes at maxmemory
	Interventions map[string]int `json:"interventions,omitzero"` // counts by memory.Intervention, over all starts of Redis
	Fence         uint           `json:"fence,omitzero"`         // the control.Reasons for which the local primary refuses writes
	AwaitsQuorum  bool           `json:"awaitsQuorum,omitzero"`  // too few units have confirmed that its data is complete
	FencedLogins  int            `json:"fencedLogins,omitzero"`  // logins of replicas that failover-quorum has refused
}

// Damage describes a corrupt data file.
type Damage struct {
	Bytes  int64  `json:"bytes"`
	Total  int64  `json:"total"`
	File   string `json:"file"`
	Reason string `json:"reason"`

	BetterCopies []string `json:"betterCopies,omitzero"` // the hosts that have more than a repair would leave
}

// Unreadable describes data in an unsupported RDB format.
type Unreadable struct {
	Source string `json:"source"` // where the data is: "volume", or the primary's host
	Format string `json:"format"`
	Theirs string `json:"theirs"` // the server that wrote the data
	Own    string `json:"own"`    // version of the Redis server in this pod
}

// UndoneReplicaOf is an operator's REPLICAOF on the primary, which the agent has undone.
type UndoneReplicaOf struct {
	TimeS   int64  `json:"timeS"`   // Unix time in seconds
	Address string `json:"address"` // address given to REPLICAOF
	Copied  bool   `json:"copied"`  // Redis had already synced from Address, which replaced the application's data
}

// Memory says what the agent does to keep Redis within the memory limit.
type Memory struct {
	IsLowered    bool   `json:"isLowered"`            // maxmemory is below the configured value
	IsFragmented bool   `json:"isFragmented"`         // fragmentation is a cause of that
	IsManual     bool   `json:"isManual"`             // an operator has changed maxmemory with CONFIG SET
	StopsGrowth  bool   `json:"stopsGrowth,omitzero"` // maxmemory and maxmemory-policy are changed, because the volume is nearly full
	Delay        string `json:"delay,omitzero"`       // a memory.Delay
}

// Sentinel is the status that the Redis user writes in the container "sentinel".
type Sentinel struct {
	Serves    string   `json:"serves,omitzero"`    // the certificate that Sentinel last started with, or "plain"
	HasFailed bool     `json:"hasFailed,omitzero"` // its last start has failed
	Ended     string   `json:"ended,omitzero"`     // the cause, if the start before has failed too
	Failover  Failover `json:"failover,omitzero"`  // the last one that it has led
}

// Failover is the promotion of a replica.
type Failover struct {
	Time   int64 `json:"time"`   // Unix time in seconds
	TookMS int64 `json:"tookMs"` // since the old primary's last reply
}
