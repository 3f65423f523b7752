package topology

import (
	"fmt"
	"slices"
	"strings"
)

// Capacity describes the resources and features of the local Redis.
type Capacity struct {
	Server      Release
	MemoryBytes int // 0 means unlimited
	VolumeBytes int
	Databases   int
	Modules     []string
}

// CheckFit returns an error if the local Redis lacks the memory, disk space, databases or modules for the source's data.
func CheckFit(source Info, own Capacity) error {
	if err := CheckMemory(source, own.MemoryBytes); err != nil {
		return err
	}
	// The volume needs room for two copies: Redis stores the received RDB file and then writes its AOF.
	if needed := 2 * source.DatasetMemory; needed > own.VolumeBytes {
		return fmt.Errorf("its data needs up to %d MiB of the volume, which has room for %d", needed>>20, own.VolumeBytes>>20)
	}
	if source.LastDatabase >= own.Databases {
		return fmt.Errorf("it has keys in database %d: raise the option databases to %d", source.LastDatabase, source.LastDatabase+1)
	}
	missing := slices.DeleteFunc(slices.Clone(source.Modules), func(name string) bool { return slices.Contains(own.Modules, name) })
	if len(missing) == 0 {
		return nil
	}
	problem := fmt.Sprintf("it has modules that this Redis lacks (%s)", strings.Join(missing, ", "))
	if other := ReleaseOf(source.Server); !own.Server.Supports(other) {
		return fmt.Errorf("%s: use the image %s or a later one, with these modules", problem, other.Image(true))
	}
	return fmt.Errorf("%s: add them to the option modules, with an image that has them, such as %s", problem, own.Server.Image(true))
}

// CheckMemory returns an error if the dataset exceeds limitBytes. A limit of 0 means unlimited.
func CheckMemory(data Info, limitBytes int) error {
	// Allow 10% for buffers, which used_memory includes but replication does not copy.
	if limitBytes > 0 && data.UsedMemory*9/10 > limitBytes {
		return fmt.Errorf("its data needs %d MiB of memory, and Redis is limited to %d: raise maxmemory or the memory limit",
			data.UsedMemory>>20, limitBytes>>20)
	}
	return nil
}
