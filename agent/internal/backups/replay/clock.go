package replay

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"pod-agent/internal/formats/resp"
)

// An expiry time in the year 2500, in milliseconds.
const farFutureMS = "16725225600000"

// makeTimeIndependent rewrites commands so that their effect does not depend on when they are replayed. It calls observe for each
// command.
//
// Only HPERSIST needs this. Redis 8 ignores HPERSIST for a hash field whose expiry time has passed by the time of the replay, even
// on a replica. HPEXPIREAT still works on such a field, so each HPERSIST is preceded by an HPEXPIREAT with a far-future time.
func makeTimeIndependent(commands *io.SectionReader, observe func(resp.Command)) (io.Reader, error) {
	var parts []io.Reader
	var passed, at int64
	take := func(command resp.Command) error {
		observe(command)
		if command.Is("HPERSIST") {
			text := bufio.NewReader(io.NewSectionReader(commands, at, command.Size))
			words, err := resp.ReadWords(text, int(command.Size), int(command.Size))
			if err != nil || len(words) < 2 {
				return fmt.Errorf("HPERSIST: %w", cmp.Or(err, resp.ErrProtocol))
			}
			extension := resp.Encode(slices.Concat([]string{"HPEXPIREAT", words[1], farFutureMS, "XX"}, words[2:])...)
			parts, passed = append(parts, io.NewSectionReader(commands, passed, at-passed), strings.NewReader(extension)), at
		}
		at += command.Size
		return nil
	}
	var scanner resp.Scanner
	block := make([]byte, min(commands.Size(), 64<<10))
	for at < commands.Size() {
		size, err := io.ReadAtLeast(commands, block, 1)
		if err == nil {
			err = scanner.Scan(block[:size], take)
		}
		if err != nil {
			return nil, fmt.Errorf("read a recorded command: %w", err)
		}
	}
	return io.MultiReader(append(parts, io.NewSectionReader(commands, passed, at-passed))...), nil
}
