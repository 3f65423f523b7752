package errlog

import (
	"errors"
	"fmt"
	"os"
)

// resourceExitCode (EX_TEMPFAIL) tells the charm that memory or disk space ran out. See src/workload/agent_commands.py.
const resourceExitCode = 75

type resourceError struct{ error }

// ResourceError returns an out-of-memory or out-of-space error. Exit uses a separate exit code for such errors, so that the charm
// does not mistake them for a corrupt backup.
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
