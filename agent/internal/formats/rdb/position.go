package rdb

import (
	"encoding/binary"
	"strconv"
)

// PositionBytes is the length of the RDB prefix that ParsePosition needs.
const PositionBytes = 512

// Position is the replication position at which an RDB file was created.
type Position struct {
	ReplID    string `json:"history"`  // replication ID; empty if the file has none
	Offset    int64  `json:"offset"`   // replication offset
	Database  int64  `json:"database"` // database selected in the stream at Offset
	CreatedAt int64  `json:"copied"`   // creation time, in Unix seconds
}

// ParseUsedMemory returns the used-mem field from the first PositionBytes of an RDB file, or 0 if it is missing.
func ParseUsedMemory(head []byte) int64 {
	bytes, _ := strconv.ParseInt(parseAuxFields(head)["used-mem"], 10, 64) // 0 on failure
	return bytes
}

// parseAuxFields parses the AUX fields at the start of an RDB file.
func parseAuxFields(head []byte) map[string]string {
	const magicBytes, fieldCode = 9, 0xfa
	fields := map[string]string{}
	for rest := head[min(magicBytes, len(head)):]; len(rest) > 0 && rest[0] == fieldCode; {
		var name string
		name, rest = shortString(rest[1:])
		fields[name], rest = shortString(rest)
	}
	return fields
}

// ParsePosition parses the replication position from the start of an RDB file.
func ParsePosition(head []byte) Position {
	fields := parseAuxFields(head)
	position := Position{ReplID: fields["repl-id"]}
	for name, number := range map[string]*int64{"repl-offset": &position.Offset, "repl-stream-db": &position.Database, "ctime": &position.CreatedAt} {
		var err error
		if *number, err = strconv.ParseInt(fields[name], 10, 64); err != nil {
			return Position{}
		}
	}
	return position
}

// shortString decodes an RDB integer or a string shorter than 64 bytes. For other encodings, rest is nil.
func shortString(from []byte) (text string, rest []byte) {
	const int8Code, int16Code, int32Code = 0xc0, 0xc1, 0xc2
	if len(from) < 5 {
		return "", nil
	}
	switch code := int(from[0]); {
	case code < 64 && code < len(from):
		return string(from[1 : 1+code]), from[1+code:]
	case code == int8Code:
		return strconv.Itoa(int(int8(from[1]))), from[2:]
	case code == int16Code:
		return strconv.Itoa(int(int16(binary.LittleEndian.Uint16(from[1:])))), from[3:]
	case code == int32Code:
		return strconv.Itoa(int(int32(binary.LittleEndian.Uint32(from[1:])))), from[5:]
	}
	return "", nil
}
