// The pod agent does the work in each pod that cannot wait for a charm hook: it starts Redis in the right role, hands the primary
// over, keeps the peers in /etc/hosts, and wakes the charm.
package main

import (
	"fmt"
	"os"
	"strings"

	"github.com/redis/go-redis/v9/logging"
)

type command struct {
	name      string
	arguments string // brackets mark optional arguments
	manual    string
	run       func(words []string) error
}

var commands = []command{
	{"run-redis", "", `Starts Redis in the role that a majority of Sentinels gives it, and supervises it. Until there is
a role, it waits and logs the reason. On SIGTERM it first waits until the other units have the data, and hands the
primary over to one of them.`, withCluster(runRedis)},
	{"run-sentinel", "", `Starts Sentinel with the charm's settings and Sentinel's saved state. On SIGTERM it keeps
Sentinel running until the Redis of this pod has exited.`, withCluster(runSentinel)},
	{"hand-over", "SOURCE [TARGET]", `Replaces the primary on host SOURCE with a replica (TARGET, if given),
without losing a write.`, withCluster(handOver)},
	{"allow-promotion", "HOST", `Makes the Redis on HOST eligible for promotion although it has not been in sync.
This is a last resort.`, withCluster(allowPromotion)},
	{"dump", "[PORT]", `Writes all data as an RDB file to stdout, or to PORT of this pod, and checks the file. The source
is a replica if there is one. The first key in BACKUP_KEYS, if any, encrypts the file. Prints a JSON summary to
stderr at the end.`, withCluster(dump)},
	{"measure", "", `Prints as JSON the bytes of memory that the data use, and the percent done of a "dump".`, withCluster(measure)},
	{"restore", "BYTES DIGEST [PORT]", `Reads an RDB file of BYTES bytes from stdin, or from PORT of this pod, and
replaces all data of the primary with it. DIGEST is the file's SHA-256, or "-" if unknown. The file may be encrypted
with any key in BACKUP_KEYS, and compressed with gzip.`, withCluster(restore)},
	{"can-restore", "[PORT]", `Reads the first megabyte of a backup from stdin, or from PORT of this pod, and fails if
that part shows that "restore" would reject the backup.`, withCluster(canRestore)},
	{"is-ready", "", `Exits with 0 if the Redis of this pod has the data.`, withCluster(isReady)},
	{"keep-names", "", `Keeps a line for each peer in /etc/hosts, in sync with the cluster DNS.`, withCluster(keepNames)},
	{"keep-service", "", `Keeps the label role=primary on the pod of the primary, and the application's Service selecting
it. Creates APP-primary and APP-replicas if permitted.`, withCluster(keepService)},
	{"serve-metrics", "", `Serves the metrics of Redis at /metrics and those of Sentinel at /scrape.`, withCluster(serveMetrics)},
	{"wake-charm", "", `Sends the charm a Pebble notice when another command requests one. Runs as root, because
some Juju versions read only root's notices.`, wakeCharm},
	{"wake-later", "WHEN [UNITS]", `Asks "wake-charm" for a delayed notice. WHEN is "later" (after a pause),
"again" (after a pause as long as the last hook took) or "here" (once this pod is in sync and its Sentinel
counts UNITS units).`, func(words []string) error {
		return requestNotice(strings.Join(words, " "))
	}},
	{"inspect", "", `Prints as JSON the server, user and memory limit of this container, and what its image lacks.`, inspect},
	{"check-volume", "", `Prints the first Redis or Sentinel file on the volume that this user cannot read and write.`, checkVolume},
	{"own-volume", "USER", `Makes USER the owner of the Redis and Sentinel files on the volume.`, ownVolume},
	{"read", "FILE", `Prints FILE. The charm runs "read" and "write" as the Redis user, because following that
user's symlinks as root is unsafe.`, readFile},
	{"write", "FILE", `Replaces FILE atomically with stdin.`, writeFile},
}

func main() {
	// Callers handle and log connection failures, so the log of go-redis is off.
	logging.Disable()
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(words []string) error {
	// Sentinel calls its scripts with fixed arguments, without a command name.
	if len(words) == 2 && strings.ContainsAny(words[0][:min(1, len(words[0]))], "+-") {
		return withCluster(onEvent)(words)
	} else if len(words) == 7 {
		return withCluster(onSwitch)(words)
	}
	for _, each := range commands {
		if len(words) == 0 || each.name != words[0] {
			continue
		}
		arguments := words[1:]
		needed := len(strings.Fields(each.arguments)) - strings.Count(each.arguments, "[")
		if len(arguments) == 1 && arguments[0] == "--help" {
			fmt.Printf("%s %s\n\n%s\n", each.name, each.arguments, each.manual)
			return nil
		} else if len(arguments) < needed {
			return fmt.Errorf("%s needs %s", each.name, each.arguments)
		}
		return each.run(arguments)
	}
	fmt.Println("Commands; each has a --help:")
	for _, each := range commands {
		fmt.Println(" ", each.name, each.arguments)
	}
	if len(words) == 1 && words[0] == "--help" {
		return nil
	}
	return fmt.Errorf("no such command: %s", strings.Join(words, " "))
}

// withCluster wraps a command so that it loads cluster.json first.
func withCluster(run func(c *Cluster, words []string) error) func(words []string) error {
	return func(words []string) error {
		cluster, err := loadCluster()
		if err != nil {
			return err
		}
		return run(cluster, words)
	}
}
