package volume

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"

	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
)

// CutTornTail removes what a power cut can leave at the end of the AOF: an incomplete command or transaction, and zeros if the size
// of a file has reached the disk before its data. Redis must not be running.
//
// synced is an extent that was on the disk, or zero. Only what follows it can be torn; without one, only zeros show that it is.
// isWhole means that the AOF is then known to end with a complete command, so that any other end is damage.
func CutTornTail(synced Extent) (isWhole bool, err error) {
	now, unsynced := AOFExtent(), int64(unknown)
	if synced.Base != "" && synced.Base == now.Base && synced.Bytes <= now.Bytes {
		unsynced = now.Bytes - synced.Bytes
	}
	return cutTornTail(aofParts(incrementalPart), unsynced)
}

const unknown = -1

// cutTornTail takes the incremental files in their order. A rewrite begins a new file before the previous one is synced, so the
// tail can begin in any file that only empty ones follow.
func cutTornTail(paths []string, unsynced int64) (isWhole bool, err error) {
	for _, path := range slices.Backward(paths) {
		size, from := files.Size(path), int64(unknown)
		if unsynced != unknown {
			from, unsynced = max(0, size-unsynced), max(0, unsynced-size)
		}
		if isWhole, err = cutFile(path, from); err != nil || files.Size(path) > 0 {
			break
		}
	}
	return isWhole, err
}

// cutFile truncates a file that has only commands before such a tail. Any other file stays as it is, such as an RDB file, whose
// checksum may end in zeros.
//
// Redis would remove an incomplete command, but refuse to start if an empty file follows. Unlike Valkey, it would also leave the
// MULTI before that command, and so take all later writes for part of an incomplete transaction.
func cutFile(path string, from int64) (isWhole bool, err error) {
	file, err := os.Open(path)
	if err != nil {
		return false, err
	}
	defer files.CloseQuietly(file)
	info, err := file.Stat()
	if err != nil {
		return false, err
	}
	zerosAt, err := startOfZeros(file, info.Size())
	if err != nil || from == unknown && zerosAt == info.Size() {
		return false, err
	} else if from == unknown || zerosAt < from {
		from = 0
	}
	end, isIntact := endOfCommands(io.NewSectionReader(file, from, zerosAt-from), zerosAt-from)
	if end += from; !isIntact || end == info.Size() {
		return isIntact, nil
	}
	if err := os.Truncate(path, end); err != nil {
		return false, err
	}
	slog.Warn("guarded start: the incomplete end of a file is cut off",
		"file", filepath.Base(path), "zeros", info.Size()-zerosAt, "before", info.Size(), "after", end)
	// LastWrite goes by the time of the file.
	return true, errlog.Join(os.Chtimes(path, time.Time{}, info.ModTime()), file.Sync())
}

// startOfZeros returns the offset after the last byte that is not zero.
func startOfZeros(file io.ReaderAt, size int64) (int64, error) {
	buffer := make([]byte, 64<<10)
	for end := size; end > 0; {
		block := buffer[:min(end, int64(len(buffer)))]
		end -= int64(len(block))
		if _, err := file.ReadAt(block, end); err != nil {
			return 0, err
		}
		if bytes.Count(block, []byte{0}) < len(block) {
			return end + int64(len(bytes.TrimRight(block, "\x00"))), nil
		}
	}
	return 0, nil
}

// endOfCommands returns the offset after the last complete command or transaction in the first size bytes of an AOF file. The file
// is intact if no more than the start of another follows.
func endOfCommands(file io.ReaderAt, size int64) (end int64, isIntact bool) {
	rest := &io.LimitedReader{R: io.NewSectionReader(file, 0, size), N: size}
	input := bufio.NewReader(rest)
	for isInTransaction := false; ; {
		if first, err := input.Peek(1); err != nil || first[0] != '*' && first[0] != '#' {
			return end, errors.Is(err, io.EOF)
		}
		words, err := readFirstWords(input)
		if err != nil {
			return end, errors.Is(err, io.EOF)
		}
		if len(words) > 0 && (words[0] == "multi" || words[0] == "exec") {
			isInTransaction = words[0] == "multi"
		}
		if !isInTransaction {
			end = size - rest.N - int64(input.Buffered())
		}
	}
}
