// Package service manages the pods' role and stage labels, and the Services that follow the primary.
//
// The primary Service selects the pod labelled role=primary. Every pod agent asks the Sentinels which pod is the primary, and
// updates the labels and Services to match. Routing therefore works as long as one pod can reach the Kubernetes API.
package service

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/juju/notify"
	"pod-agent/internal/k8s/kube"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/poll"
)

const (
	// Interval for polling the local Sentinel and Redis, and for retrying failed API requests.
	checkInterval = time.Second
	// Interval between periodic reconciles, which undo changes that others have made to the labels and Services.
	resyncInterval = 10 * time.Second
	// Interval between attempts to create the APP-primary and APP-replicas Services. It is long because without "juju trust"
	// every attempt is denied and adds an entry to the Kubernetes audit log.
	createInterval = time.Minute
	// How long Service updates must keep failing before the charm is told. A refusal is reported at once.
	reportDelay = 5 * time.Second

	clusterIP = "ClusterIP"
)

// Report is the routing state of the primary Service, for the charm.
type Report struct {
	RoutesTo  string `json:"leadsTo"`            // host that the Service was last seen routing to, if any
	Error     string `json:"error"`              // why the Service cannot be routed to the current primary; empty on success
	Forbidden bool   `json:"forbidden"`          // Kubernetes refuses the changes, so the Service is impossible
	IsPublic  bool   `json:"isPublic,omitempty"` // a user has made a Service with the plain port reachable from outside the cluster

	HasReplicas bool `json:"hasReplicas,omitempty"` // APP-replicas exists, and selects this application's replicas
	HasExternal bool `json:"hasExternal,omitempty"` // an external Service of the charm exists, perhaps from an earlier deployment
}

// controller holds the state of the primary Service loop.
type controller struct {
	cluster      *config.Cluster
	standingOf   StandingOf
	report       Report
	write        func(Report)
	stage        Stage     // of the local Redis; empty until it is known
	labelled     Stage     // the stage at the last successful reconcile
	reconciledAt time.Time // time of the last successful reconcile
	createdAt    time.Time // time of the last attempt to create Services
	failingSince time.Time // when reconciling started to fail; zero after a success
	failures     errlog.Log

	isPublic    bool        // at the last reconcile that read the Service
	hasReplicas bool        // likewise
	hasExternal bool        // likewise
	downPrimary string      // the last primary that the local Sentinel reported as down, until it is a healthy primary again
	restores    poll.Signal // wakes keepRestored

	isStuck      bool // the last reconcile has not routed the Service to a new primary
	hasOwnSecond bool // APP-primary was the application's own at the last reconcile that read the Services
	subscription subscription
	unelected    unelected
	prepared     preparation
	announcedAt  time.Time // of the last prepare
	replacedAt   time.Time // when this agent first found another primary than that of its report; zero if it has not
}

// Run reconciles labels and Services until ctx is done and the local Redis has exited.
func Run(ctx context.Context, cluster *config.Cluster, standingOf StandingOf, write func(Report)) error {
	stopped := ctx.Done()
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	restores := make(poll.Signal, 1)
	go keepRestored(ctx, cluster, restores)
	go (&controller{cluster: cluster, standingOf: standingOf, write: write, restores: restores}).run(ctx)
	<-stopped
	for node.LocalRedis(cluster.Reload()).DelaysExit(ctx) {
		time.Sleep(poll.Short)
	}
	return nil
}

func (k *controller) run(ctx context.Context) {
	// Wake up as soon as the primary changes. The Sentinel that leads a failover announces the change with
	// +failover-state-reconf-slaves, and the other Sentinels with +switch-master. +sdown keeps downPrimary current.
	sentinel := node.Connect(node.LocalSentinel(k.cluster).Server, k.cluster.Limits.ReplyTimeout, "")
	switches := sentinel.Subscribe(ctx, "+failover-state-reconf-slaves", "+switch-master", "+sdown").Channel()
	stageChanges := make(chan Stage)
	go watchStage(ctx, k.cluster, stageChanges)
	k.subscription.promotions = make(chan time.Time)
	for ctx.Err() == nil {
		k.cluster = k.cluster.Reload()
		delay := k.step(ctx)
		if k.prepared.awaitsPromotion() {
			delay = min(delay, poll.Fast)
		}
		select {
		case <-switches:
		case k.stage = <-stageChanges:
		case due := <-k.subscription.promotions:
			k.prepare(ctx, due)
		case <-time.After(delay):
		}
	}
}

