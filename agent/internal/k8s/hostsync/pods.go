package hostsync

import (
	"context"
	"maps"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/kube"
)

const (
	// How long a pass waits for the Kubernetes API before it goes on with DNS alone.
	listWait = 500 * time.Millisecond
	// Time after which a request is given up, and the pause after a failed one.
	listTimeout, retryPause = 5 * time.Second, 5 * time.Second
)

// podLister asks the Kubernetes API for addresses, one request at a time. It polls, because a watch needs "juju trust". The zero
// value is ready to use.
type podLister struct {
	pending  chan listing      // has the reply of the running request; nil if there is none
	dns      map[string]answer // what DNS had answered when that request began
	failedAt time.Time         // zero after a success
}

type listing struct {
	addresses map[string][]string // by host
	err       error
}

// list returns the addresses of the hosts' pods, or nil if the API has not answered. While the API fails, list does not wait
// for it. A late reply is returned by a later call, without the hosts for which DNS has a newer answer.
func (l *podLister) list(ctx context.Context, app string, hosts []string, dns map[string]answer) map[string][]string {
	if len(hosts) == 0 {
		l.pending = nil // Its reply would be outdated by the time it is needed.
		return nil
	}
	wait := time.Millisecond
	if l.pending == nil && time.Since(l.failedAt) >= retryPause {
		pending := make(chan listing, 1)
		go func() { pending <- listAddresses(ctx, app, hosts) }()
		if l.pending, l.dns = pending, dns; l.failedAt.IsZero() {
			wait = listWait
		}
	}
	select {
	case reply := <-l.pending:
		failures.Record(reply.err, "names: the pods cannot be listed; addresses come from DNS alone")
		maps.DeleteFunc(reply.addresses, func(host string, _ []string) bool { return dns[host] != l.dns[host] })
		if *l = (podLister{}); reply.err != nil {
			l.failedAt = time.Now()
		}
		return reply.addresses
	case <-time.After(wait):
		return nil
	}
}

func listAddresses(ctx context.Context, app string, hosts []string) listing {
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	// Create a new client each time, because Kubernetes rotates the token.
	api, err := kube.Open(app)
	if err != nil {
		return listing{err: err}
	}
	defer api.CloseIdleConnections()
	var names []string
	for _, host := range hosts {
		names = append(names, config.PodOf(host))
	}
	pods, err := api.PodsNamed(ctx, names)
	if err != nil {
		return listing{err: err}
	}
	addresses := map[string][]string{}
	for _, host := range hosts {
		addresses[host] = pods[config.PodOf(host)].Addresses()
	}
	return listing{addresses: addresses}
}
