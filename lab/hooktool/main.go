// Command hooktool is a multi-call binary that runs inside the lab's containers.
//
// Invoked as a Juju hook tool (through a symlink such as "relation-get"), it forwards the call to
// the unit agent at JUJU_AGENT_SOCKET_ADDRESS and prints the response. Invoked as "lab-init", it
// is a container's PID 1: it pivots to the container's root and executes the given command, or
// only reaps orphans if the command is "pause".
package main

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"strconv"
	"syscall"
)

type request struct {
	Argv      []string `json:"argv"`
	Stdin     *string  `json:"stdin"`
	ContextID string   `json:"context_id"`
	Cwd       string   `json:"cwd"`
}

type answer struct {
	Stdout string `json:"stdout"`
	Stderr string `json:"stderr"`
	RC     int    `json:"rc"`
}

func init() {
	// Stay on the main thread. An exec from another thread replaces the thread group leader, and
	// other processes could observe PID 1 in that intermediate state.
	runtime.LockOSThread()
}

func main() {
	name := filepath.Base(os.Args[0])
	if name == "lab-init" {
		becomeInit(os.Args[1:])
	}
	rc, err := call(name, os.Args[1:])
	if err != nil {
		fmt.Fprintf(os.Stderr, "ERROR %v\n", err)
		os.Exit(1)
	}
	os.Exit(rc)
}

// call forwards a hook tool call to the unit agent and returns its exit code.
func call(name string, args []string) (int, error) {
	message := request{
		Argv:      append([]string{name}, args...),
		ContextID: os.Getenv("JUJU_CONTEXT_ID"),
	}
	message.Cwd, _ = os.Getwd()
	if readsStdin(args) {
		text, err := io.ReadAll(os.Stdin)
		if err != nil {
			return 0, err
		}
		stdin := string(text)
		message.Stdin = &stdin
	}
	address := os.Getenv("JUJU_AGENT_SOCKET_ADDRESS")
	if address == "" {
		return 0, fmt.Errorf("JUJU_AGENT_SOCKET_ADDRESS is not set: %s runs in hooks only", name)
	}
	// Use a raw socket: initializing the net package would slow down every hook tool call.
	socket, err := syscall.Socket(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return 0, err
	}
	if err := syscall.Connect(socket, &syscall.SockaddrUnix{Name: address}); err != nil {
		return 0, fmt.Errorf("cannot reach the agent at %s: %w", address, err)
	}
	stream := os.NewFile(uintptr(socket), "agent")
	defer func() { _ = stream.Close() }() // A close error cannot affect the response.
	if err := json.NewEncoder(stream).Encode(message); err != nil {
		return 0, fmt.Errorf("cannot ask the agent: %w", err)
	}
	var reply answer
	if err := json.NewDecoder(stream).Decode(&reply); err != nil {
		return 0, fmt.Errorf("the agent gave no answer: %w", err)
	}
	if _, err := os.Stdout.WriteString(reply.Stdout); err != nil {
		return 0, err
	}
	if _, err := os.Stderr.WriteString(reply.Stderr); err != nil {
		return 0, err
	}
	return reply.RC, nil
}

// readsStdin reports whether the arguments contain "--file -".
func readsStdin(args []string) bool {
	for i, arg := range args {
		if arg == "--file=-" || arg == "--file" && i+1 < len(args) && args[i+1] == "-" {
			return true
		}
	}
	return false
}

// becomeInit pivots to the working directory and executes the given command.
//
// The first argument is a pipe descriptor, which is closed on success and receives the error
// message on failure.
func becomeInit(args []string) {
	pipe, err := strconv.Atoi(args[0])
	if err != nil {
		panic(err)
	}
	syscall.CloseOnExec(pipe)
	err = finishRoot()
	if err == nil {
		if args[1] == "pause" {
			pause(pipe)
		}
		err = syscall.Exec(args[1], args[1:], os.Environ())
	}
	_, _ = syscall.Write(pipe, []byte(err.Error())) // A write error cannot be reported anywhere.
	os.Exit(70)
}

// finishRoot mounts /proc and calls pivot_root.
//
// /proc shows the PID namespace of the process that mounts it, so it must be mounted from inside
// the container. The controller has set up all other mounts, and has written the node's boot ID
// beside the root.
func finishRoot() error {
	flags := uintptr(syscall.MS_NOSUID | syscall.MS_NODEV | syscall.MS_NOEXEC)
	if err := syscall.Mount("proc", "proc", "proc", flags, ""); err != nil {
		return fmt.Errorf("mount /proc: %w", err)
	}
	const bootID = "proc/sys/kernel/random/boot_id"
	if err := syscall.Mount("../boot_id", bootID, "", syscall.MS_BIND, ""); err != nil {
		return fmt.Errorf("mount /%s: %w", bootID, err)
	}
	if err := syscall.PivotRoot(".", "."); err != nil {
		return fmt.Errorf("pivot_root: %w", err)
	}
	if err := syscall.Unmount(".", syscall.MNT_DETACH); err != nil {
		return fmt.Errorf("umount of the old root: %w", err)
	}
	return os.Chdir("/")
}

// pause reaps orphaned processes until it receives SIGKILL.
func pause(pipe int) {
	signal.Ignore(syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP, syscall.SIGQUIT)
	signals := make(chan os.Signal, 16)
	signal.Notify(signals, syscall.SIGCHLD)
	_ = syscall.Close(pipe) // Linux closes the descriptor even on error.
	for {
		for {
			pid, err := syscall.Wait4(-1, nil, syscall.WNOHANG, nil)
			if err != syscall.EINTR && (err != nil || pid <= 0) {
				break
			}
		}
		<-signals
	}
}
