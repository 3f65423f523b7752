// Package config holds what the charm tells the agent, and the names that both use.
package config

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"time"
)

// Cluster is the application's configuration in cluster.json. The charm may rewrite the file at any time.
type Cluster struct {
	App          string
	Server       string   // the server executable
	Host         string   // of this unit
	Peers        []string // hosts of the planned units, including this one
	Leaving      []string
	MasterName   string
	Local        string // address at which the servers of this pod listen
	RedisPort    int
	SentinelPort int
	User         string
	Password     string
	TLS          TLSMode
	Authorities  string // path of the CA bundle
	ClientCert   string // path of the client certificate and its key; empty: none is presented
	ReplTimeout  int    // in seconds
	SentinelUser string // with which Sentinel logs in to Redis
	PeersUser    string // with which Sentinel logs in to other Sentinels
	MinReplicas  int    // replicas that must be in sync for the primary to accept writes
	MaxLag       int    // in seconds, up to which a replica counts as in sync
	PauseMS      int    // how long writes may be paused before Sentinel reports the primary as down
	Persistence  Persistence
	PauseAfter   PauseAfter
	OwnUsers     []string // users whose connections do not count as clients
	ClientsRoom  int      // connections reserved on top of the client limit
	Sentinel     ServedCertificate
	External     External
	Metrics      Metrics
	Term         Term    // the latest that the leader has recorded
	Source       *Source // nil: there is none
	Limits       Limits

	ContinuousBackup bool
	FailoverQuorum   string // differs each time that the option begins to apply; empty: it does not
}

// ServedCertificate names the TLS files of a server. Empty paths mean plain text.
type ServedCertificate struct {
	Cert, Key, Authorities string
	Text                   string // the charm's description of the certificate, stored unchanged
	ClientCert             string // path of the certificate and key that the server presents as a client; empty: Cert and Key
	RequiresClientCert     bool
}

// TLSMode is how the servers are reached.
type TLSMode string

const (
	TLSNever  TLSMode = "never"  // the application does not use TLS
	TLSOff    TLSMode = "plain"  // it is about to, or no longer does
	TLSEither TLSMode = "either" // TLS is being enabled or disabled
	TLSOn     TLSMode = "tls"
)

// Persistence is the option of that name. With any value but these two, the agent fsyncs the append-only file once a second.
type Persistence string

const (
	NoPersistence Persistence = "none"
	Durable       Persistence = "durable" // Redis fsyncs every write
)

// External says which Services are to lead into the cluster. Only the leader's unit has it.
type External struct {
	ID   string // changes with the other fields; empty: this agent leaves those Services alone
	Type string // of the Services; empty: they are deleted

	PrimaryAnnotations, ReplicasAnnotations map[string]string
	IsPrimaryOnly                           bool // the Service of the replicas is deleted
}

// Metrics configures the exporter.
type Metrics struct {
	Listen    string
	Address   string   // of the local Redis
	Sentinels []string // addresses that Prometheus may use for the local Sentinel
	User      string
	Password  string
	Serves    ServedCertificate // the certificate of Redis
	SkipNames bool              // skip verification: a certificate from files may not name this host
}

// Limits holds timeouts and related values. Only tests change them.
type Limits struct {
	Answer  time.Duration // for a node's reply
	Patient time.Duration // for the reply of a Redis that may be stalled
	Sync    time.Duration // for replicas to sync with a new primary
	Offsets time.Duration // for the target of a handover to catch up
	Claim   time.Duration // maximum age of a handover lock

	// How long a stopping pod waits for peers that lack its data. Before Pebble's kill-delay, Stay leaves a replica time to
	// withdraw, and StayAsPrimary leaves time for a handover.
	Stay          time.Duration
	StayAsPrimary time.Duration

	Tend    time.Duration // interval between checks of a serving Redis; 0: no checks
	Noticed time.Duration // how long Sentinels may take to fail over after an sdown of the primary
	Ready   time.Duration // from the start of Redis until Kubernetes marks its pod ready
	Source  time.Duration // how long a replica waits for a primary before it loads its own data

	// How long the primary of a standby waits for its source before it takes the role master.
	LinkDown time.Duration
	// How long a source that cannot be fenced must get no write before a promotion.
	Quiet time.Duration

	// A killed primary with more data than this is replaced, because a failover is faster than loading.
	LargeBytes int64

	// The agent logs each new value before its next check of Redis, so that a test knows when the file has taken effect.
	Generation int
}

// DefaultLimits apply where cluster.json sets none.
var DefaultLimits = Limits{
	Answer:        time.Second,
	Patient:       30 * time.Second,
	Sync:          time.Second,
	Offsets:       500 * time.Millisecond,
	Claim:         30 * time.Second,
	Stay:          17 * time.Second,
	StayAsPrimary: 15 * time.Second,
	Tend:          time.Second,
	Noticed:       4 * time.Second,
	Ready:         8 * time.Second,
	Source:        10 * time.Second,
	LinkDown:      time.Minute,
	Quiet:         5 * time.Second,
	LargeBytes:    32 << 20,
}

// Load reads cluster.json.
func Load() (*Cluster, error) {
	text, err := os.ReadFile(ClusterJSON)
	if err != nil {
		return nil, err
	}
	cluster := &Cluster{Limits: DefaultLimits}
	if err := json.Unmarshal(text, cluster); err != nil {
		return nil, fmt.Errorf("parse %s: %w", ClusterJSON, err)
	}
	return cluster, nil
}

// Reload returns the current cluster.json, or c if that cannot be read, as while the charm writes the file.
func (c *Cluster) Reload() *Cluster {
	if fresh, err := Load(); err == nil {
		return fresh
	}
	return c
}

// Persists returns whether Redis keeps an append-only file.
func (c *Cluster) Persists() bool { return c.Persistence != NoPersistence }

// Pause returns how long writes may be paused before Sentinel reports the primary as down.
func (c *Cluster) Pause() time.Duration { return time.Duration(c.PauseMS) * time.Millisecond }

// RedisModules returns the lines of the charm's redis.conf that load modules.
func RedisModules() (string, error) {
	text, err := os.ReadFile(RedisBase)
	if err != nil {
		return "", err
	}
	var found strings.Builder
	for line := range strings.Lines(string(text)) {
		if strings.HasPrefix(line, "loadmodule ") {
			found.WriteString(line)
		}
	}
	return found.String(), nil
}

// RedisSetting returns a setting from the charm's redis.conf; it is empty if the file has no such line.
func RedisSetting(name string) (string, error) {
	text, err := os.ReadFile(RedisBase)
	if err != nil {
		return "", err
	}
	for line := range strings.Lines(string(text)) {
		if words := strings.Fields(line); len(words) == 2 && words[0] == name {
			return words[1], nil
		}
	}
	return "", nil
}
