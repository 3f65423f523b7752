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

// Dump says what a backup has in it.
type Dump struct {
	Keys   int    `json:"keys"`
	Format string `json:"format"` // such as REDIS0010
	Server string `json:"server"`
	Host   string `json:"host"` // of the Redis that was copied

	Encrypted bool `json:"encrypted"`
}

var keysRead = regexp.MustCompile(`(\d+) keys read`)

// dump prints all data as an RDB file, or sends them to a port of this pod, and at the end prints a Dump on the standard
// error. It fails if the checker of this image does not read the same bytes.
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
	err = source.sync(io.MultiWriter(&begin, stored, checkerInput))
	checkerInput.Close()
	checkErr := checker.Wait()
	if checkErr != nil && (err == nil || errors.Is(err, syscall.EPIPE)) {
		return fmt.Errorf("the copy is damaged: %s", lastLine(output.String()))
	} else if err != nil {
		return fmt.Errorf("the copy of %s was cut off, by Redis or by a store that is too slow: %w", source.host, err)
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

// measure prints what the charm sizes the parts of an upload by, and shows as progress.
func measure(cluster *Cluster, _ []string) error {
	// The end of a copy is still on its way when Redis has sent all.
	size, percent := 0, 100
	for _, info := range askAll(cluster.Peers, func(host string) Info { return cluster.redis(host).info("default") }) {
		size = max(size, info.number("used_memory"))
		if info.isBeingDumped() {
			percent = info.number("current_fork_perc")
		}
	}
	return json.NewEncoder(os.Stdout).Encode(map[string]int{"bytes": size, "percent": percent})
}

// backupKeys returns the keys that the charm has passed on, the one for new backups first. Others could see an argument.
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

// encrypted returns what encrypts for a writer, or the writer where there is no key.
func encrypted(to io.WriteCloser) (io.WriteCloser, error) {
	keys, err := backupKeys()
	if err != nil || keys == nil {
		return to, err
	}
	return age.Encrypt(to, keys[0].(*age.X25519Identity).Recipient())
}

// openStream returns a connection to a port of this pod, if one is given. The streams of Pebble are ten times slower.
func openStream(words []string, fallback io.ReadWriteCloser) (io.ReadWriteCloser, error) {
	if len(words) == 0 {
		return fallback, nil
	}
	return net.Dial("tcp", net.JoinHostPort("127.0.0.1", words[0]))
}

// findDumpSource returns a replica in sync, that of this pod first, and the primary only where no other Redis answers: a copy
// costs memory and time.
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

// invalidPort keeps Sentinel from taking a connection that copies a primary for another replica: it takes none with a port that
// cannot be.
const invalidPort = 1 << 16

// isBeingDumped returns whether a dump of this Redis runs.
func (i Info) isBeingDumped() bool {
	for name, value := range i {
		if strings.HasPrefix(name, "slave") && strings.Contains(value, fmt.Sprintf(",port=%d,", invalidPort)) {
			return true
		}
	}
	return false
}

// sync writes all data of a Redis as an RDB file.
func (n Node) sync(to io.Writer) error {
	connection, err := n.dial(context.Background(), "tcp", net.JoinHostPort(n.host, strconv.Itoa(n.port)))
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
			// Until it begins, Redis sends empty lines.
			connection.SetDeadline(time.Now().Add(n.cluster.Limits.Patient))
			line, err := reader.ReadString('\n')
			if line = strings.TrimSpace(line); err != nil || line != "" {
				if strings.HasPrefix(line, "-") {
					err = errors.New(line[1:])
				}
				return line, err
			}
		}
	}
	for _, words := range [][]string{
		{"AUTH", n.cluster.User, n.cluster.Password},
		{"REPLCONF", "listening-port", strconv.Itoa(invalidPort)},
		{"REPLCONF", "capa", "eof"},
		// What is written meanwhile is not kept for this connection.
		{"REPLCONF", "rdb-only", "1"},
	} {
		if _, err := send(words...); err != nil {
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

// timeoutReader gives up a connection that brings nothing for a time.
type timeoutReader struct {
	io.Reader
	connection net.Conn
	limit      time.Duration
}

func (r timeoutReader) Read(block []byte) (int, error) {
	r.connection.SetReadDeadline(time.Now().Add(r.limit))
	return r.Reader.Read(block)
}

// copyUntil copies what comes before a marker, with which the source ends.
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
		// The marker may come in two parts.
		kept = min(end, len(marker))
		if _, err := to.Write(block[:end-kept]); err != nil {
			return err
		}
		copy(block, block[end-kept:end])
	}
}

// head keeps the first bytes that are written to it.
type head []byte

func (h *head) Write(text []byte) (int, error) {
	*h = append(*h, text[:min(len(text), headBytes-len(*h))]...)
	return len(text), nil
}

func lastLine(text string) string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	return lines[len(lines)-1]
}
