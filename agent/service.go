package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"maps"
	"os"
	"slices"
	"strings"
)

// The primary Service routes clients to the pod with the label role=primary. Any agent that detects a new primary moves the label
// at once; a hook would be seconds later.

// Service is the state of the primary Service, as reported to the charm.
type Service struct {
	Selects   bool   `json:"selects"` // the Service selects role=primary
	Leads     bool   `json:"leads"`   // the primary's pod also has that label
	Error     string `json:"error"`
	Forbidden bool   `json:"forbidden"`
}

// serviceHost returns the DNS name of the primary Service.
func (c *Cluster) serviceHost() string {
	_, domain, _ := strings.Cut(c.Host, "-endpoints.")
	return c.App + "." + domain
}

func podOf(host string) string {
	name, _, _ := strings.Cut(host, ".")
	return name
}

// moveLabel labels the pod of the primary, if a majority of the Sentinels names one.
func moveLabel() {
	cluster, err := loadCluster()
	if err != nil {
		return
	}
	api, err := openKubernetes(cluster.App)
	if err != nil {
		return
	}
	defer api.client.CloseIdleConnections()
	if primary := cluster.findPrimary(); primary != "" && cluster.redis(primary).isPrimary() {
		if _, err := api.label(podOf(primary), ""); err != nil {
			logf("primary Service", "%v", err)
		}
	}
}

// followPrimary runs the follow-primary command. Every hook reconciles the labels; the leader also reconciles the Services.
func followPrimary(cluster *Cluster, words []string) error {
	service, err := cluster.reconcileServices(podOf(words[0]), len(words) > 1)
	if err != nil {
		service = Service{Error: err.Error(), Forbidden: errors.Is(err, errForbidden)}
	}
	return json.NewEncoder(os.Stdout).Encode(service)
}

func (c *Cluster) reconcileServices(primary string, isLeader bool) (Service, error) {
	api, err := openKubernetes(c.App)
	if err != nil {
		return Service{}, err
	}
	pods, err := api.label(primary, podOf(c.Host))
	if err != nil || !isLeader {
		return Service{}, err
	}
	services, err := api.list("services")
	if err != nil {
		return Service{}, err
	}
	selects := services[c.App].Spec.Selector["role"] == "primary"
	pod, exists := pods[primary]
	if !exists {
		// A Service without a matching pod has no endpoints.
		return Service{Selects: selects}, nil
	}
	for _, name := range []string{c.App, c.App + "-primary"} {
		if found, exists := services[name]; (exists || name == c.App) && !found.selectsPrimary() && err == nil {
			err = api.ask("PATCH", "services/"+name, fields{"spec": c.serviceSpec("primary")}, nil)
		}
	}
	for name, role := range map[string]string{c.App + "-primary": "primary", c.App + "-replicas": "replica"} {
		if _, exists := services[name]; !exists && err == nil {
			spec := c.serviceSpec(role)
			spec["ports"] = []fields{{"name": "redis", "port": c.RedisPort}}
			// Kubernetes refuses this unless the application is trusted. The next hook tries again.
			api.ask("POST", "services", fields{
				"apiVersion": "v1",
				"kind":       "Service",
				"metadata":   fields{"name": name, "labels": fields{nameLabel: c.App}, "ownerReferences": pod.Metadata.OwnerReferences},
				"spec":       spec,
			}, nil)
		}
	}
	return Service{Selects: true, Leads: true}, err
}

// serviceSpec returns the spec of a Service for the pods of a role. No other pod can stand in for the primary, so its Service
// does not wait for the next readiness probe.
func (c *Cluster) serviceSpec(role string) fields {
	return fields{"selector": fields{nameLabel: c.App, "role": role}, "publishNotReadyAddresses": role == "primary"}
}

func (service Object) selectsPrimary() bool {
	return service.Spec.Selector["role"] == "primary" && service.Spec.PublishNotReadyAddresses
}

// label sets the role labels and returns the pods.
func (k *Kubernetes) label(primary, own string) (map[string]Object, error) {
	pods, err := k.list("pods")
	if err != nil {
		return nil, err
	}
	before := map[string]string{}
	for name, pod := range pods {
		before[name] = pod.Metadata.Labels["role"]
	}
	// Kubernetes applies the first label change to the Service at once and the next a second later, so patch concurrently.
	roles := newRoles(before, primary, own)
	return pods, cmp.Or(askAll(slices.Collect(maps.Keys(roles)), func(name string) error {
		return k.ask("PATCH", "pods/"+name, fields{"metadata": fields{"labels": fields{"role": roles[name]}}}, nil)
	})...)
}

// newRoles returns the labels to change, by pod. Other replicas label their own pods, once they run.
func newRoles(before map[string]string, primary, own string) map[string]string {
	roles := map[string]string{}
	for name, role := range before {
		if name == primary && role != "primary" {
			roles[name] = "primary"
		} else if name != primary && (role == "primary" || name == own && role != "replica") {
			roles[name] = "replica"
		}
	}
	return roles
}
