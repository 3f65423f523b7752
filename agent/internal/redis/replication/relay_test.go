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

	"pod-agent/internal/formats/resp"
	"pod-agent/internal/topology"
)

func TestRelayRenamesOnlyHelloChannel(t *testing.T) {
	hello, large := resp.Encode("PUBLISH", helloChannel, "text"), strings.Repeat("x", 3*bufferBytes)
	renamed := map[string]string{
		hello:                                    resp.Encode("PUBLISH", renamedChannel, "text"),
		resp.Encode("publish", helloChannel, ""): resp.Encode("publish", renamedChannel, ""),
	}
	commands := []string{
		hello,
		resp.Encode("publish", helloChannel, ""),
		resp.Encode("PUBLISH", helloChannel+"s", helloChannel),
		resp.Encode("SET", helloChannel, hello),
		resp.Encode("SET", "", large),
		"\n",
	}
	random := rand.New(rand.NewPCG(1, 2))
	var stream, want strings.Builder
	for range 60 {
		command := commands[random.IntN(len(commands))]
		stream.WriteString(command)
		if other, isRenamed := renamed[command]; isRenamed {
			command = other
		}
		want.WriteString(command)
	}
	for _, cut := range []func(io.Reader) io.Reader{iotest.HalfReader, iotest.OneByteReader} {
		var got bytes.Buffer
		var tail Tail
		if err := forwardCommands(&got, cut(strings.NewReader(stream.String())), 16, &tail); err != io.EOF {
			t.Fatal(err)
		}
		if got.String() != want.String() || got.Len() != stream.Len() || tail.Span().To != int64(stream.Len()) {
			t.Errorf("output differs: got %d bytes, want %d", got.Len(), stream.Len())
		}
	}
}

func TestRelayRejectsInvalidRESP(t *testing.T) {
	for _, stream := range []string{"HTTP/1.1 400\r\n", "*1\r\n$-1\r\n", "*x\r\n"} {
		if err := forwardCommands(io.Discard, strings.NewReader(stream), 16, new(Tail)); !errors.Is(err, resp.ErrProtocol) {
			t.Errorf("%q: %v", stream, err)
		}
	}
}

func TestTailTracksLastWriteAcrossReconnects(t *testing.T) {
	write := resp.Encode("pingx", "a")
	idle := resp.Encode("ping") + "\n" + resp.Encode("MULTI") + resp.Encode("SELECT", "1") + resp.Encode("PUBLISH", "a", "b") + resp.Encode("EXEC")
	var tail Tail
	link := func(psync, reply, stream string) topology.Span {
		tail.begin(startOf(strings.Fields(psync), reply))
		if err := forwardCommands(io.Discard, strings.NewReader(stream), 16, &tail); err != io.EOF {
			t.Fatal(err)
		}
		return tail.Span()
	}
	last := int64(100 + len(idle) + len(write))
	end := last + int64(len(idle))
	for _, each := range [][2]topology.Span{
		{link("PSYNC ? -1", "+FULLRESYNC a 100", idle+write+idle), {ReplID: "a", From: last, To: end}},
		{link(fmt.Sprint("PSYNC a ", end+1), "+CONTINUE a", ""), {ReplID: "a", From: last, To: end}},
		{link(fmt.Sprint("PSYNC a ", end+1), "+CONTINUE b", ""), {ReplID: "b", From: end, To: end}},
		{link("PSYNC b 9000", "+CONTINUE b", ""), {ReplID: "b", From: 8999, To: 8999}},
		{link("PSYNC b 9000", "+CONTINUE", ""), {}},
	} {
		if each[0] != each[1] {
			t.Errorf("%+v, want %+v", each[0], each[1])
		}
	}
}

func TestRelayStopsAfterOutOfRangeSelect(t *testing.T) {
	multi, high, rest := resp.Encode("MULTI"), resp.Encode("SELECT", "16"), resp.Encode("FLUSHDB")+resp.Encode("EXEC")
	whole := multi + resp.Encode("SELECT", "15") + rest
	for stream, want := range map[string]string{
		whole + high + rest: whole + high,
		multi + high + rest: multi + high + resp.Encode("DISCARD") + high,
	} {
		var got bytes.Buffer
		if err := forwardCommands(&got, strings.NewReader(stream), 16, new(Tail)); err != io.EOF || got.String() != want {
			t.Errorf("%q: %v", got.String(), err)
		}
	}
}
