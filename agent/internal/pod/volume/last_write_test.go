package volume

import (
	"errors"
	"os"
	"testing"
	"time"
)

func TestCopyOfAFullSyncIsAsOldAsItsStart(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, file := range map[string]struct {
		text string
		at   int64
	}{"1.incr.aof": {"old", 10}, "marker": {"", 20}, "2.incr.aof": {"", 30}, "temp-2.incr": {"new", 35}, "2.base.rdb": {"copy", 40}} {
		if err := errors.Join(os.WriteFile(name, []byte(file.text), 0o600), os.Chtimes(name, time.Time{}, time.Unix(file.at, 0))); err != nil {
			t.Fatal(err)
		}
	}
	for name, each := range map[string]struct {
		paths  []string
		marker string
		want   int64
	}{
		"the sync has not ended":    {[]string{"1.incr.aof", "missing"}, "marker", 10},
		"nothing followed the copy": {[]string{"2.base.rdb", "2.incr.aof"}, "marker", 20},
		"a command followed it":     {[]string{"2.base.rdb", "temp-2.incr"}, "marker", 35},
		"the primary was heard":     {[]string{"2.base.rdb", "2.incr.aof"}, "missing", 40},
	} {
		if got := lastWrite(each.paths, each.marker).Unix(); got != each.want {
			t.Errorf("%s: %d, want %d", name, got, each.want)
		}
	}
}
