package resp

import "bytes"

const (
	// Maximum length of a header line such as "*3".
	maxHeaderBytes = 24
	// How many bytes of an argument the scanner keeps. This is enough for any command name, channel or number that callers check.
	keptWordBytes = 32
)

// Command holds the size and first arguments of a scanned command.
type Command struct {
	Size  int64     // in bytes
	Words [3][]byte // name and first two arguments, each truncated to keptWordBytes
}

// Is compares the command name case-insensitively.
func (c Command) Is(name string) bool {
	return len(c.Words[0]) == len(name) && bytes.EqualFold(c.Words[0], []byte(name))
}

// Scanner splits a stream into commands of any size, in constant memory. The zero value is ready to use.
type Scanner struct {
	command        Command
	header         []byte // the start of a line that continues in the next block
	words, started int    // how many arguments the current command has, and how many of them have begun
	left           int    // unread bytes of the current argument, including CRLF
}

// Scan parses the next block of the stream and passes each completed command to the callback, which must not retain
// Command.Words.
func (s *Scanner) Scan(block []byte, use func(Command) error) (err error) {
	for len(block) > 0 {
		var size int
		if s.left > 0 {
			size = s.scanWord(block)
		} else if size, err = s.scanHeader(block); err != nil {
			return err
		}
		block = block[size:]
		s.command.Size += int64(size)
		if s.left > 0 || s.started < s.words || len(s.header) > 0 {
			continue
		}
		if err := use(s.command); err != nil {
			return err
		}
		s.command.Size, s.words, s.started = 0, 0, 0
		for i := range s.command.Words {
			s.command.Words[i] = s.command.Words[i][:0]
		}
	}
	return nil
}

func (s *Scanner) scanWord(block []byte) int {
	size := min(s.left, len(block))
	if s.started <= len(s.command.Words) {
		word := &s.command.Words[s.started-1]
		*word = append(*word, block[:max(0, min(size, s.left-len("\r\n"), keptWordBytes-len(*word)))]...)
	}
	s.left -= size
	return size
}

func (s *Scanner) scanHeader(block []byte) (size int, err error) {
	block = block[:min(len(block), maxHeaderBytes-len(s.header))]
	if size = bytes.IndexByte(block, '\n') + 1; size == 0 {
		if s.header = append(s.header, block...); len(s.header) == maxHeaderBytes {
			return 0, ErrProtocol
		}
		return len(block), nil
	}
	line := block[:size]
	if len(s.header) > 0 {
		line, s.header = append(s.header, line...), nil
	}
	if s.words == 0 {
		s.words, err = ParseHeader(line, '*')
		return size, err
	}
	length, err := ParseHeader(line, '$')
	s.started, s.left = s.started+1, length+len("\r\n")
	return size, err
}
