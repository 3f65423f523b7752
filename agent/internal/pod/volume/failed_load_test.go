package volume

import (
	"os"
	"testing"
)

const (
	readingBase = "Reading RDB base file on AOF loading..."
	baseLoaded  = "DB loaded from base file base: 0.001 seconds"
)

func loadAfter(messages ...string) *Load {
	var load Load
	for _, message := range messages {
		load.ReadLog(message)
	}
	return &load
}

func TestLoadIsUnfinishedOnlyBetweenItsFirstAndLastMessage(t *testing.T) {
	for _, each := range []struct {
		messages []string
		want     bool
	}{
		{[]string{"Server initialized", "Can't load module from x.so: server aborting"}, false},
		{[]string{readingBase}, true},
		{[]string{"Loading RDB produced by Valkey version 9.2.2"}, true},
		{[]string{baseLoaded, "Out Of Memory allocating 99999999999999 bytes!"}, true},
		{[]string{baseLoaded, "DB loaded from append only file: 0.1 seconds", "Can't open the append-only file"}, false},
		{[]string{"Loading RDB produced by version 7.0.15", "DB loaded from disk: 0.1 seconds"}, false},
		{[]string{"Ready to accept connections tcp", "Loading RDB produced by version 7.2.17"}, false},
		{[]string{readingBase, "The RDB file contains AUX module data I can't load: no matching module 'x'"}, false},
		{[]string{baseLoaded, "Fatal error: can't open the append log file x for reading: Permission denied"}, false},
	} {
		if got := loadAfter(each.messages...).IsUnfinished(); got != each.want {
			t.Errorf("%q: %v", each.messages, got)
		}
	}
}

func TestLoadStopsAtTheFirstFileThatIsNotLogged(t *testing.T) {
	t.Chdir(t.TempDir())
	const corrupt = multiCommand + "*1\r\n$99999999999999\r\n" + setCommand
	for path, text := range map[string]string{"base": "REDIS", "empty": "", "last": setCommand + corrupt} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for message, want := range map[string]string{readingBase: "base", baseLoaded: "last"} {
		if got := loadAfter(message).currentFile([]string{"base", "empty", "last"}); got != want {
			t.Errorf("after %q: %q", message, got)
		}
	}
	if got := bytesAfterCommands("last"); got != int64(len(corrupt)) {
		t.Errorf("%d bytes are damaged, want %d", got, len(corrupt))
	}
}
