package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/handover"
	"pod-agent/internal/failover/promotion"
	"pod-agent/internal/failover/quorum"
	"pod-agent/internal/failover/standby"
	"pod-agent/internal/juju/notify"
	"pod-agent/internal/k8s/hostsync"
	"pod-agent/internal/k8s/maintenance"
	"pod-agent/internal/k8s/refresh"
	"pod-agent/internal/k8s/service"
	"pod-agent/internal/monitoring/metrics"
	"pod-agent/internal/pod/image"
	"pod-agent/internal/pod/status"
	"pod-agent/internal/pod/volume"
	"pod-agent/internal/redis/preflight"
	"pod-agent/internal/supervisor"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
)

type command struct {
	name      string
	arguments string // brackets mark optional arguments
	help      string
	run       runner
}

// runner executes a command. The caller has checked that the required arguments are present.
type runner func(ctx context.Context, arguments []string) error

var commands = []command{
	{"run-redis", "", `Starts Redis in the role that a majority of Sentinels gives it, and supervises it. Until there is
a role, it waits and logs the reason. On SIGTERM it first waits until the other units have the data, and hands the
primary over to one of them. Answers the readiness check.`, withSmallRuntime(untilStopped(runRedis))},
	{"run-sentinel", "", `Starts Sentinel with the charm's settings and Sentinel's saved state. On SIGTERM it keeps
Sentinel running until the Redis of this pod has exited.`, withSmallRuntime(asService(supervisor.RunSentinel))},
	{"hand-over", "SOURCE [TARGET...]", `Replaces the primary on host SOURCE with the best replica (of the TARGETs, if given),
without losing a write. Prints its steps to stdout. If it fails, or its outcome is not known yet,
it says why on stderr.`, withCluster(handOver)},
	{"allow-promotion", "REQUEST", `Ranks the units that the JSON object REQUEST permits, logs the reasons, and makes the best
one eligible although it has not been in sync. This is a last resort.`, withCluster(allowPromotion)},
	{"prepare-failover", "REQUEST", `Ranks like "allow-promotion", but makes no unit eligible. Prints as JSON in the last line
which Sentinel would promote the best one.`, withCluster(prepareFailover)},
	{"show-quorum", "PRIMARY", `Prints as JSON whether the primary on host PRIMARY waits for evidence, and for which units.
Needs the option failover-quorum.`, withCluster(showQuorum)},
	{"force-failover", "PRIMARY HOST [confirm]", `Prints as JSON which units may have confirmed writes that HOST lacks. With
"confirm", it promotes HOST anyway, and waits up to a minute for that. PRIMARY is the host of the waiting primary; the two
may be the same.`, withCluster(forceFailover)},
	{"force-promotion", "REQUEST [confirm]", `Like "force-failover", in place of a primary that is down and that Sentinel does not
replace. Chooses the best unit that REQUEST permits, as "allow-promotion" does.`, withCluster(forcePromotion)},
	{"promote", "[force]", `Makes a standby application accept writes: fences the source, waits for its last
write, verifies the fence, and starts a new term. With "force" it continues past any failure before the new term. Logs each
stage, and prints the result as JSON in the last line.`, withCluster(promoteStandby)},
	{"dump", "[PORT]", `Sends all data as an RDB file, and checks the file. The source is a replica if there is one. The
first key in BACKUP_KEYS, if any, encrypts the file. With BACKUP_RETRY set, the file waits on the volume if there is
room. ` + exchangeHelp, withCluster(dump)},
	{"record", "[PORT]", `Reads a request with the position of continuous backup, and sends the segments of the
replication stream from there on. The first key in BACKUP_KEYS, if any, encrypts them. ` + exchangeHelp, withCluster(record)},
	{"measure", "", `Prints as JSON the memory that the data uses, in bytes, and the progress of a "dump", in
percent.`, withCluster(measure)},
	{"restore", "[PORT]", `Reads a request, a backup and, for a point in time, segments, and replaces all data of the primary
with the result. The backup may be encrypted with any key in BACKUP_KEYS, and compressed with gzip.
` + exchangeHelp, withCluster(restore)},
	{"can-restore", "[PORT]", `Reads a request and the start of a backup, and fails if these show that "restore" would.
` + exchangeHelp, withCluster(canRestore)},
	{"keep-names", "", `Keeps a line for each peer in /etc/hosts, with its address from the Kubernetes API or the cluster
DNS.`, asService(hostsync.Run)},
	{"keep-service", "", `Keeps the label role=primary on the pod of the primary, and the application's Service selecting
it. Creates APP-primary and APP-replicas if permitted. Also reports shared nodes, and with trust keeps the
partition of the StatefulSet and applies the options memory and cpu.`, asService(runKubernetesControllers)},
	{"show-refresh", "", `Prints as JSON the state of a refresh. Needs trust.`, withCluster(showRefresh)},
	{"release-pod", "[resume]", `Lets Kubernetes replace the next pod of a refresh, whatever blocks it, and prints its name.
"resume" also ends the pause after the first unit. Needs trust.`, withCluster(releasePod)},
	{"serve-metrics", "", `Serves the metrics of Redis at /metrics and those of Sentinel at /scrape.`, withSmallRuntime(withCluster(serveMetrics))},
	{"wake-charm", "NAME [SENDER]", `Sends the charm a Pebble notice when another command requests one, or the charm does on the
socket NAME. While the service on the socket SENDER runs, it leaves the sending to that one.
It trusts its own user on the socket, so it must not run as the Redis user.`, wakeCharm},
	{"linger", "", `On SIGTERM, marks this container as stopping, and keeps its Pebble running until Juju's unit
agent has exited.`, untilStopped(linger)},
	{"inspect", "", `Prints as JSON the server, user, modules and memory limit of this container, and what its image lacks.`, inspect},
	{"restrict", "", `Keeps all users but root from reading the pod's Kubernetes token, and from replacing Pebble's socket.
Then replaces this container's copy of the agent with a link to the pod's, if that is safe.`, restrict},
	{"check-settings", "", `Reads module files and settings as JSON from stdin, tries them on a helper Redis, and prints
as JSON what it accepts and what it rejects.`, asPreflight(preflight.CheckSettings, printJSON)},
	{"list-commands", "", `Reads module files and settings as JSON from stdin, and prints as JSON the commands and
ACL categories of a helper Redis with them.`, asPreflight(preflight.ListCommands, printJSON)},
	{"check-modules-off", "", `Reads as JSON from stdin which module files are to be unloaded, and prints why the data of the
primary needs them, if it does.`, withCluster(checkModulesOff)},
	{"check-data", "", `Reads module files and settings as JSON from stdin, and prints why a helper Redis with them cannot
load the data on the volume, if it cannot. The Redis of this pod must not be running.`, asPreflight(preflight.CheckData, printLine)},
	{"check-volume", "", `Prints the first Redis or Sentinel file on the volume that this user cannot read and write.`, checkVolume},
	{"show-snapshot", "TIME", `Prints as JSON the replication position of dump.rdb, unless the file is older than the last write,
at the Unix time TIME in milliseconds.`, showSnapshot},
	{"own-volume", "USER", `Makes USER the owner of the Redis and Sentinel files on the volume.`, ownVolume},
	{"read", "FILE", `Prints FILE. The charm runs "read" and "write" as the Redis user, because following that
user's symlinks as root is unsafe.`, readFile},
	{"write", "FILE", `Replaces FILE atomically with stdin, and syncs it to disk.`, writeFile},
}

