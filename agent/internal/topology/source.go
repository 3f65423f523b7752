package topology

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// The rules for the data of a source: whether this application can hold them, and whether they may replace its own.

// Capacity is what the local Redis can hold.
type Capacity struct {
	MemoryBytes int // 0: no limit
	VolumeBytes int
	Databases   int
	Modules     []string
}

// CheckFit returns an error unless a full copy of a source fits.
func CheckFit(source Info, own Capacity) error {
	// The used memory includes buffers, which are not copied.
	if own.MemoryBytes > 0 && source.UsedMemory*9/10 > own.MemoryBytes {
		return fmt.Errorf("its data take %d MiB of memory, and Redis may take %d: raise maxmemory or the memory limit",
			source.UsedMemory>>20, own.MemoryBytes>>20)
	}
	// Redis stores the copy, and then writes its append-only file.
	if needed := 2 * source.DatasetMemory; needed > own.VolumeBytes {
		return fmt.Errorf("its data need up to %d MiB of the volume, which has room for %d", needed>>20, own.VolumeBytes>>20)
	}
	if source.LastDatabase >= own.Databases {
		return fmt.Errorf("it has keys in database %d: raise the option databases to %d", source.LastDatabase, source.LastDatabase+1)
	}
	lacking := slices.DeleteFunc(slices.Clone(source.Modules), func(name string) bool { return slices.Contains(own.Modules, name) })
	if len(lacking) > 0 {
		return fmt.Errorf("it has modules that this Redis lacks (%s): see the option modules", strings.Join(lacking, ", "))
	}
	return nil
}

// Continues returns whether this Redis has the history with a replication ID, or has taken over from one that had it.
func (i Info) Continues(history string) bool {
	return history != "" && (history == i.Stream.History || history == i.Stream.Former)
}

// Lineage is what a follower knows of the source from which it has its data.
type Lineage struct {
	History   string `json:"history"` // its replication ID
	RunID     string `json:"runId"`
	IsEmptied bool   `json:"isEmptied"` // a source with too few keys has appeared since
}

// ErrEmptied means that a source has probably lost its data.
var ErrEmptied = errors.New("it has restarted or was replaced, with fewer keys than this application has")

// CheckLineage returns ErrEmptied if the data of a source must not replace those of the follower's primary without a confirmation.
// Once a source was found emptied, it does not help that its clients fill it again.
func CheckLineage(source, primary Info, known Lineage, confirmed string) error {
	isSameProcess := source.RunID != "" && (source.RunID == confirmed || source.RunID == known.RunID)
	if isSameProcess || source.Continues(known.History) || source.Continues(primary.Stream.History) {
		return nil
	}
	// A source that has loaded its data lacks only the keys that have expired meanwhile.
	if known.IsEmptied || 10*source.Keys < 9*primary.Keys {
		return ErrEmptied
	}
	return nil
}
