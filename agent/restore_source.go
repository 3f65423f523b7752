package main

import (
	"bufio"
	"crypto/rand"
	"crypto/subtle"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"time"
)

// A backup's replication offset is this far ahead of the old data, so a node that has the backup counts as newer.
const offsetLead = 1 << 30

const blockBytes = 1 << 20

// BackupSource acts as a primary and sends a file in a full sync. A second Redis in that role would double the memory use.
type BackupSource struct {
	port      *net.TCPListener
	file      *os.File
	size      int64
	offset    int64
	password  string      // with which the primary logs in as a replica
	tlsConfig *tls.Config // nil: plain text
	timeout   time.Duration
	mark      string // of the old data
}

func newBackupSource(primary Node, port *net.TCPListener) (*BackupSource, error) {
	c := primary.cluster
	theirs, err := primary.ask("CONFIG GET masterauth tls-replication")
	if err != nil {
		return nil, err
	}
	s := &BackupSource{port: port, size: size(incomingFile),
		password: parsePairs(theirs[0])["masterauth"], timeout: c.Limits.Patient}
	s.offset = int64(primary.info("replication").number("master_repl_offset")) + offsetLead
	if parsePairs(theirs[0])["tls-replication"] == "yes" {
		certificate, err := tls.LoadX509KeyPair(confValue("tls-cert-file"), confValue("tls-key-file"))
		if err != nil {
			return nil, err
		}
		s.tlsConfig = &tls.Config{Certificates: []tls.Certificate{certificate}}
	}
	// Once unlinked, the file frees its space as soon as it is closed or this process is killed.
	defer os.Remove(incomingFile)
	s.file, err = os.Open(incomingFile)
	return s, err
}

// serve sends the file once, to the first client with the replication password.
func (s *BackupSource) serve() error {
	s.port.SetDeadline(time.Now().Add(stallLimit))
	for {
		connection, err := s.port.Accept()
		if err != nil {
			return err
		}
		if s.tlsConfig != nil {
			connection = tls.Server(connection, s.tlsConfig)
		}
		if s.handshake(connection) {
			defer connection.Close()
			return s.send(connection)
		}
		connection.Close()
	}
}

// handshake answers a replica's PING, AUTH and REPLCONF up to its PSYNC, and returns whether the replica authenticated.
func (s *BackupSource) handshake(connection net.Conn) (isAuthenticated bool) {
	connection.SetDeadline(time.Now().Add(stallLimit / 2))
	lines := bufio.NewScanner(io.LimitReader(connection, 4096))
	for lines.Scan() {
		var count int
		var words []string
		fmt.Sscanf(lines.Text(), "*%d", &count)
		// Each argument follows a line with its length.
		for len(words) < count && lines.Scan() && lines.Scan() {
			words = append(words, lines.Text())
		}
		switch {
		case len(words) == 0:
			return false
		case strings.EqualFold(words[0], "AUTH"):
			isAuthenticated = subtle.ConstantTimeCompare([]byte(words[len(words)-1]), []byte(s.password)) == 1
		case strings.EqualFold(words[0], "PSYNC"):
			return isAuthenticated
		}
		io.WriteString(connection, "+OK\r\n")
	}
	return false
}

func (s *BackupSource) send(connection net.Conn) error {
	replicationID := make([]byte, 20)
	rand.Read(replicationID)
	_, err := fmt.Fprintf(connection, "+FULLRESYNC %x %d\r\n$%d\r\n", replicationID, s.offset, s.size)
	for left := s.size; err == nil && left > 0; left -= blockBytes {
		if left <= blockBytes {
			err = recordMark(s.mark)
		}
		if err == nil {
			connection.SetDeadline(time.Now().Add(s.timeout))
			_, err = io.CopyN(connection, s.file, min(left, blockBytes))
		}
	}
	s.file.Close()
	if err != nil {
		return err
	}
	// Redis disconnects when it is a primary again. Closing first could drop data that are still in transit.
	io.Copy(io.Discard, timeoutReader{connection, connection, s.timeout})
	return nil
}
