package preflight

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"pod-agent/internal/redis/node"
	"pod-agent/internal/redis/tempredis"
	"pod-agent/internal/util/files"
)

// SettingsQuestion is the input of CheckSettings.
type SettingsQuestion struct {
	Modules  []string  `json:"modules"`
	Settings []Setting `json:"settings"`
}

// Setting is a setting to validate. If Line is empty, only its default value is looked up.
type Setting struct {
	Name  string `json:"name"`
	Value string `json:"value"`
	Line  string `json:"line"` // the setting in redis.conf syntax
}

// Verdict is the result of CheckSettings. Accepted is only valid if there are no faults.
type Verdict struct {
	Taken       map[string]Taken `json:"taken,omitempty"`
	Faults      []string         `json:"faults,omitempty"`
	ModuleFault string           `json:"moduleFault,omitempty"`
}

// Taken is a setting's effective value after a start with all settings.
type Taken struct {
	Value  string `json:"value"`
	IsLive bool   `json:"isLive"` // can be changed with CONFIG SET
}

var (
	onlyAtStart = regexp.MustCompile(`can't set (immutable|protected) config`)
	setPrefix   = regexp.MustCompile(`^ERR (CONFIG SET failed \(.*?\) - )?`)
)

// CheckSettings first applies each setting with CONFIG SET on a temporary Redis, to report all errors rather than only the first.
// It then starts a second one with all settings, as a unit would.
func CheckSettings(ctx context.Context, q SettingsQuestion) (Verdict, error) {
	dir, err := newDir()
	if err != nil {
		return Verdict{}, err
	}
	defer files.Discard(dir)
	verdict, err := tryEach(ctx, dir, q)
	if errors.As(err, new(refusal)) {
		return Verdict{ModuleFault: err.Error()}, nil
	} else if err != nil || len(verdict.Faults) > 0 {
		return verdict, err
	}
	var lines []string
	for _, each := range q.Settings {
		lines = append(lines, each.Line)
	}
	started, err := startHelper(ctx, dir, q.Modules, lines)
	if errors.As(err, new(refusal)) {
		return Verdict{Faults: []string{err.Error()}}, nil
	} else if err != nil {
		return Verdict{}, err
	}
	defer started.Stop()
	for name, taken := range verdict.Taken {
		if taken.Value, _, err = settingOf(ctx, started, name); err != nil {
			return Verdict{}, err
		}
		verdict.Taken[name] = taken
	}
	return verdict, nil
}

func tryEach(ctx context.Context, dir string, q SettingsQuestion) (Verdict, error) {
	running, err := startHelper(ctx, dir, q.Modules, nil)
	if err != nil {
		return Verdict{}, err
	}
	defer running.Stop()
	verdict := Verdict{Taken: map[string]Taken{}}
	for _, each := range q.Settings {
		value, isKnown, err := settingOf(ctx, running, each.Name)
		if err != nil {
			return Verdict{}, err
		}
		if each.Line != "" {
			value = each.Value
		}
		if !isKnown {
			if each.Line != "" {
				verdict.Faults = append(verdict.Faults, each.Name+": the server has no such setting")
			}
			continue
		}
		switch err := running.ConfigSet(ctx, each.Name, value).Err(); {
		case err == nil || onlyAtStart.MatchString(err.Error()):
			verdict.Taken[each.Name] = Taken{IsLive: err == nil}
		case node.IsReply(err):
			verdict.Faults = append(verdict.Faults, each.Name+": "+setPrefix.ReplaceAllString(err.Error(), ""))
		default:
			return Verdict{Faults: []string{fmt.Sprintf("%s: with it the server does not respond (%v)", each.Name, err)}}, nil
		}
	}
	return verdict, nil
}

func settingOf(ctx context.Context, h *tempredis.Server, name string) (value string, isKnown bool, err error) {
	found, err := h.ConfigGet(ctx, name).Result()
	if err != nil {
		return "", false, fmt.Errorf("CONFIG GET %s to a helper Redis: %w", name, err)
	}
	for each, value := range found {
		if strings.EqualFold(each, name) {
			return value, true, nil
		}
	}
	return "", false, nil
}
