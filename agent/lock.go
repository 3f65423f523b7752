package main

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/redis/go-redis/v9"
)

// The handover lock is a subscription to a channel on the primary, so Redis releases it when the holder disconnects.

const (
	// A subscriber sends a PING at this interval. After silenceLimit without one, its pod counts as lost.
	pingInterval = 500 * time.Millisecond
	silenceLimit = 3 * time.Second
)

// subscribers returns the number of subscribers of a channel; -1: no reply.
func (n Node) subscribers(channel string) int {
	answers, err := n.ask("PUBSUB NUMSUB " + channel)
	if err != nil {
		return -1
	}
	pair, _ := answers[0].([]any)
	if len(pair) < 2 {
		return -1
	}
	number, _ := pair[1].(int64)
	return int(number)
}

// isStopping returns whether this Redis is delaying its exit in a stopping pod.
func (n Node) isStopping() bool { return n.subscribers(stoppingChannel) > 0 }

// subscribe subscribes to a channel, with the given client name, until the returned function is called.
func (n Node) subscribe(channel, name string) func() {
	client := n.connect(n.cluster.Limits.Answer, name)
	held := client.Subscribe(context.Background(), channel)
	ctx, cancel := context.WithTimeout(context.Background(), n.cluster.Limits.Answer)
	defer cancel()
	held.Receive(ctx)
	// While the channel is being read, go-redis resubscribes after every disconnect.
	go func() {
		for range held.Channel(redis.WithChannelHealthCheckInterval(pingInterval)) {
		}
	}()
	return func() {
		held.Close()
		client.Close()
	}
}

// lockHolders counts the holders of the handover lock on this Redis; -1: no reply. It skips the holder whose client name is
// except, and holders older than Limits.Claim.
func (n Node) lockHolders(except string) int {
	if subscribed := n.subscribers(handoverChannel); subscribed <= 0 {
		return subscribed
	}
	list := n.text("CLIENT LIST TYPE pubsub")
	if list == "" {
		return -1
	}
	claims := 0
	for _, each := range parseClients(list) {
		age, _ := strconv.Atoi(each["age"])
		ours := each["name"] != stoppingChannel && each["name"] != except
		if each["user"] == n.cluster.User && ours && time.Duration(age)*time.Second <= n.cluster.Limits.Claim {
			claims++
		}
	}
	return claims
}

// dropSilentHolders releases the handover lock of agents whose pods are lost, because their connections stay open for minutes.
// Holders without a client name are of an earlier revision, and send no PING.
func (n Node) dropSilentHolders() {
	if n.subscribers(handoverChannel) <= 0 {
		return
	}
	for _, each := range parseClients(n.text("CLIENT LIST TYPE pubsub")) {
		idle, _ := strconv.Atoi(each["idle"])
		isAgent := each["name"] == handoverChannel || each["name"] == withdrawalName
		if each["user"] == n.cluster.User && isAgent && time.Duration(idle)*time.Second > silenceLimit {
			logf("handover", "the holder of the lock at %s is silent; the lock is released", each["addr"])
			n.ask("CLIENT KILL ID " + each["id"])
		}
	}
}

// lockHandover takes the handover lock on this Redis, unless it is held. Two concurrent attempts may both fail.
func (n Node) lockHandover(except string) (release func(), err error) {
	if n.lockHolders(except) == 0 {
		release = n.subscribe(handoverChannel, handoverChannel)
		if n.lockHolders(except) == 1 {
			return release, nil
		}
		release()
	}
	return nil, fmt.Errorf("another handover from %s runs", n.host)
}

// isLocked returns whether the handover lock is held. No reply counts as held.
func (n Node) isLocked() bool { return n.lockHolders(stoppingChannel) != 0 }
