package errlog

import (
	"errors"
	"fmt"
	"os"
)

// noRoomExitCode is EX_TEMPFAIL. src/workload/agent_commands.py reads it.
const noRoomExitCode = 75

type noRoomError struct{ error }

// NoRoom returns an out-of-memory or out-of-space error. Its exit code lets the charm distinguish it from a corrupt backup.
func NoRoom(format string, values ...any) error { return noRoomError{fmt.Errorf(format, values...)} }

// Exit prints err and exits with the matching exit code.
func Exit(err error) {
	fmt.Fprintln(os.Stderr, err)
	if errors.As(err, new(noRoomError)) {
		os.Exit(noRoomExitCode)
	}
	os.Exit(1)
}
