package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/pod/volume"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/files"
)

// A fork lives as long as its reader, and copies pages all that time. So a backup that has to start over goes through a file on the
// volume: the fork then ends at the speed of the disk, however slow the object store is.

const (
	roomCheckInterval = 100 * time.Millisecond
	// At the end of a rewrite, the old AOF and the new one both take space for a moment.
	oldAOFGrace = 2 * time.Second
)

var errNoFile = errors.New("the backup had to start over, and the volume cannot hold it for a slow store")

// dumpRoom is the space that a dump takes on the volume, and the space that it leaves to Redis.
type dumpRoom struct{ fileBytes, rewriteBytes int64 }

func newDumpRoom(c *config.Cluster, source topology.Info) dumpRoom {
	bytes := int64(source.DatasetMemory)
	if !c.Persists() {
		return dumpRoom{fileBytes: bytes}
	} else if source.AOFEnabled {
		bytes = min(bytes, int64(source.AOFBytes))
	}
	return dumpRoom{fileBytes: bytes, rewriteBytes: bytes}
}

// check returns an error unless Redis has enough space after this many more bytes. A running rewrite needs only its rest.
func (r dumpRoom) check(bytes int64) error {
	size, free, err := files.Space(config.DataDir)
	rest := max(0, r.rewriteBytes-volume.RewrittenBytes())
	if needed := bytes + rest + 2*config.FullBelow(size); err == nil && free < needed {
		return fmt.Errorf("%d MiB are free, and Redis needs %d", free>>20, needed>>20)
	}
	return err
}

// watch returns an error once Redis needs the space of the file, or nil when ctx is done.
func (r dumpRoom) watch(ctx context.Context) error {
	for fitAt := time.Now(); ctx.Err() == nil; time.Sleep(roomCheckInterval) {
		if err := r.check(0); err == nil {
			fitAt = time.Now()
		} else if time.Since(fitAt) > oldAOFGrace || (dumpRoom{}).check(0) != nil {
			return err
		}
	}
	return nil
}

// throughFile fetches a dump into a file, and then copies that. It gives the space back as soon as Redis needs it, even while the
// copy is blocked.
func throughFile(ctx context.Context, room dumpRoom, fetch func(io.Writer) error, to io.Writer, onFetched func(bytes int)) error {
	file, err := os.CreateTemp(config.DataDir, "temp-backup-")
	if err != nil {
		return fmt.Errorf("%w: %w", errNoFile, err)
	}
	files.Discard(file.Name()) // A crash then leaves nothing behind.
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	go func() {
		defer files.CloseQuietly(file)
		stop(room.watch(ctx))
	}()
	var size files.Counter
	if err = fetch(io.MultiWriter(&files.SyncingWriter{File: file}, &size)); err == nil {
		onFetched(int(size))
		_, err = io.Copy(to, io.NewSectionReader(file, 0, int64(size)))
	}
	if cause := context.Cause(ctx); err != nil && cause != nil {
		return fmt.Errorf("%w: %w", errNoFile, cause)
	} else if failed, isFile := errors.AsType[*fs.PathError](err); isFile && failed.Path == file.Name() {
		return fmt.Errorf("%w: %w", errNoFile, err)
	}
	return err
}
