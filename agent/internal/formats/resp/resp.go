// Package resp encodes and parses RESP commands, for connections that cannot use a Redis client library.
package resp

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
)

// ErrProtocol means that the input is not a valid RESP command.
var ErrProtocol = errors.New("this is not the Redis protocol")

// Encode encodes a command as a RESP array.
func Encode(words ...string) string {
	var command strings.Builder
	fmt.Fprintf(&command, "*%d\r\n", len(words))
	for _, word := range words {
		fmt.Fprintf(&command, "$%d\r\n%s\r\n", len(word), word)
	}
	return command.String()
}

// ParseHeader returns the number in a line such as "*3" or "$5". An empty line has the number 0.
func ParseHeader(line []byte, kind byte) (int, error) {
	text := bytes.TrimSpace(line)
	if len(text) == 0 {
		return 0, nil
	}
	number, err := strconv.Atoi(string(text[1:]))
	if text[0] != kind || err != nil || number < 0 {
		return 0, ErrProtocol
	}
	return number, nil
}

// ReadWords reads one command, limiting the number and size of its arguments. An empty line yields an empty command.
func ReadWords(input *bufio.Reader, maxWords, maxBytes int) ([]string, error) {
	header := func(kind byte, limit int) (int, error) {
		line, err := input.ReadSlice('\n')
		if err != nil {
			return 0, err
		}
		number, err := ParseHeader(line, kind)
		if number > limit {
			return 0, ErrProtocol
		}
		return number, err
	}
	count, err := header('*', maxWords)
	if err != nil {
		return nil, err
	}
	words := make([]string, count)
	for i := range words {
		length, err := header('$', maxBytes)
		if err != nil {
			return nil, err
		}
		word := make([]byte, length+len("\r\n"))
		if _, err := io.ReadFull(input, word); err != nil {
			return nil, err
		}
		words[i] = string(word[:length])
	}
	return words, nil
}
