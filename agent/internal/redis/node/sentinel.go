package node

import (
	"context"
	"errors"
	"fmt"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/poll"
)

// Sentinel is a client for the Sentinel on one host.
type Sentinel struct{ Server }

// SentinelAt returns a client for the Sentinel on host, without connecting.
func SentinelAt(c *config.Cluster, host string) Sentinel {
	return Sentinel{Server{Host: host, kind: "Sentinel", port: c.SentinelPort, cluster: c}}
}

// LocalSentinel returns a client for this pod's Sentinel.
func LocalSentinel(c *config.Cluster) Sentinel { return SentinelAt(c, c.Local) }

// command builds a SENTINEL subcommand for this application's master name.
func (s Sentinel) command(name string) Command {
	return Command{"SENTINEL", name, s.cluster.MasterName}
}

// State returns this Sentinel's view of the primary and replicas. On error it returns the zero value, which package topology
// treats as unreachable. An incomplete reply, as during startup, is an error.
func (s Sentinel) State(ctx context.Context) (topology.Sentinel, error) {
	state, _, err := s.stateWith(ctx)
	return state, err
}

// Observe is like State, but also reads the other Sentinels and the TILT mode.
func (s Sentinel) Observe(ctx context.Context) (topology.Sentinel, error) {
	state, replies, err := s.stateWith(ctx, s.command("SENTINELS"), Command{"INFO", "sentinel"})
	if err == nil {
		info, _ := replies[1].(string)
		state.Others, state.IsInTilt = topology.ParseKnownNodes(replies[0]), topology.IsInTilt(info)
	}
	return state, err
}

// stateWith returns the state, and the replies to further commands of the same round trip.
func (s Sentinel) stateWith(ctx context.Context, more ...Command) (topology.Sentinel, []any, error) {
	commands := []Command{s.command("GET-MASTER-ADDR-BY-NAME"), s.command("MASTER"), s.command("REPLICAS")}
	replies, err := s.Query(ctx, append(commands, more...)...)
	if err != nil {
		return topology.Sentinel{}, nil, err
	}
	state, err := topology.ParseSentinel(s.Host, replies[0], replies[1], replies[2])
	if err != nil {
		return topology.Sentinel{}, nil, s.wrapError(s.command("MASTER"), err)
	}
	return state, replies[len(commands):], nil
}

// Advertises reports whether this Sentinel is reachable and returns host as the primary's address.
func (s Sentinel) Advertises(ctx context.Context, host string) bool {
	state, err := s.State(ctx)
	return err == nil && state.Advertised == host
}

// Primaries returns the primaries that this Sentinel monitors.
func (s Sentinel) Primaries(ctx context.Context) ([]topology.KnownNode, error) {
	return s.list(ctx, Command{"SENTINEL", "MASTERS"})
}

// Replicas returns the replicas that this Sentinel knows.
func (s Sentinel) Replicas(ctx context.Context) ([]topology.KnownNode, error) {
	return s.list(ctx, s.command("REPLICAS"))
}

// OtherSentinels returns the Sentinels that this one knows.
func (s Sentinel) OtherSentinels(ctx context.Context) ([]topology.KnownNode, error) {
	return s.list(ctx, s.command("SENTINELS"))
}

// ReplicasAndSentinels returns the known replicas and Sentinels, in one round trip.
func (s Sentinel) ReplicasAndSentinels(ctx context.Context) ([]topology.KnownNode, error) {
	return s.list(ctx, s.command("REPLICAS"), s.command("SENTINELS"))
}

// KnownNodes returns the primary, the replicas and the other Sentinels, in one round trip.
func (s Sentinel) KnownNodes(ctx context.Context) ([]topology.KnownNode, error) {
	return s.list(ctx, Command{"SENTINEL", "MASTERS"}, s.command("REPLICAS"), s.command("SENTINELS"))
}

func (s Sentinel) list(ctx context.Context, commands ...Command) (nodes []topology.KnownNode, err error) {
	replies, err := s.Query(ctx, commands...)
	for _, reply := range replies {
		nodes = append(nodes, topology.ParseKnownNodes(reply)...)
	}
	return nodes, err
}

// HasQuorum reports whether this Sentinel can reach a majority. It returns false if the request fails.
func (s Sentinel) HasQuorum(ctx context.Context) bool {
	rejection := s.Do(ctx, s.command("CKQUORUM"))
	if !IsErrorReply(rejection) {
		return rejection == nil
	}
	state, err := s.State(ctx)
	return err == nil && state.LacksOnlyReadOnlyQuorum(errlog.RootCause(rejection).Error())
}

// SetDownAfter sets down-after-milliseconds, which also applies to a PING that is under way.
func (s Sentinel) SetDownAfter(ctx context.Context, ms int) error {
	return s.expectOK(ctx, append(s.command("SET"), "down-after-milliseconds", ms))
}

// SurveySentinels queries the Sentinels on hosts concurrently. It returns the replies, and the errors keyed by host.
func SurveySentinels(ctx context.Context, c *config.Cluster, hosts []string) ([]topology.Sentinel, map[string]error) {
	var replies []topology.Sentinel
	errs := map[string]error{}
	for i, each := range poll.All(hosts, func(host string) sentinelReply { return querySentinel(ctx, c, host) }) {
		if each.err == nil {
			replies = append(replies, each.state)
		} else {
			errs[hosts[i]] = each.err
		}
	}
	return replies, errs
}

// QuerySentinels is like SurveySentinels, but discards the errors.
func QuerySentinels(ctx context.Context, c *config.Cluster, hosts []string) []topology.Sentinel {
	replies, _ := SurveySentinels(ctx, c, hosts) // Callers count only the Sentinels that reply.
	return replies
}

type sentinelReply struct {
	state topology.Sentinel
	err   error
}

func querySentinel(ctx context.Context, c *config.Cluster, host string) sentinelReply {
	state, err := SentinelAt(c, host).Observe(ctx)
	return sentinelReply{state, err}
}

// FindPrimary queries all Sentinels and returns the primary as soon as a majority agrees. During a scale-down, it also accepts a
// majority of only the remaining units.
func FindPrimary(ctx context.Context, c *config.Cluster) (string, error) {
	hosts := append(c.Others(c.Leaving...), c.Leaving...)
	incoming := make(chan sentinelReply, len(hosts))
	for _, host := range hosts {
		go func() { incoming <- querySentinel(ctx, c, host) }()
	}
	var replies []topology.Sentinel
	var errs error
	for range hosts {
		reply := <-incoming
		if reply.err != nil {
			errs = errlog.Join(errs, reply.err)
			continue
		}
		replies = append(replies, reply.state)
		for _, voters := range [][]string{c.Peers, hosts} {
			if primary, isNamed := topology.MajorityPrimary(voters, replies); isNamed {
				return primary, nil
			}
		}
	}
	if errs != nil {
		return "", fmt.Errorf("%w: %w", errNoMajority, errs)
	}
	return "", errNoMajority
}

var errNoMajority = errors.New("no majority of the Sentinels names a primary")
