// Package notify triggers charm hooks with Pebble notices. The wake-charm service sends the notices; other processes request them
// through a named pipe.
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

// When is the urgency of a notice.
type When string

const (
	Now         When = "now"
	Soon        When = "soon"  // coalesces events for one second, because hooks are expensive
	Later       When = "later" // after a delay
	Again       When = "again" // after a delay equal to the last hook's duration
	OnceHealthy When = "here"  // once this pod is healthy
)

var failures errlog.Log

// Charm triggers a charm hook. It asks the wake-charm service for a Pebble notice, or sends one itself if that service is down.
func Charm(when When) {
	if Request(string(when)) != nil {
		sendNotice()
	}
}

// Request asks the wake-charm service for a Pebble notice. words is a When value, followed by the expected unit count if that
// value is OnceHealthy. It fails immediately if the service is not running.
func Request(words ...string) error {
	pipe, err := os.OpenFile(config.RequestPipe, os.O_WRONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return err
	}
	defer files.CloseQuietly(pipe)
	_, err = fmt.Fprintln(pipe, strings.Join(words, " "))
	return err
}

// sendNotice sends a Pebble notice, unless the pod is stopping: the hook would delay its termination.
func sendNotice() {
	if files.Exists(config.StoppingMarker) {
		return
	}
	command := exec.Command("/charm/bin/pebble", "notify", config.NoticeKey)
	command.Env = append(os.Environ(), "HOME=/tmp")
	failures.Record(command.Run(), "wake-charm: Pebble does not accept the notice")
}