// step reconciles if necessary and returns the delay until the next step.
func (k *controller) step(ctx context.Context) time.Duration {
	c := k.cluster
	isCurrent := func(primary string) bool {
		isUnchanged := primary == k.report.RoutesTo && k.stage == k.labelled
		return isUnchanged && k.failingSince.IsZero() && time.Since(k.reconciledAt) < resyncInterval
	}
	own, _ := node.LocalSentinel(c).State(ctx) // On error, fall through to querying all Sentinels.
	if own.ReportsDown() {
		k.downPrimary = own.Recorded
	} else if own.Recorded == k.downPrimary {
		k.downPrimary = ""
	}
	isHeld := k.isHeldTarget(ctx)
	if isCurrent(own.Advertised) && !isHeld && !k.mayBeUnelected() {
		return poll.Aligned(checkInterval)
	}
	primary, err := k.findPrimary(ctx)
	// One of two Sentinels is no majority, and replaces a lost primary only by force-failover.
	hasReplaced := k.downPrimary != "" && k.downPrimary != c.Host && own.IsSteady(c.Host)
	if err != nil && len(c.Peers) == 2 && hasReplaced {
		primary, err = c.Host, nil
	}
	k.failures.Record(err, "primary Service: it stays as it is until the primary is known")
	if err == nil && c.IsUnit(primary) && !isHeld && (!isCurrent(primary) || k.mayBeUnelected()) {
		if delay, isWithheld := k.withhold(ctx, primary); isWithheld {
			return delay
		}
	}
	if err != nil || !c.IsUnit(primary) || isCurrent(primary) {
		// The Sentinels are starting, or are in the middle of a failover.
		return poll.Long
	}
	if k.yieldsToTarget(ctx, primary) {
		return poll.Short
	}
	err = k.reconcile(ctx, primary)
	k.isStuck = err != nil && primary != k.report.RoutesTo
	k.subscription.set(ctx, c, k.channels())
	k.failures.Record(err, "primary Service: it cannot be routed to the primary; trying again")
	if err != nil {
		k.recordFailure(primary, err)
		return checkInterval
	}
	k.recordSuccess(ctx, primary)
	// Check again at once, because the primary may have changed during a slow API request.
	return 0
}

// channels returns what a handover should know of the Services.
func (k *controller) channels() []string {
	channels := []string{node.PromotionChannel}
	if k.hasOwnSecond {
		channels = append(channels, node.ServicesChannel)
	}
	if k.isStuck {
		channels = append(channels, node.StuckChannel)
	}
	return channels
}

func (k *controller) recordSuccess(ctx context.Context, primary string) {
	c, before := k.cluster, k.report.RoutesTo
	if primary != before || !k.failingSince.IsZero() {
		slog.Info("primary Service: it routes to the primary", "pod", config.PodOf(primary))
	}
	if before == c.Host && primary != c.Host {
		go closeClientsAfterSwitch(ctx, c)
	}
	k.labelled, k.reconciledAt, k.failingSince, k.replacedAt = k.stage, time.Now(), time.Time{}, time.Time{}
	k.publish(Report{RoutesTo: primary})
}

