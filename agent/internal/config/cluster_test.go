package config

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"
)

func TestLoadCachesOnlyASettledFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "cluster.json")
	loadNew := func(host string, age time.Duration) {
		t.Helper()
		var stat syscall.Stat_t
		text := fmt.Appendf(nil, `{"host": %q}`, host)
		if err := errors.Join(os.WriteFile(path+".new", text, 0o600), os.Rename(path+".new", path), syscall.Stat(path, &stat)); err != nil {
			t.Fatal(err)
		}
		for range 3 {
			found, err := load(path, time.Unix(stat.Ctim.Unix()).Add(age))
			if err != nil || found.Host != host {
				t.Fatalf("got %v and %v, want the host %s", found, err, host)
			}
			found.Host = "changed by the caller"
		}
		if isCached := lastParsed.Load().cluster.Host == host; isCached != (age > settleTime) {
			t.Errorf("a file of the age %v is cached: %v", age, isCached)
		}
	}
	loadNew("a", time.Hour)
	loadNew("b", time.Hour)
	loadNew("c", 0)
	loadNew("d", 0) // It may have the inode and the time of b.
	if _, err := load(path+".missing", time.Now()); !os.IsNotExist(err) {
		t.Errorf("a missing file gives %v", err)
	}
}
