package segment

import (
	"bytes"
	"errors"
)

// Command is one command of the stream.
type Command struct {
	Size  int       // in bytes; 0: it has not arrived whole
	Words [3][]byte // the first ones; they point into the stream
}

// Is compares the name of the command, which has the case that the client gave it.
func (c Command) Is(name string) bool {
	return len(c.Words[0]) == len(name) && bytes.EqualFold(c.Words[0], []byte(name))
}

var errNoCommand = errors.New("the stream has something that is no command")

// FirstCommand parses the command at the beginning of a stream.
func FirstCommand(stream []byte) (Command, error) {
	var command Command
	count, at, err := number(stream, 0, '*')
	if at == 0 {
		return Command{}, err
	}
	for i := range count {
		var size int
		if size, at, err = number(stream, at, '$'); at == 0 || at+size+2 > len(stream) {
			return Command{}, err
		}
		if i < len(command.Words) {
			command.Words[i] = stream[at : at+size]
		}
		at += size + 2
	}
	command.Size = at
	return command, nil
}

// number parses a line such as "*3". next is where the following line begins; 0: the line is not whole, or wrong.
func number(stream []byte, at int, kind byte) (value, next int, err error) {
	const mostDigits = 12
	if at < len(stream) && stream[at] != kind {
		return 0, 0, errNoCommand
	}
	for i := at + 1; i+1 < len(stream); i++ {
		switch digit := stream[i]; {
		case digit == '\r':
			return value, i + 2, nil
		case digit < '0' || digit > '9' || i-at > mostDigits:
			return 0, 0, errNoCommand
		default:
			value = 10*value + int(digit-'0')
		}
	}
	return 0, 0, nil
}
