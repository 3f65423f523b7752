package main

import (
	"context"
	"fmt"
	"strconv"
	"time"
)

// The handover lock is a subscription to a channel on the primary, so it ends with the connection of its holder.

// subscribers returns how many connections have subscribed to a channel; -1: no answer.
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

// isStopping returns whether the pod of a Redis is being stopped, and stays for a while.
func (n Node) isStopping() bool { return n.subscribers(stoppingChannel) > 0 }

// subscribe holds a channel, under its own name or another, until the returned function is called.
func (n Node) subscribe(channel, name string) func() {
	client := n.connect(n.cluster.Limits.Answer, name)
	held := client.Subscribe(context.Background(), channel)
	ctx, cancel := context.WithTimeout(context.Background(), n.cluster.Limits.Answer)
	defer cancel()
	held.Receive(ctx)
	// As long as somebody reads, it subscribes again after each end of its connection.
	go func() {
		for range held.Channel() {
		}
	}()
	return func() {
		held.Close()
		client.Close()
	}
}

// lockHolders returns how many hand over from this Redis, without those of a name and those that died over it: their
// connections last for minutes. -1: no answer.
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

// lockHandover holds the handover from this Redis until release is called, unless somebody else does. Of two that try in one moment
// neither may get it.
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

// isLocked returns whether somebody does. No answer counts as yes.
func (n Node) isLocked() bool { return n.lockHolders(stoppingChannel) != 0 }
