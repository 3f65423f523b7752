package topology

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Release is a version of Redis or Valkey.
type Release struct {
	Server  string
	Version [3]int
}

// ReleaseOf parses a string such as "Redis 7.0.15".
func ReleaseOf(text string) Release {
	server, version, _ := strings.Cut(text, " ")
	release := Release{Server: server}
	for i, part := range strings.SplitN(version, ".", len(release.Version)) {
		release.Version[i], _ = strconv.Atoi(part) // A non-numeric part counts as 0.
	}
	return release
}

func (r Release) isAtLeast(version ...int) bool { return slices.Compare(r.Version[:], version) >= 0 }

// Supports reports whether this release supports the RDB format and all commands of other. Patch releases change neither, and
// Valkey was forked from Redis 7.2.
func (r Release) Supports(other Release) bool {
	isRelated := other.Server == r.Server || other.Server != "" && !other.isAtLeast(7, 3)
	return isRelated && r.isAtLeast(other.Version[:2]...)
}

// GuardsScripts reports whether min-replicas-to-write also blocks writes from Lua scripts, as it does since Redis 6.2.7. Version
// 6.3 is excluded because it is KeyDB, a fork of 6.2.6.
func (r Release) GuardsScripts() bool {
	return r.isAtLeast(7) || r.isAtLeast(6, 2, 7) && !r.isAtLeast(6, 3)
}

// MayLoseBlockingTimeouts reports whether a command such as BLPOP may wait for ever if it arrives while writes are paused. The
// fix is in Redis 8.2 and in later patches of 7.4 and 8.0, but not in 7.2.
func (r Release) MayLoseBlockingTimeouts() bool {
	return r.Server == "Redis" && r.isAtLeast(7, 2, 5) && !r.isAtLeast(8, 2)
}

// Image returns the official container image for this release series. If withModules is true, it returns an image that includes
// modules, which may belong to a later series.
func (r Release) Image(withModules bool) string {
	series := fmt.Sprintf("%d.%d", r.Version[0], r.Version[1])
	switch isValkey := r.Server == "Valkey"; {
	case isValkey && withModules:
		return "valkey/valkey-bundle"
	case isValkey:
		return "valkey/valkey:" + series
	case withModules && !r.isAtLeast(8):
		return "redis:8"
	}
	return "redis:" + series
}
