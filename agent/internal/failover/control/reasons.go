package control

import "strings"

// Reasons is a set of reasons for which a primary refuses writes.
type Reasons uint

const (
	// These raise the fence, and keep it while they last.
	ReadOnly Reasons = 1 << iota
	NoQuorum
	VolumeFails
	Partitioned
	ExternalReplicas

	// These keep a fence, whoever has raised it.
	Restoring
	IncompleteAOF
	HandingOver
	FailingOver
	Unconfirmed

	// Redis enforces these itself, also without a fence.
	Loading
	TooFewReplicas
)

// Reason describes one of the Reasons. The name is the label of a metric, so it must not change.
type Reason struct {
	Name string `json:"name"`
	Text string `json:"text"`
}

var reasons = []struct {
	Reasons
	Reason
}{
	{ReadOnly, Reason{"read-only", "the application is a standby, or was fenced for the promotion of a standby"}},
	{NoQuorum, Reason{"quorum", "too few units have confirmed that this primary has every confirmed write"}},
	{VolumeFails, Reason{"volume", "the volume is full, or Redis cannot write to it"}},
	{Partitioned, Reason{"partition", "most other units do not answer, and may be replacing this primary"}},
	{ExternalReplicas, Reason{"external-replicas", "too few units are in sync, and external replicas do not count"}},
	{Restoring, Reason{"restore", "a backup is being restored"}},
	{IncompleteAOF, Reason{"aof", "the append-only file is not complete yet"}},
	{HandingOver, Reason{"handover", "a switchover, a restore or a change of members holds the handover lock"}},
	{FailingOver, Reason{"failover", "a failover may be replacing this primary"}},
	{Unconfirmed, Reason{"sentinels", "a majority of the Sentinels has not confirmed this primary yet"}},
	{Loading, Reason{"loading", "Redis is loading its data"}},
	{TooFewReplicas, Reason{"replicas", "too few replicas are in sync"}},
}

// AllReasons is the set of all reasons.
const AllReasons = TooFewReplicas<<1 - 1

// List returns the members of the set.
func (set Reasons) List() []Reason {
	found := []Reason{}
	for _, each := range reasons {
		if set&each.Reasons != 0 {
			found = append(found, each.Reason)
		}
	}
	return found
}

func (set Reasons) String() string {
	var parts []string
	for _, each := range set.List() {
		parts = append(parts, each.Name+" ("+each.Text+")")
	}
	return strings.Join(parts, "; ")
}
