package rdb

import (
	"strings"
	"testing"
)

const prefix = "7:S 20 Jul 2026 12:30:00.000 # "

func TestMessagesEndWhereClientDataBegins(t *testing.T) {
	const critical = "== CRITICAL == This replica is sending an error to its master: "
	for message, want := range map[string]string{
		"Latest backlog is: '\"*3\\r\\nsecret\"'":                                        "Latest backlog is (redacted)",
		"RDB has duplicated key 'secret' in DB 0":                                        "RDB has duplicated key (redacted)",
		"rdbLoadObject skipping empty key: secret":                                       "rdbLoadObject skipping empty key (redacted)",
		"Can't store key 'secret' (db 0) in RDB version 11":                              "Can't store key (redacted)",
		"Read performed by module 'a' for key named: 'secret'.":                          "Read performed by module 'a' for key named (redacted)",
		"offset 9 -> Duplicated consumer group name secret":                              "offset 9 -> Duplicated consumer group name (redacted)",
		"Bad protocol from MASTER (we received 'secret'), are you sure":                  "Bad protocol from MASTER (we received (redacted)",
		"Protocol error (x) from client: id=4. Query buffer: secret":                     "Protocol error (x) from client: id=4. Query buffer (redacted)",
		"id=4. Query buffer during protocol error: 'secret'":                             "id=4. Query buffer during protocol error (redacted)",
		`max query buffer length: id=4 (qbuf initial bytes: "secret")`:                   "max query buffer length: id=4 (qbuf initial bytes (redacted)",
		critical + "'-NOGROUP No such key 'secret'' after processing the command 'xack'": critical + "'-NOGROUP No such key (redacted)' after processing the command 'xack'",
		"Failed to load private key: /tls/key: no file":                                  "Failed to load private key: /tls/key: no file",
	} {
		if got := LogText(prefix + message); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	line := prefix + critical + "'-NOGROUP No such key 'secret' or consumer group 'secret'' after processing the command 'xclaim'"
	if got := FailedCommand(line); got != "xclaim: NOGROUP No such key (redacted)" {
		t.Errorf("got %q", got)
	}
}

func TestLogFilterPassesOnlyLinesWithoutClientData(t *testing.T) {
	lines := []struct {
		text   string
		passes bool
	}{
		{"*** FATAL CONFIG FILE ERROR ***", true},
		{prefix + "ziplist with dup elements dump (hexdump of 6 bytes):", true},
		{"736563726574", false},
		{"=== REDIS BUG REPORT START: Cut & paste starting from here ===", true},
		{prefix + `client->argv[1] = "secret" (refcount: 1)`, false},
		{prefix + "==> db.c:100 'de != NULL' is not true", true},
		{"redis-server *:6379(call+0xdb)[0x557dc63576fb]", true},
		{`argv[2]: '"` + strings.Repeat("secret", maxLineBytes) + `"'`, false},
		{prefix + "(00007ffc) -> 736563726574", false},
		{prefix + "Background saving terminated by signal 9", true},
		{"7:signal-handler (1784550600) Received SIGTERM scheduling shutdown...", true},
		{"=== VALKEY BUG REPORT START: Cut & paste starting from here ===", true},
		{prefix + "Guru Meditation: Unknown type #db.c:1", true},
		{"=== VALKEY BUG REPORT END. Make sure to include from START to END. ===", true},
		{"       Please report the crash by opening an issue on github:", false},
	}
	var output, want string
	for _, line := range lines {
		output += line.text + "\n"
		if line.passes {
			want += line.text + "\n"
		}
	}
	for _, size := range []int{1, 100, len(output)} {
		var filter LogFilter
		var got string
		for rest := output; rest != ""; rest = rest[min(size, len(rest)):] {
			got += filter.Pass([]byte(rest[:min(size, len(rest))]))
		}
		if got != want || filter.LastMessage != "Guru Meditation: Unknown type #db.c:1" {
			t.Errorf("pieces of %d bytes: got %q, ending with %q", size, got, filter.LastMessage)
		}
	}
}

func TestLogFilterPassesOutputOfSentinelScripts(t *testing.T) {
	filter, output := LogFilter{HasScripts: true}, prefix+"+sdown\nINFO failover: the primary has changed\n"
	if got := filter.Pass([]byte(output)); got != output {
		t.Errorf("got %q", got)
	}
}
