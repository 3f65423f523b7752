package volume

import (
	"bufio"
	"io"
	"math"
	"os"
	"regexp"
	"strings"

	"pod-agent/internal/formats/resp"
	"pod-agent/internal/util/files"
)

var (
	// Redis names the command. Valkey redacts the name.
	unknownCommand = regexp.MustCompile(`^Unknown command .(.*). reading the append only file|^Error reading the append only file .*, error: `)
	nonPrintable   = regexp.MustCompile(`[^ -~]+`)
)

// commandTest reports whether a command is the unknown one, by its first two words in lower case.
type commandTest func(words []string) bool

// named finds the command that Redis has logged. The log garbles non-printable bytes, so any of them matches any other.
//
// A list of commands would not do for Redis 8, whose AOF can have internal commands that COMMAND LIST omits.
func named(name string) commandTest {
	plain := func(text string) string { return nonPrintable.ReplaceAllLiteralString(text, "\x00") }
	name = plain(strings.ToLower(name))
	return func(words []string) bool { return plain(words[0]) == name }
}

// notAmong finds a command that the reply to COMMAND LIST lacks.
func notAmong(known []string) commandTest {
	isKnown, hasSubcommands := map[string]bool{}, map[string]bool{}
	for _, name := range known {
		name = strings.ToLower(name)
		isKnown[name] = true
		if container, _, isSubcommand := strings.Cut(name, "|"); isSubcommand {
			hasSubcommands[container] = true
		}
	}
	return func(words []string) bool {
		return !isKnown[words[0]] || hasSubcommands[words[0]] && !isKnown[strings.Join(words, "|")]
	}
}

// bytesFromUnknown is bytesFromCommand for the name in the server's log, which is empty if that is redacted.
func bytesFromUnknown(path, name string, listCommands func() ([]string, error)) (int64, error) {
	if name != "" {
		return bytesFromCommand(path, named(name))
	}
	known, err := listCommands()
	if err != nil {
		return 0, err
	}
	return bytesFromCommand(path, notAmong(known))
}

// bytesFromCommand returns the number of bytes from the first unknown command of an AOF file to its end, since redis-check-aof does
// not detect one. It returns 0 if the file ends, or stops being RESP, before that command.
func bytesFromCommand(path string, isUnknown commandTest) (int64, error) {
	file, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	defer files.CloseQuietly(file)
	length := files.Size(path)
	rest := &io.LimitedReader{R: file, N: length}
	for input := bufio.NewReader(rest); ; {
		left := rest.N + int64(input.Buffered())
		words, err := readFirstWords(input)
		if err != nil {
			return 0, nil
		} else if len(words) > 0 && isUnknown(words) {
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
		} else if length > math.MaxInt32 {
			return nil, resp.ErrProtocol // a corrupt length, which must not pass for an incomplete command
		}
		if i < 2 {
			start, _ := input.Peek(min(length, maxNameBytes)) // Discard fails too.
			words = append(words, strings.ToLower(string(start)))
		}
		_, err = input.Discard(length + len("\r\n"))
	}
	return words, err
}
