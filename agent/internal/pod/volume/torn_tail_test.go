package volume

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"strings"
	"testing"
	"time"

	"pod-agent/internal/util/files"
)

const (
	setCommand   = "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$2\r\n\x00\x00\r\n"
	multiCommand = "*1\r\n$5\r\nMULTI\r\n"
	transaction  = multiCommand + setCommand + setCommand + "*1\r\n$4\r\nEXEC\r\n"
)

var zeros = strings.Repeat("\x00", 100_000)

// checkCut writes incremental files, cuts their tails, and compares their contents and times.
func checkCut(t *testing.T, name string, before, want []string) {
	t.Helper()
	checkCutOfLast(t, name, int64(len(strings.Join(before, ""))), before, want)
}

// checkCutOfLast is checkCut for files of which only the last bytes may not have been synced.
func checkCutOfLast(t *testing.T, name string, unsynced int64, before, want []string) {
	t.Helper()
	written := time.Unix(1000, 5)
	var paths []string
	for i, text := range before {
		path := fmt.Sprint(i, ".incr.aof")
		if err := errors.Join(os.WriteFile(path, []byte(text), 0o600), os.Chtimes(path, written, written)); err != nil {
			t.Fatal(err)
		}
		paths = append(paths, path)
	}
	if _, err := cutTornTail(paths, unsynced); err != nil {
		t.Fatal(err)
	}
	for i, path := range paths {
		if got, err := os.ReadFile(path); err != nil || string(got) != want[i] {
			t.Errorf("%s: %s has %d bytes, want %d (%v)", name, path, len(got), len(want[i]), err)
		}
	}
	if got := lastWrite(paths, "missing"); !got.Equal(written) {
		t.Errorf("%s: the last write has moved to %v", name, got)
	}
}

func TestIncompleteCommandIsCutWithItsTransactionAndZeros(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, last := range []string{setCommand, transaction, "#TS:1700000000\r\n"} {
		for length := range len(last) {
			checkCut(t, last[:length], []string{transaction + last[:length]}, []string{transaction})
			checkCut(t, last[:length], []string{transaction + last[:length] + "\x00"}, []string{transaction})
		}
		checkCut(t, last, []string{last + zeros}, []string{last})
	}
}

func TestZerosAreCutAcrossTheFilesOfARewrite(t *testing.T) {
	t.Chdir(t.TempDir())
	checkCut(t, "only zeros", []string{zeros}, []string{""})
	checkCut(t, "an empty file follows", []string{setCommand + "*3" + zeros, ""}, []string{setCommand, ""})
	checkCut(t, "zeros follow", []string{setCommand + zeros, zeros}, []string{setCommand, ""})
	checkCut(t, "a command follows", []string{setCommand + zeros, setCommand + zeros}, []string{setCommand + zeros, setCommand})
}

func TestOtherDamageIsNotCut(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{
		"a command follows":   setCommand + zeros + setCommand,
		"a hole before zeros": setCommand + "\x00x" + zeros,
		"a corrupt length":    "*1\r\n$99999999999999\r\n" + setCommand + zeros,
		"an RDB checksum":     "REDIS0009\xff" + zeros[:8],
	} {
		checkCut(t, name, []string{text}, []string{text})
	}
}

func TestSyncedCommandsAreNeverTakenForATornTail(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{
		"a damaged EXEC":     strings.Replace(transaction, "EXEC", "EXEB", 1) + setCommand,
		"too large a length": strings.Replace(setCommand, "$2", "$900", 1) + setCommand,
	} {
		checkCutOfLast(t, name, 2, []string{text + "*3"}, []string{text})
		checkCutOfLast(t, name+", without a position", unknown, []string{text}, []string{text})
	}
}

func TestGigabyteOfZerosIsCutInLittleMemory(t *testing.T) {
	path := t.TempDir() + "/1.incr.aof"
	if err := errors.Join(os.WriteFile(path, []byte(setCommand), 0o600), os.Truncate(path, 1<<30)); err != nil {
		t.Fatal(err)
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	_, err := cutTornTail([]string{path}, unknown)
	runtime.ReadMemStats(&after)
	if used := after.TotalAlloc - before.TotalAlloc; err != nil || used > 1<<20 || files.Size(path) != int64(len(setCommand)) {
		t.Errorf("%d bytes are left, and %d were allocated (%v)", files.Size(path), used, err)
	}
}
