package backup

import (
	"bytes"
	"compress/gzip"
	"io"
	"strings"
	"testing"

	"filippo.io/age"
)

// layer wraps a writer in compression or encryption.
type layer func(io.Writer) (io.WriteCloser, error)

func gzipped(to io.Writer) (io.WriteCloser, error) { return gzip.NewWriter(to), nil }

// wrapped applies layers to content, the innermost first.
func wrapped(t *testing.T, content []byte, layers ...layer) io.Reader {
	t.Helper()
	for _, wrap := range layers {
		var outer bytes.Buffer
		writer, err := wrap(&outer)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := writer.Write(content); err != nil {
			t.Fatal(err)
		}
		if err := writer.Close(); err != nil {
			t.Fatal(err)
		}
		content = outer.Bytes()
	}
	return bytes.NewReader(content)
}

func TestUnwrapOpensGzipAndAgeInAnyOrder(t *testing.T) {
	//lint:ignore SA1019 The backup-key option takes X25519 keys.
	key, err := age.GenerateX25519Identity()
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("BACKUP_KEYS", key.String())
	sealed := func(to io.Writer) (io.WriteCloser, error) { return age.Encrypt(to, key.Recipient()) }
	dump := []byte("REDIS0010" + strings.Repeat("\xfa some data", 20_000))
	for name, layers := range map[string][]layer{
		"plain":           nil,
		"gzip inside age": {gzipped, sealed},
		"age inside gzip": {sealed, gzipped},
		"gzip twice":      {gzipped, gzipped},
	} {
		content, origin, err := unwrap(wrapped(t, dump, layers...))
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		found, err := io.ReadAll(content)
		if err != nil || !bytes.Equal(found, dump) || origin.Format != "REDIS0010" {
			t.Errorf("%s: %d bytes of %s, %v", name, len(found), origin, err)
		}
	}
}

func TestUnwrapRefusesTooManyLayers(t *testing.T) {
	_, _, err := unwrap(wrapped(t, []byte("REDIS0010"), gzipped, gzipped, gzipped, gzipped, gzipped))
	if err == nil || !strings.Contains(err.Error(), "more than 4 times") {
		t.Error(err)
	}
}
