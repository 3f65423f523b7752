package errlog

import (
	"errors"
	"fmt"
	"os"
)

// noRoomExitCode is EX_TEMPFAIL. src/workload/agent_commands.py reads it.
const noRoomExitCode = 75

type noRoomError struct{ error }

// NoRoom returns an error for a lack of memory or disk space, which the charm tells from a damaged backup.
func NoRoom(format string, values ...any) error { return noRoomError{fmt.Errorf(format, values...)} }

// Exit prints the error of a command, and ends the process.
func Exit(err error) {
	fmt.Fprintln(os.Stderr, err)
	if errors.As(err, new(noRoomError)) {
		os.Exit(noRoomExitCode)
	}
	os.Exit(1)
}
