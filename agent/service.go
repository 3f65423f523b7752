package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"
)

// The primary Service routes clients to the pod with the label role=primary. The agent of every pod runs the same loop, which
// compares labels and Services with the primary that most Sentinels name. So one pod that reaches Kubernetes is enough.

const (
	roleLabel = "role"
	// Juju's admission webhook delays each change of a pod by up to 10 s while the model operator is down, except for pods with
	// this label. Setting it passes the webhook too, so each pod sets it as soon as it starts.
	noWebhookLabel = "model.juju.is/disable-webhook"

	// Read by the charm. It is outside liveDir, because root writes it.
	serviceReportFile = configDir + "service.json"

	// Between two questions to the local Sentinel, and between two attempts that Kubernetes refuses or does not answer.
	serviceCheckInterval = time.Second
	// Between two comparisons while the primary stays the same; somebody else may change a label or a Service.
	serviceResyncInterval = 10 * time.Second
	// Between two attempts to create the Services that need trust. Each refusal is a line in the audit log of the cluster.
	serviceCreateInterval = time.Minute
	// A failure is reported to the charm after this long, because the charm then gives its clients another address.
	serviceReportDelay = 5 * time.Second
)

// ServiceReport tells the charm where the primary Service leads.
type ServiceReport struct {
	LeadsTo   string `json:"leadsTo"`   // the host to which this agent last saw it lead; empty: none yet
	Error     string `json:"error"`     // why it does not lead to the current primary; empty: it does, or will in a moment
	Forbidden bool   `json:"forbidden"` // Kubernetes denies access
}

// ServiceKeeper is the state of the loop.
type ServiceKeeper struct {
	cluster      *Cluster
	report       ServiceReport
	comparedAt   time.Time // of the last comparison that succeeded
	createdAt    time.Time // of the last attempt to create Services
	failingSince time.Time // zero: the last comparison succeeded
	loggedError  string
}

// keepService is the command "keep-service". In a stopping pod it runs for as long as Redis does.
func keepService(cluster *Cluster, _ []string) error {
	stopped := make(chan os.Signal, 1)
	signal.Notify(stopped, syscall.SIGTERM, syscall.SIGINT)
	keeper := ServiceKeeper{cluster: cluster}
	go keeper.run()
	<-stopped
	for cluster.reload().isRedisStopping() {
		time.Sleep(shortPause)
	}
	return nil
}

func (k *ServiceKeeper) run() {
	// The Sentinel that leads a failover publishes the first event, the others the second.
	sentinel := k.cluster.sentinel(k.cluster.Local).connect(k.cluster.Limits.Answer, "")
	switches := sentinel.Subscribe(context.Background(), "+failover-state-reconf-slaves", "+switch-master").Channel()
	for {
		k.cluster = k.cluster.reload()
		select {
		case <-switches:
		case <-time.After(k.step()):
		}
	}
}

// step compares once if that is due, and returns the delay until the next step.
func (k *ServiceKeeper) step() time.Duration {
	c := k.cluster
	isCurrent := func(primary string) bool {
		return primary == k.report.LeadsTo && k.failingSince.IsZero() && time.Since(k.comparedAt) < serviceResyncInterval
	}
	if isCurrent(c.askSentinel(c.Local).Advertised) {
		return serviceCheckInterval
	}
	primary := c.findPrimary()
	if !c.isUnit(primary) || isCurrent(primary) {
		// The Sentinels are starting, or are in the middle of a failover.
		return longPause
	}
	if err := k.reconcile(primary); err != nil {
		k.recordFailure(primary, err)
		return serviceCheckInterval
	}
	k.recordSuccess(primary)
	// The primary may have changed again during a slow request.
	return 0
}

func (k *ServiceKeeper) recordSuccess(primary string) {
	c, before := k.cluster, k.report.LeadsTo
	if primary != before || !k.failingSince.IsZero() {
		logf("primary Service", "it leads to %s", podOf(primary))
	}
	if before == c.Host && primary != c.Host {
		go c.closeClientsAfterSwitch()
	}
	k.comparedAt, k.failingSince, k.loggedError = time.Now(), time.Time{}, ""
	k.publish(ServiceReport{LeadsTo: primary})
}

func (k *ServiceKeeper) recordFailure(primary string, err error) {
	if k.failingSince.IsZero() {
		k.failingSince = time.Now()
	}
	if cause := rootCause(err).Error(); cause != k.loggedError {
		k.loggedError = cause
		logf("primary Service", "it cannot be led to %s; trying until that succeeds: %v", podOf(primary), err)
	}
	isForbidden := errors.Is(err, errForbidden)
	switch {
	case primary == k.report.LeadsTo:
		// The labels were right when Kubernetes last answered.
		k.publish(ServiceReport{LeadsTo: primary})
	case isForbidden || time.Since(k.failingSince) >= serviceReportDelay:
		k.publish(ServiceReport{LeadsTo: k.report.LeadsTo, Error: k.loggedError, Forbidden: isForbidden})
	}
}

