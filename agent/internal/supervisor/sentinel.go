package supervisor

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/juju/notify"
	"pod-agent/internal/monitoring/clientlog"
	"pod-agent/internal/pod/hosts"
	"pod-agent/internal/pod/status"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/poll"
)

// RunSentinel runs Sentinel until it exits, or until ctx is done and the local Redis has exited.
func RunSentinel(ctx context.Context, c *config.Cluster) error {
	stopped := ctx.Done()
	ctx = context.WithoutCancel(ctx)
	syscall.Umask(0o077)
	// Sentinel resolves its peers at startup, and each unknown name may block it for seconds.
	poll.Until(3*time.Second, poll.Short, func() bool { return hasHostsEntries(c) })
	conf, err := writeSentinelConf(ctx, c)
	if err != nil {
		return fmt.Errorf("configure Sentinel: %w", err)
	}
	// Notify the charm only of restarts. The first start in a pod happens during a hook, which checks the result itself.
	var notifiesCharm bool
	if !status.OfSentinel.Update(func(s *status.Sentinel) { notifiesCharm, s.Serves = s.Serves != "", c.Sentinel.Text }) {
		return errors.New("the certificate of Sentinel cannot be recorded")
	}
	sentinel, err := launch(c, startFailoverTimer(ctx, c), conf, slices.Concat([]string{"--sentinel"}, hostnameOption(c), sentinelOptions(c))...)
	if err != nil {
		reportFailedStart(err.Error())
		return err
	}
	starting := time.AfterFunc(sentinelStartTime, func() {
		status.OfSentinel.Update(func(s *status.Sentinel) { s.HasFailed, s.Ended = false, "" })
	})
	timer := SentinelTimer{disconnected: make(poll.Signal, 1)}
	go admit(ctx, c, "Sentinel", waitingSentinel, timer.disconnected, sentinel.exited)
	go func() {
		for sentinel.isRunning() {
			time.Sleep(poll.Aligned(timer.Adjust(ctx, c.Reload())))
		}
	}()
	go limitClients(ctx, sentinel, func(c *config.Cluster) node.Server { return node.LocalSentinel(c).Server })
	go clientlog.Copy(ctx, node.LocalSentinel(c).Server, sentinel.exited, &clientlog.ACLLogReader{})
	if notifiesCharm {
		// A restart resets the SENTINEL DEBUG settings, and the charm sets them again.
		notify.Charm(notify.Soon)
	}
	select {
	case <-sentinel.exited:
		if starting.Stop() && sentinel.hasFailed() {
			reportFailedStart(strings.TrimSuffix(sentinel.exitStatus()+": "+sentinel.lastLogLine(), ": "))
		}
		// Pebble restarts the service.
		return errlog.Join(fmt.Errorf("Sentinel exited: %s", sentinel.exitStatus()), dropRefusedLine(sentinel.lines()))
	case err := <-watchMonitoring(ctx, c, sentinel):
		sentinel.stop()
		return err
	case <-stopped:
	}
	// The local Redis may keep running for a while after the stop signal. Keep Sentinel running during that time, so that it
	// still answers clients and tracks replica priorities.
	for node.LocalRedis(c).DelaysExit(ctx) {
		time.Sleep(poll.Short)
	}
	sentinel.stop()
	return nil
}

// An exit within this time counts as a failed start.
const sentinelStartTime = 10 * time.Second

// reportFailedStart records a failed start. The charm is told the cause only when Sentinel fails again.
func reportFailedStart(cause string) {
	status.OfSentinel.Update(func(s *status.Sentinel) {
		if s.HasFailed {
			s.Ended = cause
		}
		s.HasFailed = true
	})
}

// hasHostsEntries reports whether every peer has a line in /etc/hosts. IP addresses need none.
func hasHostsEntries(c *config.Cluster) bool {
	return !slices.ContainsFunc(c.Others(c.Host), func(host string) bool {
		_, isKnown := hosts.Address(host)
		return !isKnown
	})
}

// hostnameOption returns the arguments of --sentinel that make it verify only a certificate's chain, as replication does. From
// Redis 8.12 it would also require the pod's name, which a certificate from the file resources need not have.
//
// Other servers refuse to start with the option, so a trial run asks the server. Without a configuration file, Sentinel exits once
// it has parsed its arguments, and quotes one that it refuses.
func hostnameOption(c *config.Cluster) []string {
	const name = "tls-verify-hostnames"
	if c.Sentinel.Cert == "" {
		return nil
	}
	output, _ := exec.Command(c.Server, "--sentinel", name, "no").CombinedOutput() // It always fails.
	if strings.Contains(string(output), name) {
		return nil
	}
	return []string{name, "no"}
}

func sentinelOptions(c *config.Cluster) []string {
	port := strconv.Itoa(c.SentinelPort)
	if served := c.Sentinel; served.Cert != "" {
		authClients := yesOrNo[served.RequiresClientCert]
		options := []string{
			"--port", "0", "--tls-port", port, "--tls-replication", "yes", "--tls-auth-clients", authClients,
			"--tls-cert-file", served.Cert, "--tls-key-file", served.Key, "--tls-ca-cert-file", served.CAFile,
		}
		if served.ClientCert != "" {
			options = append(options, "--tls-client-cert-file", served.ClientCert, "--tls-client-key-file", served.ClientCert)
		}
		return options
	}
	if c.TLS == config.TLSNever {
		return nil
	}
	return []string{"--port", port, "--tls-port", "0", "--tls-replication", "no"}
}
