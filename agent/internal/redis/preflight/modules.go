package preflight

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"time"

	"github.com/redis/go-redis/v9"

	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/redis/tempredis"
	"pod-agent/internal/util/files"
)

// ModulesRequest is the input of CheckModulesOff: the module files before and after a change.
type ModulesRequest struct {
	Primary string   `json:"primary"`
	Before  []string `json:"before"`
	After   []string `json:"after"`
	LimitS  int      `json:"limitS"` // time limit for scanning all keys, in seconds
}

// CheckModulesOff checks whether Redis could load the primary's data with only the modules in q.After. It returns "" if so, and
// the reason otherwise.
//
// Redis does not report which module owns a data type. The check therefore starts a temporary Redis server with those modules,
// and tries to restore one value of each module-defined type.
func CheckModulesOff(ctx context.Context, c *config.Cluster, dir string, q ModulesRequest) (reason string, err error) {
	if err := saveEmpty(ctx, dir, q.Before); err != nil {
		return "", err
	}
	after, err := startHelper(ctx, dir, q.After, nil)
	if errors.As(err, new(startupError)) {
		return "it writes data of its own into every file, even without keys", nil
	} else if err != nil {
		return "", err
	}
	defer after.Stop()
	primary := node.Connect(node.RedisAt(c, q.Primary).Server, helperTimeout, "")
	defer files.CloseQuietly(primary)
	if reason, err := findIndexes(ctx, primary, after); reason != "" || err != nil {
		return reason, err
	}
	deadline := time.Now().Add(time.Duration(q.LimitS) * time.Second)
	s := &keyScan{primary: primary.Conn(), after: after, deadline: deadline, tried: map[string]bool{}}
	defer files.CloseQuietly(s.primary)
	return s.scanAll(ctx)
}

// saveEmpty writes an RDB file without keys to dir. The file contains only the auxiliary data that the modules always save.
func saveEmpty(ctx context.Context, dir string, modules []string) error {
	before, err := startHelper(ctx, dir, modules, nil)
	if err != nil {
		return fmt.Errorf("try the current modules: %w", err)
	}
	defer before.Stop()
	if err := before.Save(ctx).Err(); err != nil {
		return fmt.Errorf("SAVE to a helper Redis: %w", err)
	}
	return nil
}

// findIndexes checks for indexes of a search module that is being removed. Indexes are not keys, so SCAN misses them.
func findIndexes(ctx context.Context, primary *redis.Client, after *tempredis.Server) (reason string, err error) {
	if after.Do(ctx, "FT._LIST").Err() == nil {
		return "", nil
	}
	indexes, err := primary.Do(ctx, "FT._LIST").Slice()
	if err != nil && !node.HasErrorCode(err, "unknown command") {
		return "", fmt.Errorf("FT._LIST to the primary: %w", err)
	} else if len(indexes) > 0 {
		return "it has search indexes: drop them with FT.DROPINDEX", nil
	}
	return "", nil
}

// keyScan scans the primary for a value that the temporary Redis cannot load.
type keyScan struct {
	primary  *redis.Conn
	after    *tempredis.Server
	deadline time.Time
	tried    map[string]bool // types already tested
}

var database = regexp.MustCompile(`(?m)^db(\d+):`)

func (s *keyScan) scanAll(ctx context.Context) (reason string, err error) {
	keyspace, err := s.primary.Info(ctx, "keyspace").Result()
	if err != nil {
		return "", fmt.Errorf("INFO to the primary: %w", err)
	}
	for _, found := range database.FindAllStringSubmatch(keyspace, -1) {
		number, _ := strconv.Atoi(found[1]) // The pattern matches only digits.
		if reason, err := s.scanDatabase(ctx, number); err != nil {
			return "", fmt.Errorf("look at the keys of database %d: %w", number, err)
		} else if reason != "" {
			return reason, nil
		}
	}
	return "", nil
}

// sampleScript runs one SCAN iteration. It returns the cursor, followed by a type name and a sample key for each type found.
const sampleScript = `
local page = redis.call('SCAN', ARGV[1], 'COUNT', 1000)
local found, met = {page[1]}, {}
for _, key in ipairs(page[2]) do
  local kind = redis.call('TYPE', key).ok
  if not met[kind] then
    met[kind] = true
    table.insert(found, kind)
    table.insert(found, key)
  end
end
return found`

// Module type names have exactly 9 characters, unlike any built-in type.
const moduleTypeLength = 9

func (s *keyScan) scanDatabase(ctx context.Context, number int) (reason string, err error) {
	if err := s.primary.Select(ctx, number).Err(); err != nil {
		return "", err
	}
	for cursor := "0"; time.Now().Before(s.deadline); {
		found, err := s.primary.EvalRO(ctx, sampleScript, nil, cursor).StringSlice()
		if err != nil {
			return "", err
		}
		for at := 1; at+1 < len(found); at += 2 {
			kind, key := found[at], found[at+1]
			if len(kind) != moduleTypeLength || s.tried[kind] {
				continue
			}
			if isLoaded, err := s.canLoad(ctx, kind, key); err != nil {
				return "", err
			} else if !isLoaded {
				return fmt.Sprintf("database %d has keys of its type %s: delete them", number, kind), nil
			}
		}
		if cursor = found[0]; cursor == "0" {
			return "", nil
		}
	}
	return "there are too many keys to rule out that it has data", nil
}

// canLoad reports whether the temporary Redis can restore the key's value. It returns true if the key no longer exists.
func (s *keyScan) canLoad(ctx context.Context, kind, key string) (bool, error) {
	value, err := s.primary.Dump(ctx, key).Result()
	if errors.Is(err, redis.Nil) {
		return true, nil
	} else if err != nil {
		return false, err
	}
	s.tried[kind] = true
	// An unsupported value is either rejected or crashes the temporary Redis.
	return s.after.RestoreReplace(ctx, "sample", 0, value).Err() == nil, nil
}
