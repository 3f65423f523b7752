package memory

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"pod-agent/internal/config"
)

const maxMemorySetting, backlogSetting, bufferSetting = "maxmemory", "repl-backlog-size", "client-output-buffer-limit"
const syncDelaySetting, defragSetting, defragFromSetting = "repl-diskless-sync-delay", "activedefrag", "active-defrag-ignore-bytes"
const rewriteFromSetting = "auto-aof-rewrite-min-size"

// values returns the settings by their names in Redis, which include the client class if there is one.
func (s Settings) values() map[string]string {
	values := map[string]string{
		maxMemorySetting:           fmt.Sprint(s.MaxMemory),
		config.TenacitySetting:     fmt.Sprint(s.Tenacity),
		backlogSetting:             fmt.Sprint(s.Backlog),
		config.ReplicaLimitSetting: fmt.Sprint(s.Replicas, " 0 0"),
		syncDelaySetting:           fmt.Sprint(s.SyncDelay),
		defragSetting:              map[bool]string{true: "yes", false: "no"}[s.Defrag > 0],
		defragFromSetting:          fmt.Sprint(cmp.Or(s.Defrag, 100*mib)), // Redis's default
		rewriteFromSetting:         fmt.Sprint(map[bool]int{true: 64 * mib, false: 1 << 60}[s.Rewrites]),
	}
	if s.Clients > 0 {
		values[config.ClientBoundSetting] = fmt.Sprint(s.Clients)
		// Redis checks maxmemory-clients only between commands. This limit also ends a single reply, such as that of EXEC.
		values[config.ReplyLimitSetting] = fmt.Sprint(s.Reply, " 0 0")
	}
	return values
}

// withClasses adds to a reply of CONFIG GET an entry for each client class, as in "client-output-buffer-limit normal".
func withClasses(found map[string]string) map[string]string {
	for words := range slices.Chunk(strings.Fields(strings.Replace(found[bufferSetting], "replica", "slave", 1)), 4) {
		found[bufferSetting+" "+words[0]] = strings.Join(words[1:], " ")
	}
	return found
}

// ownership tells the agent's values of a setting from those of an operator's CONFIG SET, which stay.
type ownership struct {
	value, previous string
	setAt           time.Time
	isConfirmed     bool // Redis has accepted value
}

// A restore turns maxmemory off for an instant, and may put back a value that the agent has replaced within this time.
const previousValueTime = time.Second

// owns reports whether the agent may replace a value. A nil ownership may replace any.
func (o *ownership) owns(value string, now time.Time) bool {
	return o == nil || value == o.value || value == o.previous && (!o.isConfirmed || now.Sub(o.setAt) < previousValueTime)
}
