package topology

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"pod-agent/internal/config"
)

// Flag is a Sentinel instance flag, such as s_down.
type Flag = string

const (
	flagPrimary      Flag = "master"
	flagDown         Flag = "s_down"
	flagAgreedDown   Flag = "o_down"
	flagDisconnected Flag = "disconnected"
	flagFailingOver  Flag = "failover_in_progress"
	flagPromoted     Flag = "promoted"
)

// Sentinel is the state that the Sentinel of one host reports.
type Sentinel struct {
	Host              string
	Advertised        string // the primary according to SENTINEL GET-MASTER-ADDR-BY-NAME
	Recorded          string // the primary according to SENTINEL MASTER, which lags behind Advertised during a failover
	Flags             []Flag
	Epoch             int
	PongAgeMS         int // time since the monitored primary (Recorded) last sent a valid PING reply
	SilentMS          int // how long it has been waiting for the next one; it reports the primary down after DownAfterMS
	Quorum            int // quorum without config.ReadOnlyQuorum, the amount added to disable failover while read-only
	DownAfterMS       int
	Replicas          []KnownNode
	NumOtherSentinels int
	NumReplicas       int

	// Only node.Sentinel.Observe reads these two.
	Others   []KnownNode // the other Sentinels
	IsInTilt bool
}

// KnownNode is a Sentinel's view of a Redis server or of another Sentinel.
type KnownNode struct {
	Host       string
	Priority   int
	Flags      []Flag
	HasLink    bool // it is a replica in sync with its primary
	Offset     int  // its replication offset at the last INFO
	InfoAgeMS  int
	ReplyAgeMS int // time since the last PING reply, valid or not
	SilentMS   int // how long the Sentinel has been waiting for a reply

	PendingCommands int // sent to the node, and not answered yet
}

// ParseSentinel parses the replies to SENTINEL GET-MASTER-ADDR-BY-NAME, MASTER and REPLICAS.
func ParseSentinel(host string, addressReply, primaryReply, replicasReply any) (Sentinel, error) {
	address, _ := addressReply.([]any)
	primary := fields(ParsePairs(primaryReply))
	if len(address) != 2 || primary["ip"] == "" {
		return Sentinel{}, errors.New("the reply names no primary")
	}
	advertised, _ := address[0].(string)
	s := Sentinel{
		Host:              host,
		Advertised:        advertised,
		Recorded:          primary["ip"],
		Flags:             strings.Split(primary["flags"], ","),
		Epoch:             primary.number("config-epoch"),
		PongAgeMS:         primary.number("last-ok-ping-reply"),
		SilentMS:          primary.number("last-ping-sent"),
		Quorum:            primary.number("quorum"),
		DownAfterMS:       primary.number("down-after-milliseconds"),
		Replicas:          ParseKnownNodes(replicasReply),
		NumOtherSentinels: primary.number("num-other-sentinels"),
		NumReplicas:       primary.number("num-slaves"),
	}
	if s.SilentMS == 0 && s.IsDisconnected() {
		s.SilentMS = s.PongAgeMS
	}
	if s.Quorum > config.ReadOnlyQuorum {
		s.Quorum -= config.ReadOnlyQuorum
		// The primary of a standby replicates from another deployment, so it reports role:slave. Sentinel flags such a master as
		// s_down even if it is healthy. Ignore the flag as long as the server answers PINGs.
		if s.PongAgeMS < s.DownAfterMS {
			s.Flags = slices.DeleteFunc(s.Flags, func(flag Flag) bool { return flag == flagDown })
		}
	}
	return s, nil
}

// IsDisconnected reports whether this Sentinel lacks one of its two links to the primary: for commands, or for Pub/Sub.
func (s Sentinel) IsDisconnected() bool { return slices.Contains(s.Flags, flagDisconnected) }

// IsInTilt reports whether the INFO reply of a Sentinel reports TILT mode.
func IsInTilt(info string) bool { return strings.Contains(info, "sentinel_tilt:1") }

