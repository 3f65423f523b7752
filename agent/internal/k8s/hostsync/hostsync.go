package hostsync

import (
	"context"
	"log/slog"
	"net"
	"slices"
	"strings"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/pod/hosts"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/poll"
)

const (
	// A server counts as answering if Sentinel's last reply from it is younger than this. Sentinel sends a PING every second.
	recentReplyMS = 1500
	// How long a pass waits to learn whom the local Sentinel hears.
	sentinelWait = 200 * time.Millisecond
)

var failures errlog.Log

// Run updates /etc/hosts until ctx is done and the local Redis has exited. Redis still resolves its peers during a delayed
// shutdown.
func Run(ctx context.Context, c *config.Cluster) error {
	stopped := ctx.Done()
	ctx = context.WithoutCancel(ctx)
	written, ownAddresses, err := hosts.Read(c.Host)
	errlog.Warn(err, "names: the known addresses cannot be read")
	names := map[string]entry{}
	for host, address := range written {
		names[host] = entry{address: address, lastAnswer: answer(address)}
	}
	var pods podLister
	var stallLimit time.Duration
	for isStopped := false; !isStopped || node.LocalRedis(c).DelaysExit(ctx); {
		if c = c.Reload(); c.StallLimit() != stallLimit {
			// repl-timeout follows down-after. A previous process may also have been killed while reconnectToPrimary had lowered it.
			// Errors are ignored, because they usually mean that Redis has not started yet.
			stallLimit = c.StallLimit()
			go func(c *config.Cluster) { _ = resetReplTimeout(ctx, c) }(c)
		}
		before := names
		names = decideNames(before, observe(ctx, c, &pods, before, ownAddresses))
		addresses := map[string]string{}
		for host, now := range names {
			addresses[host] = now.address
		}
		failures.Record(hosts.Write(addresses), "names: the addresses cannot be written")
		var changed []string
		for host, address := range addresses {
			if old, isKnown := before[host]; isKnown && old.address != address {
				logChange(host, address)
				changed = append(changed, host)
				// Reconnect in the background, so that the other entries stay up to date.
				go func(c *config.Cluster) {
					err := reconnectToPrimary(ctx, c, host, address, old.address)
					errlog.Warn(err, "names: Redis may still wait at the former address of its primary")
				}(c)
			} else if isBlackhole(address) {
				changed = append(changed, host)
			}
		}
		dropStaleLinks(ctx, c, changed)
		if !poll.Wait(stopped, poll.Aligned(time.Second)) {
			// Set the closed channel to nil, so that later iterations wait for the timer instead of spinning.
			isStopped, stopped = true, nil
		}
	}
	return nil
}

func isBlackhole(address string) bool { return strings.HasPrefix(address, blackhole) }

func logChange(host, address string) {
	if isBlackhole(address) {
		slog.Info("names: a peer has lost its address", "host", host)
	} else {
		slog.Info("names: a peer has a new address", "host", host, "address", address)
	}
}

// observe looks up all peers, and former peers that Sentinel still monitors.
func observe(ctx context.Context, c *config.Cluster, pods *podLister, before map[string]entry, ownAddresses []string) observation {
	peers := c.Others(c.Host)
	for host := range before {
		if !slices.Contains(peers, host) && host != c.Host && isMonitored(ctx, c, host) {
			peers = append(peers, host)
		}
	}
	all := append([]string{c.Host}, peers...)
	seen := observation{at: time.Now(), ownHost: c.Host, ownAddresses: ownAddresses, peers: peers, dns: map[string]answer{}}
	for i, found := range lookUpAll(all) {
		seen.dns[all[i]] = found
	}
	if len(peers) > 0 {
		// Ask the API after DNS, so that its answer is the newer one.
		seen.listed = pods.list(ctx, c.App, doubtedPeers(before, seen, heardPeers(ctx, c)), seen.dns)
	}
	return seen
}

// heardPeers returns the hosts whose Sentinel answers the local one. It returns none if the request fails.
func heardPeers(ctx context.Context, c *config.Cluster) (heard []string) {
	ctx, cancel := context.WithTimeout(ctx, sentinelWait)
	defer cancel()
	others, _ := node.LocalSentinel(c).OtherSentinels(ctx) // A Sentinel that is not running hears nobody.
	for _, each := range others {
		if each.ReplyAgeMS < recentReplyMS {
			heard = append(heard, each.Host)
		}
	}
	return heard
}

