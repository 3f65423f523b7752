package supervisor

import (
	"log/slog"
	"net"
	"os"
	"regexp"
	"strconv"
	"strings"

	"pod-agent/internal/config"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
)

// writeSentinelConf regenerates sentinel.conf. Settings, users and passwords come from the charm; only Sentinel's discovered
// state comes from the old file. So a damaged file cannot keep Sentinel from starting, or start it without a password.
func writeSentinelConf(c *config.Cluster) (path string, err error) {
	base, err := os.ReadFile(config.SentinelBase)
	if err != nil {
		return "", err
	}
	before, err := files.ReadIfExists(config.SentinelConf)
	errlog.Warn(err, "sentinel: its saved state cannot be read; starting without it")
	text := mergeSentinelConf(c, string(base), before)
	if err = files.WriteAtomic(config.SentinelConf, text); err == nil {
		return config.SentinelConf, nil
	}
	// The volume may be full.
	errlog.Warn(err, "sentinel: its state cannot be saved on the volume; using a file outside it")
	path = config.LiveDir + "sentinel.conf"
	return path, files.WriteAtomic(path, text)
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
		return files.WriteAtomic(config.SentinelConf, strings.Replace(text, strings.TrimSuffix(quoted, "'")+"\n", "", 1))
	}
	return nil
}

var (
	sentinelID = regexp.MustCompile(`^[0-9a-f]{40}$`)
	number     = regexp.MustCompile(`^\d{1,18}$`)
)

// mergeSentinelConf combines base, the charm's sentinel.conf, with the state that Sentinel saved in the previous file, before.
// That state is Sentinel's ID, the epochs, the primary and the other nodes. Truncated lines and lines about hosts outside this
// application are dropped.
func mergeSentinelConf(c *config.Cluster, base, before string) string {
	// kind returns the same value for host names that differ only in the unit number, and for all IP addresses.
	kind := func(host string) string {
		if net.ParseIP(host) != nil {
			return "address"
		}
		return config.WithoutUnitNumber(host)
	}
	// If the previous file lists replicas but has no Sentinel ID, the charm wrote it for a new volume in a running application.
	// A failover may be waiting for this Sentinel's vote. So keep down-after-milliseconds from the previous file, because the
	// value in base is longer and would delay the vote.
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
