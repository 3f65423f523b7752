// Package hosts reads and writes the peer entries in /etc/hosts.
package hosts

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"slices"
	"strings"
)

const (
	file = "/etc/hosts"
	mark = "# redis-k8s"
)

// Address looks up a peer in /etc/hosts. An IP address is returned unchanged.
func Address(host string) (address string, isKnown bool) {
	if net.ParseIP(host) != nil {
		return host, true
	}
	peers, _, err := Read(host)
	address, isKnown = peers[host]
	return address, isKnown && err == nil
}

// Read returns the peer addresses by host, and this pod's addresses as written by Kubernetes (two in a dual-stack cluster).
func Read(ownHost string) (peers map[string]string, ownAddresses []string, err error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, nil, err
	}
	peers = map[string]string{}
	for line := range strings.Lines(string(text)) {
		words := strings.Fields(line)
		if len(words) < 2 {
			continue
		}
		if strings.Contains(line, mark) {
			peers[words[1]] = words[0]
		} else if slices.Contains(words[1:], ownHost) {
			ownAddresses = append(ownAddresses, words[0])
		}
	}
	return peers, ownAddresses, nil
}

// Write replaces the peer entries at the end of /etc/hosts. It overwrites the file in place, because a bind-mounted file cannot be
// replaced by a rename. It pads with newlines instead of truncating, so that the other entries survive even if the disk is full.
func Write(peers map[string]string) error {
	before, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	others := slices.DeleteFunc(strings.Split(string(before), "\n"), func(line string) bool {
		return strings.Contains(line, mark)
	})
	text := strings.TrimRight(strings.Join(others, "\n"), "\n") + "\n"
	if text == "\n" {
		// The file is empty because Kubernetes is rewriting it, as it does whenever a container starts. Skip this update.
		return nil
	}
	for _, host := range slices.Sorted(maps.Keys(peers)) {
		text += fmt.Sprintf("%s %s %s\n", peers[host], host, mark)
	}
	text += strings.Repeat("\n", max(0, len(before)-len(text)))
	if text == string(before) {
		return nil
	}
	open, err := os.OpenFile(file, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = open.WriteString(text)
	return errors.Join(err, open.Close())
}
