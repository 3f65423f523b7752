// Package resp encodes and parses RESP, for connections that cannot use a Redis client library.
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

// ErrProtocol means that the input is not valid RESP.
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
	count, err := readHeader(input, '*', maxWords)
	if err != nil {
		return nil, err
	}
	words := make([]string, count)
	for i := range words {
		if words[i], err = readString(input, maxBytes); err != nil {
			return nil, err
		}
	}
	return words, nil
}

func readHeader(input *bufio.Reader, kind byte, limit int) (int, error) {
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

func readString(input *bufio.Reader, maxBytes int) (string, error) {
	length, err := readHeader(input, '$', maxBytes)
	if err != nil {
		return "", err
	}
	word := make([]byte, length+len("\r\n"))
	_, err = io.ReadFull(input, word)
	return string(word[:length]), err
}
