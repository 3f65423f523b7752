// Package unitagent observes Juju's unit agent in this pod, at the port where it answers the kubelet's probes.
package unitagent

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"syscall"
	"time"

	"pod-agent/internal/util/files"
)

const (
	address = "localhost:65301"
	timeout = time.Second
)

// HasExited returns whether the port is certain to be closed.
func HasExited() bool {
	connection, err := net.DialTimeout("tcp", address, timeout)
	if err == nil {
		files.Release(connection)
	}
	return errors.Is(err, syscall.ECONNREFUSED)
}

// RunsHooks returns whether its uniter runs, which is the worker that runs hooks and actions. The agent and its container outlive
// that worker, so Kubernetes does not show its end.
func RunsHooks(ctx context.Context) (bool, error) { return runsHooks(ctx, "http://"+address) }

func runsHooks(ctx context.Context, server string) (bool, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, server+"/liveness?detailed=true", nil)
	if err != nil {
		return false, err
	}
	// No proxy of the environment, and no idle connection.
	client := http.Client{Timeout: timeout, Transport: &http.Transport{DisableKeepAlives: true}}
	response, err := client.Do(request)
	if err != nil {
		return false, err
	}
	defer files.Release(response.Body)
	body, err := io.ReadAll(io.LimitReader(response.Body, 4096))
	if err != nil {
		return false, err
	}
	if !strings.Contains(string(body), "probe liveness") {
		return false, fmt.Errorf("unexpected reply to the liveness probe: %s", response.Status)
	}
	// One line follows for each worker that takes part in the probe.
	return strings.Contains(string(body), " uniter"), nil
}
