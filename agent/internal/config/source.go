package config

// Source is an external Redis that this application replicates from, or is configured to.
type Source struct {
	ID             string       // identifies this version of IsFormer and the fields below it
	StandbyEpoch   StandbyEpoch `json:"term"`      // epoch in which the application is a standby; 0 to only validate the source
	ConfirmedRunID string       `json:"confirmed"` // run ID of the source that the operator allowed to overwrite the existing data
	IsFormer       bool         // the application was promoted, so the source is only watched for writes

	Address     string // host and port; empty to discover the primary through Sentinels
	Sentinels   []string
	PrimaryName string
	Replicas    []string // replica addresses, if the source runs this charm

	User, Password                 string
	SentinelUser, SentinelPassword string

	TLS       bool
	Cert, Key string // PEM-encoded
	CAs       string `json:"authorities"` // PEM-encoded
}

// IsThisCharm reports whether the source's credentials were issued by this charm.
func (s *Source) IsThisCharm() bool { return s.User == StandbyUser }

// StandbyEpoch is a counter that increases whenever the application switches between writable (even) and read-only (odd). Logs and stored
// data call it "term". See docs/contribute/design/standby-protocol.md.
type StandbyEpoch int

// IsReadOnly reports whether every Redis refuses writes in this epoch.
func (t StandbyEpoch) IsReadOnly() bool { return t%2 == 1 }

// IsStandbyIn reports whether the application replicates from its source in the given epoch.
func (c *Cluster) IsStandbyIn(epoch StandbyEpoch) bool {
	return epoch.IsReadOnly() && c.Source != nil && c.Source.StandbyEpoch == epoch
}

// ReplTimeoutIn returns the repl-timeout for the given epoch, in seconds.
func (c *Cluster) ReplTimeoutIn(epoch StandbyEpoch) int {
	if epoch.IsReadOnly() {
		// A standby only receives its source's PINGs, by default every 10 s, so use the Redis default.
		return 60
	}
	return c.ReplTimeout
}

// StandbyEpochSettings returns the Redis settings for an epoch, as name-value pairs. For a read-only epoch they block writes with
// min-replicas-to-write. For a writable one they leave that setting alone: the primary's agent lowers it later.
func (c *Cluster) StandbyEpochSettings(epoch StandbyEpoch) []any {
	settings := []any{StandbyEpochSetting, int(epoch), "repl-timeout", c.ReplTimeoutIn(epoch)}
	if epoch.IsReadOnly() {
		return append(settings, GuardSetting, StartGuard)
	}
	return settings
}
