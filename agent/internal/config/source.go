package config

// Source is another Redis, from which this application replicates or is asked to replicate.
type Source struct {
	ID        string // changes with the fields from IsFormer on
	Term      Term   // in which the application is a standby; 0: the source is only checked
	Confirmed string // run ID of the source whose data may replace what the application had before Term
	IsFormer  bool   // the application was promoted, so the source is only watched for writes

	Address     string // host and port; empty: Sentinels name it
	Sentinels   []string
	PrimaryName string
	Replicas    []string // addresses that lead to replicas of a source of this charm

	User, Password                 string
	SentinelUser, SentinelPassword string

	TLS                    bool
	Authorities, Cert, Key string // in PEM
}

// IsThisCharm returns whether the credentials are those that this charm hands out.
func (s *Source) IsThisCharm() bool { return s.User == FollowerUser }

// Term says whether the application accepts writes. It only grows; docs/explanation/following.md has the rules.
type Term int

// HoldsWrites returns whether every Redis refuses writes in this term.
func (t Term) HoldsWrites() bool { return t%2 == 1 }

// FollowsIn returns whether the application replicates from its source in a term.
func (c *Cluster) FollowsIn(term Term) bool {
	return term.HoldsWrites() && c.Source != nil && c.Source.Term == term
}

// ReplTimeoutIn returns the repl-timeout of a term, in seconds.
func (c *Cluster) ReplTimeoutIn(term Term) int {
	if term.HoldsWrites() {
		// A standby gets only the PINGs of its source, which by default sends one in ten seconds and has this timeout.
		return 60
	}
	return c.ReplTimeout
}

// TermSettings returns the settings of a Redis in a term, as names and values in turn. The primary's agent lifts the guard later.
func (c *Cluster) TermSettings(term Term) []any {
	settings := []any{TermSetting, int(term), "repl-timeout", c.ReplTimeoutIn(term)}
	if term.HoldsWrites() {
		return append(settings, GuardSetting, StartGuard)
	}
	return settings
}