// isMonitored reports whether the local Sentinel still lists a host. It returns true if the request fails.
func isMonitored(ctx context.Context, c *config.Cluster, host string) bool {
	known, err := node.LocalSentinel(c).ReplicasAndSentinels(ctx)
	return err != nil || slices.ContainsFunc(known, func(each topology.KnownNode) bool { return each.Host == host })
}

// reconnectToPrimary is called when the address of host changes. If host is the local Redis's primary, it makes Redis reconnect.
// Redis would otherwise keep waiting on the old address until repl-timeout expires.
func reconnectToPrimary(ctx context.Context, c *config.Cluster, host, address, oldAddress string) error {
	own := node.LocalRedis(c)
	info, err := own.Info(ctx, node.Replication)
	if node.IsConnRefused(err) {
		return nil // Redis is not running, so it has no connection.
	} else if err != nil || info.PrimaryHost != host {
		return err
	}
	links, _ := own.Clients(ctx, node.PrimaryLink) // On error, assume that a connection attempt is pending.
	if len(links) > 0 {
		linked, _, _ := net.SplitHostPort(links[0].Address) // An unparsable address counts as outdated.
		if linked != address && !isBlackhole(address) {
			return own.Disconnect(ctx, node.PrimaryLink)
		}
		return nil
	}
	if isBlackhole(oldAddress) {
		return nil // Connections to the placeholder address fail at once, so none is pending.
	}
	// Lower repl-timeout briefly, because nothing else aborts a pending connection attempt. Restore the timeout even if CONFIG SET
	// returns an error, because Redis may still have applied the change.
	shortenErr := own.Set(ctx, config.ReplTimeoutSetting, 1)
	poll.Until(4*time.Second, poll.Long, func() bool {
		info, err := own.Info(ctx, node.Replication)
		return err != nil || info.Syncing || info.Link != topology.LinkDown
	})
	return errlog.Join(shortenErr, resetReplTimeout(ctx, c))
}

// resetReplTimeout restores the configured repl-timeout. It retries for up to 50 s.
func resetReplTimeout(ctx context.Context, c *config.Cluster) error {
	return poll.Retry(50*time.Second, 500*time.Millisecond, func() error {
		epoch, err := node.LocalRedis(c).StandbyEpoch(ctx)
		if err != nil {
			return err
		}
		return node.LocalRedis(c).Set(ctx, config.ReplTimeoutSetting, c.Reload().ReplTimeoutIn(epoch))
	})
}

// dropStaleLinks makes Sentinel reconnect if it still gets replies from a peer's old address, which another pod may have taken.
// Sentinel would not reconnect by itself: it keeps a connection as long as it gets any reply, even an authentication error.
func dropStaleLinks(ctx context.Context, c *config.Cluster, peers []string) {
	if len(peers) == 0 {
		return
	}
	own := node.LocalSentinel(c)
	// Ignore errors: a Sentinel that is not running has no links.
	anyReplies := func(known []topology.KnownNode, err error) bool {
		return err == nil && slices.ContainsFunc(known, func(each topology.KnownNode) bool {
			return slices.Contains(peers, each.Host) && each.ReplyAgeMS < recentReplyMS
		})
	}
	// Setting auth-user or sentinel-user, even to the current value, makes Sentinel close the affected connections.
	closeLinks := func(kind string, command node.Command) {
		err := own.Do(ctx, command)
		failures.Record(err, "names: Sentinel keeps a link to the former address of a peer", "server", kind)
		if err == nil {
			slog.Info("names: another " + kind + " answers at the former address of a peer")
		}
	}
	if anyReplies(own.Primaries(ctx)) || anyReplies(own.Replicas(ctx)) {
		closeLinks("Redis", node.Command{"SENTINEL", "SET", c.MasterName, "auth-user", c.SentinelUser})
	}
	if anyReplies(own.OtherSentinels(ctx)) {
		closeLinks("Sentinel", node.Command{"SENTINEL", "CONFIG", "SET", "sentinel-user", c.PeersUser})
	}
}
