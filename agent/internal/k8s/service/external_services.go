package service

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/kube"
)

const (
	clusterIP, nodePort, loadBalancer = "ClusterIP", "NodePort", "LoadBalancer"
	// ownAnnotation marks a Service as managed by the charm. Its value lists the annotations that were set from the charm's
	// config. The agent never removes any other annotation, such as one added by a load balancer controller.
	ownAnnotation = "redis-k8s/annotations"
)

var externalSuffixes = map[string]string{primaryRole: "-primary-external", replicaRole: "-replicas-external"}

// externalPass holds the state of one reconcile pass over the external Services.
type externalPass struct {
	cluster  *config.Cluster
	api      *kube.Client
	services []kube.Service
	pods     []kube.Pod
}

// reconcileExternal brings the external Services to the desired state. It fills in report as far as possible, even on error.
func reconcileExternal(ctx context.Context, c *config.Cluster, report *ExternalReport) error {
	api, err := kube.Open(c.App)
	if err != nil {
		// Without a service account, the application cannot have created a Service.
		report.IsClosed = true
		if c.External.Type == "" {
			return nil
		}
		return err
	}
	defer api.CloseIdleConnections()
	e := externalPass{cluster: c, api: api}
	if e.services, err = api.AllServices(ctx); err != nil {
		return err
	}
	if c.External.Type == "" {
		return e.unexpose(ctx, report)
	}
	if e.pods, err = api.Pods(ctx); err != nil {
		return err
	}
	return e.expose(ctx, report)
}

// findExternal reports whether any charm-created Service is exposed. It is read-only.
func findExternal(ctx context.Context, c *config.Cluster) (bool, error) {
	api, err := kube.Open(c.App)
	if err != nil {
		// Without a service account, a leftover Service could not be removed anyway.
		return false, nil
	}
	defer api.CloseIdleConnections()
	e := externalPass{cluster: c, api: api}
	if e.services, err = api.AllServices(ctx); err != nil {
		return false, err
	}
	return e.isExposed(primaryRole) || e.isExposed(replicaRole), nil
}

// unexpose deletes the charm's external Services. report.IsClosed describes the state before the deletion, so it becomes true
// only when a later call finds no exposed Service.
func (e *externalPass) unexpose(ctx context.Context, report *ExternalReport) error {
	report.IsKnown, report.IsClosed = true, !e.isExposed(primaryRole) && !e.isExposed(replicaRole)
	return cmp.Or(e.remove(ctx, primaryRole), e.remove(ctx, replicaRole))
}

// isExposed reports whether the charm-created Service for a role exists and is reachable from outside the cluster.
func (e *externalPass) isExposed(role string) bool {
	service := e.own(role)
	return service != nil && service.Spec.Type != clusterIP
}

// remove deletes the charm-created external Service for a role (primary or replica), if there is one.
func (e *externalPass) remove(ctx context.Context, role string) error {
	service := e.own(role)
	if service == nil || service.Metadata.DeletionTimestamp != "" {
		return nil
	}
	name := service.Metadata.Name
	err := e.api.DeleteService(ctx, name)
	switch {
	case err == nil:
		slog.Info("external Services: deleted a Service", "name", name)
	case kube.IsRBACDenied(err) && e.isExposed(role):
		// Without "juju trust" the Service cannot be deleted. Patching is still allowed, so make it internal instead.
		inner := kube.Fields{"type": clusterIP, "loadBalancerSourceRanges": nil}
		return e.api.Patch(ctx, "services/"+name, kube.Fields{"spec": inner})
	case kube.IsRBACDenied(err) || kube.HasCode(err, http.StatusNotFound):
		return nil
	}
	return err
}

