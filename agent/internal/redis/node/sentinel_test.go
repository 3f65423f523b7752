package node

import (
	"bufio"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/util/files"
)

// serveFakeSentinel acts as a Sentinel that reports the given host as the primary, until the connection closes.
func serveFakeSentinel(connection net.Conn, primary string) {
	lines := bufio.NewReader(connection)
	line := func() string {
		text, _ := lines.ReadString('\n') // A closed connection gives an empty line, which ends the loop.
		return strings.ToUpper(strings.TrimSpace(text))
	}
	for {
		var count int
		if _, err := fmt.Sscanf(line(), "*%d", &count); err != nil {
			return
		}
		words := []string{}
		for range count {
			line()
			words = append(words, line())
		}
		reply := "+OK\r\n"
		switch strings.Join(words[:min(2, count)], " ") {
		case "SENTINEL GET-MASTER-ADDR-BY-NAME":
			reply = fmt.Sprintf("*2\r\n$%d\r\n%s\r\n$4\r\n6379\r\n", len(primary), primary)
		case "SENTINEL MASTER":
			reply = fmt.Sprintf("*2\r\n$2\r\nip\r\n$%d\r\n%s\r\n", len(primary), primary)
		case "SENTINEL REPLICAS":
			reply = "*0\r\n"
		case "HELLO 2":
			reply = "-ERR unknown command\r\n"
		}
		if _, err := fmt.Fprint(connection, reply); err != nil {
			return
		}
	}
}

func TestFindPrimarySkipsUnresponsiveSentinel(t *testing.T) {
	hosts := []string{"127.0.0.71", "127.0.0.72", "127.0.0.73"}
	port := 0
	for i, host := range hosts {
		server, err := net.Listen("tcp", fmt.Sprintf("%s:%d", host, port))
		if err != nil {
			t.Fatal(err)
		}
		defer files.CloseQuietly(server)
		port = server.Addr().(*net.TCPAddr).Port
		// The first server accepts connections but never replies.
		if i == 0 {
			continue
		}
		go func() {
			for {
				connection, err := server.Accept()
				if err != nil {
					return
				}
				go serveFakeSentinel(connection, hosts[2])
			}
		}()
	}
	cluster := &config.Cluster{Peers: hosts, SentinelPort: port, TLS: config.TLSNever, MasterName: "m", Limits: config.DefaultLimits}
	cluster.Limits.ReplyTimeout = 20 * time.Second
	started := time.Now()
	if named, err := FindPrimary(t.Context(), cluster); err != nil || named != hosts[2] {
		t.Errorf("FindPrimary = %q, %v", named, err)
	}
	// Change a copy, because the request to the unresponsive Sentinel still reads the original.
	shrinking := *cluster
	shrinking.Peers, shrinking.Leaving = hosts[:2], hosts[2:]
	if named, err := FindPrimary(t.Context(), &shrinking); err != nil || named != hosts[2] {
		t.Errorf("with a departing unit, FindPrimary = %q, %v", named, err)
	}
	if took := time.Since(started); took > 15*time.Second {
		t.Errorf("it took %v", took)
	}
}
