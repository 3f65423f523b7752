package main

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/signal"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

const sentinelConf = dataDir + "sentinel/sentinel.conf"

func runSentinel(cluster *Cluster, _ []string) error {
	syscall.Umask(0o077)
	runtime.LockOSThread()
	stopped := make(chan os.Signal, 1)
	signal.Notify(stopped, syscall.SIGTERM, syscall.SIGINT)
	// Sentinel resolves its peers at startup, and each unknown name may block it for seconds.
	pollUntil(3*time.Second, 100*time.Millisecond, cluster.hasNames)
	conf, err := cluster.writeSentinelConf()
	if err != nil {
		return err
	}
	// The first start in a pod happens during a hook, which checks the result itself.
	wakesCharm := exists(liveDir + "sentinel-serves")
	if err := writeAtomic(liveDir+"sentinel-serves", cluster.Sentinel.Text+"\n"); err != nil {
		return err
	}
	sentinel, err := launch(cluster, conf, append([]string{"--sentinel"}, cluster.sentinelOptions()...)...)
	if err != nil {
		return err
	}
	go limitClients(sentinel, cluster.SentinelPort)
	if wakesCharm {
		// A restart resets the SENTINEL DEBUG settings, and the charm sets them again.
		wake("soon")
	}
	select {
	case <-sentinel.exited:
		// Pebble restarts the service.
		return errors.Join(errors.New("Sentinel has ended"), dropRefusedLine(sentinel.lines()))
	case <-stopped:
	}
	// While the local Redis delays its exit, clients still need Sentinel, and Sentinel records which replicas have withdrawn.
	for cluster.isRedisStopping() {
		time.Sleep(shortPause)
	}
	sentinel.stop()
	return nil
}

// dropRefusedLine removes the line of sentinel.conf that made Sentinel exit, if the output quotes one.
func dropRefusedLine(output []string) error {
	text, _ := os.ReadFile(sentinelConf)
	for _, line := range output {
		if quoted, is := strings.CutPrefix(line, ">>> '"); is {
			return writeAtomic(sentinelConf, strings.Replace(string(text), strings.TrimSuffix(quoted, "'")+"\n", "", 1))
		}
	}
	return nil
}

// hasNames returns whether every peer has a line in /etc/hosts. IP addresses need none.
func (c *Cluster) hasNames() bool {
	return !slices.ContainsFunc(c.others(c.Host), func(host string) bool { return c.peerAddress(host) == "" })
}

func (c *Cluster) sentinelOptions() []string {
	port := strconv.Itoa(c.SentinelPort)
	if c.Sentinel.Cert != "" {
		return []string{
			"--port", "0", "--tls-port", port, "--tls-replication", "yes", "--tls-auth-clients", "no",
			"--tls-cert-file", c.Sentinel.Cert, "--tls-key-file", c.Sentinel.Key, "--tls-ca-cert-file", c.Sentinel.Authorities,
		}
	}
	if c.TLS == "never" {
		return nil
	}
	return []string{"--port", port, "--tls-port", "0", "--tls-replication", "no"}
}

// writeSentinelConf regenerates sentinel.conf. Settings, users and passwords come from the charm; only Sentinel's discovered
// state comes from the old file. So a damaged file cannot keep Sentinel from starting, or start it without a password.
func (c *Cluster) writeSentinelConf() (string, error) {
	base, err := os.ReadFile(configDir + "sentinel.conf")
	if err != nil {
		return "", err
	}
	before, _ := os.ReadFile(sentinelConf)
	text := c.mergeSentinelConf(string(base), string(before))
	if writeAtomic(sentinelConf, text) == nil {
		return sentinelConf, nil
	}
	// If the volume is full, Sentinel uses a file outside it.
	return liveDir + "sentinel.conf", writeAtomic(liveDir+"sentinel.conf", text)
}

var (
	unitNumber = regexp.MustCompile(`-\d+\.`)
	sentinelID = regexp.MustCompile(`^[0-9a-f]{40}$`)
	number     = regexp.MustCompile(`^\d{1,18}$`)
)

// mergeSentinelConf returns the charm's file plus Sentinel's saved state: its ID, the epochs, the primary and the other nodes. It
// keeps only complete lines about hosts of this application.
func (c *Cluster) mergeSentinelConf(base, before string) string {
	// Hosts are of one kind if they differ only in the unit number, or are both IP addresses.
	kind := func(host string) string {
		if net.ParseIP(host) != nil {
			return "address"
		}
		return unitNumber.ReplaceAllString(host, "-.")
	}
	// On an empty volume in a running application, the charm writes a file that lists the replicas and has no ID yet. Its usual
	// down-after overrides the longer one of the base, because a failover may be waiting for this Sentinel's vote.
	keepsDownAfter := !strings.Contains(before, "sentinel myid ") && strings.Contains(before, "sentinel known-replica ")
	primary, kept, known := "", []string{}, map[string]bool{}
	keep := func(key, line string) {
		if !known[key] {
			known[key] = true
			kept = append(kept, line)
		}
	}
	for line := range strings.Lines(before) {
		words := strings.Fields(line)
		if !strings.HasSuffix(line, "\n") || len(words) < 3 || words[0] != "sentinel" {
			continue
		}
		line := strings.Join(words, " ")
		isOwn := func(port int) bool {
			return words[2] == c.MasterName && kind(words[3]) == kind(c.Host) && words[4] == strconv.Itoa(port)
		}
		switch key := words[1]; {
		case key == "myid" && len(words) == 3 && sentinelID.MatchString(words[2]),
			key == "current-epoch" && len(words) == 3 && number.MatchString(words[2]):
			keep(key, line)
		case (key == "leader-epoch" || key == "config-epoch" || key == "down-after-milliseconds" && keepsDownAfter) &&
			words[2] == c.MasterName && len(words) == 4 && number.MatchString(words[3]):
			keep(key, line)
		case key == "monitor" && len(words) == 6 && isOwn(c.RedisPort):
			primary = words[3]
		case key == "known-replica" && len(words) == 5 && isOwn(c.RedisPort),
			key == "known-sentinel" && len(words) == 6 && isOwn(c.SentinelPort) && sentinelID.MatchString(words[5]):
			keep(key+words[3], line)
		}
	}
	var text strings.Builder
	for line := range strings.Lines(base) {
		words := strings.Fields(line)
		is := func(key string) bool { return len(words) > 3 && words[1] == key }
		// The saved primary, its config-epoch and its replicas are kept or dropped together.
		if primary != "" && is("monitor") {
			words[3] = primary
			line = strings.Join(words, " ") + "\n"
		}
		if primary == "" || !is("known-replica") {
			text.WriteString(line)
		}
	}
	for _, line := range kept {
		if primary != "" || !strings.HasPrefix(line, "sentinel config-epoch ") && !strings.HasPrefix(line, "sentinel known-replica ") {
			fmt.Fprintln(&text, line)
		}
	}
	return text.String()
}
