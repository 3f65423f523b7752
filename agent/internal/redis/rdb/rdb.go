// Package rdb tells the formats of RDB data apart, and finds out which of them the server of this image reads.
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

// String names an origin in a message. Not every file says which server wrote it.
func (o Origin) String() string {
	if o.Server == "" {
		return "format " + o.Format
	}
	return o.Server + ", " + o.Format
}

// HeadBytes is enough of an RDB file for OriginIn.
const HeadBytes = 40

var header = regexp.MustCompile(`^((?:REDIS|VALKEY)\d+)(?:\W+(\w+)-ver\W+([\w.]+))?`)

// OriginOf parses the RDB header of a file. The result is empty if there is no header, as in a file of commands.
func OriginOf(path string) (Origin, error) {
	file, err := os.Open(path)
	if err != nil {
		return Origin{}, err
	}
	defer files.Release(file)
	begin, err := io.ReadAll(io.LimitReader(file, HeadBytes))
	return OriginIn(begin), err
}

// OriginIn is OriginOf for the first bytes of a file.
func OriginIn(begin []byte) Origin {
	found := header.FindSubmatch(begin)
	if found == nil {
		return Origin{}
	}
	name := string(found[2])
	if name == "" {
		return Origin{Format: string(found[1])}
	}
	return Origin{string(found[1]), strings.ToUpper(name[:1]) + name[1:] + " " + string(found[3])}
}

// SyncHeadBytes is enough of a full sync for OriginIn and StreamDatabaseIn, and less than any has.
const SyncHeadBytes = 128

// StreamDatabaseIn returns the database for which the commands after a full sync are, given its first bytes. 0 if they name none.
func StreamDatabaseIn(begin []byte) int {
	_, value, _ := bytes.Cut(begin, []byte("\x0erepl-stream-db"))
	// The first byte says whether the number has 1, 2 or 4 bytes.
	const int8Mark, int32Mark = 0xC0, 0xC2
	var number [4]byte
	if len(value) > len(number) && int8Mark <= value[0] && value[0] <= int32Mark {
		copy(number[:], value[1:][:1<<(value[0]-int8Mark)])
	}
	return int(binary.LittleEndian.Uint32(number[:]))
}

// FormatOfPayload returns the format in which a reply to DUMP or FUNCTION DUMP is written.
func FormatOfPayload(payload string) (string, error) {
	// Even an empty one ends with the RDB version in two bytes and a checksum in eight.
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
