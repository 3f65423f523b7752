package resp

import "bytes"

const (
	// A line such as "*3" is never longer.
	mostHeaderBytes = 24
	// More than any name, channel or number that a caller looks for.
	keptWordBytes = 32
)

// Command is the outline of a command.
type Command struct {
	Size  int64     // in bytes
	Words [3][]byte // the first ones, each cut to keptWordBytes
}

// Is compares the name of the command, which has the case that the client gave it.
func (c Command) Is(name string) bool {
	return len(c.Words[0]) == len(name) && bytes.EqualFold(c.Words[0], []byte(name))
}

// Scanner finds the commands in a stream, in fixed memory however large they are. The zero value is at the start of a command.
type Scanner struct {
	command      Command
	header       []byte // the start of a line that continues in the next block
	words, begun int    // how many the command has, and how many of their headers were read
	left         int    // bytes of the current word, with its CRLF
}

// Scan takes the next bytes, and calls use for each command that ends in them. use must not keep the words.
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
		if s.left > 0 || s.begun < s.words || len(s.header) > 0 {
			continue
		}
		if err := use(s.command); err != nil {
			return err
		}
		s.command.Size, s.words, s.begun = 0, 0, 0
		for i := range s.command.Words {
			s.command.Words[i] = s.command.Words[i][:0]
		}
	}
	return nil
}

func (s *Scanner) scanWord(block []byte) int {
	size := min(s.left, len(block))
	if s.begun <= len(s.command.Words) {
		word := &s.command.Words[s.begun-1]
		*word = append(*word, block[:max(0, min(size, s.left-len("\r\n"), keptWordBytes-len(*word)))]...)
	}
	s.left -= size
	return size
}

func (s *Scanner) scanHeader(block []byte) (size int, err error) {
	block = block[:min(len(block), mostHeaderBytes-len(s.header))]
	if size = bytes.IndexByte(block, '\n') + 1; size == 0 {
		if s.header = append(s.header, block...); len(s.header) == mostHeaderBytes {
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
	s.begun, s.left = s.begun+1, length+len("\r\n")
	return size, err
}
