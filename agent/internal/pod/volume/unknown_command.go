package volume

import (
	"bufio"
	"io"
	"os"
	"strings"

	"pod-agent/internal/formats/resp"
	"pod-agent/internal/util/files"
)

// bytesFromUnknownCommand returns the number of bytes from the first unknown command of an AOF file to its end. redis-check-aof
// does not detect such a command, and Valkey does not log its name. known is the reply to COMMAND LIST.
//
// It returns 0 if the file ends, or stops being RESP, before such a command.
func bytesFromUnknownCommand(path string, known []string) (int64, error) {
	file, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	defer files.CloseQuietly(file)
	isKnown, hasSubcommands := map[string]bool{}, map[string]bool{}
	for _, name := range known {
		name = strings.ToLower(name)
		isKnown[name] = true
		if container, _, isSubcommand := strings.Cut(name, "|"); isSubcommand {
			hasSubcommands[container] = true
		}
	}
	length := files.Size(path)
	rest := &io.LimitedReader{R: file, N: length}
	for input := bufio.NewReader(rest); ; {
		left := rest.N + int64(input.Buffered())
		words, err := readFirstWords(input)
		if err != nil {
			return 0, nil
		} else if len(words) == 0 {
			continue
		}
		name := words[0]
		if hasSubcommands[name] {
			name = strings.Join(words, "|")
		}
		if !isKnown[name] {
			return left, nil
		}
	}
}

// readFirstWords skips a command or an annotation, and returns the starts of its first two words in lower case.
func readFirstWords(input *bufio.Reader) (words []string, err error) {
	const maxNameBytes = 256
	line, err := input.ReadSlice('\n')
	if err != nil || line[0] == '#' {
		return nil, err
	}
	count, err := resp.ParseHeader(line, '*')
	for i := 0; i < count && err == nil; i++ {
		var length int
		if line, err = input.ReadSlice('\n'); err != nil {
			break
		} else if length, err = resp.ParseHeader(line, '$'); err != nil {
			break
		}
		if i < 2 {
			start, _ := input.Peek(min(length, maxNameBytes)) // Discard fails too.
			words = append(words, strings.ToLower(string(start)))
		}
		_, err = input.Discard(length + len("\r\n"))
	}
	return words, err
}
