package service

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/kube"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/poll"
)

// Moving the role label takes two changes, and kube-proxy applies the second a second late. So the target of a handover
// first narrows the primary Service to the name of its pod, then moves the label, and then any agent restores the selector. Only the
// first step changes the endpoints. See docs/contribute/design/primary-service.md.

// narrowedFor is the time for the EndpointSlice controller to see that the labels have moved. It watches pods and Services
// separately, so it could otherwise match the restored selector against the old labels.
const narrowedFor = time.Second

// labelWait limits the wait for the labels, because a narrowed Service would lose its endpoint in a failover.
const labelWait = 15 * time.Second

// prepareNarrowing notes the application's Service, if the promoted target may narrow it.
func (k *controller) prepareNarrowing(ctx context.Context) error {
	p, pod := &k.prepared, config.PodOf(k.cluster.Host)
	if p.pods[pod].Metadata.Labels[kube.PodNameLabel] != pod {
		return fmt.Errorf("the pod %s has no label with its name", pod)
	}
	services, err := kube.List[kube.Service](ctx, p.api, "services")
	if err != nil {
		return err
	}
	service, err := onlyPrimaryService(k.cluster.App, services, p.pods[config.PodOf(k.report.RoutesTo)].Metadata.Labels)
	if err == nil {
		p.narrowable = &service
	}
	return err
}

// narrow routes the primary Service to this pod in one change. Whatever the outcome, the caller moves the labels next.
func (k *controller) narrow(ctx context.Context, api *kube.Client, service *kube.Service) {
	c, pod := k.cluster, config.PodOf(k.cluster.Host)
	// Unlike the pods, the Service is subject to Juju's admission webhook, which may take 10 s.
	ctx, cancel := context.WithTimeout(ctx, c.Limits.ReplyTimeout/3)
	defer cancel()
	err := api.Patch(ctx, "services/"+c.App, kube.Fields{
		// The version keeps a delayed request from narrowing the Service after another agent has restored it.
		"metadata": kube.Fields{"resourceVersion": service.Metadata.ResourceVersion},
		"spec":     kube.Fields{"selector": kube.Fields{roleLabel: nil, kube.PodNameLabel: pod}},
	})
	if err != nil {
		slog.Info(movesLate, "reason", err)
	} else {
		slog.Info("primary Service: it selects the new primary by name", "pod", pod)
	}
	k.restores.Send() // A request that has timed out may still have been applied.
}

// onlyPrimaryService returns the application's Service, or an error if clients can reach the primary through anything that would
// follow later. kube-proxy applies the change of a second Service a second late too. The handover disconnects all clients once
// the first has moved, so the others would spend their retry on the old primary.
func onlyPrimaryService(app string, services []kube.Service, primary labels) (own kube.Service, err error) {
	for _, each := range services {
		if each.Metadata.Name == app {
			own = each
		} else if each.Spec.Selector[roleLabel] == primaryRole && (kube.Metadata{Labels: primary}).HasLabels(each.Spec.Selector) {
			return own, fmt.Errorf("the Service %s selects the primary too", each.Metadata.Name)
		}
	}
	if own.Spec.Type != clusterIP {
		return own, fmt.Errorf("there is no Service %s of the type %s", app, clusterIP)
	}
	return own, nil
}

// keepRestored restores a narrowed selector, whichever agent has narrowed it. It has its own loop, so that it needs neither a known
// primary nor the labels, and so that the admission webhook does not delay those.
func keepRestored(ctx context.Context, c *config.Cluster, requests <-chan struct{}) {
	var failures errlog.Log
	for ctx.Err() == nil {
		failures.Record(restoreIfNarrowed(ctx, c), "primary Service: its selector cannot be checked or restored; trying again")
		poll.Wait(requests, poll.Aligned(resyncInterval))
	}
}

func restoreIfNarrowed(ctx context.Context, c *config.Cluster) error {
	api, err := kube.Open(c.App)
	if err != nil {
		return err
	}
	defer api.CloseIdleConnections()
	services, err := api.ServicesByName(ctx)
	if err != nil || services[c.App].Spec.Selector[kube.PodNameLabel] == "" {
		return err
	}
	errlog.Warn(poll.Retry(labelWait, poll.Long, func() error {
		services, err := api.ServicesByName(ctx) // A later handover or failover may have changed the selector.
		if err != nil {
			return err
		}
		pods, err := api.PodsByName(ctx)
		if err != nil {
			return err
		}
		return checkLabelsMoved(pods, services[c.App].Spec.Selector[kube.PodNameLabel])
	}), "primary Service: its selector is restored although the labels may not have moved")
	time.Sleep(narrowedFor)
	return selectByRole(ctx, api, c, c.App)
}

// checkLabelsMoved returns an error if the selected pod exists, and is not the only one that is labelled as the primary.
func checkLabelsMoved(pods map[string]kube.Pod, selected string) error {
	if _, exists := pods[selected]; !exists {
		return nil
	}
	for name, pod := range pods {
		if role := pod.Metadata.Labels[roleLabel]; (role == primaryRole) != (name == selected) {
			return fmt.Errorf("the pod %s has the role %q", name, role)
		}
	}
	return nil
}

// selectByRole gives a Service of the primary the selector that it has at rest.
func selectByRole(ctx context.Context, api *kube.Client, c *config.Cluster, name string) error {
	spec := serviceSpec(c, primaryRole)
	spec["selector"].(kube.Fields)[kube.PodNameLabel] = nil
	return api.Patch(ctx, "services/"+name, kube.Fields{"spec": spec})
}

func selectsByRole(service kube.Service) bool {
	spec := service.Spec
	return spec.Selector[roleLabel] == primaryRole && spec.Selector[kube.PodNameLabel] == "" && spec.PublishNotReadyAddresses
}
