package playback

import (
	"bufio"
	"bytes"
	"cmp"
	"fmt"
	"io"
	"net"
	"slices"

	"pod-agent/internal/resp"
)

// An expiry time in the year 2500, in milliseconds.
const farFutureMS = "16725225600000"

// withoutClock returns commands that have the same effect however late they run.
//
// Even on a replica, HPERSIST of Redis 8 skips a field whose expiry time has passed on the present clock. HPEXPIREAT does not, so
// it moves that time into the future first.
func withoutClock(commands []byte) (net.Buffers, error) {
	var parts net.Buffers
	passed := 0
	for at := 0; at < len(commands); {
		command, err := resp.First(commands[at:])
		if command.Size == 0 {
			return nil, fmt.Errorf("read a recorded command: %w", cmp.Or(err, io.ErrUnexpectedEOF))
		}
		if command.Is("HPERSIST") {
			text := bufio.NewReader(bytes.NewReader(commands[at : at+command.Size]))
			words, err := resp.ReadWords(text, command.Size, command.Size)
			if err != nil || len(words) < 2 {
				return nil, fmt.Errorf("read a recorded HPERSIST: %w", cmp.Or(err, resp.ErrProtocol))
			}
			extension := slices.Concat([]string{"HPEXPIREAT", words[1], farFutureMS, "XX"}, words[2:])
			parts, passed = append(parts, commands[passed:at], []byte(resp.Encode(extension...))), at
		}
		at += command.Size
	}
	return append(parts, commands[passed:]), nil
}
