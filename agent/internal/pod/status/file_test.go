package status

import (
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
	"time"
)

func TestConcurrentUpdatesAreAllKept(t *testing.T) {
	file := File[Redis](filepath.Join(t.TempDir(), "status.json"))
	var writers sync.WaitGroup
	for range 20 {
		writers.Go(func() { file.Update(func(s *Redis) { s.FencedLogins++ }) })
	}
	writers.Wait()
	if found, err := file.Read(); err != nil || found.FencedLogins != 20 {
		t.Errorf("got %+v, %v", found, err)
	}
}

func TestUpdateWithoutChangeWritesOnlyToReplaceInvalidFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "status.json")
	for before, want := range map[string]string{"{ }": "{ }", "{": "{}"} {
		if err := os.WriteFile(path, []byte(before), 0o600); err != nil {
			t.Fatal(err)
		}
		File[Redis](path).Update(func(*Redis) {})
		if text, err := os.ReadFile(path); string(text) != want {
			t.Errorf("%q became %q, %v", before, text, err)
		}
	}
}

// The Redis user can open the directory of root's status, and so lock it.
func TestOnlyItsOwnerCanDelayAnUpdate(t *testing.T) {
	dir, err := os.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = dir.Close() }()
	if err := syscall.Flock(int(dir.Fd()), syscall.LOCK_EX); err != nil {
		t.Fatal(err)
	}
	path, done := filepath.Join(dir.Name(), "status.json"), make(chan bool, 1)
	go func() { done <- File[Redis](path).Update(func(*Redis) {}) }()
	select {
	case <-done:
	case <-time.After(10 * time.Second):
		t.Fatal("the update waits for the directory")
	}
	if lock, err := os.Stat(path + ".lock"); err != nil || lock.Mode().Perm() != 0o600 {
		t.Errorf("the lock is %v, %v", lock, err)
	}
}