// ParseKnownNodes parses the reply to SENTINEL MASTERS, REPLICAS or SENTINELS.
func ParseKnownNodes(reply any) (nodes []KnownNode) {
	entries, _ := reply.([]any)
	for _, entry := range entries {
		f := fields(ParsePairs(entry))
		known := KnownNode{
			Host:       f["ip"],
			Priority:   f.number("slave-priority"),
			Flags:      strings.Split(f["flags"], ","),
			HasLink:    f["master-link-status"] == "ok",
			Offset:     f.number("slave-repl-offset"),
			InfoAgeMS:  f.number("info-refresh"),
			ReplyAgeMS: f.number("last-ping-reply"),
			SilentMS:   f.number("last-ping-sent"),

			PendingCommands: f.number("link-pending-commands"),
		}
		if slices.Contains(known.Flags, flagDown) {
			// Sentinel sends no PING to a node that it cannot connect to, so use the age of the last reply instead.
			known.SilentMS = f.number("last-ok-ping-reply")
		}
		nodes = append(nodes, known)
	}
	return nodes
}

// ReportsDown reports whether this Sentinel reports the primary as sdown.
func (s Sentinel) ReportsDown() bool { return slices.Contains(s.Flags, flagDown) }

// DownMargin is the time that an agent needs to end a pause before a Sentinel reports the paused primary down.
const DownMargin = 500 * time.Millisecond

// IsNearlyDown reports whether this Sentinel reports the primary down within DownMargin, unless it gets a reply.
func (s Sentinel) IsNearlyDown() bool {
	return s.DownAfterMS-s.SilentMS < int(DownMargin.Milliseconds())
}

func (s Sentinel) IsFailingOver() bool { return slices.Contains(s.Flags, flagFailingOver) }

// LacksOnlyReadOnlyQuorum reports whether SENTINEL CKQUORUM failed only because the quorum was raised on purpose. A read-only
// application adds config.ReadOnlyQuorum to its quorum to disable automatic failover.
func (s Sentinel) LacksOnlyReadOnlyQuorum(rejection string) bool {
	var usable int
	_, err := fmt.Sscanf(rejection, "NOQUORUM %d usable", &usable)
	return err == nil && usable >= s.Quorum && !strings.Contains(rejection, "majority")
}

// IsSteady reports whether this Sentinel monitors the given primary and has no failure or failover flag on it.
func (s Sentinel) IsSteady(primary string) bool {
	return s.Recorded == primary && slices.Equal(s.Flags, []Flag{flagPrimary})
}

// Replica returns this Sentinel's view of the replica on host.
func (s Sentinel) Replica(host string) (replica KnownNode, isKnown bool) {
	for _, each := range s.Replicas {
		if each.Host == host {
			return each, true
		}
	}
	return KnownNode{}, false
}

// Chosen returns this Sentinel's current primary or, during a failover, the replica that it has promoted.
func (s Sentinel) Chosen() (host string, hasChosen bool) {
	if s.Recorded != "" && !s.IsFailingOver() {
		return s.Recorded, true
	}
	for _, each := range s.Replicas {
		if slices.Contains(each.Flags, flagPromoted) {
			return each.Host, true
		}
	}
	return "", false
}

// IsUp reports whether the Sentinel has a link to the node, and does not report it down.
func (n KnownNode) IsUp() bool {
	return !slices.ContainsFunc(n.Flags, func(flag Flag) bool {
		return flag == flagDown || flag == flagAgreedDown || flag == flagDisconnected
	})
}

func (n KnownNode) IsEligible() bool { return n.Priority != config.NotEligible }

// MayBePromoted reports whether the node is eligible and up.
func (n KnownNode) MayBePromoted() bool { return n.IsEligible() && n.IsUp() }

// LatestEpoch returns the highest config epoch, which identifies the latest failover.
func LatestEpoch(sentinels []Sentinel) (latest int) {
	for _, each := range sentinels {
		latest = max(latest, each.Epoch)
	}
	return latest
}

// MajorityPrimary returns the primary on which a majority of Sentinels agrees. voters lists the hosts whose Sentinels count. The
// votes come from SENTINEL GET-MASTER-ADDR-BY-NAME, which shows a new primary earlier than SENTINEL MASTER does.
func MajorityPrimary(voters []string, sentinels []Sentinel) (primary string, isNamed bool) {
	for _, candidate := range sentinels {
		votes := 0
		for i := range sentinels {
			if sentinels[i].Advertised == candidate.Advertised && slices.Contains(voters, sentinels[i].Host) {
				votes++
			}
		}
		if candidate.Advertised != "" && 2*votes > len(voters) {
			return candidate.Advertised, true
		}
	}
	return "", false
}
