package node

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
)

// Hello is the configuration that a Sentinel announces to the others. They adopt it if its epoch is higher than theirs.
type Hello struct {
	from              string // the host of that Sentinel
	Primary           string
	port, configEpoch string
}

// Hello returns what this Sentinel would announce now.
func (s Sentinel) Hello(ctx context.Context) (Hello, error) {
	// The address is read twice, so that the epoch is known to belong to it.
	getAddress := s.command("GET-MASTER-ADDR-BY-NAME")
	replies, err := s.Query(ctx, getAddress, s.command("MASTER"), getAddress)
	if err != nil {
		return Hello{}, err
	}
	address, _ := replies[0].([]any)
	again, _ := replies[2].([]any)
	epoch := topology.ParsePairs(replies[1])["config-epoch"]
	if len(address) != 2 || !slices.Equal(address, again) || epoch == "" {
		return Hello{}, s.wrapError(getAddress, errUnexpected)
	}
	return Hello{s.Host, fmt.Sprint(address[0]), fmt.Sprint(address[1]), epoch}, nil
}

// Deliver gives this Sentinel the hello of another, as that one would. The sender is named as this Sentinel already knows it, so
// the message cannot add a voter.
func (s Sentinel) Deliver(ctx context.Context, h Hello) error {
	others, err := Ask[[]any](ctx, s.Server, s.command("SENTINELS"))
	if err != nil {
		return err
	}
	for _, each := range others {
		if sender := topology.ParsePairs(each); sender["ip"] == h.from && sender["port"] != "0" && sender["runid"] != "" {
			// The first epoch is the sender's current one, which is at least that of its configuration.
			words := []string{h.from, sender["port"], sender["runid"], h.configEpoch, s.cluster.MasterName, h.Primary, h.port, h.configEpoch}
			return s.Do(ctx, Command{"PUBLISH", config.HelloChannel, strings.Join(words, ",")})
		}
	}
	return fmt.Errorf("the %s does not know that of %s", s, config.ShortName(h.from))
}
