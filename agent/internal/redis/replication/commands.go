package replication

import (
	"bufio"
	"bytes"
	"io"
	"strconv"
	"sync"

	"pod-agent/internal/config"
	"pod-agent/internal/formats/resp"
	"pod-agent/internal/topology"
)

// Sentinels discover each other through helloChannel, and Redis replicates the messages on that channel. When the agent relays
// the stream of an external Redis server, it renames the channel. Otherwise this application's Sentinels would discover the
// external Sentinels. Both names have the same length, so replication offsets do not change.
const helloChannel, renamedChannel = config.HelloChannel, "__upstream__:hello"

// Tail tracks the range of replication offsets relayed since the last write command. That range contains only commands that
// change no data, such as PING. The zero value is ready to use, and Tail is safe for concurrent use.
type Tail struct {
	lock sync.Mutex
	span topology.Span
}

// Span returns the range relayed since the last write.
func (t *Tail) Span() topology.Span {
	t.lock.Lock()
	defer t.lock.Unlock()
	return t.span
}

func (t *Tail) begin(start topology.Position) {
	t.lock.Lock()
	defer t.lock.Unlock()
	t.span = topology.Span{ReplID: start.ReplID, From: t.span.LastWrite(start).Offset, To: start.Offset}
}

func (t *Tail) advance(size int, mayWrite bool) {
	t.lock.Lock()
	defer t.lock.Unlock()
	if t.span.To += int64(size); mayWrite {
		t.span.From = t.span.To
	}
}

// forwardCommands copies a replication stream byte for byte, except that it renames the Sentinel hello channel.
//
// Forwarding stops after a SELECT of a database that the local Redis does not have. Redis would otherwise apply later writes to
// the wrong database. The SELECT itself is forwarded, so that the failure shows up in the error counts of INFO.
func forwardCommands(to io.Writer, from io.Reader, databases int, tail *Tail) error {
	output := bufio.NewWriterSize(to, bufferBytes)
	input := bufio.NewReaderSize(flushingReader{from, output}, bufferBytes)
	for isInTransaction := false; ; {
		command, err := forwardCommand(output, input)
		if err != nil {
			return err
		}
		tail.advance(command.size, command.mayWrite())
		isInTransaction = command.name == "MULTI" || isInTransaction && command.name != "EXEC"
		if command.database < databases {
			continue
		}
		if isInTransaction {
			// The SELECT is out of range, but inside MULTI it is only queued and has not failed yet. Discard the transaction and
			// resend the SELECT alone. Redis then records the error and runs none of the other queued commands.
			if _, err := output.WriteString(resp.Encode("DISCARD") + resp.Encode("SELECT", strconv.Itoa(command.database))); err != nil {
				return err
			}
		}
		// Drop the rest of the stream, but keep the connection open so that Redis reads the invalid SELECT. The agent's
		// supervisor notices the resulting error and stops replication.
		for err == nil {
			_, err = input.Discard(bufferBytes)
		}
		return err
	}
}

// forwardedCommand summarises a forwarded command.
type forwardedCommand struct {
	size     int    // in bytes
	name     string // command name if it is listed in nonWrites; otherwise empty
	isBlank  bool
	database int // argument of SELECT
}

// nonWrites are the replicated commands that change no data.
var nonWrites = []string{"PING", "PUBLISH", "SPUBLISH", "REPLCONF", "SELECT", "MULTI", "EXEC"}

func (c forwardedCommand) mayWrite() bool { return c.name == "" && !c.isBlank }

func forwardCommand(output *bufio.Writer, input *bufio.Reader) (command forwardedCommand, err error) {
	count, size, err := forwardHeader(output, input, '*')
	if err != nil {
		return command, err
	}
	command.size, command.isBlank = size, count == 0
	for position := range count {
		length, size, err := forwardHeader(output, input, '$')
		if err != nil {
			return command, err
		}
		// The start of the argument is enough, because helloChannel is the longest string that the switch below looks for.
		word, err := input.Peek(min(length, len(helloChannel)+1))
		if err != nil {
			return command, err
		}
		switch {
		case position == 0:
			command.name = nonWriteNamed(word)
		case position == 1 && command.name == "PUBLISH" && string(word) == helloChannel:
			copy(word, renamedChannel)
		case position == 1 && command.name == "SELECT":
			if command.database, err = strconv.Atoi(string(word)); err != nil {
				return command, resp.ErrProtocol
			}
		}
		length += len("\r\n")
		if err := forwardBytes(output, input, length); err != nil {
			return command, err
		}
		command.size += size + length
	}
	return command, nil
}

func nonWriteNamed(word []byte) string {
	for _, name := range nonWrites {
		if len(word) == len(name) && bytes.EqualFold(word, []byte(name)) {
			return name
		}
	}
	return ""
}

// forwardHeader copies a RESP header line such as "*3". It returns the number in the line (0 for an empty line) and the line's
// length in bytes.
func forwardHeader(output *bufio.Writer, input *bufio.Reader, kind byte) (number, size int, err error) {
	line, err := input.ReadSlice('\n')
	if err != nil {
		return 0, 0, err
	}
	number, err = resp.ParseHeader(line, kind)
	if err == nil {
		_, err = output.Write(line)
	}
	return number, len(line), err
}

func forwardBytes(output *bufio.Writer, input *bufio.Reader, count int) error {
	for count > 0 {
		part, err := input.Peek(min(count, max(input.Buffered(), 1)))
		if err != nil {
			return err
		}
		if _, err := output.Write(part); err != nil {
			return err
		}
		count -= len(part)
		_, _ = input.Discard(len(part)) // Cannot fail: the bytes are buffered.
	}
	return nil
}

// flushingReader flushes output before each read, so that buffered data is not delayed while the read blocks.
type flushingReader struct {
	from   io.Reader
	output *bufio.Writer
}

func (f flushingReader) Read(block []byte) (int, error) {
	if err := f.output.Flush(); err != nil {
		return 0, err
	}
	return f.from.Read(block)
}
