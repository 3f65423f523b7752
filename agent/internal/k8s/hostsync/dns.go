package hostsync

import (
	"fmt"
	"log/slog"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/miekg/dns"

	"pod-agent/internal/pod/hosts"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/poll"
)

// The cluster DNS usually has two or three servers behind one address, each with its own cache. This many lookups almost always
// reach all of them.
const ownLookups = 16

// A name is stale at most once, after the pod's start.
var logStaleName = sync.OnceFunc(func() {
	slog.Info("names: the cluster DNS does not have this pod's address yet; a rollout waits for it", "limit", staleTime)
})

// IsOwnNameStale reports whether the cluster DNS still denies the name of this pod, or returns the address of its predecessor.
func IsOwnNameStale(host string, uptime time.Duration) bool {
	_, addresses, _ := hosts.Read(host) // Run logs the error.
	stale := isStale(addresses, uptime, func() []answer { return lookUpAll(slices.Repeat([]string{host}, ownLookups)) })
	if stale {
		logStaleName()
	}
	return stale
}

// isStale is false once the agent has run for longer than any cache lasts, and if DNS is down: waiting would not help.
func isStale(addresses []string, uptime time.Duration, ask func() []answer) bool {
	return uptime < staleTime && len(addresses) > 0 && slices.ContainsFunc(ask(), func(found answer) bool {
		return found != noAnswer && !slices.Contains(addresses, string(found))
	})
}

// lookUpAll queries DNS, bypassing /etc/hosts. A failed query is logged, and gives noAnswer.
func lookUpAll(hosts []string) []answer {
	readConf := sync.OnceValues(func() (*dns.ClientConfig, error) { return dns.ClientConfigFromFile("/etc/resolv.conf") })
	return poll.All(hosts, func(host string) answer {
		found, err := lookUp(host, readConf)
		failures.Record(err, "names: the DNS does not answer; the last known address stays", "host", host)
		return found
	})
}

func lookUp(host string, readConf func() (*dns.ClientConfig, error)) (answer, error) {
	if net.ParseIP(host) != nil {
		return answer(host), nil
	}
	conf, err := readConf()
	if err != nil {
		return noAnswer, err
	}
	var failures error
	for _, server := range conf.Servers {
		found, err := query(net.JoinHostPort(server, conf.Port), host)
		if err == nil {
			return found, nil
		}
		failures = errlog.Join(failures, fmt.Errorf("ask %s for %s: %w", server, host, err))
	}
	return noAnswer, failures
}

func query(server, host string) (answer, error) {
	client := dns.Client{Timeout: time.Second}
	for _, kind := range []uint16{dns.TypeA, dns.TypeAAAA} {
		reply, _, err := client.Exchange(new(dns.Msg).SetQuestion(dns.Fqdn(host), kind), server)
		if err != nil {
			return noAnswer, err
		} else if reply.Rcode != dns.RcodeSuccess && reply.Rcode != dns.RcodeNameError {
			return noAnswer, fmt.Errorf("the reply is %s", dns.RcodeToString[reply.Rcode])
		}
		for _, record := range reply.Answer {
			switch record := record.(type) {
			case *dns.A:
				return answer(record.A.String()), nil
			case *dns.AAAA:
				return answer(record.AAAA.String()), nil
			}
		}
	}
	return nxdomain, nil
}