// publish writes a report that has changed. It wakes the charm when a failure begins or ends.
func (k *ServiceKeeper) publish(report ServiceReport) {
	before := k.report
	if k.report = report; report == before {
		return
	}
	writeReport(serviceReportFile, report)
	if (report.Error == "") != (before.Error == "") {
		wake("now")
	}
}

// rootCause returns the innermost error, which is free of addresses and ports that change with each attempt.
func rootCause(err error) error {
	if errors.Is(err, errForbidden) {
		return err
	}
	for inner := errors.Unwrap(err); inner != nil; inner = errors.Unwrap(err) {
		err = inner
	}
	return err
}

// reconcile makes the labels and the Services lead to the primary.
func (k *ServiceKeeper) reconcile(primary string) error {
	c := k.cluster
	// For each attempt, because Kubernetes replaces the token from time to time.
	api, err := openKubernetes(c.App)
	if err != nil {
		return err
	}
	defer api.client.CloseIdleConnections()
	pods, err := api.list("pods")
	if err != nil {
		return err
	}
	if err := api.label(newRoles(pods, podOf(primary), podOf(c.Host))); err != nil {
		return err
	}
	pod, exists := pods[podOf(primary)]
	if !exists {
		// A Service without a matching pod has no endpoints.
		return fmt.Errorf("the pod %s does not exist", podOf(primary))
	}
	services, err := api.list("services")
	if err != nil {
		return err
	}
	for _, name := range []string{c.App, c.App + "-primary"} {
		if found, exists := services[name]; (exists || name == c.App) && !found.selectsPrimary() {
			if err := api.ask("PATCH", "services/"+name, fields{"spec": c.serviceSpec("primary")}, nil); err != nil {
				return err
			}
		}
	}
	if primary == c.Host && time.Since(k.createdAt) >= serviceCreateInterval {
		k.createdAt = time.Now()
		// In the background, because each creation passes the webhook.
		go c.createServices(api, services, pod)
	}
	return nil
}

// createServices creates APP-primary and APP-replicas, unless they exist. They have the owner of the pod, and so are deleted
// with the application.
func (c *Cluster) createServices(api *Kubernetes, existing map[string]Object, pod Object) {
	defer api.client.CloseIdleConnections()
	for name, role := range map[string]string{c.App + "-primary": "primary", c.App + "-replicas": "replica"} {
		if _, exists := existing[name]; exists {
			continue
		}
		spec := c.serviceSpec(role)
		spec["ports"] = []fields{{"name": "redis", "port": c.RedisPort}}
		err := api.ask("POST", "services", fields{
			"apiVersion": "v1",
			"kind":       "Service",
			"metadata":   fields{"name": name, "labels": fields{nameLabel: c.App}, "ownerReferences": pod.Metadata.OwnerReferences},
			"spec":       spec,
		}, nil)
		if errors.Is(err, errForbidden) {
			return // The application is not trusted, and works without them.
		} else if err != nil {
			logf("primary Service", "the Service %s cannot be created: %v", name, err)
		}
	}
}

// serviceSpec returns the spec of a Service for the pods of a role. No other pod can stand in for the primary, so its Service
// does not wait for the next readiness probe.
func (c *Cluster) serviceSpec(role string) fields {
	return fields{"selector": fields{nameLabel: c.App, roleLabel: role}, "publishNotReadyAddresses": role == "primary"}
}

func (service Object) selectsPrimary() bool {
	return service.Spec.Selector[roleLabel] == "primary" && service.Spec.PublishNotReadyAddresses
}

// label sets the roles of pods. Kubernetes applies the first label change to the Service at once and the next a second later,
// so the requests are concurrent.
func (k *Kubernetes) label(roles map[string]string) error {
	return cmp.Or(askAll(slices.Collect(maps.Keys(roles)), func(name string) error {
		labels := fields{roleLabel: roles[name], noWebhookLabel: "true"}
		return k.ask("PATCH", "pods/"+name, fields{"metadata": fields{"labels": labels}}, nil)
	})...)
}

// newRoles returns the role of each pod whose labels have to change. Other replicas label their own pods, once they run.
func newRoles(pods map[string]Object, primary, own string) map[string]string {
	roles := map[string]string{}
	for name, pod := range pods {
		labels, wanted := pod.Metadata.Labels, "replica"
		if name == primary {
			wanted = "primary"
		}
		isRight := labels[roleLabel] == wanted && labels[noWebhookLabel] == "true"
		if !isRight && (name == primary || name == own || labels[roleLabel] == "primary") {
			roles[name] = wanted
		}
	}
	return roles
}

// serviceHost returns the DNS name of the primary Service; "" outside Kubernetes.
func (c *Cluster) serviceHost() string {
	_, domain, isInCluster := strings.Cut(c.Host, "-endpoints.")
	if !isInCluster {
		return ""
	}
	return c.App + "." + domain
}

func podOf(host string) string {
	name, _, _ := strings.Cut(host, ".")
	return name
}
