package backup

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"golang.org/x/sync/errgroup"

	"pod-agent/internal/backups/replay"
	"pod-agent/internal/config"
	"pod-agent/internal/formats/rdb"
	"pod-agent/internal/formats/segment"
	"pod-agent/internal/pod/image"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
	"pod-agent/internal/util/spool"
)

// A point-in-time restore builds an RDB file from a base backup and the segments after it, and then restores that file as usual.

const replayDir = config.DataDir + "restore-playback"

// Point holds the target and options of a point-in-time restore.
type Point struct {
	Timeline       string `json:"timeline"`
	TimeMS         int64  `json:"time-ms"`
	Settings       string `json:"settings"` // content of redis.conf, which this container cannot read itself
	AllowsFailures bool   `json:"allows-failures"`
}

// segmentInfo is the JSON line that the charm sends before each segment. Name is the segment's name in the object store, and First
// and Last are the replication offsets parsed from that name.
type segmentInfo struct {
	Name  string `json:"name"`
	First int64  `json:"first"`
	Last  int64  `json:"last"`
	Bytes int64  `json:"bytes"`
}

// replayToPoint reads a base backup and segments, and writes the dataset at the target time to config.RestoreIncoming.
func replayToPoint(ctx context.Context, c *config.Cluster, from *bufio.Reader, request RestoreRequest) (failures replay.Failures, err error) {
	// Create config.RestoreIncoming now, empty. Its presence tells the charm that a restore is running, and makes the agent clean
	// up if this process is killed.
	if err := errors.Join(os.WriteFile(config.RestoreIncoming, nil, 0o600), os.MkdirAll(replayDir, 0o700)); err != nil {
		return failures, fmt.Errorf("it cannot be written to the volume: %w", err)
	}
	defer files.Discard(replayDir)
	path := filepath.Join(replayDir, replay.File)
	if err := receiveBase(c, from, path, request); err != nil {
		return failures, fmt.Errorf("its base backup: %w", err)
	}
	player, err := replay.Start(ctx, c, replayDir, request.Point.Settings, spareBytes)
	if err != nil {
		return failures, err
	}
	defer player.Stop()
	if err := playSegments(from, player, *request.Point); err != nil {
		return failures, err
	}
	if failures, err = player.Save(ctx, request.Point.AllowsFailures); err != nil {
		return failures, err
	}
	// A restore needs space for two copies of the data. One is already on the volume, so check that another fits.
	if _, free, err := files.Space(config.DataDir); err != nil {
		return failures, err
	} else if size := files.Size(path); size+spareBytes > free {
		return failures, errlog.ResourceError("the volume has %d MiB free, %d are needed", (free+size)>>20, (2*size+spareBytes)>>20)
	}
	return failures, os.Rename(path, config.RestoreIncoming)
}

func receiveBase(c *config.Cluster, from io.Reader, path string, request RestoreRequest) error {
	if err := receive(io.LimitReader(from, request.Bytes), path, request); err != nil {
		return err
	}
	origin, err := rdb.ReadOrigin(path)
	if err != nil {
		return err
	}
	return rdb.Server(c.Server).CheckReadable(origin)
}

// In a container with a lower memory limit, a second segment buffer might not fit beside the temporary Redis.
const readAheadMinMemory = 1 << 30

// playSegments reads all segments and applies the commands between the base backup and the target time.
func playSegments(from *bufio.Reader, player *replay.Player, point Point) (err error) {
	keys, err := Keys()
	if err != nil {
		return err
	}
	// With two buffers, the next segment is decompressed while Redis applies the previous segment.
	commands, spare := new(spool.Buffer), new(spool.Buffer)
	limit := image.MemoryLimit()
	readsAhead := limit == 0 || limit >= readAheadMinMemory
	var applying errgroup.Group
	defer func() {
		err = cmp.Or(applying.Wait(), err)
		commands.Reset()
		spare.Reset()
	}()
	var before *segment.Header
	for {
		line, err := from.ReadBytes('\n')
		if err == io.EOF && len(line) == 0 && before != nil && before.To.TimeMS >= point.TimeMS {
			return nil
		} else if err != nil {
			return fmt.Errorf("the segments end before that time: %w", err)
		}
		var announced segmentInfo
		if err := json.Unmarshal(line, &announced); err != nil {
			return fmt.Errorf("read the name of a segment: %w", err)
		}
		next, err := segment.Read(io.LimitReader(from, announced.Bytes), keys, commands)
		errlog.Warn(commands.FileError(), "restore: a large segment is kept in memory")
		if err == nil {
			err = checkContinuity(next.Header, announced, before, player, point.Timeline)
		}
		if err != nil {
			return fmt.Errorf("cannot replay a segment: %w (%s)", err, announced.Name)
		}
		if err := applying.Wait(); err != nil {
			return err
		}
		applying.Go(func() error { return player.Apply(next.Between(player.Offset, next.OffsetAt(point.TimeMS))) })
		if readsAhead {
			commands, spare = spare, commands
		} else if err := applying.Wait(); err != nil {
			return err
		}
		before = &next.Header
	}
}

// checkContinuity checks that a segment starts where the previous segment ends. The first segment must instead contain the
// replication offset of the base backup.
func checkContinuity(next segment.Header, announced segmentInfo, before *segment.Header, player *replay.Player, timeline string) error {
	hasBase := next.From.Offset <= player.Offset && player.Offset <= next.To.Offset &&
		(player.ReplicationID == next.From.ReplID || player.ReplicationID == next.To.ReplID)
	switch {
	case next.Timeline != timeline:
		return fmt.Errorf("it belongs to another timeline, %s", next.Timeline)
	case next.From.Offset != announced.First || next.To.Offset != announced.Last:
		return fmt.Errorf("its offsets do not match its name, %d to %d", next.From.Offset, next.To.Offset)
	case before == nil && !hasBase:
		return errors.New("it does not continue the base backup")
	case before != nil && !next.Follows(*before):
		return errors.New("it does not continue the segment before it")
	}
	return nil
}