// expose ensures a Service for each exposed role and reports the addresses.
func (e *externalPass) expose(ctx context.Context, report *ExternalReport) error {
	isPrimaryOnly := e.cluster.External.IsPrimaryOnly
	var replicasErr error
	if isPrimaryOnly {
		replicasErr = e.remove(ctx, replicaRole)
	}
	primaryErr := e.ensure(ctx, primaryRole)
	if !isPrimaryOnly {
		// The replicas' Service is optional, so it is not an error if creating it is denied for lack of "juju trust".
		if replicasErr = e.ensure(ctx, replicaRole); kube.IsRBACDenied(replicasErr) {
			replicasErr = nil
		}
	}
	var err error
	if e.services, err = e.api.AllServices(ctx); err != nil {
		return err
	}
	primary, replicas := e.serviceFor(primaryRole), e.serviceFor(replicaRole)
	if isPrimaryOnly {
		replicas = nil
	}
	if report.Primary, err = e.addresses(ctx, primary); err != nil {
		return err
	}
	if report.Replicas, err = e.addresses(ctx, replicas); err != nil {
		return err
	}
	report.IsKnown = true
	if primary != nil && len(report.Primary) == 0 {
		report.Pending = primary.Metadata.Name
	} else if replicas != nil && len(report.Replicas) == 0 {
		report.Pending = replicas.Metadata.Name
	}
	// Without "juju trust" the agent cannot create the primary's Service. Ask for trust, unless the user has created such a
	// Service.
	if kube.IsRBACDenied(primaryErr) {
		report.NeedsTrust, primaryErr = primary == nil, nil
	}
	return cmp.Or(primaryErr, replicasErr)
}

// ensure creates or updates the Service for a role, unless the user has created one of the desired type.
func (e *externalPass) ensure(ctx context.Context, role string) error {
	c := e.cluster
	name, own := c.App+externalSuffixes[role], e.own(role)
	if own != nil {
		if own.Metadata.DeletionTimestamp != "" || isUpToDate(c, own, role) {
			return nil
		}
		err := e.api.Patch(ctx, "services/"+name, externalFields(c, role, own))
		if err == nil {
			slog.Info("external Services: updated a Service", "name", name, "type", c.External.Type)
		}
		return err
	}
	if found := e.serviceFor(role); found != nil && found.Spec.Type == c.External.Type {
		return nil
	}
	if len(e.pods) == 0 {
		return errors.New("the application has no pod")
	}
	service := externalFields(c, role, &kube.Service{})
	service["apiVersion"], service["kind"] = "v1", "Service"
	service["metadata"] = kube.Fields{
		"name":        name,
		"labels":      kube.Fields{kube.NameLabel: c.App, noWebhookLabel: "true"},
		"annotations": desiredAnnotations(c, role),
		// Copy the pod's owner reference (the StatefulSet), so that the Service is deleted with the application.
		"ownerReferences": e.pods[0].Metadata.OwnerReferences,
	}
	err := e.api.Create(ctx, "services", service)
	if err == nil {
		slog.Info("external Services: created a Service", "name", name, "type", c.External.Type)
	}
	return err
}

// own returns the charm-created Service for a role, or nil.
func (e *externalPass) own(role string) *kube.Service {
	for i, service := range e.services {
		if isOwnExternal(e.cluster, service.Metadata, role) {
			return &e.services[i]
		}
	}
	return nil
}

func isOwnExternal(c *config.Cluster, service kube.Metadata, role string) bool {
	_, isMarked := service.Annotations[ownAnnotation]
	return isMarked && service.Name == c.App+externalSuffixes[role]
}

// serviceFor returns the Service that exposes a role, or nil. It prefers the charm's own, then a user-created one of the desired
// type.
func (e *externalPass) serviceFor(role string) (found *kube.Service) {
	c := e.cluster
	if own := e.own(role); own != nil && exposesRole(c, own, role) {
		return own
	}
	for i := range e.services {
		service := &e.services[i]
		if !exposesRole(c, service, role) {
			continue
		}
		if service.Spec.Type == c.External.Type {
			return service
		}
		found = cmp.Or(found, service)
	}
	return found
}

