package config

// PauseAfter is the option pause-after-unit-refresh. With any value but these two, a refresh does not pause.
type PauseAfter string

const (
	PauseFirst PauseAfter = "first"
	PauseAll   PauseAfter = "all"
)

// Pauses returns whether a refresh waits for the operator at some point.
func (p PauseAfter) Pauses() bool { return p == PauseFirst || p == PauseAll }
