package notify

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/util/files"
	"pod-agent/internal/util/poll"
)

// Verbs of the messages that the charm sends on the socket, besides Now. Each line has a verb and optional numbers.
const (
	verbHook        = "hook"       // the connection lasts until this hook ends; it took this many milliseconds to start
	verbReconciled  = "reconciled" // the hook has done the work of a notice, beginning at this Unix time in milliseconds
	verbLater       = "later"      // requests a notice after a delay
	verbOnceHealthy = "here"       // requests a notice once this pod is healthy and its Sentinel counts this many units
	verbCopies      = "copies"     // the application's status counts these replicas; without numbers, this unit shows none
	verbPeers       = "peers"      // 1 if this unit watches the other pods, 0 if IfWatched needs no notice
	verbHookEnded   = "hook ended" // internal: the connection of a hook has closed
)

type message struct {
	verb   string
	number int64
	text   string // everything after the verb
}

func parseMessage(line string) message {
	verb, text, _ := strings.Cut(line, " ")
	number, _ := strconv.ParseInt(text, 10, 64) // A missing number counts as 0.
	return message{verb, number, text}
}

// Serve sends Pebble notices on request. The charm uses the socket of this name, and the agent's commands use the pipe. Serve
// returns when ctx is done, or on error.
//
// While the service named by sender runs, if any, it sends the notices instead. Two senders could take turns, and starve Juju.
func Serve(ctx context.Context, name, sender string) error {
	listener, err := net.ListenUnix("unix", socketAddress(name))
	if err != nil {
		return err
	}
	defer files.CloseQuietly(listener)
	pipe, err := openPipe()
	if err != nil {
		return err
	}
	defer files.CloseQuietly(pipe)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	incoming, failed := make(chan message), make(chan error, 2)
	go func() { failed <- readPipe(pipe, incoming) }()
	go func() { failed <- accept(listener, incoming) }()
	go runAlarms(ctx, incoming)
	var copies copyWatch
	go copies.run(ctx, incoming)
	var w scheduler
	var pause pauseWatch
	for {
		var timer <-chan time.Time
		if at, isScheduled := w.nextNotice(); isScheduled {
			wait := time.Until(at)
			if w.units > 0 {
				wait = min(wait, 600*time.Millisecond)
			}
			timer = time.After(wait)
		}
		select {
		case <-ctx.Done():
			return nil
		case err := <-failed:
			return err
		case m := <-incoming:
			if m.verb == verbCopies {
				copies.shown.Store(&m.text)
			}
			w.handle(ctx, m, time.Now())
		case <-timer:
			if w.units > 0 { // A verbOnceHealthy request is pending.
				w.notePod(observePod(ctx, w.units), time.Now())
			}
		}
		if at, isScheduled := w.nextNotice(); isScheduled && !time.Now().Before(at) {
			if sender != "" && delegate(sender) {
				w.clear()
			} else if pause.holds(isPauseAnnounced(ctx), time.Now()) {
				w.due = time.Now().Add(poll.Short)
			} else if sendNotice() {
				w.noteSent(time.Now())
			} else {
				w.due = time.Now().Add(time.Second)
			}
		}
	}
}

// socketAddress returns the address of a service. All containers of a pod share the abstract socket namespace.
func socketAddress(name string) *net.UnixAddr {
	return &net.UnixAddr{Name: "@" + config.WakeSocketPrefix + name}
}

// delegate requests a notice from another service. It returns false if that service does not run.
func delegate(sender string) bool {
	connection, err := net.DialUnix("unix", nil, socketAddress(sender))
	if err != nil {
		return false
	}
	defer files.CloseQuietly(connection)
	_, err = fmt.Fprintln(connection, Now)
	return err == nil && isTrusted(connection)
}

func openPipe() (*os.File, error) {
	// The permissions of the directory control access to the pipe.
	if err := syscall.Mkfifo(config.RequestPipe, 0o622); err != nil && !errors.Is(err, os.ErrExist) {
		return nil, fmt.Errorf("create %s: %w", config.RequestPipe, err)
	}
	if err := os.Chmod(config.RequestPipe, 0o622); err != nil {
		return nil, err
	}
	return os.OpenFile(config.RequestPipe, os.O_RDWR, 0)
}

// readPipe forwards requests for a notice, and ignores any other text, because the Redis user can write to the pipe.
func readPipe(pipe io.Reader, incoming chan<- message) error {
	for lines := bufio.NewReader(pipe); ; {
		line, _, err := lines.ReadLine()
		if err != nil {
			return fmt.Errorf("read %s: %w", config.RequestPipe, err)
		}
		if when := When(line); when == Now || when == Soon || when == IfWatched {
			incoming <- message{verb: string(when)}
		}
	}
}

func accept(listener *net.UnixListener, incoming chan<- message) error {
	for {
		connection, err := listener.AcceptUnix()
		if err != nil {
			return err
		}
		if isTrusted(connection) {
			go readCharm(connection, incoming)
		} else {
			files.CloseQuietly(connection)
		}
	}
}

// isTrusted reports whether the peer runs as the charm's user or as that of this service. It returns false if that is unknown.
func isTrusted(connection *net.UnixConn) (isAllowed bool) {
	raw, err := connection.SyscallConn()
	if err != nil {
		return false
	}
	err = raw.Control(func(fd uintptr) {
		peer, err := syscall.GetsockoptUcred(int(fd), syscall.SOL_SOCKET, syscall.SO_PEERCRED)
		isAllowed = err == nil && (peer.Uid == config.CharmUID || int(peer.Uid) == os.Getuid())
	})
	return err == nil && isAllowed
}

func readCharm(connection io.ReadCloser, incoming chan<- message) {
	defer files.CloseQuietly(connection)
	for lines := bufio.NewScanner(connection); lines.Scan(); {
		m := parseMessage(lines.Text())
		if m.verb == verbHook {
			defer func() { incoming <- message{verb: verbHookEnded} }()
		}
		incoming <- m
	}
}
