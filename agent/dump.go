package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"filippo.io/age"
)

// Dump describes a backup.
type Dump struct {
	Keys   int    `json:"keys"`
	Format string `json:"format"` // such as REDIS0010
	Server string `json:"server"`
	Host   string `json:"host"` // of the Redis that was copied

	Encrypted bool `json:"encrypted"`
}

var keysRead = regexp.MustCompile(`(\d+) keys read`)

// dump writes an RDB file to stdout or a local port, then a Dump to stderr. It fails if the local RDB checker rejects the data.
func dump(cluster *Cluster, words []string) error {
	to, err := openStream(words, os.Stdout)
	if err != nil {
		return err
	}
	defer to.Close()
	stored, err := encrypted(to)
	if err != nil {
		return err
	}
	source, err := cluster.findDumpSource()
	if err != nil {
		return err
	}
	volume := Volume{cluster: cluster}
	checker := exec.Command(volume.checker("rdb"), "/dev/stdin")
	var output bytes.Buffer
	checker.Stdout, checker.Stderr = &output, &output
	checkerInput, err := checker.StdinPipe()
	if err != nil {
		return err
	}
	if err := checker.Start(); err != nil {
		return err
	}
	var begin head
	store := &storeWriter{to: stored}
	progress := startProgress(source)
	defer progress.end()
	err = source.sync(io.MultiWriter(&begin, store, checkerInput, progress), volume.valkeyVersion())
	checkerInput.Close()
	checkErr := checker.Wait()
	switch {
	case store.err != nil:
		return fmt.Errorf("the upload of the copy has ended early: %w", store.err)
	case checkErr != nil && (err == nil || errors.Is(err, syscall.EPIPE)):
		return fmt.Errorf("the copy is damaged: %s", checkerCause(output.String(), checkErr))
	case err != nil && store.longestWait >= storeStall:
		return fmt.Errorf("the store is too slow: it took nothing for %.0f s, and the copy of %s was cut off: %w",
			store.longestWait.Seconds(), podOf(source.host), err)
	case err != nil:
		return fmt.Errorf("Redis of %s did not send a whole copy; see its log: %w", podOf(source.host), err)
	}
	if err := stored.Close(); err != nil {
		return err
	}
	found := Dump{Host: source.host, Encrypted: stored != to}
	if keys := keysRead.FindStringSubmatch(output.String()); keys != nil {
		found.Keys, _ = strconv.Atoi(keys[1])
	}
	origin := originIn(begin)
	found.Format, found.Server = origin.Format, origin.Server
	return json.NewEncoder(os.Stderr).Encode(found)
}

// A store that takes nothing for this long may be why Redis ends a copy. Redis waits for repl-timeout, which is longer.
const storeStall = 5 * time.Second

// storeWriter records how the store takes a copy, so that a failure is blamed on the right side.
type storeWriter struct {
	to          io.Writer
	longestWait time.Duration
	err         error
}

func (w *storeWriter) Write(block []byte) (written int, err error) {
	begun := time.Now()
	written, w.err = w.to.Write(block)
	w.longestWait = max(w.longestWait, time.Since(begun))
	return written, w.err
}

// backupKeys returns the keys from BACKUP_KEYS; the first encrypts new backups. An argument would be visible to other processes.
func backupKeys() ([]age.Identity, error) {
	text := os.Getenv("BACKUP_KEYS")
	if text == "" {
		return nil, nil
	}
	keys, err := age.ParseIdentities(strings.NewReader(text))
	if err != nil {
		return nil, errors.New("the secret of backup-key has a damaged key")
	}
	return keys, nil
}

// encrypted wraps a writer in age encryption, or returns it unchanged if there is no key.
func encrypted(to io.WriteCloser) (io.WriteCloser, error) {
	keys, err := backupKeys()
	if err != nil || keys == nil {
		return to, err
	}
	return age.Encrypt(to, keys[0].(*age.X25519Identity).Recipient())
}

// openStream connects to the local port in words, or returns fallback if there is none. Pebble's streams are ten times slower.
func openStream(words []string, fallback io.ReadWriteCloser) (io.ReadWriteCloser, error) {
	if len(words) == 0 {
		return fallback, nil
	}
	return net.Dial("tcp", net.JoinHostPort("127.0.0.1", words[0]))
}

