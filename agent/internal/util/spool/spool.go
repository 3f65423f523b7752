// Package spool provides a byte buffer that spills to a temporary file above a memory limit.
package spool

import (
	"io"
	"os"

	"pod-agent/internal/config"
	"pod-agent/internal/util/files"
)

// memoryBytes is the size above which a Buffer spills to disk. A typical continuous backup segment is smaller.
const memoryBytes = 24 << 20

// dir is on the container's file system, so that spill files take no volume space from Redis.
var dir = config.LiveDir

// Buffer is a queue of bytes. The zero value is empty.
type Buffer struct {
	file       *os.File // spill file; already unlinked, so that a crash leaves nothing behind
	start, end int64    // byte range in use in the spill file, which holds the oldest data
	memory     []byte   // newest bytes, not yet spilled
	fileErr    error
}

// Len returns the number of buffered bytes.
func (b *Buffer) Len() int64 { return b.end - b.start + int64(len(b.memory)) }

// FileError returns the error that prevented spilling to disk, if any.
func (b *Buffer) FileError() error { return b.fileErr }

// Write adds bytes to the buffer, and never fails. If the disk is full they stay in memory, so that the backup can continue.
func (b *Buffer) Write(block []byte) (int, error) {
	if len(b.memory)+len(block) > memoryBytes && b.fileErr == nil {
		b.fileErr = b.spill()
	}
	if size := len(b.memory) + len(block); size > cap(b.memory) && size <= memoryBytes {
		// Grow the capacity eightfold at a time. With append's smaller steps, the discarded arrays would add up to several times
		// memoryBytes.
		capacity := memoryBytes
		for capacity/8 >= size {
			capacity /= 8
		}
		b.memory = append(make([]byte, 0, capacity), b.memory...)
	}
	b.memory = append(b.memory, block...)
	return len(block), nil
}

func (b *Buffer) spill() (err error) {
	if b.file == nil {
		if b.file, err = os.CreateTemp(dir, "spool"); err != nil {
			return err
		}
		files.Discard(b.file.Name())
	}
	if _, err := b.file.WriteAt(b.memory, b.end); err != nil {
		return err
	}
	if err := b.file.Sync(); err != nil { // Dirty pages count against the memory limit.
		return err
	}
	b.end, b.memory = b.end+int64(len(b.memory)), b.memory[:0]
	return nil
}

// ReadAt implements io.ReaderAt.
func (b *Buffer) ReadAt(block []byte, offset int64) (read int, err error) {
	inFile := b.end - b.start - offset
	if inFile > 0 {
		if read, err = b.file.ReadAt(block[:min(int64(len(block)), inFile)], b.start+offset); err != nil {
			return read, err
		}
	}
	if read += copy(block[read:], b.memory[min(max(0, -inFile), int64(len(b.memory))):]); read < len(block) {
		return read, io.EOF
	}
	return read, nil
}

// Truncate keeps only the first size bytes.
func (b *Buffer) Truncate(size int64) {
	b.end = min(b.end, b.start+size)
	b.memory = b.memory[:b.start+size-b.end]
}

// Discard removes the first size bytes, and closes the spill file once it is empty.
func (b *Buffer) Discard(size int64) {
	if b.start += size; b.start < b.end {
		return
	}
	if b.file != nil {
		files.CloseQuietly(b.file)
	}
	reused := b.memory[:0]
	if cap(reused) > memoryBytes {
		reused = nil
	}
	*b = Buffer{memory: append(reused, b.memory[b.start-b.end:]...)}
}

// Reset empties the buffer and closes the spill file.
func (b *Buffer) Reset() { b.Discard(b.Len()) }
