// Package notify wakes the charm by a Pebble notice. One service sends all notices, and the others ask it through a pipe.
package notify

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"

	"pod-agent/internal/config"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
)

// When says how urgent a notice is.
type When string

const (
	Now   When = "now"
	Soon  When = "soon"  // merges the events of one second, because hooks are expensive
	Later When = "later" // after a pause
	Again When = "again" // after a pause as long as the last hook took
	Here  When = "here"  // once this pod is healthy
)

var failures errlog.Log

// Charm requests a notice, or sends it at once if the service does not run.
func Charm(when When) {
	if Request(string(when)) != nil {
		sendNotice()
	}
}

// Request passes a When, and for Here a number of units, to the service. It fails at once if that is not reading the pipe.
func Request(words ...string) error {
	pipe, err := os.OpenFile(config.RequestPipe, os.O_WRONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return err
	}
	defer files.Release(pipe)
	_, err = fmt.Fprintln(pipe, strings.Join(words, " "))
	return err
}

// sendNotice sends none in a pod that is stopping: Juju would run its hook before it lets the pod go.
func sendNotice() {
	if files.Exists(config.StoppingMarker) {
		return
	}
	command := exec.Command("/charm/bin/pebble", "notify", config.NoticeKey)
	command.Env = append(os.Environ(), "HOME=/tmp")
	failures.Note(command.Run(), "wake-charm: Pebble does not accept the notice")
}
