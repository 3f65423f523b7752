package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
)

// Image describes a container image to the charm.
type Image struct {
	Server  string   `json:"server"`
	User    string   `json:"user"`
	Group   string   `json:"group"`
	Memory  int64    `json:"memory"` // limit in bytes; 0: none
	Missing []string `json:"missing"`
}

func inspect([]string) error {
	image := Image{Memory: memoryLimit(), Missing: []string{}}
	for _, name := range []string{"valkey-server", "redis-server"} {
		if _, err := exec.LookPath(name); err == nil {
			image.Server = name
		}
	}
	for _, name := range []string{"_daemon_", "valkey", "redis"} {
		if found, err := user.Lookup(name); err == nil {
			if group, err := user.LookupGroupId(found.Gid); err == nil {
				image.User, image.Group = name, group.Name
			}
		}
	}
	if image.Server == "" {
		image.Missing = append(image.Missing, "redis-server or valkey-server")
	}
	if image.User == "" {
		image.Missing = append(image.Missing, "user redis, valkey or _daemon_")
	}
	return json.NewEncoder(os.Stdout).Encode(image)
}

// walkVolume calls visit for all files of Redis and Sentinel on the volume.
func walkVolume(visit func(path string, isDir bool) error) error {
	if err := visit(dataDir, true); err != nil {
		return err
	}
	for _, name := range []string{"appendonlydir", "appendonly.aof", "dump.rdb", "damaged-log", "sentinel"} {
		err := filepath.WalkDir(dataDir+name, func(path string, entry fs.DirEntry, err error) error {
			if errors.Is(err, fs.ErrNotExist) {
				return nil
			}
			return visit(path, err != nil || entry.IsDir())
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// checkVolume prints the first file that the current user cannot read and write.
func checkVolume([]string) error {
	const read, write, enter = 4, 2, 1
	err := walkVolume(func(path string, isDir bool) error {
		mode := uint32(read | write)
		if isDir {
			mode |= enter
		}
		if syscall.Access(path, mode) != nil {
			fmt.Println(strings.TrimRight(path, "/"))
			return fs.SkipAll
		}
		return nil
	})
	if err == fs.SkipAll {
		return nil
	}
	return err
}

func ownVolume(words []string) error {
	owner, err := user.Lookup(words[0])
	if err != nil {
		return err
	}
	id, _ := strconv.Atoi(owner.Uid)
	group, _ := strconv.Atoi(owner.Gid)
	return walkVolume(func(path string, _ bool) error {
		// Some volumes deny chown even to root; check-volume detects that.
		os.Lchown(path, id, group)
		return nil
	})
}

func readFile(words []string) error {
	text, err := os.ReadFile(words[0])
	if err != nil {
		return err
	}
	_, err = os.Stdout.Write(text)
	return err
}

func writeFile(words []string) error {
	text, err := io.ReadAll(os.Stdin)
	if err != nil {
		return err
	}
	return writeAtomic(words[0], string(text))
}
