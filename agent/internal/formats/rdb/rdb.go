// Package rdb parses RDB headers and checks which RDB formats the image's server can load.
package rdb

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"

	"pod-agent/internal/config"
	"pod-agent/internal/util/files"
)

// Origin identifies RDB data: the format, such as REDIS0012, and the server that wrote it.
type Origin struct{ Format, Server string }

// String describes the origin for messages. Some files do not record the server.
func (o Origin) String() string {
	if o.Server == "" {
		return "format " + o.Format
	}
	return o.Server + ", " + o.Format
}

// HeadBytes is the length of the RDB prefix that ParseOrigin needs.
const HeadBytes = 40

var header = regexp.MustCompile(`^((?:REDIS|VALKEY)\d+)(?:\W+(\w+)-ver\W+([\w.]+))?`)

// ReadOrigin parses the RDB header of a file. The result is empty if there is no header, as in a plain AOF.
func ReadOrigin(path string) (Origin, error) {
	file, err := os.Open(path)
	if err != nil {
		return Origin{}, err
	}
	defer files.CloseQuietly(file)
	head, err := io.ReadAll(io.LimitReader(file, HeadBytes))
	return ParseOrigin(head), err
}

// ParseOrigin parses the RDB header in the first bytes of a file.
func ParseOrigin(head []byte) Origin {
	found := header.FindSubmatch(head)
	if found == nil {
		return Origin{}
	}
	name := string(found[2])
	if name == "" {
		return Origin{Format: string(found[1])}
	}
	return Origin{string(found[1]), strings.ToUpper(name[:1]) + name[1:] + " " + string(found[3])}
}

// SyncHeadBytes is how many leading bytes of an RDB file ParseOrigin and ParseStreamDatabase need. A full sync always sends more
// than this, so it is safe to wait for this many bytes.
const SyncHeadBytes = 128

// ParseStreamDatabase returns repl-stream-db, the database selected after a full sync, from the start of an RDB file. It defaults to
// 0.
func ParseStreamDatabase(head []byte) int {
	_, value, _ := bytes.Cut(head, []byte("\x0erepl-stream-db"))
	// The first byte encodes the integer's width: 1, 2 or 4 bytes.
	const int8Mark, int32Mark = 0xC0, 0xC2
	var number [4]byte
	if len(value) > len(number) && int8Mark <= value[0] && value[0] <= int32Mark {
		copy(number[:], value[1:][:1<<(value[0]-int8Mark)])
	}
	return int(binary.LittleEndian.Uint32(number[:]))
}

// FormatOfPayload returns the RDB format of a DUMP or FUNCTION DUMP payload.
func FormatOfPayload(payload string) (string, error) {
	// Every payload ends with a 2-byte RDB version and an 8-byte checksum.
	const trailerBytes = 10
	if len(payload) < trailerBytes {
		return "", fmt.Errorf("a payload of %d bytes has no RDB version", len(payload))
	}
	version := payload[len(payload)-trailerBytes]
	if version >= config.FirstValkeyFormat {
		return fmt.Sprintf("VALKEY%03d", version), nil
	}
	return fmt.Sprintf("REDIS%04d", version), nil
}
