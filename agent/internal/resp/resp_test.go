package resp

import (
	"bufio"
	"errors"
	"slices"
	"strings"
	"testing"
)

var words = []string{"set", "", "a\r\n$1\r\n", "PX", "1"}

func TestACommandCountsOnlyWhenItIsWhole(t *testing.T) {
	set := Encode(words...)
	for i := range len(set) {
		if command, err := First([]byte(set[:i])); command.Size != 0 || err != nil {
			t.Errorf("%d bytes: %v, %v", i, command, err)
		}
	}
	command, err := First([]byte(set + "*"))
	if command.Size != len(set) || !command.Is("SET") || string(command.Words[2]) != words[2] || err != nil {
		t.Errorf("got %v, %v", command, err)
	}
}

func TestWhatIsNotACommandIsRefused(t *testing.T) {
	for _, text := range []string{"+OK\r\n", "*-1\r\n", "*1\r\n:1\r\n", strings.Repeat("x", 100) + "\n"} {
		_, readErr := ReadWords(bufio.NewReader(strings.NewReader(text)), 9, 9)
		if _, err := First([]byte(text)); !errors.Is(err, ErrProtocol) || !errors.Is(readErr, ErrProtocol) {
			t.Errorf("%q: %v, %v", text, err, readErr)
		}
	}
}

func TestWordsAreReadUpToTheirLimits(t *testing.T) {
	read := func(mostWords, mostBytes int) ([]string, error) {
		return ReadWords(bufio.NewReader(strings.NewReader(Encode(words...))), mostWords, mostBytes)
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
