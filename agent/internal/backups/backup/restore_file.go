package backup

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"regexp"

	"filippo.io/age"

	"pod-agent/internal/config"
	"pod-agent/internal/formats/rdb"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
)

// This file unpacks a stored backup into an RDB file on the volume.

const (
	// Space that a restore leaves free on the volume.
	spareBytes = 64 << 20
	// Bytes needed to detect the file type.
	sampleBytes = 512
	// Maximum nesting of encryption and compression.
	maxLayers = 4

	ageMagic  = "age-encryption.org/"
	gzipMagic = "\x1f\x8b"
)

var (
	// An AOF begins with a command or a timestamp.
	commandsBegin = regexp.MustCompile(`^(\*\d+\r\n|#TS:\d)`)
	aofManifest   = regexp.MustCompile(`^file \S+ seq \d+ type `)

	errAppendOnly = errors.New("it is an append-only file, not an RDB file: load it in a Redis, run SAVE, and restore the dump.rdb")
)

// Unsupported archive and compression formats, identified by their magic bytes.
var unsupportedFormats = []struct {
	offset      int
	magic, name string
}{
	{257, "ustar", "a tar archive"},
	{0, "PK\x03\x04", "a zip archive"},
	{0, "7z\xbc\xaf\x27\x1c", "a 7z archive"},
	{0, "BZh", "compressed with bzip2"},
	{0, "\xfd7zXZ\x00", "compressed with xz"},
	{0, "\x28\xb5\x2f\xfd", "compressed with zstd"},
	{0, "\x04\x22\x4d\x18", "compressed with lz4"},
	{0, "-----BEGIN AGE ENCRYPTED FILE-----", "encrypted with age --armor"},
}

// maxRDBSize returns the maximum RDB file size that can be restored on this volume, and the volume's free space. size is the
// backup's size before unpacking. If size already exceeds the maximum, maxRDBSize returns an error.
func maxRDBSize(size int64) (room, free int64, err error) {
	if _, free, err = files.Space(config.DataDir); err != nil {
		return 0, 0, err
	}
	// A restore needs twice the backup's size, because each Redis stores the RDB file that it receives and then writes its AOF.
	if room = (free - spareBytes) / 2; size > room {
		return 0, 0, errlog.ResourceError("the volume has %d MiB free, %d are needed", free>>20, (2*size+spareBytes)>>20)
	}
	return room, free, nil
}

// receive unpacks the backup to path and verifies its size and digest.
func receive(from io.Reader, path string, request RestoreRequest) error {
	room, free, err := maxRDBSize(request.Bytes)
	if err != nil {
		return err
	}
	sum, received := sha256.New(), files.Counter(0)
	content, _, err := unwrap(io.TeeReader(from, io.MultiWriter(sum, &received)))
	if err != nil {
		return err
	}
	// Enforce the limit while unpacking: gzip's size field is modulo 4 GiB and cannot be trusted.
	written, err := files.Save(path, io.LimitReader(content, room+1))
	switch {
	case errors.As(err, new(*fs.PathError)):
		return fmt.Errorf("it cannot be written to the volume: %w", err)
	case err != nil:
		return unreadable(err)
	case written > room:
		return errlog.ResourceError("the volume has %d MiB free, which is enough for %d MiB of data; unpacked, it is larger", free>>20, room>>20)
	case int64(received) != request.Bytes:
		return fmt.Errorf("the backup has changed since it was made: it has %d bytes, not %d", received, request.Bytes)
	case request.Digest != "" && request.Digest != hex.EncodeToString(sum.Sum(nil)):
		return errors.New("the backup has changed since it was made: its SHA-256 does not match the manifest")
	}
	return nil
}

// unwrap strips age encryption and gzip compression from a backup. If the content is not an RDB file, the error names its format.
func unwrap(from io.Reader) (io.Reader, rdb.Origin, error) {
	for range maxLayers + 1 {
		content := bufio.NewReader(from)
		begin, err := content.Peek(sampleBytes)
		if err != nil && err != io.EOF {
			return nil, rdb.Origin{}, unreadable(err)
		}
		switch origin := rdb.ParseOrigin(begin); {
		case origin.Format != "":
			return content, origin, nil
		case bytes.HasPrefix(begin, []byte(ageMagic)):
			if from, err = decrypted(content); err != nil {
				return nil, rdb.Origin{}, err
			}
		case bytes.HasPrefix(begin, []byte(gzipMagic)):
			if from, err = gzip.NewReader(content); err != nil {
				return nil, rdb.Origin{}, unreadable(err)
			}
		default:
			return nil, rdb.Origin{}, unsupportedFormatError(begin)
		}
	}
	return nil, rdb.Origin{}, fmt.Errorf("it is compressed or encrypted more than %d times", maxLayers)
}

func unreadable(cause error) error { return fmt.Errorf("it is damaged or incomplete: %w", cause) }

func decrypted(from io.Reader) (io.Reader, error) {
	keys, err := Keys()
	if err != nil {
		return nil, err
	} else if len(keys) == 0 {
		return nil, errors.New("it is encrypted: set the option backup-key")
	}
	opened, err := age.Decrypt(from, keys...)
	if errors.As(err, new(*age.NoIdentityMatchError)) {
		return nil, fmt.Errorf("the backup-key secret does not decrypt it: %w", err)
	} else if err != nil {
		return nil, unreadable(err)
	}
	return opened, nil
}

// unsupportedFormatError returns an error that identifies a non-RDB file from its first bytes.
func unsupportedFormatError(begin []byte) error {
	for _, each := range unsupportedFormats {
		if len(begin) > each.offset && bytes.HasPrefix(begin[each.offset:], []byte(each.magic)) {
			return fmt.Errorf("it is %s: unpack it, and restore the RDB file, plain or gzipped", each.name)
		}
	}
	switch {
	case len(begin) == 0:
		return errors.New("it is empty")
	case commandsBegin.Match(begin):
		return errAppendOnly
	case aofManifest.Match(begin):
		return errors.New("it is the manifest of an append-only file: load its directory in a Redis, run SAVE, and restore the dump.rdb")
	case begin[0] == '{':
		return errors.New("it is JSON, such as the manifest of a backup, not an RDB file")
	}
	return errors.New("it is not an RDB file")
}