// addresses returns a Service's external addresses as HOST:PORT. For a NodePort Service, it returns one address for each
// Kubernetes node that runs a unit.
func (e *externalPass) addresses(ctx context.Context, service *kube.Service) ([]string, error) {
	found := []string{}
	if service == nil {
		return found, nil
	}
	add := func(host string, port int) {
		if host != "" {
			found = append(found, net.JoinHostPort(host, strconv.Itoa(port)))
		}
	}
	port := redisPort(e.cluster, service)
	if service.Spec.Type == loadBalancer {
		for _, ingress := range service.Status.LoadBalancer.Ingress {
			add(cmp.Or(ingress.IP, ingress.Hostname), port.Port)
		}
	} else {
		for _, pod := range e.pods {
			host, err := e.nodeAddress(ctx, pod)
			if err != nil {
				return []string{}, err
			}
			add(host, port.NodePort)
		}
	}
	slices.Sort(found)
	return slices.Compact(found), nil
}

// nodeAddress returns the external IP of the pod's node. It falls back to the node's internal IP, which can be read without "juju
// trust". It returns "" if the pod is not scheduled yet.
func (e *externalPass) nodeAddress(ctx context.Context, pod kube.Pod) (string, error) {
	if pod.Spec.NodeName == "" {
		return "", nil
	}
	address, err := e.api.ExternalIP(ctx, pod.Spec.NodeName)
	if kube.IsRBACDenied(err) || kube.HasCode(err, http.StatusNotFound) {
		err = nil
	}
	return cmp.Or(address, pod.Status.HostIP), err
}

func exposesRole(c *config.Cluster, service *kube.Service, role string) bool {
	spec := service.Spec
	isExternal := (spec.Type == nodePort || spec.Type == loadBalancer) && service.Metadata.DeletionTimestamp == ""
	return isExternal && spec.Selector[kube.NameLabel] == c.App && spec.Selector[roleLabel] == role && redisPort(c, service) != nil
}

// redisPort returns the Service port that targets Redis, or nil.
func redisPort(c *config.Cluster, service *kube.Service) *kube.ServicePort {
	for i, port := range service.Spec.Ports {
		if port.TargetPort == float64(c.RedisPort) {
			return &service.Spec.Ports[i]
		}
	}
	return nil
}

func isUpToDate(c *config.Cluster, service *kube.Service, role string) bool {
	for key, value := range desiredAnnotations(c, role) {
		if found, exists := service.Metadata.Annotations[key]; !exists || found != value {
			return false
		}
	}
	spec := service.Spec
	return exposesRole(c, service, role) && spec.Type == c.External.Type && len(spec.Selector) == 2 &&
		len(spec.Ports) == 1 && spec.Ports[0].Port == c.RedisPort && spec.PublishNotReadyAddresses == (role == primaryRole)
}

func desiredAnnotations(c *config.Cluster, role string) map[string]string {
	chosen := c.External.PrimaryAnnotations
	if role == replicaRole {
		chosen = c.External.ReplicasAnnotations
	}
	wanted := map[string]string{}
	maps.Copy(wanted, chosen)
	wanted[ownAnnotation] = strings.Join(slices.Sorted(maps.Keys(chosen)), ",")
	return wanted
}

// externalFields returns a merge patch that brings an external Service to the desired state. The patch omits nodePort, because
// Kubernetes keeps the assigned node port as long as the port name is unchanged.
func externalFields(c *config.Cluster, role string, before *kube.Service) kube.Fields {
	annotations, selector := kube.Fields{}, kube.Fields{}
	for key := range strings.FieldsFuncSeq(before.Metadata.Annotations[ownAnnotation], func(r rune) bool { return r == ',' }) {
		annotations[key] = nil
	}
	for key, value := range desiredAnnotations(c, role) {
		annotations[key] = value
	}
	for key := range before.Spec.Selector {
		selector[key] = nil
	}
	selector[kube.NameLabel], selector[roleLabel] = c.App, role
	spec := serviceSpec(c, role)
	spec["type"], spec["selector"] = c.External.Type, selector
	spec["ports"] = []kube.Fields{{"name": "redis", "port": c.RedisPort}}
	return kube.Fields{"metadata": kube.Fields{"annotations": annotations}, "spec": spec}
}
