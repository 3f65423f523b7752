package quorum

import (
	"net"
	"testing"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/files"
)

func TestUnitWithUnsavedElectionStateCannotVoteAfterRedisExits(t *testing.T) {
	members := []string{"a", "b", "c"}
	for _, wasRemoved := range []bool{false, true} {
		u := &Unit{host: "a", record: Record{Joined: Generation{1, "a", members}}, isUnstored: wasRemoved}
		u.NoteExit(false)
		if _, err := u.record.Promise(Generation{2, "b", members}); (err != nil) != wasRemoved {
			t.Errorf("removed: %v; the promise returned %v", wasRemoved, err)
		}
	}
}

func TestObserveConnectsAsSoonAsRedisListens(t *testing.T) {
	// Find a free port on an otherwise unused loopback address.
	const host = "127.255.0.1"
	port, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.ParseIP(host)})
	if err != nil {
		t.Fatal(err)
	}
	address := port.Addr().(*net.TCPAddr)
	files.CloseQuietly(port)
	c := &config.Cluster{Local: host, RedisPort: address.Port, TLS: config.TLSOff, Limits: config.Limits{ReplyTimeout: time.Minute}}
	u := &Unit{redis: process{id: "starting"}}
	for range 3 {
		if err := u.observe(t.Context(), c); !node.IsConnRefused(err) {
			t.Fatalf("before it listens: %v", err)
		}
	}

	if port, err = net.ListenTCP("tcp", address); err != nil {
		t.Fatal(err)
	}
	defer files.CloseQuietly(port)
	go func() {
		for connection, err := port.Accept(); err == nil; connection, err = port.Accept() {
			files.CloseQuietly(connection)
		}
	}()
	if err := u.observe(t.Context(), c); node.IsConnRefused(err) {
		t.Errorf("once it listens: %v", err)
	}
}
