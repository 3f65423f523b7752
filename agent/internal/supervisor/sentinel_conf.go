package supervisor

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"os"
	"regexp"
	"strconv"
	"strings"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
)

// writeSentinelConf regenerates sentinel.conf. Settings, users and passwords come from the charm; only Sentinel's discovered
// state comes from the old file. So a damaged file cannot keep Sentinel from starting, or start it without a password.
func writeSentinelConf(ctx context.Context, c *config.Cluster) (path string, err error) {
	base, err := os.ReadFile(config.SentinelBase)
	if err != nil {
		return "", err
	}
	before, err := files.ReadIfExists(config.SentinelConf)
	errlog.Warn(err, "sentinel: its saved state cannot be read; starting without it")
	// Valkey 9 quotes some values. None of those that are kept needs quotes.
	before = strings.ReplaceAll(before, `"`, "")
	text := mergeSentinelConf(c, string(base), dropAbandonedPromotion(ctx, c, before))
	if err = saveSentinelConf(text); err == nil {
		files.Discard(config.SentinelFallback)
		return config.SentinelConf, nil
	}
	// The volume may be full.
	errlog.Warn(err, "sentinel: its state cannot be saved on the volume; using a file outside it")
	return config.SentinelFallback, files.WriteAtomic(config.SentinelFallback, text)
}

// saveSentinelConf syncs the file, as Sentinel does. After a power failure it must still have Sentinel's ID and epoch.
func saveSentinelConf(text string) error { return files.WriteDurablyWithDir(config.SentinelConf, text) }

var savedEpoch = regexp.MustCompile(`(?m)^sentinel config-epoch \S+ ([1-9]\d{0,17})\n`)

// dropAbandonedPromotion applies control.AbandonedPromotion to Sentinel's saved state.
func dropAbandonedPromotion(ctx context.Context, c *config.Cluster, saved string) string {
	line := func(key, host string) string { return fmt.Sprintf("sentinel %s %s %s ", key, c.MasterName, host) }
	found := savedEpoch.FindStringSubmatch(saved)
	if found == nil || !strings.Contains(saved, line("monitor", c.Host)) {
		return saved
	}
	epoch, _ := strconv.Atoi(found[1]) // The pattern admits only numbers.
	others := config.Without(c.PeersAndLeaving(), c.Host)
	peers := node.Survey(ctx, c, c.PeersAndLeaving(), others, nil)
	primary, isAbandoned := control.AbandonedPromotion(c, epoch, peers)
	if !isAbandoned {
		if len(peers.Sentinels) < len(others) {
			slog.Info("sentinel: not all Sentinels answer; its saved state still names this unit as the primary", "epoch", epoch)
		}
		return saved
	}
	slog.Warn("sentinel: no other Sentinel knows that this unit was promoted; that failover is dropped", "primary", primary)
	return strings.NewReplacer(
		found[0], "",
		line("monitor", c.Host), line("monitor", primary),
		line("known-replica", primary), line("known-replica", c.Host),
	).Replace(saved)
}

// dropRefusedLine looks in Sentinel's output for a configuration line that Sentinel rejected at startup, and removes that line
// from sentinel.conf.
func dropRefusedLine(output []string) error {
	for _, line := range output {
		quoted, isQuote := strings.CutPrefix(line, ">>> '")
		if !isQuote {
			continue
		}
		text, err := files.ReadIfExists(config.SentinelConf)
		if err != nil {
			return err
		}
		// Do not log the line, which may contain a password.
		slog.Warn("sentinel: the line that it refuses is removed from its saved state")
		return saveSentinelConf(strings.Replace(text, strings.TrimSuffix(quoted, "'")+"\n", "", 1))
	}
	return nil
}

var (
	sentinelID = regexp.MustCompile(`^[0-9a-f]{40}$`)
	number     = regexp.MustCompile(`^\d{1,18}$`)
)

// mergeSentinelConf adds Sentinel's saved state to the configuration from the charm. The argument "base" is the charm's
// configuration, and "before" is the previous sentinel.conf.
//
// The saved state consists of Sentinel's ID, the epochs, the primary and the other nodes. Truncated lines are dropped, and so are
// lines about hosts outside this application.
func mergeSentinelConf(c *config.Cluster, base, before string) string {
	// kind groups hosts for comparison. All IP addresses form one group. Host names are grouped by ignoring the unit number.
	kind := func(host string) string {
		if net.ParseIP(host) != nil {
			return "address"
		}
		return config.WithoutUnitNumber(host)
	}
	// When a unit with a new volume joins a running application, the charm writes a file with replicas but no Sentinel ID. Keep
	// that file's down-after-milliseconds, which is shorter than the value in base. A failover may be waiting for this Sentinel's
	// vote, and the longer value would delay the vote.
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
			text.WriteString(line + "\n")
		}
	}
	return text.String()
}
