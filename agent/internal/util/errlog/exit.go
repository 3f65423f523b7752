package errlog

import (
	"errors"
	"fmt"
	"os"
)

// resourceExitCode is EX_TEMPFAIL. src/workload/agent_commands.py reads it.
const resourceExitCode = 75

type resourceError struct{ error }

// ResourceError returns an out-of-memory or out-of-space error. Its exit code lets the charm distinguish it from a corrupt backup.
func ResourceError(format string, values ...any) error {
	return resourceError{fmt.Errorf(format, values...)}
}

// Exit prints err and exits with the matching exit code.
func Exit(err error) {
	fmt.Fprintln(os.Stderr, err)
	if errors.As(err, new(resourceError)) {
		os.Exit(resourceExitCode)
	}
	os.Exit(1)
}