// printJSON prints the result of a command, unless it has failed.
func printJSON[Result any](result Result, err error) error {
	if err != nil {
		return err
	}
	return json.NewEncoder(os.Stdout).Encode(result)
}

func printLine(result string, err error) error {
	if err == nil {
		_, err = fmt.Println(result)
	}
	return err
}

func withJSON[Request any](from io.Reader, run func(Request) error) error {
	var request Request
	if err := json.NewDecoder(from).Decode(&request); err != nil {
		return fmt.Errorf("read the request: %w", err)
	}
	return run(request)
}

func runRedis(ctx context.Context, _ []string) error { return supervisor.RunRedis(ctx) }

func linger(ctx context.Context, _ []string) error { return notify.Linger(ctx) }

func handOver(ctx context.Context, c *config.Cluster, arguments []string) error {
	return handover.Execute(ctx, c, arguments[0], arguments[1:]...)
}

func allowPromotion(ctx context.Context, c *config.Cluster, arguments []string) error {
	return withJSON(strings.NewReader(arguments[0]), func(request promotion.Request) error { return promotion.Allow(ctx, c, request) })
}

func prepareFailover(ctx context.Context, c *config.Cluster, arguments []string) error {
	return withJSON(strings.NewReader(arguments[0]), func(request promotion.Request) error {
		sentinel, err := promotion.Prepare(ctx, c, request)
		return printJSON(map[string]string{"sentinel": sentinel}, err)
	})
}

