package config

import (
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Others returns the peers except the given hosts.
func (c *Cluster) Others(hosts ...string) []string { return Without(c.Peers, hosts...) }

// PeersAndLeaving returns the hosts of the planned units, then those of the leaving units.
func (c *Cluster) PeersAndLeaving() []string { return slices.Concat(c.Peers, c.Leaving) }

// IsPlanned returns whether this unit is to stay.
func (c *Cluster) IsPlanned() bool { return slices.Contains(c.Peers, c.Host) }

// IsAlone returns whether this unit is the only one that is to stay.
func (c *Cluster) IsAlone() bool { return slices.Equal(c.Peers, []string{c.Host}) }

// IsUnit returns whether a host is a unit of this application: now, in the past, or so new that the charm has not listed it yet.
func (c *Cluster) IsUnit(host string) bool {
	if host == c.Host || slices.Contains(c.Peers, host) || slices.Contains(c.Leaving, host) {
		return true
	}
	return net.ParseIP(host) == nil && WithoutUnitNumber(host) == WithoutUnitNumber(c.Host)
}

// ServiceHost returns the DNS name of the primary Service. There is none outside Kubernetes.
func (c *Cluster) ServiceHost() (host string, exists bool) {
	_, domain, isInCluster := strings.Cut(c.Host, "-endpoints.")
	if !isInCluster {
		return "", false
	}
	return c.App + "." + domain, true
}

var unitNumber = regexp.MustCompile(`-\d+\.`)

// WithoutUnitNumber returns what the host names of all units of an application have in common.
func WithoutUnitNumber(host string) string { return unitNumber.ReplaceAllString(host, "-.") }

// PodOf returns the name of the pod of a host.
func PodOf(host string) string {
	name, _, _ := strings.Cut(host, ".")
	return name
}

// PodOrdinal returns the number at the end of the pod's name; 0 if there is none.
func PodOrdinal(host string) int {
	name := PodOf(host)
	number, err := strconv.Atoi(name[strings.LastIndex(name, "-")+1:])
	if err != nil {
		return 0
	}
	return number
}

// ShortName names a host in a message: by its pod, unless it is an address.
func ShortName(host string) string {
	if net.ParseIP(host) != nil {
		return host
	}
	return PodOf(host)
}

// Without returns a copy of hosts that lacks some.
func Without(hosts []string, some ...string) []string {
	return slices.DeleteFunc(slices.Clone(hosts), func(host string) bool { return slices.Contains(some, host) })
}
