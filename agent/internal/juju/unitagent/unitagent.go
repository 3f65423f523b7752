// Package unitagent checks Juju's unit agent in this pod through its health probe port.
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

// HasExited reports whether the unit agent's probe port refuses connections.
func HasExited() bool {
	connection, err := net.DialTimeout("tcp", address, timeout)
	if err == nil {
		files.CloseQuietly(connection)
	}
	return errors.Is(err, syscall.ECONNREFUSED)
}

// RunsHooks reports whether the uniter, the Juju worker that runs hooks and actions, is running. The pod's status does not show
// this, because the unit agent process keeps running after its uniter has stopped.
func RunsHooks(ctx context.Context) (bool, error) { return runsHooks(ctx, "http://"+address) }

func runsHooks(ctx context.Context, server string) (bool, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, server+"/liveness?detailed=true", nil)
	if err != nil {
		return false, err
	}
	// Ignore proxy variables and keep no idle connection.
	client := http.Client{Timeout: timeout, Transport: &http.Transport{DisableKeepAlives: true}}
	response, err := client.Do(request)
	if err != nil {
		return false, err
	}
	defer files.CloseQuietly(response.Body)
	body, err := io.ReadAll(io.LimitReader(response.Body, 4096))
	if err != nil {
		return false, err
	}
	if !strings.Contains(string(body), "probe liveness") {
		return false, fmt.Errorf("unexpected reply to the liveness probe: %s", response.Status)
	}
	// The reply has one line for each probed worker.
	return strings.Contains(string(body), " uniter"), nil
}
