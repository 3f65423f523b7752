// Package notify triggers charm hooks with Pebble notices. The wake-charm service sends the notices; the charm requests them
// through a socket, and other commands of the agent through a named pipe.
package notify

import (
	"fmt"
	"os"
	"os/exec"
	"syscall"

	"pod-agent/internal/config"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
)

// When is the urgency of a notice.
type When string

const (
	Now  When = "now"
	Soon When = "soon" // in one second; coalesced with any notice that is already scheduled
	// IfWatched is Soon for a change in another pod that does not affect this one. The charm says whether it watches those.
	IfWatched When = "if-watched"
)

var failures errlog.Log

// Charm triggers a charm hook. It asks the wake-charm service to send a Pebble notice. If that service is down, Charm sends the
// notice directly.
func Charm(when When) {
	if request(when) != nil {
		sendNotice()
	}
}

// request asks the wake-charm service to send a Pebble notice, and fails immediately if that service is not running.
func request(when When) error {
	pipe, err := os.OpenFile(config.RequestPipe, os.O_WRONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return err
	}
	defer files.CloseQuietly(pipe)
	_, err = fmt.Fprintln(pipe, when)
	return err
}

// sendNotice sends a Pebble notice, which triggers a hook. It does nothing in a stopping pod, where a hook would delay
// termination. If Pebble fails, it logs why and returns false.
func sendNotice() (isDone bool) {
	if files.Exists(config.StoppingMarker) {
		return true
	}
	command := exec.Command("/charm/bin/pebble", "notify", config.NoticeKey)
	command.Env = append(os.Environ(), "HOME=/tmp")
	err := command.Run()
	failures.Record(err, "wake-charm: Pebble does not accept the notice")
	return err == nil
}
