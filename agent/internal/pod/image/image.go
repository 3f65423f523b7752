// Package image detects the container's server executable, user, modules and memory, and limits privileges.
package image

import (
	"os/exec"
	"os/user"
	"path/filepath"
)

// Image describes a container image to the charm.
type Image struct {
	Server      string   `json:"server"`
	User        string   `json:"user"`
	Group       string   `json:"group"`
	MemoryBytes int64    `json:"memoryBytes"` // the limit; 0 if unlimited
	Missing     []string `json:"missing"`
	Modules     []string `json:"modules,omitempty"` // paths of the module files
}

// Inspect describes this container.
func Inspect() Image {
	image := Image{MemoryBytes: MemoryLimit(), Missing: []string{}, Modules: Modules()}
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
	return image
}

// Modules returns the module files bundled in the redis:8 and valkey/valkey-bundle images. The images' entry points would load
// them, but Pebble does not run entry points.
func Modules() (paths []string) {
	for _, dir := range []string{"/usr/local/lib/redis/modules", "/usr/lib/valkey"} {
		found, _ := filepath.Glob(dir + "/*.so") // Fails only for a malformed pattern.
		paths = append(paths, found...)
	}
	return paths
}
