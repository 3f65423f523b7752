package preflight

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"pod-agent/internal/redis/node"
	"pod-agent/internal/redis/tempredis"
)

// SettingsRequest is the input of CheckSettings.
type SettingsRequest struct {
	Modules  []string  `json:"modules"`
	Settings []Setting `json:"settings"`
}

// Setting is a Redis setting to validate. If Line is empty, CheckSettings only looks up the setting's default value.
type Setting struct {
	Name  string `json:"name"`
	Value string `json:"value"`
	Line  string `json:"line"` // the setting in redis.conf syntax
}

// SettingsResult is the result of CheckSettings. Accepted and Info are only valid if there are no faults.
type SettingsResult struct {
	Accepted    map[string]AcceptedSetting `json:"accepted,omitempty"`
	Faults      []string                   `json:"faults,omitempty"`
	ModuleFault string                     `json:"moduleFault,omitempty"`
	Info        map[string]string          `json:"info,omitempty"` // the fields of INFO server
}

// AcceptedSetting describes a valid setting. Value is what CONFIG GET returns once Redis has started with all requested settings.
type AcceptedSetting struct {
	Value  string `json:"value"`
	IsLive bool   `json:"isLive"` // can be changed with CONFIG SET
}

var (
	onlyAtStart = regexp.MustCompile(`can't set (immutable|protected) config`)
	setPrefix   = regexp.MustCompile(`^ERR (CONFIG SET failed \(.*?\) - )?`)
)

// CheckSettings validates Redis settings in two steps. First it tries each setting with CONFIG SET on a temporary Redis, which
// finds every invalid setting rather than only the first. Then it starts another temporary Redis with all the settings in its
// configuration, as a unit would.
func CheckSettings(ctx context.Context, dir string, q SettingsRequest) (SettingsResult, error) {
	result, err := tryEach(ctx, dir, q)
	if errors.As(err, new(startupError)) {
		return SettingsResult{ModuleFault: err.Error()}, nil
	} else if err != nil || len(result.Faults) > 0 {
		return result, err
	}
	var lines []string
	for _, each := range q.Settings {
		lines = append(lines, each.Line)
	}
	started, err := startHelper(ctx, dir, q.Modules, lines)
	if errors.As(err, new(startupError)) {
		return SettingsResult{Faults: []string{err.Error()}}, nil
	} else if err != nil {
		return SettingsResult{}, err
	}
	defer started.Stop()
	for name, accepted := range result.Accepted {
		if accepted.Value, _, err = settingOf(ctx, started, name); err != nil {
			return SettingsResult{}, err
		}
		result.Accepted[name] = accepted
	}
	info, err := started.InfoMap(ctx, "server").Result()
	if err != nil {
		return SettingsResult{}, fmt.Errorf("INFO to a helper Redis: %w", err)
	}
	result.Info = info["Server"]
	return result, nil
}

func tryEach(ctx context.Context, dir string, q SettingsRequest) (SettingsResult, error) {
	running, err := startHelper(ctx, dir, q.Modules, nil)
	if err != nil {
		return SettingsResult{}, err
	}
	defer running.Stop()
	result := SettingsResult{Accepted: map[string]AcceptedSetting{}}
	for _, each := range q.Settings {
		value, isKnown, err := settingOf(ctx, running, each.Name)
		if err != nil {
			return SettingsResult{}, err
		}
		if each.Line != "" {
			value = each.Value
		}
		if !isKnown {
			if each.Line != "" {
				result.Faults = append(result.Faults, each.Name+": the server has no such setting")
			}
			continue
		}
		switch err := running.ConfigSet(ctx, each.Name, value).Err(); {
		case err == nil || onlyAtStart.MatchString(err.Error()):
			result.Accepted[each.Name] = AcceptedSetting{IsLive: err == nil}
		case node.IsErrorReply(err):
			result.Faults = append(result.Faults, each.Name+": "+setPrefix.ReplaceAllString(err.Error(), ""))
		default:
			return SettingsResult{Faults: []string{fmt.Sprintf("%s: with it the server does not respond (%v)", each.Name, err)}}, nil
		}
	}
	return result, nil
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
