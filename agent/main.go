// The pod agent does the work in each pod that cannot wait for a charm hook: it starts Redis in the right role, hands the primary
// over, keeps the peers in /etc/hosts, and wakes the charm.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"
	"strings"
	"syscall"

	"github.com/redis/go-redis/v9/logging"

	"pod-agent/internal/config"
	"pod-agent/internal/pod/image"
	"pod-agent/internal/supervisor"
	"pod-agent/internal/util/errlog"
)

func main() {
	setUpLogging()
	if err := image.ForbidNewPrivileges(); err != nil {
		errlog.Exit(err)
	}
	if err := run(context.Background(), os.Args[1:]); err != nil {
		errlog.Exit(err)
	}
}

// setUpLogging makes slog write lines of the form "LEVEL topic: message name=value" to stdout. Pebble and Juju add the time.
func setUpLogging() {
	log.SetOutput(os.Stdout)
	log.SetFlags(0)
	// A closed stdout must not kill the process, especially while writes are paused.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	// Disable go-redis logging: callers handle and log connection failures.
	logging.Disable()
}

func run(ctx context.Context, args []string) error {
	// Sentinel runs this binary as a script, without a subcommand. A notification-script call starts with an event such as
	// "+sdown". A client-reconfig-script call starts with an arbitrary master name, followed by "leader" or "observer".
	if len(args) == 2 && strings.ContainsAny(args[0][:min(1, len(args[0]))], "+-") {
		return withCluster(supervisor.OnEvent)(ctx, args)
	} else if len(args) == 7 && (args[1] == "leader" || args[1] == "observer") {
		return withCluster(supervisor.OnSwitch)(ctx, args)
	}
	for _, each := range commands {
		if len(args) == 0 || each.name != args[0] {
			continue
		}
		arguments := args[1:]
		needed := len(strings.Fields(each.arguments)) - strings.Count(each.arguments, "[")
		if len(arguments) == 1 && arguments[0] == "--help" {
			fmt.Printf("%s %s\n\n%s\n", each.name, each.arguments, each.help)
			return nil
		} else if len(arguments) < needed {
			return fmt.Errorf("%s needs %s", each.name, each.arguments)
		}
		return each.run(ctx, arguments)
	}
	fmt.Println("Commands; each has a --help:")
	for _, each := range commands {
		fmt.Println(" ", each.name, each.arguments)
	}
	if len(args) == 1 && args[0] == "--help" {
		return nil
	}
	return fmt.Errorf("no such command: %s", strings.Join(args, " "))
}

// withCluster wraps a command so that it loads cluster.json first.
func withCluster(run func(ctx context.Context, c *config.Cluster, arguments []string) error) runner {
	return func(ctx context.Context, arguments []string) error {
		cluster, err := config.Load()
		if err != nil {
			return err
		}
		return run(ctx, cluster, arguments)
	}
}

// withSmallRuntime wraps a command that mostly waits, and limits it to one CPU. By default, Go lets even a tiny
// heap grow to 4 MiB, keeps an allocation cache for each CPU of the node, and wakes a second thread for each timer.
func withSmallRuntime(run runner) runner {
	return func(ctx context.Context, arguments []string) error {
		runtime.GOMAXPROCS(1)
		image.RaiseTimerSlack()
		debug.SetGCPercent(50)
		return run(ctx, arguments)
	}
}

// untilStopped wraps a command that shuts down gracefully: a stop signal cancels its context instead of killing the process.
func untilStopped(run runner) runner {
	return func(ctx context.Context, arguments []string) error {
		ctx, stop := signal.NotifyContext(ctx, syscall.SIGTERM, syscall.SIGINT)
		defer stop()
		return run(ctx, arguments)
	}
}

// asService combines untilStopped and withCluster.
func asService(run func(ctx context.Context, c *config.Cluster) error) runner {
	return untilStopped(withCluster(func(ctx context.Context, c *config.Cluster, _ []string) error { return run(ctx, c) }))
}
