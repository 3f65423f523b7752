package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"
)

const (
	configDir = "/etc/redis-k8s/"
	// The Redis user can write here, so root trusts nothing in this directory.
	liveDir = configDir + "live/"
	dataDir = "/var/lib/redis/"

	// replica-priority. Sentinel prefers the lowest number but 0, so it prefers a unit to an outside replica, which has 100.
	eligible    = 1
	notEligible = 0

	// min-replicas-to-write of a primary that restarted, was cut off or hands over, and of a primary that Sentinel is replacing.
	startGuard    = 1000
	failoverGuard = 1001

	// The holder of the handover lock subscribes to this channel on the primary.
	handoverChannel = "redis-k8s:handover"
	// While a stopping pod delays its exit, its agent subscribes to this channel on the local Redis.
	stoppingChannel = "redis-k8s:stay"
	// The client name under which a stopping replica holds the handover lock. A stopping primary ignores that holder.
	withdrawalName = "redis-k8s:withdrawal"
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
	TLS          string // never, plain, tls, or either while TLS is being enabled or disabled
	Authorities  string // path of the CA bundle
	ReplTimeout  int    // in seconds
	SentinelUser string // with which Sentinel logs in to Redis
	PeersUser    string // with which Sentinel logs in to other Sentinels
	MinReplicas  int    // replicas that must be in sync for the primary to accept writes
	PauseMS      int    // how long a handover may pause writes
	Persistence  string
	OwnUsers     []string // users whose connections do not count as clients
	ClientsRoom  int      // connections reserved on top of the client limit
	Sentinel     ServedCertificate
	Metrics      Metrics
	Limits       Limits
}

// ServedCertificate names the TLS files of a server. Empty paths mean plain text.
type ServedCertificate struct {
	Cert, Key, Authorities string
	Text                   string // the charm's description of the certificate, stored unchanged
}

// Limits holds timeouts and one size. Only tests change them.
type Limits struct {
	Answer  time.Duration // for a node's reply
	Patient time.Duration // for the reply of a Redis that may be stalled
	Sync    time.Duration // for replicas to follow a new primary
	Offsets time.Duration // for the target of a handover to catch up
	Claim   time.Duration // maximum age of a handover lock

	// How long a stopping pod waits for peers that lack its data. Both are below Pebble's kill-delay; StayAsPrimary also leaves
	// time for a handover.
	Stay          time.Duration
	StayAsPrimary time.Duration

	Tend    time.Duration // interval between checks of a serving Redis; 0: no checks
	Noticed time.Duration // how long Sentinels may take to fail over after an sdown of the primary
	Ready   time.Duration // from the start of Redis until Kubernetes marks its pod ready
	Source  time.Duration // how long a replica waits for a primary before it loads its own data

	// A killed primary with more data than this is replaced, because a failover is faster than loading.
	LargeBytes int64
}

var defaultLimits = Limits{
	Answer:        time.Second,
	Patient:       30 * time.Second,
	Sync:          time.Second,
	Offsets:       500 * time.Millisecond,
	Claim:         30 * time.Second,
	Stay:          21 * time.Second,
	StayAsPrimary: 15 * time.Second,
	Tend:          time.Second,
	Noticed:       4 * time.Second,
	Ready:         8 * time.Second,
	Source:        10 * time.Second,
	LargeBytes:    32 << 20,
}

func loadCluster() (*Cluster, error) {
	text, err := os.ReadFile(configDir + "cluster.json")
	if err != nil {
		return nil, err
	}
	cluster := &Cluster{Limits: defaultLimits}
	return cluster, json.Unmarshal(text, cluster)
}

// reload returns the current cluster.json, or c if that cannot be read, as while the charm writes the file.
func (c *Cluster) reload() *Cluster {
	if fresh, err := loadCluster(); err == nil {
		return fresh
	}
	return c
}

// others returns the peers except the given hosts.
func (c *Cluster) others(hosts ...string) []string {
	return without(c.Peers, hosts...)
}

func (c *Cluster) isPlanned() bool { return slices.Contains(c.Peers, c.Host) }

func (c *Cluster) isAlone() bool { return slices.Equal(c.Peers, []string{c.Host}) }

// isRedisStopping returns whether the local Redis is delaying its exit in a stopping pod. It waits up to a second for that,
// unless Redis has exited.
func (c *Cluster) isRedisStopping() (isStopping bool) {
	pollUntil(time.Second, 100*time.Millisecond, func() bool {
		_, err := c.own().ask("PING")
		isStopping = c.own().isStopping()
		return isStopping || errors.Is(err, syscall.ECONNREFUSED)
	})
	return isStopping
}

func without(hosts []string, some ...string) []string {
	return slices.DeleteFunc(slices.Clone(hosts), func(host string) bool { return slices.Contains(some, host) })
}

// logf writes a line to the pod's log.
func logf(topic, format string, values ...any) {
	fmt.Printf(topic+": "+format+"\n", values...)
}

// pollUntil repeats check until it returns true, and returns false if limit passes first.
func pollUntil(limit, pause time.Duration, check func() bool) bool {
	deadline := time.Now().Add(limit)
	for !check() {
		if time.Now().After(deadline) {
			return false
		}
		time.Sleep(pause)
	}
	return true
}

// askAll calls ask for all hosts concurrently and returns the results in the order of hosts.
func askAll[T any](hosts []string, ask func(host string) T) []T {
	answers := make([]T, len(hosts))
	var group sync.WaitGroup
	for i, host := range hosts {
		group.Go(func() { answers[i] = ask(host) })
	}
	group.Wait()
	return answers
}

func count[T any](all []T, matches func(T) bool) (number int) {
	for _, one := range all {
		if matches(one) {
			number++
		}
	}
	return number
}

func writeAtomic(path, text string) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	if err := os.WriteFile(path+".new", []byte(text), 0o600); err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}

// writeReport replaces a file with a value in JSON, for the charm.
func writeReport(path string, report any) {
	text, err := json.Marshal(report)
	if err == nil {
		err = writeAtomic(path, string(text))
	}
	if err != nil {
		logf("report", "%s cannot be written for the charm: %v", path, err)
	}
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}
