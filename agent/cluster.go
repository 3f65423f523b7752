package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"
)

const (
	configDir = "/etc/redis-k8s/"
	// The user who runs Redis writes here, so root trusts nothing in it.
	liveDir = configDir + "live/"
	dataDir = "/var/lib/redis/"

	eligible    = 100
	notEligible = 0

	// min-replicas-to-write of a primary that came back or hands over, and of one that is replaced.
	startGuard    = 1000
	failoverGuard = 1001

	// Whoever hands a primary over subscribes to this channel there.
	handoverChannel = "redis-k8s:handover"
	// A pod that is stopped and stays for a while subscribes to this one at its own Redis.
	stoppingChannel = "redis-k8s:stay"
	// The name of a replica that withdraws; it holds the handover, and others may take it over.
	withdrawalName = "redis-k8s:withdrawal"
)

// Cluster is what the charm has written of the application. It may write it anew at any time.
type Cluster struct {
	App          string
	Server       string   // a program
	Host         string   // of this unit
	Peers        []string // the hosts of the units that are to stay, this one among them
	Leaving      []string
	MasterName   string
	Local        string // where the servers of this pod listen
	RedisPort    int
	SentinelPort int
	User         string
	Password     string
	TLS          string // never, plain, tls, or either while that changes
	Authorities  string // a file
	ReplTimeout  int    // in seconds
	SentinelUser string // at Redis
	PeersUser    string // of one Sentinel at another
	MinReplicas  int    // that must be in sync for a primary to take a write
	PauseMS      int    // for which a handover may hold writes
	Persistence  string
	OwnUsers     []string // whose connections are not clients'
	ClientsRoom  int      // connections above what clients may have
	Sentinel     ServedCertificate
	Metrics      Metrics
	Limits       Limits
}

// ServedCertificate is what a server is to serve; without files plain text.
type ServedCertificate struct {
	Cert, Key, Authorities string
	Text                   string // as the charm writes it
}

// Limits are times, and one size, that only tests change.
type Limits struct {
	Answer  time.Duration // for the answer of one node
	Patient time.Duration // the same for a Redis that may have stood still
	Sync    time.Duration // for replicas to follow a new primary
	Offsets time.Duration // for the target of a handover to catch up
	Claim   time.Duration // a handover that lasts longer is of a pod that died

	// Of a pod that is stopped, for others that lack its data: less than Pebble's kill-delay, and
	// for a primary less than that by a handover.
	Stay          time.Duration
	StayAsPrimary time.Duration

	Tend    time.Duration // between two looks at a Redis that serves; 0: it is left as it is
	Noticed time.Duration // how long Sentinels that have missed a primary may take to fail over
	Ready   time.Duration // from the start of a Redis until Kubernetes has found its pod ready
	Source  time.Duration // after which a replica without a primary loads its own data

	// A killed primary with more data is replaced: a replica takes over sooner than it loads them.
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

// loadCluster reads what the charm has written last.
func loadCluster() (*Cluster, error) {
	text, err := os.ReadFile(configDir + "cluster.json")
	if err != nil {
		return nil, err
	}
	cluster := &Cluster{Limits: defaultLimits}
	return cluster, json.Unmarshal(text, cluster)
}

// reload returns what the charm has written last, or the same where it is just writing.
func (c *Cluster) reload() *Cluster {
	if fresh, err := loadCluster(); err == nil {
		return fresh
	}
	return c
}

// others returns the peers without some hosts.
func (c *Cluster) others(hosts ...string) []string {
	return without(c.Peers, hosts...)
}

func (c *Cluster) isPlanned() bool { return slices.Contains(c.Peers, c.Host) }

func (c *Cluster) isAlone() bool { return slices.Equal(c.Peers, []string{c.Host}) }

// isRedisStopping returns whether the Redis of this pod stays for a while though the pod is stopped.
func (c *Cluster) isRedisStopping() bool {
	return pollUntil(time.Second, 100*time.Millisecond, c.own().isStopping)
}

func without(hosts []string, some ...string) []string {
	return slices.DeleteFunc(slices.Clone(hosts), func(host string) bool { return slices.Contains(some, host) })
}

// logf writes a line into the log of the pod.
func logf(topic, format string, values ...any) {
	fmt.Printf(topic+": "+format+"\n", values...)
}

// pollUntil repeats a check until it holds, for a time at most.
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

// askAll asks about all hosts at once and returns the answers in their order.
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

// writeAtomic replaces a file in one moment.
func writeAtomic(path, text string) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	if err := os.WriteFile(path+".new", []byte(text), 0o600); err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}