func showQuorum(ctx context.Context, c *config.Cluster, arguments []string) error {
	return printJSON(quorum.Show(ctx, c, arguments[0]))
}

func forceFailover(ctx context.Context, c *config.Cluster, arguments []string) error {
	return printJSON(quorum.Force(ctx, c, arguments[0], arguments[1], slices.Contains(arguments[2:], "confirm")))
}

func forcePromotion(ctx context.Context, c *config.Cluster, arguments []string) error {
	return withJSON(strings.NewReader(arguments[0]), func(request promotion.Request) error {
		return printJSON(promotion.Force(ctx, c, request, slices.Contains(arguments[1:], "confirm")))
	})
}

func promoteStandby(ctx context.Context, c *config.Cluster, arguments []string) error {
	return printJSON(standby.Promote(ctx, c, slices.Contains(arguments, "force")))
}

// helpersStatus is the status that root writes in the container "sentinel".
type helpersStatus struct {
	Service     service.Report     `json:"service,omitzero"`
	Maintenance maintenance.Report `json:"maintenance,omitzero"`
}

func runKubernetesControllers(ctx context.Context, c *config.Cluster) error {
	const file status.File[helpersStatus] = config.HelpersStatus
	go maintenance.Run(ctx, c, func(found maintenance.Report) { file.Update(func(s *helpersStatus) { s.Maintenance = found }) })
	return service.Run(ctx, c, quorum.StandingOf, func(found service.Report) { file.Update(func(s *helpersStatus) { s.Service = found }) })
}

func showRefresh(ctx context.Context, c *config.Cluster, _ []string) error {
	return printJSON(maintenance.Show(ctx, c))
}

func releasePod(ctx context.Context, c *config.Cluster, arguments []string) error {
	return printLine(refresh.Release(ctx, c, slices.Contains(arguments, "resume")))
}

func serveMetrics(_ context.Context, c *config.Cluster, _ []string) error { return metrics.Serve(c) }

func wakeCharm(ctx context.Context, arguments []string) error {
	return notify.Serve(ctx, arguments[0], strings.Join(arguments[1:], ""))
}

func inspect(context.Context, []string) error { return printJSON(image.Inspect(), nil) }

func restrict(context.Context, []string) error {
	err := image.Restrict()
	errlog.Warn(image.ShareExecutable(config.Agent, config.SharedAgent, config.CharmUID), "this container keeps its own copy of the agent")
	return err
}

func checkModulesOff(ctx context.Context, c *config.Cluster, arguments []string) error {
	check := func(ctx context.Context, dir string, q preflight.ModulesRequest) (string, error) {
		return preflight.CheckModulesOff(ctx, c, dir, q)
	}
	return asPreflight(check, printLine)(ctx, arguments)
}

// asPreflight wraps a check, which gets the request on stdin and a temporary directory for its helper Redis.
func asPreflight[Request, Result any](check func(context.Context, string, Request) (Result, error), show func(Result, error) error) runner {
	return func(ctx context.Context, _ []string) error {
		dir, err := os.MkdirTemp("", "preflight")
		if err != nil {
			return fmt.Errorf("make a directory for a helper Redis: %w", err)
		}
		defer files.Discard(dir)
		return withJSON(os.Stdin, func(request Request) error { return show(check(ctx, dir, request)) })
	}
}

func checkVolume(context.Context, []string) error {
	if path, exists := volume.FirstInaccessible(); exists {
		fmt.Println(path)
	}
	return nil
}

func showSnapshot(_ context.Context, arguments []string) error {
	lastWriteMS, err := strconv.ParseInt(arguments[0], 10, 64)
	if err != nil {
		return err
	}
	return printJSON(volume.ShutdownPosition(config.Snapshot, time.UnixMilli(lastWriteMS)))
}

func ownVolume(_ context.Context, arguments []string) error { return volume.Chown(arguments[0]) }

func readFile(_ context.Context, arguments []string) error {
	text, err := os.ReadFile(arguments[0])
	if err != nil {
		return err
	}
	_, err = os.Stdout.Write(text)
	return err
}

func writeFile(_ context.Context, arguments []string) error {
	text, err := io.ReadAll(os.Stdin)
	if err != nil {
		return err
	}
	return files.WriteDurablyWithDir(arguments[0], string(text))
}
