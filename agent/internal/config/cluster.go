// Package config holds the configuration that the charm writes for the agent, and the constants that they share.
package config

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
)

// Cluster is the application's configuration in cluster.json. The charm may rewrite the file at any time.
type Cluster struct {
	App             string
	Server          string   // the server executable
	Host            string   // this unit's host name
	Peers           []string // hosts of all units that are not being removed ("planned" units)
	Leaving         []string
	MasterName      string
	Local           string // listen address of the local Redis and Sentinel
	RedisPort       int
	SentinelPort    int
	User            string
	Password        string
	TLS             TLSMode
	CAFile          string // path of the CA bundle
	ClientCert      string // path of the client certificate and its key; empty if none is presented
	PlainPort       int    // the port without TLS beside a TLS port, or 0
	SentinelUser    string // user that Sentinel authenticates as on Redis
	PeersUser       string // user that Sentinel authenticates as on other Sentinels
	MinReplicas     int    // replicas that must be in sync for the primary to accept writes
	DownAfterMS     int    // the option down-after
	MaxLag          int    // min-replicas-max-lag, in seconds
	PauseMS         int    // how long writes may be paused before Sentinel reports the primary as down
	Persistence     Persistence
	PauseAfter      PauseAfter
	SystemUsers     []string // users whose connections do not count as clients
	ReservedClients int      // connections reserved on top of the client limit
	Sentinel        ServerCertificate
	Metrics         Metrics
	StandbyEpoch    StandbyEpoch // latest standby epoch that the Juju leader has published
	Source          *Source      // nil if no replication source is configured
	Limits          Limits

	ContinuousBackup bool
	FailoverQuorum   string // ID that changes each time the failover-quorum option is enabled; empty while the option is off

	MaxMemory             MaxMemory
	ClientMemoryOverrides []string // those settings of package memory that redis-conf sets

	MemoryBytes int // the option memory, a multiple of a MiB; 0 if empty
	Millicores  int // the option cpu; 0 if empty
}

// IsLowestUnit reports whether this is the planned unit with the lowest number.
func (c *Cluster) IsLowestUnit() bool { return len(c.Peers) > 0 && c.Peers[0] == c.Host }

// HasSize reports whether the option memory or cpu is set.
func (c *Cluster) HasSize() bool { return c.MemoryBytes != 0 || c.Millicores != 0 }

// MaxMemory is the value of the maxmemory option: a size, or a percentage of the container's memory limit. With both, the
// size is that percentage of a lower limit which the pod is about to get.
type MaxMemory struct{ Bytes, Percent int }

// For returns maxmemory for a container with the given limit. For both, 0 means unlimited.
func (m MaxMemory) For(limit int) int { return cmp.Or(m.Bytes, limit*m.Percent/100) }

// ServerCertificate names the TLS files of a server. Empty paths mean plain text.
type ServerCertificate struct {
	Cert, Key          string
	CAFile             string
	Text               string // description of the certificate; tells the charm which certificate Sentinel started with
	ClientCert         string // path of the server's client certificate and key; defaults to Cert and Key
	RequiresClientCert bool
}

// TLSMode determines whether connections to Redis and Sentinel use TLS.
type TLSMode string

const (
	TLSNever  TLSMode = "never"  // the application does not use TLS
	TLSOff    TLSMode = "plain"  // plain text, just before TLS is enabled or after it was disabled
	TLSEither TLSMode = "either" // TLS is being enabled or disabled
	TLSOn     TLSMode = "tls"
)

// Persistence is the value of the persistence option. For values not listed here, the agent fsyncs the AOF once a second.
type Persistence string

const (
	NoPersistence Persistence = "none"
	Durable       Persistence = "durable" // Redis fsyncs every write
)

// Metrics configures the exporter.
type Metrics struct {
	Listen      string
	Address     string   // URL of the local Redis
	Sentinels   []string // addresses of the local Sentinel that are allowed as scrape targets
	User        string
	Password    string
	Certificate ServerCertificate // the TLS files that Redis uses
	SkipVerify  bool              // skip verification: a user's certificate may lack this host name
	Keys        []Key             // the option metrics-keys
}

// Key is a key of Redis.
type Key struct {
	Database int
	Name     string
}

