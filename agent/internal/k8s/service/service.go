// Package service manages the pods' role labels and the internal and external Services.
//
// The primary Service selects the pod labelled role=primary. Every pod agent asks the Sentinels which pod is the primary, and
// updates the labels and Services to match the majority. Routing therefore works as long as one pod can reach the Kubernetes API.
package service

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/juju/notify"
	"pod-agent/internal/k8s/kube"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/poll"
)

const (
	roleLabel                = "role"
	primaryRole, replicaRole = "primary", "replica"
	// This label exempts a pod from Juju's admission webhook. While Juju's model operator is down, the webhook delays every pod
	// update by up to 10 s. The update that adds this label can be delayed too, so agents add it at startup, before any failover.
	noWebhookLabel = "model.juju.is/disable-webhook"

	// Interval for polling the local Sentinel and retrying failed API requests.
	checkInterval = time.Second
	// Interval between periodic reconciles, which undo changes that others have made to the labels and Services.
	resyncInterval = 10 * time.Second
	// Interval between attempts to create the APP-primary and APP-replicas Services. It is long because without "juju trust"
	// every attempt is denied and adds an entry to the Kubernetes audit log.
	createInterval = time.Minute
	// How long Service updates must keep failing before the charm is told. Brief failures are not reported, because the charm
	// reacts by giving clients a different address.
	reportDelay = 5 * time.Second
)

// Report is the routing state of the primary Service, for the charm.
type Report struct {
	RoutesTo  string `json:"leadsTo"`   // host that the Service was last seen routing to, if any
	Error     string `json:"error"`     // why the Service cannot be routed to the current primary; empty on success
	Forbidden bool   `json:"forbidden"` // Kubernetes denies access
}

// controller holds the state of the primary Service loop.
type controller struct {
	cluster      *config.Cluster
	report       Report
	file         *reportFile
	reconciledAt time.Time // time of the last successful reconcile
	createdAt    time.Time // time of the last attempt to create Services
	failingSince time.Time // when reconciling started to fail; zero after a success
	failures     errlog.Log
}

// Run reconciles labels and Services until ctx is done and the local Redis has exited.
func Run(ctx context.Context, cluster *config.Cluster) error {
	stopped := ctx.Done()
	ctx = context.WithoutCancel(ctx)
	file := &reportFile{}
	go (&controller{cluster: cluster, file: file}).run(ctx)
	go (&externalController{file: file}).run(ctx, cluster)
	<-stopped
	for node.LocalRedis(cluster.Reload()).DelaysExit(ctx) {
		time.Sleep(poll.Short)
	}
	return nil
}

func (k *controller) run(ctx context.Context) {
	// Wake up as soon as the primary changes. The Sentinel that leads a failover announces the change with
	// +failover-state-reconf-slaves, and the other Sentinels with +switch-master.
	sentinel := node.Connect(node.LocalSentinel(k.cluster).Server, k.cluster.Limits.ReplyTimeout, "")
	switches := sentinel.Subscribe(ctx, "+failover-state-reconf-slaves", "+switch-master").Channel()
	for {
		k.cluster = k.cluster.Reload()
		select {
		case <-switches:
		case <-time.After(k.step(ctx)):
		}
	}
}

// step reconciles if necessary and returns the delay until the next step.
func (k *controller) step(ctx context.Context) time.Duration {
	c := k.cluster
	isCurrent := func(primary string) bool {
		return primary == k.report.RoutesTo && k.failingSince.IsZero() && time.Since(k.reconciledAt) < resyncInterval
	}
	own, _ := node.LocalSentinel(c).State(ctx) // On error, fall through to querying all Sentinels.
	if isCurrent(own.Advertised) {
		return poll.Aligned(checkInterval)
	}
	primary, err := node.FindPrimary(ctx, c)
	k.failures.Record(err, "primary Service: it stays as it is until the primary is known")
	if err != nil || !c.IsUnit(primary) || isCurrent(primary) {
		// The Sentinels are starting, or are in the middle of a failover.
		return poll.Long
	}
	err = k.reconcile(ctx, primary)
	k.failures.Record(err, "primary Service: it cannot be routed to the primary; trying again")
	if err != nil {
		k.recordFailure(primary, err)
		return checkInterval
	}
	k.recordSuccess(ctx, primary)
	// Check again at once, because the primary may have changed during a slow API request.
	return 0
}

func (k *controller) recordSuccess(ctx context.Context, primary string) {
	c, before := k.cluster, k.report.RoutesTo
	if primary != before || !k.failingSince.IsZero() {
		slog.Info("primary Service: it routes to the primary", "pod", config.PodOf(primary))
	}
	if before == c.Host && primary != c.Host {
		go closeClientsAfterSwitch(ctx, c)
	}
	k.reconciledAt, k.failingSince = time.Now(), time.Time{}
	k.publish(Report{RoutesTo: primary})
}

func (k *controller) recordFailure(primary string, err error) {
	if k.failingSince.IsZero() {
		k.failingSince = time.Now()
	}
	isForbidden := errors.Is(err, kube.ErrForbidden)
	if !isForbidden {
		// Keep only the root cause, so that details such as port numbers do not change the report on every attempt.
		err = errlog.RootCause(err)
	}
	switch {
	case primary == k.report.RoutesTo:
		// Do not report the error. An earlier update already pointed the Service at this primary.
		k.publish(Report{RoutesTo: primary})
	case isForbidden || time.Since(k.failingSince) >= reportDelay:
		k.publish(Report{RoutesTo: k.report.RoutesTo, Error: err.Error(), Forbidden: isForbidden})
	}
}

