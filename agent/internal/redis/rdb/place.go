package rdb

import (
	"encoding/binary"
	"strconv"
)

// PlaceBytes is enough of an RDB file for PlaceIn.
const PlaceBytes = 512

// Place says where in the replication stream a copy was taken.
type Place struct {
	History  string `json:"history"`  // the replication ID; empty: the file does not say
	Offset   int64  `json:"offset"`   // the bytes of the stream that the copy includes
	Database int64  `json:"database"` // the one that is selected in the stream there
	Copied   int64  `json:"copied"`   // in seconds since 1970
}

// UsedMemoryIn returns how many bytes the server used that wrote an RDB file, given PlaceBytes of it; 0: the file does not say.
func UsedMemoryIn(begin []byte) int64 {
	bytes, _ := strconv.ParseInt(fieldsIn(begin)["used-mem"], 10, 64) // 0 on failure
	return bytes
}

// fieldsIn reads the fields at the beginning of an RDB file.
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

// PlaceIn reads the place at the beginning of an RDB file.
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

// shortString reads a number, or a string of less than 64 bytes. After anything else nothing is left.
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
