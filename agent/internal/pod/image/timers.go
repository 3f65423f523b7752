package image

import (
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// RaiseTimerSlack lets the kernel end each sleep of this process up to a millisecond late, which is the resolution of Go's timers
// anyway. Otherwise the runtime's monitor thread wakes up every 70 µs while any goroutine runs.
func RaiseTimerSlack() {
	_, _, _ = syscall.AllThreadsSyscall(syscall.SYS_PRCTL, unix.PR_SET_TIMERSLACK, uintptr(time.Millisecond), 0) // It only saves CPU time.
}

// RestoreTimerSlack gives this thread the kernel's default, for a child process to inherit.
func RestoreTimerSlack() {
	_ = unix.Prctl(unix.PR_SET_TIMERSLACK, uintptr(50*time.Microsecond), 0, 0, 0) // It fails only where RaiseTimerSlack does.
}
