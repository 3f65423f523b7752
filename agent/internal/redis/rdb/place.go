package rdb

import (
	"encoding/binary"
	"strconv"
)

// PlaceBytes is the length of the RDB prefix that PlaceIn needs.
const PlaceBytes = 512

// Place is the replication position at which an RDB file was created.
type Place struct {
	History  string `json:"history"`  // empty if the file does not record it
	Offset   int64  `json:"offset"`   // replication offset
	Database int64  `json:"database"` // database selected in the stream at Offset
	Copied   int64  `json:"copied"`   // creation time, in Unix seconds
}

// UsedMemoryIn returns the used-mem field from the first PlaceBytes of an RDB file, or 0 if it is missing.
func UsedMemoryIn(begin []byte) int64 {
	bytes, _ := strconv.ParseInt(fieldsIn(begin)["used-mem"], 10, 64) // 0 on failure
	return bytes
}

// fieldsIn parses the AUX fields at the start of an RDB file.
func fieldsIn(begin []byte) map[string]string {
	const magicBytes, fieldCode = 9, 0xfa
	fields := map[string]string{}
	for rest := begin[min(magicBytes, len(begin)):]; len(rest) > 0 && rest[0] == fieldCode; {
		var name string
		name, rest = shortString(rest[1:])
		fields[name], rest = shortString(rest)
	}
	return fields
}

// PlaceIn parses the replication position from the start of an RDB file.
func PlaceIn(begin []byte) Place {
	fields := fieldsIn(begin)
	place := Place{History: fields["repl-id"]}
	for name, number := range map[string]*int64{"repl-offset": &place.Offset, "repl-stream-db": &place.Database, "ctime": &place.Copied} {
		var err error
		if *number, err = strconv.ParseInt(fields[name], 10, 64); err != nil {
			return Place{}
		}
	}
	return place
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
