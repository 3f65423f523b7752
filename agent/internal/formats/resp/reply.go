package resp

import (
	"bufio"
	"strings"
)

// Error is an error reply.
type Error string

func (e Error) Error() string { return string(e) }

// RedisError makes go-redis recognise an Error as one of its own error replies.
func (Error) RedisError() {}

// The limits of a reply.
const maxElements, maxElementBytes = 16, 64 << 10

// ReadReply reads one short reply, such as those of Pub/Sub: a status, a number, a string, or an array of these. It returns the
// elements as text, and an error reply as an Error.
func ReadReply(input *bufio.Reader) ([]string, error) {
	count := 1
	if kind, err := input.Peek(1); err != nil {
		return nil, err
	} else if kind[0] == '*' {
		if count, err = readHeader(input, '*', maxElements); err != nil {
			return nil, err
		}
	}
	elements := make([]string, count)
	for i := range elements {
		var err error
		if elements[i], err = readElement(input); err != nil {
			return nil, err
		}
	}
	return elements, nil
}

func readElement(input *bufio.Reader) (string, error) {
	if kind, err := input.Peek(1); err != nil {
		return "", err
	} else if kind[0] == '$' {
		return readString(input, maxElementBytes)
	}
	line, err := input.ReadSlice('\n')
	if err != nil {
		return "", err
	}
	switch text := strings.TrimSpace(string(line[1:])); line[0] {
	case '+', ':':
		return text, nil
	case '-':
		return "", Error(text)
	}
	return "", ErrProtocol
}
