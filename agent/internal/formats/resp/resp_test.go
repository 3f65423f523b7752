package resp

import (
	"bufio"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
)

var words = []string{"set", "", "a\r\n$1\r\n", "PX", "1"}

func TestScannerHandlesAnyBlockSize(t *testing.T) {
	long := strings.Repeat("x", 2*keptWordBytes)
	set, get := Encode(words...), Encode("GET", long)
	outline := func(size int, first ...string) string { return fmt.Sprintf("%d %q", size, first) }
	want := []string{outline(len(set), words[:3]...), outline(1, "", "", ""), outline(len(get), "GET", long[:keptWordBytes], "")}
	stream := []byte(set + "\n" + get + set[:len(set)-1])
	for size := range len(stream) {
		var scanner Scanner
		var found []string
		for block := range slices.Chunk(stream, size+1) {
			if err := scanner.Scan(block, func(c Command) error {
				found = append(found, fmt.Sprintf("%d %q", c.Size, c.Words))
				return nil
			}); err != nil {
				t.Fatal(err)
			}
		}
		if !slices.Equal(found, want) {
			t.Fatalf("blocks of %d: %v", size+1, found)
		}
	}
}

func TestInvalidCommandIsRejected(t *testing.T) {
	for _, text := range []string{"+OK\r\n", "*-1\r\n", "*1\r\n:1\r\n", strings.Repeat("x", 100) + "\n"} {
		_, readErr := ReadWords(bufio.NewReader(strings.NewReader(text)), 9, 9)
		if err := new(Scanner).Scan([]byte(text), nil); !errors.Is(err, ErrProtocol) || !errors.Is(readErr, ErrProtocol) {
			t.Errorf("%q: %v, %v", text, err, readErr)
		}
	}
}

func TestReadWordsEnforcesLimits(t *testing.T) {
	read := func(maxWords, maxBytes int) ([]string, error) {
		return ReadWords(bufio.NewReader(strings.NewReader(Encode(words...))), maxWords, maxBytes)
	}
	if found, err := read(5, 7); !slices.Equal(found, words) || err != nil {
		t.Errorf("got %q, %v", found, err)
	}
	for _, limits := range [][2]int{{4, 7}, {5, 6}} {
		if _, err := read(limits[0], limits[1]); !errors.Is(err, ErrProtocol) {
			t.Errorf("%v: %v", limits, err)
		}
	}
}