func (k *controller) recordFailure(primary string, err error) {
	if k.failingSince.IsZero() {
		k.failingSince = time.Now()
	}
	isForbidden := kube.IsRefused(err)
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

// publish writes the report if it has changed, and notifies the charm of every change except that of the primary or of an error's text.
func (k *controller) publish(report Report) {
	before := k.report
	report.IsPublic, report.HasReplicas, report.HasExternal = k.isPublic, k.hasReplicas, k.hasExternal
	if k.report = report; report == before {
		return
	}
	k.write(report)
	isServiceChanged := report.IsPublic != before.IsPublic || report.HasExternal != before.HasExternal ||
		before.RoutesTo != "" && report.HasReplicas != before.HasReplicas
	if (report.Error == "") != (before.Error == "") || report.Forbidden != before.Forbidden || isServiceChanged {
		notify.Charm(notify.Now)
	}
}

// reconcile updates the pod labels and Services to route to the primary.
func (k *controller) reconcile(ctx context.Context, primary string) error {
	prepared, err := k.takePreparation()
	if err != nil {
		return err
	}
	c, api, pods := k.cluster, prepared.api, prepared.pods
	defer api.CloseIdleConnections()
	if primary == c.Host && prepared.narrowable != nil {
		k.narrow(ctx, api, prepared.narrowable)
	}
	if pods == nil {
		if primary == c.Host && k.report.RoutesTo != "" && k.report.RoutesTo != primary {
			if err := k.takeRole(ctx, api); err != nil {
				return err
			}
		}
		if pods, err = api.PodsByName(ctx); err != nil {
			return err
		}
	}
	changes := newLabels(pods, config.PodOf(primary), config.PodOf(c.Host), k.stage)
	if err := relabel(ctx, api, pods, changes, prepared.syncAt, config.PodOf(k.downPrimary)); err != nil {
		return err
	}
	if primary == c.Host {
		prepared.labelsMoved()
	}
	pod, exists := pods[config.PodOf(primary)]
	if !exists {
		// Stop here, because selecting a pod that does not exist would leave the Service without endpoints.
		return fmt.Errorf("the pod %s does not exist", config.PodOf(primary))
	}
	services, err := api.ServicesByName(ctx)
	if err != nil {
		return err
	}
	k.noteExposure(services)
	k.hasOwnSecond = services[c.App+"-primary"].Spec.Selector[kube.NameLabel] == c.App
	for _, name := range []string{c.App, c.App + "-primary"} {
		if found, exists := services[name]; name == c.App && found.Spec.Selector[kube.PodNameLabel] == pod.Metadata.Name {
			k.restores.Send()
		} else if (exists || name == c.App) && !selectsByRole(found) {
			if err := selectByRole(ctx, api, c, name); err != nil {
				return err
			}
		}
	}
	replicas := services[c.App+"-replicas"].Spec.Selector
	k.hasReplicas = replicas[kube.NameLabel] == c.App && replicas[roleLabel] == replicaRole
	if primary == c.Host && time.Since(k.createdAt) >= createInterval {
		k.createdAt = time.Now()
		if k.report.RoutesTo == "" {
			// Clients get their addresses with the first report, and many read them only once.
			k.hasReplicas = k.createServices(ctx, c, api, services, pod) || k.hasReplicas
		} else {
			// Juju's admission webhook may be slow.
			go k.createServices(ctx, c, api, services, pod)
		}
	}
	// The routing is right even if this fails, and every agent tries again with its next reconcile.
	k.failures.Record(announceUnjoined(ctx, api, pods), "nodes: the disruption budget may still count a pod without data")
	return nil
}

// createServices creates APP-primary and APP-replicas, unless they exist. They get the pod's owner reference, so that they are
// deleted with the application.
func (k *controller) createServices(
	ctx context.Context, c *config.Cluster, api *kube.Client, existing map[string]kube.Service, pod kube.Pod,
) (hasCreatedReplicas bool) {
	defer api.CloseIdleConnections()
	for name, role := range map[string]string{c.App + "-primary": primaryRole, c.App + "-replicas": replicaRole} {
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
			return false // Creating Services needs "juju trust". The APP-primary and APP-replicas Services are optional.
		}
		k.failures.Record(err, "primary Service: a Service cannot be created", "name", name)
		hasCreatedReplicas = hasCreatedReplicas || err == nil && role == replicaRole
	}
	return hasCreatedReplicas
}

// noteExposure records which Services are reachable from outside the cluster. Most hooks do not look at Kubernetes.
func (k *controller) noteExposure(services map[string]kube.Service) {
	isExposed := func(suffix string) bool {
		found, exists := services[k.cluster.App+suffix]
		_, isOwn := found.Metadata.Annotations[config.OwnAnnotations]
		return exists && found.Spec.Type != clusterIP && (isOwn || !strings.HasSuffix(suffix, "-external"))
	}
	k.isPublic = isExposed("") || isExposed(config.PlainSuffix)
	k.hasExternal = isExposed("-primary-external") || isExposed("-replicas-external")
}

// serviceSpec returns the spec of a Service for the pods of a role. The primary's Service also routes to a pod that is not marked
// ready: no other pod could take its traffic, so waiting for the next readiness probe would only prolong an outage.
func serviceSpec(c *config.Cluster, role string) kube.Fields {
	selector := kube.Fields{kube.NameLabel: c.App, roleLabel: role}
	return kube.Fields{"selector": selector, "publishNotReadyAddresses": role == primaryRole}
}
