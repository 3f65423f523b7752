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

// PeersAndLeaving returns the hosts of all units, with the units that are being removed last.
func (c *Cluster) PeersAndLeaving() []string { return slices.Concat(c.Peers, c.Leaving) }

// IsPlanned reports whether this unit is one of the planned units, that is, not being removed.
func (c *Cluster) IsPlanned() bool { return slices.Contains(c.Peers, c.Host) }

// IsSingleUnit reports whether this is the only unit, not counting units that are being removed.
func (c *Cluster) IsSingleUnit() bool { return slices.Equal(c.Peers, []string{c.Host}) }

// IsUnit reports whether host belongs to this application. That includes removed units, and new ones that the charm has not
// listed yet.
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

// WithoutUnitNumber strips the unit number from a host name.
func WithoutUnitNumber(host string) string { return unitNumber.ReplaceAllString(host, "-.") }

// PodOf returns the pod name of a host.
func PodOf(host string) string {
	name, _, _ := strings.Cut(host, ".")
	return name
}

// PodOrdinal returns the number at the end of the pod's name, or 0 if there is none.
func PodOrdinal(host string) int {
	name := PodOf(host)
	number, _ := strconv.Atoi(name[strings.LastIndex(name, "-")+1:]) // It is 0 after a syntax error.
	return number
}

// ShortName returns the pod name of a host, for messages. An IP address is returned unchanged.
func ShortName(host string) string {
	if net.ParseIP(host) != nil {
		return host
	}
	return PodOf(host)
}

// ShortNames returns the ShortName of each host.
func ShortNames(hosts []string) (names []string) {
	for _, host := range hosts {
		names = append(names, ShortName(host))
	}
	return names
}

// Without returns a copy of hosts with the given hosts removed.
func Without(hosts []string, excluded ...string) []string {
	return slices.DeleteFunc(slices.Clone(hosts), func(host string) bool { return slices.Contains(excluded, host) })
}
