package quorum

import (
	"context"
	"errors"
	"io/fs"
	"strings"
	"sync/atomic"
	"testing"

	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/files"
)

// clusterFile stands in for cluster.json. It is atomic, because go-redis repeats a failed dial in the background, after its test.
var clusterFile atomic.Pointer[config.Cluster]

func TestMain(m *testing.M) {
	config.Load = func() (*config.Cluster, error) {
		if c := clusterFile.Load(); c != nil {
			return c, nil
		}
		return nil, fs.ErrNotExist
	}
	m.Run()
}

func TestPortServesAgentsUntilItIsClosed(t *testing.T) {
	const host = "127.63.82.1" // The port is fixed, so the test has an address of its own.
	c := &config.Cluster{Host: host, User: "operator", Password: "secret", TLS: config.TLSNever, FailoverQuorum: "on", Limits: config.DefaultLimits}
	clusterFile.Store(c)
	defer clusterFile.Store(nil)

	port, err := Local.Listen(t.Context(), c, func(ctx context.Context, c *config.Cluster, action, payload string) ([]byte, error) {
		if verb(action) != verbVote {
			return new(Unit).handle(ctx, c, action, payload)
		} else if !strings.Contains(payload, `"Activation":"on"`) {
			return nil, errors.New(payload)
		}
		return []byte(`{"Vote":{"Host":"` + host + `"}}`), nil
	})
	if err != nil {
		t.Fatal(err)
	}
	defer files.CloseQuietly(port)

	if second, err := Local.Listen(t.Context(), c, nil); err == nil || second != nil {
		t.Errorf("a port in use gives %v, %v", second, err)
	}
	if _, err := call(t.Context(), c, host, verbVote, request{}); err != nil {
		t.Errorf("a vote fails: %v", err)
	}
	if _, err := call(t.Context(), c, host, "OTHER", request{}); err == nil || !strings.Contains(err.Error(), `ERR no such request: "OTHER"`) {
		t.Errorf("an unknown request gives %v", err)
	}
	files.CloseQuietly(port)
	if _, err := call(t.Context(), c, host, verbJoin, request{}); !node.IsConnRefused(err) {
		t.Errorf("a closed port gives %v", err)
	}
}