// Limits holds timeouts and related values. Only tests change them.
type Limits struct {
	ReplyTimeout     time.Duration // timeout of a request to Redis or Sentinel
	SlowReplyTimeout time.Duration // timeout of a request to a Redis that may be stalled
	SyncTimeout      time.Duration // time allowed for replicas to sync with a new primary
	CatchUpTimeout   time.Duration // time allowed for a handover target to catch up
	LockTTL          time.Duration // maximum age of a handover lock

	// MinStall is how long a busy primary keeps its role, unless down-after is longer.
	MinStall time.Duration

	// ConnectionTTL is how long a connection is reused. A server that accepts no new clients is noticed within this time.
	ConnectionTTL time.Duration

	// ShutdownWait is how long a stopping replica waits for the other units to sync. PrimaryShutdownWait is the same limit for a
	// primary. Both are shorter than Pebble's kill-delay, to leave time to set replica-priority 0 or to hand over.
	ShutdownWait        time.Duration
	PrimaryShutdownWait time.Duration

	CheckInterval  time.Duration // interval between checks of a healthy Redis; 0 disables them
	FailoverWait   time.Duration // how long Sentinels may take to fail over after an sdown of the primary
	ReadinessDelay time.Duration // time from the start of Redis until Kubernetes marks its pod ready
	PrimaryWait    time.Duration // how long a replica waits for a primary before it loads its own data

	// LinkDownTimeout applies to a primary that replicates from another deployment. If the replication link is down for this
	// long, the pod agent runs REPLICAOF NO ONE.
	LinkDownTimeout time.Duration
	// QuietPeriod applies when a standby is promoted and the pod agent cannot block writes on the source deployment. The
	// promotion then requires that the source receives no writes for this long.
	QuietPeriod time.Duration

	// AOF size above which a restarting primary requests a failover, because that is faster than loading the file.
	LargeBytes int64

	// Revision is a counter that a test increases when it changes the limits. The agent logs each new value, so that the test can
	// wait for the change to take effect.
	Revision int
}

// DefaultLimits are used for the limits that cluster.json omits.
var DefaultLimits = Limits{
	ReplyTimeout:        time.Second,
	SlowReplyTimeout:    30 * time.Second,
	SyncTimeout:         time.Second,
	CatchUpTimeout:      500 * time.Millisecond,
	LockTTL:             30 * time.Second,
	MinStall:            15 * time.Second,
	ConnectionTTL:       30 * time.Second,
	ShutdownWait:        17 * time.Second,
	PrimaryShutdownWait: 15 * time.Second,
	CheckInterval:       time.Second,
	FailoverWait:        4 * time.Second,
	ReadinessDelay:      8 * time.Second,
	PrimaryWait:         10 * time.Second,
	LinkDownTimeout:     time.Minute,
	QuietPeriod:         5 * time.Second,
	LargeBytes:          32 << 20,
}

// fileVersion tells the versions of a file apart, except for rewrites within the resolution of the file system's clock.
type fileVersion struct {
	inode     uint64
	changedAt syscall.Timespec
}

// settleTime exceeds that resolution. A file that was younger than this when it was read is read again.
const settleTime = 2 * time.Second

type parsedFile struct {
	version fileVersion
	cluster *Cluster
}

var lastParsed atomic.Pointer[parsedFile]

// Load reads cluster.json. The caller may modify the result. Only tests replace this function.
var Load = func() (*Cluster, error) { return load(ClusterJSON, time.Now()) }

func load(path string, now time.Time) (*Cluster, error) {
	var stat syscall.Stat_t
	isSettled := syscall.Stat(path, &stat) == nil && now.Sub(time.Unix(stat.Ctim.Unix())).Abs() > settleTime
	version := fileVersion{stat.Ino, stat.Ctim}
	if last := lastParsed.Load(); isSettled && last != nil && last.version == version {
		return last.cluster.clone(), nil
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	cluster := &Cluster{Limits: DefaultLimits}
	if err := json.Unmarshal(text, cluster); err != nil {
		return nil, fmt.Errorf("parse %s: %w", path, err)
	}
	if isSettled {
		lastParsed.Store(&parsedFile{version, cluster.clone()})
	}
	return cluster, nil
}

// clone returns a deep copy.
func (c *Cluster) clone() *Cluster {
	d := *c
	d.Peers, d.Leaving, d.SystemUsers = slices.Clone(c.Peers), slices.Clone(c.Leaving), slices.Clone(c.SystemUsers)
	d.ClientMemoryOverrides = slices.Clone(c.ClientMemoryOverrides)
	d.Metrics.Sentinels, d.Metrics.Keys = slices.Clone(c.Metrics.Sentinels), slices.Clone(c.Metrics.Keys)
	if c.Source != nil {
		d.Source = new(*c.Source)
		d.Source.Sentinels, d.Source.Replicas = slices.Clone(c.Source.Sentinels), slices.Clone(c.Source.Replicas)
	}
	return &d
}

// Reload reads cluster.json again. It returns c on failure, for example while the charm is writing the file.
func (c *Cluster) Reload() *Cluster {
	if fresh, err := Load(); err == nil {
		return fresh
	}
	return c
}

// HasGuard reports whether the primary needs a replica to accept writes, as it does with three units or more.
func (c *Cluster) HasGuard() bool { return c.MinReplicas > 0 }

// Persists reports whether Redis keeps an AOF.
func (c *Cluster) Persists() bool { return c.Persistence != NoPersistence }

// Pause returns how long writes may be paused before Sentinel reports the primary as down.
func (c *Cluster) Pause() time.Duration { return time.Duration(c.PauseMS) * time.Millisecond }

// RedisModules returns the lines of the charm's redis.conf that load modules.
func RedisModules() (string, error) {
	text, err := os.ReadFile(RedisConf)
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
	text, err := os.ReadFile(RedisConf)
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
