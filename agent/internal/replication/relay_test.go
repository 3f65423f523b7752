package replication

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/iotest"

	"pod-agent/internal/topology"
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
		var tail Tail
		if err := passCommands(&got, cut(strings.NewReader(stream.String())), 16, &tail); err != io.EOF {
			t.Fatal(err)
		}
		if got.String() != wanted.String() || got.Len() != stream.Len() || tail.Span().To != int64(stream.Len()) {
			t.Errorf("%d bytes of %d, or other ones", got.Len(), stream.Len())
		}
	}
}

func TestAStreamOfAnotherProtocolEnds(t *testing.T) {
	for _, stream := range []string{"HTTP/1.1 400\r\n", "*1\r\n$-1\r\n", "*x\r\n"} {
		if err := passCommands(io.Discard, strings.NewReader(stream), 16, new(Tail)); !errors.Is(err, errProtocol) {
			t.Errorf("%q: %v", stream, err)
		}
	}
}

func TestTheTailStartsAfterTheLastWriteOfAnyLink(t *testing.T) {
	write := encodeWords("pingx", "a")
	idle := encodeWords("ping") + "\n" + encodeWords("MULTI") + encodeWords("SELECT", "1") + encodeWords("PUBLISH", "a", "b") + encodeWords("EXEC")
	var tail Tail
	link := func(psync, answer, stream string) topology.Span {
		tail.begin(startOf(strings.Fields(psync), answer))
		if err := passCommands(io.Discard, strings.NewReader(stream), 16, &tail); err != io.EOF {
			t.Fatal(err)
		}
		return tail.Span()
	}
	last := int64(100 + len(idle) + len(write))
	end := last + int64(len(idle))
	for _, each := range [][2]topology.Span{
		{link("PSYNC ? -1", "+FULLRESYNC a 100", idle+write+idle), {History: "a", From: last, To: end}},
		{link(fmt.Sprint("PSYNC a ", end+1), "+CONTINUE a", ""), {History: "a", From: last, To: end}},
		{link(fmt.Sprint("PSYNC a ", end+1), "+CONTINUE b", ""), {History: "b", From: end, To: end}},
		{link("PSYNC b 9000", "+CONTINUE b", ""), {History: "b", From: 8999, To: 8999}},
		{link("PSYNC b 9000", "+CONTINUE", ""), {}},
	} {
		if each[0] != each[1] {
			t.Errorf("%+v, not %+v", each[0], each[1])
		}
	}
}

func TestNothingFollowsASelectThatWillFail(t *testing.T) {
	multi, high, rest := encodeWords("MULTI"), encodeWords("SELECT", "16"), encodeWords("FLUSHDB")+encodeWords("EXEC")
	whole := multi + encodeWords("SELECT", "15") + rest
	for stream, wanted := range map[string]string{
		whole + high + rest: whole + high,
		multi + high + rest: multi + high + encodeWords("DISCARD") + high,
	} {
		var got bytes.Buffer
		if err := passCommands(&got, strings.NewReader(stream), 16, new(Tail)); err != io.EOF || got.String() != wanted {
			t.Errorf("%q: %v", got.String(), err)
		}
	}
}
