package replication

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/iotest"
)

func TestOnlyTheChannelOfTheSentinelsIsRenamed(t *testing.T) {
	hello, large := encodeWords("PUBLISH", helloChannel, "text"), strings.Repeat("x", 3*bufferBytes)
	renamed := map[string]string{
		hello:                                    encodeWords("PUBLISH", renamedChannel, "text"),
		encodeWords("publish", helloChannel, ""): encodeWords("publish", renamedChannel, ""),
	}
	commands := []string{
		hello,
		encodeWords("publish", helloChannel, ""),
		encodeWords("PUBLISH", helloChannel+"s", helloChannel),
		encodeWords("SET", helloChannel, hello),
		encodeWords("SET", "", large),
		"\n",
	}
	random := rand.New(rand.NewPCG(1, 2))
	var stream, wanted strings.Builder
	for range 60 {
		command := commands[random.IntN(len(commands))]
		stream.WriteString(command)
		if other, isRenamed := renamed[command]; isRenamed {
			command = other
		}
		wanted.WriteString(command)
	}
	for _, cut := range []func(io.Reader) io.Reader{iotest.HalfReader, iotest.OneByteReader} {
		var got bytes.Buffer
		if err := passCommands(&got, cut(strings.NewReader(stream.String()))); err != io.EOF {
			t.Fatal(err)
		}
		if got.String() != wanted.String() || got.Len() != stream.Len() {
			t.Errorf("%d bytes of %d, or other ones", got.Len(), stream.Len())
		}
	}
}

func TestAStreamOfAnotherProtocolEnds(t *testing.T) {
	for _, stream := range []string{"HTTP/1.1 400\r\n", "*1\r\n$-1\r\n", "*x\r\n"} {
		if err := passCommands(io.Discard, strings.NewReader(stream)); !errors.Is(err, errProtocol) {
			t.Errorf("%q: %v", stream, err)
		}
	}
}
