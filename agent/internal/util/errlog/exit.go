package errlog

import (
	"errors"
	"fmt"
	"os"
)

// Exit codes that the charm tells apart. See src/workload/agent_commands.py.
const resourceExitCode, abortedExitCode = 75, 76

type exitError struct {
	error
	code int
}

// ResourceError returns an out-of-memory or out-of-space error. Exit uses a separate exit code for such errors, so that the charm
// does not mistake them for a corrupt backup.
func ResourceError(format string, values ...any) error {
	return exitError{fmt.Errorf(format, values...), resourceExitCode}
}

// AbortedError returns the error for a snapshot that Redis did not finish, which the charm tries again.
func AbortedError(format string, values ...any) error {
	return exitError{fmt.Errorf(format, values...), abortedExitCode}
}

// Exit prints err and exits with the matching exit code.
func Exit(err error) {
	fmt.Fprintln(os.Stderr, err)
	found := exitError{code: 1}
	errors.As(err, &found)
	os.Exit(found.code)
}
