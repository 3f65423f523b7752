// Package segment encodes and decodes segments, the chunks of the replication stream that continuous backup stores. See
// docs/contribute/design/continuous-backup.md for the format.
package segment

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"filippo.io/age"
	"github.com/klauspost/compress/gzip"

	"pod-agent/internal/util/spool"
)

const (
	format   = 1
	ageMagic = "age-encryption.org/"
)

// Position is a point in the stream between two commands, outside any transaction.
type Position struct {
	ReplID string `json:"history"`
	Offset int64  `json:"offset"`  // replication offset, as in master_repl_offset
	TimeMS int64  `json:"time-ms"` // Unix time in milliseconds
}

// Mark is a restore point: all commands before Offset had run by TimeMS. Offset is never inside a transaction.
type Mark struct {
	Offset int64 `json:"offset"`
	TimeMS int64 `json:"time-ms"`
}

// Flush records a FLUSHALL or FLUSHDB. Mark is the last restore point before the flush (before MULTI, if the flush is in a
// transaction). The same Mark is also listed in Header.Marks.
type Flush struct {
	Mark
	Command  string `json:"command"`
	Database *int   `json:"database,omitempty"` // database of a FLUSHDB, if known
}

// Header describes a segment.
type Header struct {
	Timeline string   `json:"timeline"`
	From     Position `json:"from"` // start position; equals the previous segment's To
	To       Position `json:"to"`
	Marks    []Mark   `json:"marks,omitempty"` // restore points in stream order, with increasing times; the last is at To
	Flushes  []Flush  `json:"flushes,omitempty"`
}

// Segment is a contiguous chunk of the replication stream.
type Segment struct {
	Header
	Commands io.ReaderAt // raw stream, including PING, PUBLISH and REPLCONF
}

type firstLine struct {
	Format int `json:"format"`
	Header
}

// OffsetAt returns the offset of the last restore point at or before timeMS. If all are later, it returns the segment's start.
func (h Header) OffsetAt(timeMS int64) int64 {
	offset := h.From.Offset
	for _, mark := range h.Marks {
		if mark.TimeMS <= timeMS {
			offset = mark.Offset
		}
	}
	return offset
}

// Follows reports whether this segment begins where another one ends.
func (h Header) Follows(before Header) bool {
	return h.Timeline == before.Timeline && h.From == before.To
}

// Between returns the commands between two offsets, clamped to this segment.
func (s Segment) Between(first, last int64) *io.SectionReader {
	first, last = max(first, s.From.Offset), min(last, s.To.Offset)
	return io.NewSectionReader(s.Commands, first-s.From.Offset, max(0, last-first))
}

// Write writes a compressed segment, encrypted with the first key if there is one.
func Write(to io.Writer, s Segment, keys []age.Identity) error {
	if len(keys) == 0 {
		return compress(to, s)
	}
	key, isPlainKey := keys[0].(*age.X25519Identity)
	if !isPlainKey {
		return errors.New("the first key cannot encrypt")
	}
	encrypted, err := age.Encrypt(to, key.Recipient())
	if err != nil {
		return fmt.Errorf("encrypt: %w", err)
	}
	return errors.Join(compress(encrypted, s), encrypted.Close())
}

func compress(to io.Writer, s Segment) error {
	packed, err := gzip.NewWriterLevel(to, gzip.BestSpeed)
	if err != nil {
		return err
	}
	if err := json.NewEncoder(packed).Encode(firstLine{format, s.Header}); err != nil {
		return err
	}
	if _, err := io.Copy(packed, s.Between(s.From.Offset, s.To.Offset)); err != nil {
		return err
	}
	return packed.Close()
}

// Read decodes and verifies one segment, reading until EOF. It clears the given buffer and stores the segment's commands there.
// The caller should prefix errors with the segment's name.
func Read(from io.Reader, keys []age.Identity, commands *spool.Buffer) (Segment, error) {
	plain, err := decrypted(bufio.NewReader(from), keys)
	if err != nil {
		return Segment{}, err
	}
	s, err := decompress(plain, commands)
	if err != nil && !errors.Is(err, errOtherFormat) {
		return Segment{}, fmt.Errorf("it is damaged: %w", err)
	}
	return s, err
}

var errOtherFormat = errors.New("it has a format that this revision cannot read")

func decrypted(from *bufio.Reader, keys []age.Identity) (io.Reader, error) {
	// Ignore a short read here; decompress reports it as corruption.
	if begin, _ := from.Peek(len(ageMagic)); string(begin) != ageMagic {
		return from, nil
	} else if len(keys) == 0 {
		return nil, errors.New("it is encrypted, and backup-key is not set")
	}
	plain, err := age.Decrypt(from, keys...)
	if errors.As(err, new(*age.NoIdentityMatchError)) {
		return nil, errors.New("it is encrypted with a key that is not in the backup-key secret")
	} else if err != nil {
		return nil, fmt.Errorf("it is damaged: %w", err)
	}
	return plain, nil
}

func decompress(from io.Reader, commands *spool.Buffer) (Segment, error) {
	unpacked, err := gzip.NewReader(from)
	if err != nil {
		return Segment{}, err
	}
	content := bufio.NewReader(unpacked)
	line, err := content.ReadBytes('\n')
	if err != nil {
		return Segment{}, err
	}
	var first firstLine
	if err := json.Unmarshal(line, &first); err != nil {
		return Segment{}, err
	}
	commands.Reset()
	// Read to EOF, where gzip verifies its checksum. The struct makes io.Copy use Read instead of WriteTo, to avoid mixing the two
	// methods on one gzip reader.
	_, err = io.Copy(commands, struct{ io.Reader }{content})
	switch size := first.To.Offset - first.From.Offset; {
	case err != nil:
		return Segment{}, err
	case first.Format != format:
		return Segment{}, errOtherFormat
	case commands.Len() != size:
		return Segment{}, fmt.Errorf("it has %d bytes of commands, not %d", commands.Len(), size)
	}
	return Segment{first.Header, commands}, nil
}
