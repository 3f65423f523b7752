// The pod agent does in each pod what cannot wait for a hook of the charm: it starts Redis in the
// right role, hands the primary over, keeps the names of the peers, and wakes the charm.
package main

import (
	"fmt"
	"os"
	"strings"

	"github.com/redis/go-redis/v9/logging"
)

type command struct {
	name      string
	arguments string // one in brackets may be left out
	manual    string
	run       func(words []string) error
}

var commands = []command{
	{"run-redis", "", `Starts Redis in the role that most Sentinels give it, and stays beside it. Until then it waits, and logs
what for. When it is told to end, it first waits until the other units have the data, and hands the
primary over to one of them.`, withCluster(runRedis)},
	{"run-sentinel", "", `Starts Sentinel with the settings of the charm and with what Sentinel knew before. When it is told
to end, it keeps Sentinel until the Redis of the pod has ended.`, withCluster(runSentinel)},
	{"hand-over", "SOURCE [TARGET]", `Makes another node primary in place of the one on host SOURCE, without losing a write.`, withCluster(handOver)},
	{"allow-promotion", "HOST", `Lets Sentinel promote the Redis of a host that has not been in sync: the last resort.`, withCluster(allowPromotion)},
	{"follow-primary", "HOST [leader]", `Labels the pod of a host as primary, and any other that was so, or this one, as replica. For the leader it also has the
Service of the application select the primary, and creates APP-primary and APP-replicas where it may. Prints the outcome in JSON.`, withCluster(followPrimary)},
	{"dump", "[PORT]", `Prints all data as an RDB file, from a replica if there is one, and checks it. At the end it prints on the
standard error what is in there, in JSON. With a port of this pod, the file goes there. It is encrypted by the first of
BACKUP_KEYS, if there is one.`, withCluster(dump)},
	{"measure", "", `Prints in JSON how many bytes of memory the data take, and how many per cent a "dump" has copied.`, withCluster(measure)},
	{"restore", "BYTES DIGEST [PORT]", `Reads an RDB file of so many bytes from the standard input, or from a port of this pod, and has the primary serve it in
place of all data. DIGEST is its SHA-256, or "-". It may be encrypted by one of BACKUP_KEYS.`, withCluster(restore)},
	{"can-restore", "[PORT]", `Reads the first megabyte of a backup in the same way, and fails if "restore" would refuse it by that.`, withCluster(canRestore)},
	{"is-ready", "", `Ends with 0 if the Redis of this pod has the data.`, withCluster(isReady)},
	{"keep-names", "", `Keeps a line in /etc/hosts for each peer, as the DNS of the cluster has it.`, withCluster(keepNames)},
	{"serve-metrics", "", `Serves the metrics of Redis at /metrics and those of Sentinel at /scrape.`, withCluster(serveMetrics)},
	{"wake-charm", "", `Sends the charm a notice when another command asks for one, and has the primary Service follow the
primary. Runs as root: some versions of Juju read no other notices.`, wakeCharm},
	{"wake-later", "WHEN [UNITS]", `Has "wake-charm" send a notice: "later", after a pause; "again", after a pause as long as the last
hook took; "here", once this pod is in sync and knows so many units.`, func(words []string) error {
		return requestNotice(strings.Join(words, " "))
	}},
	{"inspect", "", `Prints what the image of this container offers, in JSON.`, inspect},
	{"check-volume", "", `Prints the first file of Redis or Sentinel on the volume that this user cannot use.`, checkVolume},
	{"own-volume", "USER", `Gives the files of Redis and Sentinel on the volume to a user.`, ownVolume},
	{"read", "FILE", `Prints a file. The charm reads and writes by this as the user of Redis: root would follow links.`, readFile},
	{"write", "FILE", `Replaces a file by the standard input.`, writeFile},
}

func main() {
	// Whoever asks a node says what its silence means.
	logging.Disable()
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(words []string) error {
	// Sentinel runs its scripts with arguments of its own, so no name of a command comes first.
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

// withCluster returns a command that begins with what the charm has written of the application.
func withCluster(run func(c *Cluster, words []string) error) func(words []string) error {
	return func(words []string) error {
		cluster, err := loadCluster()
		if err != nil {
			return err
		}
		return run(cluster, words)
	}
}
