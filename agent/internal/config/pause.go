package config

// PauseAfter is the value of the pause-after-unit-refresh option. Values not listed here disable the pause.
type PauseAfter string

const (
	PauseFirst PauseAfter = "first"
	PauseAll   PauseAfter = "all"
)

// Pauses reports whether a refresh waits for the operator at some point.
func (p PauseAfter) Pauses() bool { return p == PauseFirst || p == PauseAll }