// findDumpSource returns a replica in sync, preferably the local one. A dump costs memory and time, so the primary is the source
// only if no replica replies.
func (c *Cluster) findDumpSource() (Node, error) {
	primary := c.askSentinel(c.Local).Recorded
	hosts := append([]string{c.Host}, c.others(c.Host)...)
	infos := askAll(hosts, func(host string) Info { return c.redis(host).info("replication") })
	if slices.ContainsFunc(infos, Info.isBeingDumped) {
		return Node{}, errors.New("another backup is in progress")
	}
	for i, info := range infos {
		if info.follows(primary) {
			return c.redis(hosts[i]), nil
		}
	}
	if primary == "" || !c.redis(primary).isPrimary() {
		return Node{}, errors.New("no Redis has the data now")
	} else if slices.ContainsFunc(infos, Info.isReplica) {
		return Node{}, errors.New("no replica is in sync now")
	}
	return c.redis(primary), nil
}

// invalidPort is the port that a dump announces. Sentinel ignores replicas with an invalid port, so it does not monitor the dump.
const invalidPort = 1 << 16

func (i Info) isBeingDumped() bool {
	for name, value := range i {
		if strings.HasPrefix(name, "slave") && strings.Contains(value, fmt.Sprintf(",port=%d,", invalidPort)) {
			return true
		}
	}
	return false
}

// sync requests a full sync from the node and writes the RDB file. valkeyVersion is that of the file's reader; "" for Redis.
func (n Node) sync(to io.Writer, valkeyVersion string) error {
	ctx, cancel := context.WithTimeout(context.Background(), n.cluster.Limits.Patient)
	defer cancel()
	connection, err := n.dial(ctx)
	if err != nil {
		return err
	}
	defer connection.Close()
	reader := bufio.NewReaderSize(connection, 64<<10)
	send := func(words ...string) (string, error) {
		var command strings.Builder
		fmt.Fprintf(&command, "*%d\r\n", len(words))
		for _, word := range words {
			fmt.Fprintf(&command, "$%d\r\n%s\r\n", len(word), word)
		}
		connection.SetDeadline(time.Now().Add(n.cluster.Limits.Patient))
		if _, err := io.WriteString(connection, command.String()); err != nil {
			return "", err
		}
		for {
			// Redis sends empty lines until the transfer begins.
			connection.SetDeadline(time.Now().Add(n.cluster.Limits.Patient))
			line, err := reader.ReadString('\n')
			if line = strings.TrimSpace(line); err != nil || line != "" {
				if strings.HasPrefix(line, "-") {
					err = errorReply(line[1:])
				}
				return line, err
			}
		}
	}
	for _, words := range [][]string{
		{"AUTH", n.cluster.User, n.cluster.Password},
		{"REPLCONF", "listening-port", strconv.Itoa(invalidPort)},
		{"REPLCONF", "capa", "eof"},
		// Redis buffers no later writes for this connection.
		{"REPLCONF", "rdb-only", "1"},
	} {
		if _, err := send(words...); err != nil {
			return err
		}
	}
	if valkeyVersion != "" {
		// Without it Valkey 9 sends the format of Valkey 7, and fails at a value which that format lacks. Servers that do not
		// know the option have only one format.
		if _, err := send("REPLCONF", "version", valkeyVersion); err != nil && !errors.As(err, new(errorReply)) {
			return err
		}
	}
	size, err := send("SYNC")
	if err != nil {
		return err
	}
	timed := timeoutReader{reader, connection, n.cluster.Limits.Patient}
	if marker, is := strings.CutPrefix(size, "$EOF:"); is {
		return copyUntil(to, timed, []byte(marker))
	}
	length, err := strconv.ParseInt(strings.TrimPrefix(size, "$"), 10, 64)
	if err != nil {
		return err
	}
	_, err = io.CopyN(to, timed, length)
	return err
}

// errorReply is the reply of a Redis that refuses a command.
type errorReply string

func (e errorReply) Error() string { return string(e) }

// timeoutReader fails a read that receives nothing within limit.
type timeoutReader struct {
	io.Reader
	connection net.Conn
	limit      time.Duration
}

func (r timeoutReader) Read(block []byte) (int, error) {
	r.connection.SetReadDeadline(time.Now().Add(r.limit))
	return r.Reader.Read(block)
}

// copyUntil copies everything before the marker that ends the source.
func copyUntil(to io.Writer, from io.Reader, marker []byte) error {
	block, kept := make([]byte, 256<<10), 0
	for {
		read, err := from.Read(block[kept:])
		end := kept + read
		if bytes.HasSuffix(block[:end], marker) {
			_, err := to.Write(block[:end-len(marker)])
			return err
		} else if err == io.EOF {
			return io.ErrUnexpectedEOF
		} else if err != nil {
			return err
		}
		// The marker may span two reads.
		kept = min(end, len(marker))
		if _, err := to.Write(block[:end-kept]); err != nil {
			return err
		}
		copy(block, block[end-kept:end])
	}
}

// head keeps the first headBytes written to it.
type head []byte

func (h *head) Write(text []byte) (int, error) {
	*h = append(*h, text[:min(len(text), headBytes-len(*h))]...)
	return len(text), nil
}
