package preflight

import (
	"context"
	"fmt"

	"pod-agent/internal/redis/tempredis"
)

// StartRequest is the input of ListCommands and CheckData: what Redis would start with.
type StartRequest struct {
	Modules []string `json:"modules"`
	Lines   []string `json:"lines"` // redis.conf lines; a module's commands may depend on its settings
}

// Commands lists the commands, ACL categories and modules of a Redis.
type Commands struct {
	Commands   []string `json:"commands"`
	Categories []string `json:"categories"`
	Modules    []Module `json:"modules"`
}

// Module is an entry of MODULE LIST with the commands of that module.
type Module struct {
	Name     string   `json:"name"`
	Version  int64    `json:"version"`
	Commands []string `json:"commands"`
}

// ListCommands returns the commands and categories available to ACL rules. It uses a temporary Redis, because the charm writes
// the ACL file before the unit's Redis starts.
func ListCommands(ctx context.Context, dir string, q StartRequest) (Commands, error) {
	h, err := startHelper(ctx, dir, q.Modules, q.Lines)
	if err != nil {
		return Commands{}, err
	}
	defer h.Stop()
	var found Commands
	if found.Commands, err = h.Do(ctx, "COMMAND", "LIST").StringSlice(); err != nil {
		return Commands{}, fmt.Errorf("COMMAND LIST to a helper Redis: %w", err)
	}
	if found.Categories, err = h.Do(ctx, "ACL", "CAT").StringSlice(); err != nil {
		return Commands{}, fmt.Errorf("ACL CAT to a helper Redis: %w", err)
	}
	found.Modules, err = modulesOf(ctx, h)
	return found, err
}

func modulesOf(ctx context.Context, h *tempredis.Server) ([]Module, error) {
	entries, err := h.Do(ctx, "MODULE", "LIST").Slice()
	if err != nil {
		return nil, fmt.Errorf("MODULE LIST to a helper Redis: %w", err)
	}
	modules := []Module{}
	for _, entry := range entries {
		pairs, _ := entry.([]any)
		fields := map[any]any{}
		for at := 0; at+1 < len(pairs); at += 2 {
			fields[pairs[at]] = pairs[at+1]
		}
		name, hasName := fields["name"].(string)
		version, hasVersion := fields["ver"].(int64)
		if !hasName || !hasVersion {
			return nil, fmt.Errorf("MODULE LIST to a helper Redis: unexpected entry %v", entry)
		}
		commands, err := h.Do(ctx, "COMMAND", "LIST", "FILTERBY", "MODULE", name).StringSlice()
		if err != nil {
			return nil, fmt.Errorf("COMMAND LIST of module %s to a helper Redis: %w", name, err)
		}
		modules = append(modules, Module{name, version, commands})
	}
	return modules, nil
}
