package node

import (
	"context"
	"errors"
	"fmt"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/topology"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/poll"
)

// Sentinel is the Sentinel of one host.
type Sentinel struct{ Server }

// SentinelAt returns the Sentinel of a host. It opens no connection.
func SentinelAt(c *config.Cluster, host string) Sentinel {
	return Sentinel{Server{Host: host, kind: "Sentinel", port: c.SentinelPort, cluster: c}}
}

// LocalSentinel returns the Sentinel of this pod.
func LocalSentinel(c *config.Cluster) Sentinel { return SentinelAt(c, c.Local) }

// command returns a subcommand of SENTINEL about the primary of this application.
func (s Sentinel) command(name string) Command {
	return Command{"SENTINEL", name, s.cluster.MasterName}
}

// State returns a zero value with an error, which the rules of topology take for "no reply". A reply that is not complete, as
// during the startup of Sentinel, is an error too.
func (s Sentinel) State(ctx context.Context) (topology.Sentinel, error) {
	replies, err := s.Ask(ctx, s.command("GET-MASTER-ADDR-BY-NAME"), s.command("MASTER"), s.command("REPLICAS"))
	if err != nil {
		return topology.Sentinel{}, err
	}
	state, err := topology.ParseSentinel(s.Host, replies[0], replies[1], replies[2])
	if err != nil {
		return topology.Sentinel{}, s.failed(s.command("MASTER"), err)
	}
	return state, nil
}

// Advertises returns whether this Sentinel gives clients a host as the primary. No reply counts as no.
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

// ReplicasAndSentinels returns both lists, in one request.
func (s Sentinel) ReplicasAndSentinels(ctx context.Context) ([]topology.KnownNode, error) {
	return s.list(ctx, s.command("REPLICAS"), s.command("SENTINELS"))
}

func (s Sentinel) list(ctx context.Context, commands ...Command) (nodes []topology.KnownNode, err error) {
	replies, err := s.Ask(ctx, commands...)
	for _, reply := range replies {
		nodes = append(nodes, topology.ParseKnownNodes(reply)...)
	}
	return nodes, err
}

// HasQuorum returns whether this Sentinel can reach a majority. No reply counts as no.
func (s Sentinel) HasQuorum(ctx context.Context) bool {
	refusal := s.Do(ctx, s.command("CKQUORUM"))
	if !IsReply(refusal) {
		return refusal == nil
	}
	state, err := s.State(ctx)
	return err == nil && state.LacksOnlyHeldQuorum(errlog.RootCause(refusal).Error())
}

// IsInTilt returns whether this Sentinel is in TILT mode, as after a stall or a clock jump. No reply counts as no.
func (s Sentinel) IsInTilt(ctx context.Context) bool {
	info, err := s.text(ctx, Command{"INFO", "sentinel"})
	return err == nil && topology.IsInTilt(info)
}

// FailOver sends SENTINEL FAILOVER. Unless the error is a reply, Sentinel may fail over all the same.
func (s Sentinel) FailOver(ctx context.Context) error { return s.confirm(ctx, s.command("FAILOVER")) }

// SurveySentinels queries the Sentinels of hosts concurrently. It returns the replies, and by host why the others gave none.
func SurveySentinels(ctx context.Context, c *config.Cluster, hosts []string) ([]topology.Sentinel, map[string]error) {
	var replies []topology.Sentinel
	silent := map[string]error{}
	for i, each := range poll.All(hosts, func(host string) sentinelReply { return askSentinel(ctx, c, host) }) {
		if each.err == nil {
			replies = append(replies, each.state)
		} else {
			silent[hosts[i]] = each.err
		}
	}
	return replies, silent
}

// AskSentinels is SurveySentinels for a caller that only counts the replies.
func AskSentinels(ctx context.Context, c *config.Cluster, hosts []string) []topology.Sentinel {
	replies, _ := SurveySentinels(ctx, c, hosts) // A Sentinel that does not reply has no vote, whatever the cause.
	return replies
}

type sentinelReply struct {
	state topology.Sentinel
	err   error
}

func askSentinel(ctx context.Context, c *config.Cluster, host string) sentinelReply {
	state, err := SentinelAt(c, host).State(ctx)
	return sentinelReply{state, err}
}

// FindPrimary returns the primary as soon as a majority of Sentinels names it, counted with or without the leaving units. It does
// not wait for the remaining Sentinels, which may be gone.
func FindPrimary(ctx context.Context, c *config.Cluster) (string, error) {
	hosts := append(c.Others(c.Leaving...), c.Leaving...)
	incoming := make(chan sentinelReply, len(hosts))
	for _, host := range hosts {
		go func() { incoming <- askSentinel(ctx, c, host) }()
	}
	var replies []topology.Sentinel
	var silent error
	for range hosts {
		reply := <-incoming
		if reply.err != nil {
			silent = errlog.Join(silent, reply.err)
			continue
		}
		replies = append(replies, reply.state)
		for _, voters := range [][]string{c.Peers, hosts} {
			if primary, isNamed := topology.MajorityPrimary(voters, replies); isNamed {
				return primary, nil
			}
		}
	}
	if silent != nil {
		return "", fmt.Errorf("%w: %w", errNoMajority, silent)
	}
	return "", errNoMajority
}

var errNoMajority = errors.New("no majority of the Sentinels names a primary")
