package image

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestOnlyAnEqualAndProtectedExecutableIsShared(t *testing.T) {
	var charm uint32
	for name, change := range map[string]func(shared string) error{
		"equal":              func(string) error { return nil },
		"missing":            os.Remove,
		"different":          func(shared string) error { return os.WriteFile(shared, []byte("other"), 0) },
		"writable":           func(shared string) error { return os.Chmod(shared, 0o775) },
		"writable directory": func(shared string) error { return os.Chmod(filepath.Dir(shared), 0o777) },
		"link": func(shared string) error {
			return errors.Join(os.Rename(shared, shared+"2"), os.Symlink(shared+"2", shared))
		},
		"of another user": func(shared string) error {
			if os.Getuid() == 0 {
				return os.Chown(shared, 1, -1)
			}
			charm++
			return nil
		},
	} {
		charm = uint32(os.Getuid())
		own, shared := filepath.Join(t.TempDir(), "own"), filepath.Join(t.TempDir(), "shared")
		for _, path := range []string{own, shared} {
			if err := errors.Join(os.WriteFile(path, []byte("agent"), 0o700), os.Chmod(path, 0o755), os.Chmod(filepath.Dir(path), 0o755)); err != nil {
				t.Fatal(err)
			}
		}
		if err := change(shared); err != nil {
			t.Fatal(err)
		}
		for range 2 {
			err := ShareExecutable(own, shared, charm)
			target, _ := os.Readlink(own)
			text, _ := os.ReadFile(own)
			if isWanted := name == "equal"; (err == nil) != isWanted || (target == shared) != isWanted || string(text) != "agent" {
				t.Errorf("%s: got the error %v, the link %q and the content %q", name, err, target, text)
			}
		}
	}
}
