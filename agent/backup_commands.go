package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"

	"pod-agent/internal/backups/archiver"
	"pod-agent/internal/backups/backup"
	"pod-agent/internal/config"
	"pod-agent/internal/util/files"
)

// exchangeHelp describes the protocol of the commands that transfer data. The charm's side is src/workload/backup_agent.py.
const exchangeHelp = `
Data goes through PORT of this pod, or else through stdin and stdout. A request is a line of JSON before the data.
On success, stderr has the result as JSON.`

// exchange runs a command that transfers data to or from the charm, and prints the command's result to stderr. The data goes
// through a local TCP port if one is given. The fallback is stdin and stdout, which are ten times slower under Pebble exec.
func exchange[Result any](port []string, run func(from *bufio.Reader, to io.WriteCloser) (Result, error)) error {
	var from io.Reader = os.Stdin
	var to io.WriteCloser = os.Stdout
	if len(port) > 0 {
		connection, err := net.Dial("tcp", net.JoinHostPort("127.0.0.1", port[0]))
		if err != nil {
			return err
		}
		defer files.CloseQuietly(connection)
		from, to = connection, connection
	}
	result, err := run(bufio.NewReader(from), to)
	if err != nil {
		return err
	}
	return json.NewEncoder(os.Stderr).Encode(result)
}

// withRequest is like exchange, but first reads a JSON request from the input.
func withRequest[Request, Result any](port []string, run func(request Request, from *bufio.Reader, to io.Writer) (Result, error)) error {
	return exchange(port, func(from *bufio.Reader, to io.WriteCloser) (result Result, err error) {
		var request Request
		line, err := from.ReadBytes('\n')
		if err == nil {
			err = json.Unmarshal(line, &request)
		}
		if err != nil {
			return result, fmt.Errorf("read the request: %w", err)
		}
		return run(request, from, to)
	})
}

type noResult struct{}

func dump(ctx context.Context, c *config.Cluster, port []string) error {
	return exchange(port, func(_ *bufio.Reader, to io.WriteCloser) (backup.Summary, error) { return backup.Dump(ctx, c, to) })
}

func record(ctx context.Context, c *config.Cluster, port []string) error {
	return withRequest(port, func(request archiver.Request, _ *bufio.Reader, to io.Writer) (noResult, error) {
		keys, err := backup.Keys()
		if err == nil {
			err = archiver.Run(ctx, c, request, keys, to)
		}
		return noResult{}, err
	})
}

func restore(ctx context.Context, c *config.Cluster, port []string) error {
	return withRequest(port, func(request backup.RestoreRequest, from *bufio.Reader, to io.Writer) (backup.RestoreResult, error) {
		return backup.Restore(ctx, c, request, from, to)
	})
}

func canRestore(ctx context.Context, c *config.Cluster, port []string) error {
	return withRequest(port, func(request backup.RestoreRequest, from *bufio.Reader, _ io.Writer) (noResult, error) {
		return noResult{}, backup.CanRestore(ctx, c, request, from)
	})
}

func measure(ctx context.Context, c *config.Cluster, _ []string) error {
	return json.NewEncoder(os.Stdout).Encode(backup.Measure(ctx, c))
}