// publish writes the report if it has changed, and notifies the charm when an error appears or clears.
func (k *controller) publish(report Report) {
	before := k.report
	if k.report = report; report == before {
		return
	}
	k.file.setPrimary(report)
	if (report.Error == "") != (before.Error == "") {
		notify.Charm(notify.Now)
	}
}

// reconcile updates the pod labels and Services to route to the primary.
func (k *controller) reconcile(ctx context.Context, primary string) error {
	c := k.cluster
	// Create a new client each time, because Kubernetes rotates the token.
	api, err := kube.Open(c.App)
	if err != nil {
		return err
	}
	defer api.CloseIdleConnections()
	pods, err := api.List(ctx, "pods")
	if err != nil {
		return err
	}
	if err := label(ctx, api, newRoles(pods, config.PodOf(primary), config.PodOf(c.Host))); err != nil {
		return err
	}
	pod, exists := pods[config.PodOf(primary)]
	if !exists {
		// Stop here, because selecting a pod that does not exist would leave the Service without endpoints.
		return fmt.Errorf("the pod %s does not exist", config.PodOf(primary))
	}
	services, err := api.List(ctx, "services")
	if err != nil {
		return err
	}
	for _, name := range []string{c.App, c.App + "-primary"} {
		if found, exists := services[name]; (exists || name == c.App) && !selectsPrimary(found) {
			if err := api.Patch(ctx, "services/"+name, kube.Fields{"spec": serviceSpec(c, primaryRole)}); err != nil {
				return err
			}
		}
	}
	if primary == c.Host && time.Since(k.createdAt) >= createInterval {
		k.createdAt = time.Now()
		// Create missing Services in the background, because Juju's admission webhook may be slow.
		go k.createServices(ctx, c, api, services, pod)
	}
	return nil
}

// createServices creates APP-primary and APP-replicas, unless they exist. They get the pod's owner reference, so that they are
// deleted with the application.
func (k *controller) createServices(
	ctx context.Context, c *config.Cluster, api *kube.Client, existing map[string]kube.Object, pod kube.Object,
) {
	defer api.CloseIdleConnections()
	for name, role := range internalRoles(c) {
		if _, exists := existing[name]; exists {
			continue
		}
		spec := serviceSpec(c, role)
		spec["ports"] = []kube.Fields{{"name": "redis", "port": c.RedisPort}}
		err := api.Create(ctx, "services", kube.Fields{
			"apiVersion": "v1",
			"kind":       "Service",
			"metadata": kube.Fields{
				"name":            name,
				"labels":          kube.Fields{kube.NameLabel: c.App},
				"ownerReferences": pod.Metadata.OwnerReferences,
			},
			"spec": spec,
		})
		if errors.Is(err, kube.ErrForbidden) {
			return // Creating Services needs "juju trust". The APP-primary and APP-replicas Services are optional.
		}
		k.failures.Record(err, "primary Service: a Service cannot be created", "name", name)
	}
}

// internalRoles maps the names of the agent's internal Services to their roles.
func internalRoles(c *config.Cluster) map[string]string {
	return map[string]string{c.App + "-primary": primaryRole, c.App + "-replicas": replicaRole}
}

// IsOwn reports whether a Service is one that the agent creates. Such Services must be deleted with the application.
func IsOwn(c *config.Cluster, service kube.Metadata) bool {
	_, isInternal := internalRoles(c)[service.Name]
	return isInternal && service.Labels[kube.NameLabel] == c.App ||
		isOwnExternal(c, service, primaryRole) || isOwnExternal(c, service, replicaRole)
}

// serviceSpec returns the spec of a Service for the pods of a role. The primary's Service also routes to a pod that is not marked
// ready: no other pod could take its traffic, so waiting for the next readiness probe would only prolong an outage.
func serviceSpec(c *config.Cluster, role string) kube.Fields {
	selector := kube.Fields{kube.NameLabel: c.App, roleLabel: role}
	return kube.Fields{"selector": selector, "publishNotReadyAddresses": role == primaryRole}
}

func selectsPrimary(service kube.Object) bool {
	return service.Spec.Selector[roleLabel] == primaryRole && service.Spec.PublishNotReadyAddresses
}

// label sets the role label of each pod. It labels the new primary before relabelling the old one, because the two changes may
// take effect a second apart, and a Service without an endpoint refuses connections.
func label(ctx context.Context, api *kube.Client, roles map[string]string) (err error) {
	for _, role := range []string{primaryRole, replicaRole} {
		patch := kube.Fields{"metadata": kube.Fields{"labels": kube.Fields{roleLabel: role, noWebhookLabel: "true"}}}
		pods := slices.DeleteFunc(slices.Collect(maps.Keys(roles)), func(name string) bool { return roles[name] != role })
		err = cmp.Or(err, cmp.Or(poll.All(pods, func(name string) error { return api.Patch(ctx, "pods/"+name, patch) })...))
	}
	return err
}

// newRoles returns the desired role of each pod that needs relabelling. It covers only the primary, former primaries and this
// pod; the other replicas are labelled by their own agents.
func newRoles(pods map[string]kube.Object, primary, own string) map[string]string {
	roles := map[string]string{}
	for name, pod := range pods {
		labels, wanted := pod.Metadata.Labels, replicaRole
		if name == primary {
			wanted = primaryRole
		}
		isRight := labels[roleLabel] == wanted && labels[noWebhookLabel] == "true"
		if !isRight && (name == primary || name == own || labels[roleLabel] == primaryRole) {
			roles[name] = wanted
		}
	}
	return roles
}
