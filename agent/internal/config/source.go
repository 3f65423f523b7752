package config

// Source describes the external Redis that this application replicates from when it is a standby.
type Source struct {
	ID string // version ID that changes when IsFormer or a connection setting changes
	// StandbyEpoch is the epoch in which the application replicates from this source. If it is 0, the source is only validated.
	StandbyEpoch StandbyEpoch
	// ConfirmedRunID is the run_id of a source server. The operator has allowed that server to overwrite the local data.
	ConfirmedRunID string
	IsFormer       bool // this application is no longer a standby, and only monitors its former source for writes

	Address     string // host and port; empty to discover the primary through Sentinels
	Sentinels   []string
	PrimaryName string
	Replicas    []string // replica addresses, if the source runs this charm

	User, Password                 string
	SentinelUser, SentinelPassword string

	TLS         bool
	Cert, Key   string // PEM-encoded
	Authorities string // PEM-encoded CAs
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

// StandbyEpochSettings returns the Redis settings for a standby epoch, as name-value pairs. A read-only epoch includes a
// min-replicas-to-write value that blocks all writes. A writable epoch omits that setting, because the primary's agent decides
// when to unblock writes.
func (c *Cluster) StandbyEpochSettings(epoch StandbyEpoch) []any {
	settings := []any{StandbyEpochSetting, int(epoch), ReplTimeoutSetting, c.ReplTimeoutIn(epoch)}
	if epoch.IsReadOnly() {
		return append(settings, GuardSetting, StartGuard)
	}
	return settings
}
