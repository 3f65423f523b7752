package resp

import (
	"bufio"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
)

func TestReadReplyReturnsElementsOrTheCause(t *testing.T) {
	for text, wanted := range map[string]struct {
		elements []string
		err      error
	}{
		"+OK\r\n": {elements: []string{"OK"}},
		"*3\r\n$9\r\nsubscribe\r\n$1\r\na\r\n:1\r\n": {elements: []string{"subscribe", "a", "1"}},
		"*2\r\n$4\r\npong\r\n$0\r\n\r\n":             {elements: []string{"pong", ""}},
		"-OOM no room\r\n":                           {err: Error("OOM no room")},
		"*2\r\n$4\r\npong\r\n":                       {err: io.EOF},
		"$99999999\r\n":                              {err: ErrProtocol},
		"*99999999\r\n":                              {err: ErrProtocol},
		"HTTP/1.1 400\r\n":                           {err: ErrProtocol},
	} {
		elements, err := ReadReply(bufio.NewReader(strings.NewReader(text)))
		if !slices.Equal(elements, wanted.elements) || !errors.Is(err, wanted.err) {
			t.Errorf("%q: got %q, %v", text, elements, err)
		}
	}
}
