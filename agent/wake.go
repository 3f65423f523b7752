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
	alarmFile   = configDir + "alarm"
	noticeKey   = "charmhub.io/redis-k8s/look-again"
)

// wake requests a notice for the charm: "now", or "soon" to merge the events of one second, because hooks are expensive.
func wake(when string) {
	if requestNotice(when) != nil {
		sendNotice()
	}
}

func requestNotice(words string) error {
	// This fails at once if wake-charm is not reading the pipe.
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

// Alarm wakes the charm at a time that the charm has written to a file, so it outlives this process. It rings again and again
// until a hook sets another time, because a hook may be cut off.
type Alarm struct {
	rang time.Time
}

const alarmRepeat = 30 * time.Second

// rings returns whether a notice is due. The setting is in seconds since 1970; an empty one never rings.
func (a *Alarm) rings(setting string, now time.Time) bool {
	seconds, err := strconv.ParseInt(strings.TrimSpace(setting), 10, 64)
	due := time.Unix(seconds, 0)
	if err != nil || now.Before(due) || !a.rang.Before(due) && now.Sub(a.rang) < alarmRepeat {
		return false
	}
	a.rang = now
	return true
}

func ringAlarm() {
	var alarm Alarm
	for now := range time.Tick(time.Second) {
		// Without the file, no alarm is set.
		setting, _ := os.ReadFile(alarmFile)
		if alarm.rings(string(setting), now) {
			sendNotice()
		}
	}
}

// Waker decides when the charm gets a notice.
type Waker struct {
	due         time.Time // time of the next notice; zero: none is requested
	lastNotice  time.Time
	lastRequest time.Time // last request from a hook
	hooks       int       // requests from hooks since the last quiet minute
	units       int       // poll this pod until it is healthy with this many units; 0: do not poll
	baseline    string    // state of the pod when polling began
}

func wakeCharm([]string) error {
	// The permissions of the directory control access to the pipe.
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
	go ringAlarm()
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

// schedule sets the time of the next notice. The delay grows with repeated requests and slow hooks; a quiet minute resets it.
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
			// Polling detects changes in this pod. The timeout covers a change between the hook's last check and now.
			w.units, _ = strconv.Atoi(words[1])
			w.baseline, _ = observePod(w.units)
			pause = time.Duration(8*(w.hooks+1)) * time.Second
			if w.hooks >= 3 {
				pause = 30 * time.Second
			}
		} else if took := now.Sub(w.lastNotice); words[0] == "again" && took > pause && took <= 30*time.Second {
			// A notice triggered that hook. Wait as long as the hook took, to leave time for other work.
			pause = min(took, 15*time.Second)
		}
		if w.hooks >= 15 {
			pause, w.units = 30*time.Second, 0
		}
		w.hooks++
		w.lastRequest = now
		// Keep an earlier notice: it also triggers a hook, which repeats the request.
		if due := now.Add(pause); w.due.IsZero() || due.Before(w.due) {
			w.due = due
		}
	}
}

// checkPod makes the notice due once this pod is healthy, or has changed without becoming healthy in time.
func (w *Waker) checkPod() {
	if w.units == 0 {
		return
	}
	state, isHealthy := observePod(w.units)
	hasChanged, waited := state != w.baseline, time.Since(w.lastRequest)
	// A pod that is healthy and unchanged may have become healthy before polling began.
	if isHealthy && (hasChanged || waited >= 2*time.Second) || hasChanged && waited >= 4*time.Second {
		w.due = time.Now()
	}
}

// observePod returns a fingerprint of the local Redis and Sentinel, and whether both are healthy for this number of units.
func observePod(units int) (state string, isHealthy bool) {
	cluster, err := loadCluster()
	if err != nil {
		return "", false
	}
	redis, sentinel := cluster.own().info("default"), cluster.askSentinel(cluster.Local)
	hasQuorum := cluster.hasQuorum()
	state = fmt.Sprint(
		redis["role"], redis["master_host"], redis["master_link_status"], redis["connected_slaves"],
		redis["min_slaves_good_slaves"], redis["loading"], redis["aof_enabled"], redis["aof_last_write_status"],
		sentinel.Flags, sentinel.Recorded, sentinel.Quorum, sentinel.NumReplicas, sentinel.NumOtherSentinels, hasQuorum,
	)
	serves := redis.isPrimary() || redis["master_link_status"] == "up"
	return state, serves && hasQuorum && sentinel.NumReplicas == units-1 && sentinel.NumOtherSentinels == units-1
}
