package main

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"time"
)

const (
	requestPipe = configDir + "requests"
	noticeKey   = "charmhub.io/redis-k8s/look-again"
)

// wake asks for a notice to the charm: "now", or "soon", when what else happens in this second is told with it. A hook
// costs much, and what happens comes in bursts.
func wake(when string) {
	if requestNotice(when) != nil {
		sendNotice()
	}
}

func requestNotice(words string) error {
	// This fails at once while "wake-charm" does not listen.
	pipe, err := os.OpenFile(requestPipe, os.O_WRONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return err
	}
	defer pipe.Close()
	_, err = fmt.Fprintln(pipe, words)
	return err
}

func sendNotice() {
	command := exec.Command("/charm/bin/pebble", "notify", noticeKey)
	command.Env = append(os.Environ(), "HOME=/tmp")
	if err := command.Run(); err != nil {
		logf("wake-charm", "Pebble takes no notice: %v", err)
	}
}

// Waker decides when the charm gets a notice.
type Waker struct {
	due         time.Time // of the next one; zero: nobody has asked
	lastNotice  time.Time // of the last one
	lastRequest time.Time // when a hook asked last
	hooks       int       // that asked, with less than a minute between two
	units       int       // this pod is watched until it has found its place among so many; 0: it is not
	baseline    string    // what it looked like when that began
}

func wakeCharm([]string) error {
	// Who may enter the directory may ask.
	if err := syscall.Mkfifo(requestPipe, 0o666); err != nil && !errors.Is(err, os.ErrExist) {
		return err
	}
	if err := os.Chmod(requestPipe, 0o666); err != nil {
		return err
	}
	pipe, err := os.OpenFile(requestPipe, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	incoming := make(chan string)
	go func() {
		for lines := bufio.NewScanner(pipe); lines.Scan(); {
			incoming <- lines.Text()
		}
		close(incoming)
	}()
	var waker Waker
	for {
		var timer <-chan time.Time
		if !waker.due.IsZero() {
			wait := time.Until(waker.due)
			if waker.units > 0 {
				wait = min(wait, 600*time.Millisecond)
			}
			timer = time.After(wait)
		}
		select {
		case words, isOpen := <-incoming:
			if !isOpen {
				return errors.New("no more requests can be read")
			}
			if words == "now" {
				moveLabel()
			}
			waker.schedule(strings.Fields(words), time.Now())
		case <-timer:
			waker.checkPod()
		}
		if !waker.due.IsZero() && !time.Now().Before(waker.due) {
			sendNotice()
			waker.due, waker.units, waker.lastNotice = time.Time{}, 0, time.Now()
		}
	}
}

// schedule notes a request. What goes on for long is asked for less and less often, and so is all on a machine that is busy;
// a quiet minute begins anew.
func (w *Waker) schedule(words []string, now time.Time) {
	switch {
	case len(words) == 0:
	case words[0] == "now":
		w.due = now
	case words[0] == "soon":
		if w.due.IsZero() {
			w.due = now.Add(time.Second)
		}
	case words[0] == "here" || words[0] == "later" || words[0] == "again":
		if now.Sub(w.lastRequest) > time.Minute {
			w.hooks = 0
		}
		pause := 2 * time.Second
		w.units = 0
		if words[0] == "here" && len(words) == 2 {
			// What happens here is seen. The limit is for what happened between the look of the hook and now.
			w.units, _ = strconv.Atoi(words[1])
			w.baseline, _ = observePod(w.units)
			pause = time.Duration(8*(w.hooks+1)) * time.Second
			if w.hooks >= 3 {
				pause = 30 * time.Second
			}
		} else if took := now.Sub(w.lastNotice); words[0] == "again" && took > pause && took <= 30*time.Second {
			// A notice had brought that hook: as long as it took is left to the others.
			pause = min(took, 15*time.Second)
		}
		if w.hooks >= 15 {
			pause, w.units = 30*time.Second, 0
		}
		w.hooks++
		w.lastRequest = now
		// One that is due sooner brings a hook too, which asks again.
		if due := now.Add(pause); w.due.IsZero() || due.Before(w.due) {
			w.due = due
		}
	}
}

// checkPod makes the notice due once this pod has found its place, or when nothing more comes of a change.
func (w *Waker) checkPod() {
	if w.units == 0 {
		return
	}
	state, isHealthy := observePod(w.units)
	hasChanged, waited := state != w.baseline, time.Since(w.lastRequest)
	// What is right already may have become so before this began.
	if isHealthy && (hasChanged || waited >= 2*time.Second) || hasChanged && waited >= 4*time.Second {
		w.due = time.Now()
	}
}

// observePod returns what of this pod changes when something has happened, and whether all is as it should be with so many units,
// as far as this pod shows.
func observePod(units int) (state string, isHealthy bool) {
	cluster, err := loadCluster()
	if err != nil {
		return "", false
	}
	redis, sentinel := cluster.own().info("default"), cluster.askSentinel(cluster.Local)
	hasQuorum, _ := cluster.hasQuorum()
	state = fmt.Sprint(
		redis["role"], redis["master_host"], redis["master_link_status"], redis["connected_slaves"],
		redis["min_slaves_good_slaves"], redis["loading"], redis["aof_enabled"], redis["aof_last_write_status"],
		sentinel.Flags, sentinel.Recorded, sentinel.Quorum, sentinel.NumReplicas, sentinel.NumOtherSentinels, hasQuorum,
	)
	serves := redis.isPrimary() || redis["master_link_status"] == "up"
	return state, serves && hasQuorum && sentinel.NumReplicas == units-1 && sentinel.NumOtherSentinels == units-1
}
