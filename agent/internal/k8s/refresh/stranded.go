package refresh

// After "juju refresh", Juju's uniter cannot start in a pod of an earlier revision. Once such a pod has lost its uniter and its
// Redis, it is stranded: nothing starts Redis until the pod is replaced.

import (
	"context"
	"log/slog"
	"slices"
	"strconv"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/juju/unitagent"
	"pod-agent/internal/k8s/kube"
	"pod-agent/internal/k8s/probe"
	"pod-agent/internal/k8s/sizing"
)

// noHooksLabel is set by an agent on its own pod when Juju's uniter has stopped permanently.
const noHooksLabel = "redis-k8s/hooks-stopped"

// hasUniterStopped reports whether a pod that predates a refresh has lost its uniter since that refresh began.
func hasUniterStopped(pod kube.Pod, began time.Time) bool {
	return pod.Metadata.Labels[noHooksLabel] != "" || !pod.IsRunningSince(kube.CharmContainer, began)
}

const (
	// startWindow is how long before a refresh a pod may have started, and still have missed its first hook.
	startWindow = 5 * time.Minute
	// readinessDelay is the age from which the charm container is ready only if the "start" hook has run.
	readinessDelay = 30 * time.Second
)

// expectsNoHook reports whether a pod that predates a refresh may get no further hook. A pod that started just before the refresh
// can miss its first hook, and then has no agent to set noHooksLabel. Its readiness shows that. An older pod that is not ready has
// more likely missed one probe.
func expectsNoHook(pod kube.Pod, began time.Time) bool {
	isRecent := !pod.IsRunningSince(kube.CharmContainer, began.Add(-startWindow))
	missedStart := pod.IsRunningSince(kube.CharmContainer, time.Now().Add(-readinessDelay)) && !pod.IsReady(kube.CharmContainer)
	return hasUniterStopped(pod, began) || isRecent && missedStart
}

// hasNoRedis reports whether the pod's Redis is down and will not be restarted by the pod agent. A true result can cause the pod
// to be deleted, so the check is strict. It requires a stopped container or a refused connection; a timeout or an error reply is
// not enough.
func hasNoRedis(pod kube.Pod, found probe.Result, began time.Time) bool {
	if pod.IsTerminating() {
		return false
	}
	return !pod.IsRunning(kube.RedisContainer) || found.RedisRefuses && (found.SentinelRefuses || hasLostPlan(pod, began))
}

// hasLostPlan reports whether the Redis container has stopped or started since the refresh began. Its Pebble then has no services
// until a hook adds them. So a stranded pod needs no grace period: at worst a hook ran before the uniter stopped, and a Redis that
// was down is killed as it starts. The pod would use the whole period, because Juju's agent ignores SIGTERM without a uniter.
func hasLostPlan(pod kube.Pod, began time.Time) bool {
	return !pod.IsRunningSince(kube.RedisContainer, began)
}

// labelStoppedHooks sets noHooksLabel on this agent's own pod, which predates the refresh, if its uniter has stopped. Agents in
// other pods rely on the label, because they cannot check this pod's uniter.
func labelStoppedHooks(ctx context.Context, api *kube.Client, pod kube.Pod) error {
	if pod.IsTerminating() || pod.Metadata.Labels[noHooksLabel] != "" {
		return nil
	}
	if runs, err := unitagent.RunsHooks(ctx); runs || err != nil {
		return err
	}
	// With resourceVersion, the patch fails if the pod has been recreated meanwhile, so the new pod is not labelled by mistake.
	metadata := kube.Fields{"resourceVersion": pod.Metadata.ResourceVersion, "labels": kube.Fields{noHooksLabel: "true"}}
	if err := api.Patch(ctx, "pods/"+pod.Metadata.Name, kube.Fields{"metadata": metadata}); kube.IsOutdated(err) {
		return nil
	} else if err != nil {
		return err
	}
	slog.Warn("refresh: Juju runs no more hooks in this pod until the refresh reaches it")
	return nil
}

// HandleStranded replaces the stranded pods in a rolling update that no agent controls. It needs no trust. The agent in an old
// pod only reports its own uniter; the agents in new pods do the replacing.
//
// Kubernetes would replace them only once the new pods are ready, and those may be waiting for their Sentinels or their data.
func HandleStranded(ctx context.Context, api *kube.Client, c *config.Cluster, pods []kube.Pod, isTrusted bool) error {
	old, began := findOldPods(pods)
	if own, isOld := kube.FindPod(old, config.PodOf(c.Host)); isOld {
		return labelStoppedHooks(ctx, api, own)
	}
	for _, pod := range old {
		name := pod.Metadata.Name
		if pod.IsExpired() || !expectsNoHook(pod, began) || !hasNoRedis(pod, probe.Pod(ctx, c, pods, name), began) {
			continue
		}
		var err error
		if isTrusted && hasUniterStopped(pod, began) && hasLostPlan(pod, began) {
			err = api.DeletePod(ctx, pod, true)
		} else {
			err = api.ExpirePod(ctx, pod)
		}
		if err == nil {
			slog.Warn("refresh: asked Kubernetes to stop an old pod that Juju cannot start", "pod", name)
		} else if !kube.IsOutdated(err) {
			return err
		}
	}
	return nil
}

// findOldPods returns the pods that lack the latest refresh that any pod has, and when the first pod got that refresh.
func findOldPods(pods []kube.Pod) (old []kube.Pod, began time.Time) {
	latest := -1
	for _, pod := range pods {
		version, err := strconv.Atoi(pod.Spec.CharmVersion())
		if created := pod.Metadata.CreationTimestamp; err == nil && (version > latest || version == latest && created.Before(began)) {
			latest, began = version, created
		}
	}
	return slices.DeleteFunc(slices.Clone(pods), func(pod kube.Pod) bool {
		version, err := strconv.Atoi(pod.Spec.CharmVersion())
		return err != nil || version == latest
	}), began
}

// strandStarvedPods has pods without a Redis replaced out of turn if that gives them more room. The rollout waits for them, and the
// new pods may be waiting for their data. The highest-numbered pod must run with the new size first, or a size that no node holds
// would take every pod down. But a pod that is too large for the nodes goes first, or it would take the room that another leaves.
func (o *observation) strandStarvedPods(probes []probe.Result) {
	highest := len(probes) - 1
	if highest < 0 || o.pods[highest].isRefreshed && !probes[highest].SentinelAnswers {
		return
	}
	for index, state := range o.pods[:highest] {
		pod, exists := kube.FindPod(o.listed, state.name)
		isDown := probe.Member{Name: state.name, Pod: pod, Result: probes[index]}.IsRedisDown()
		if state.isTerminating {
			isDown = o.isOnDelete // The strategy must stay until the pod is recreated.
		}
		isHelped := sizing.IsTooLarge(o.set, pod) || o.pods[highest].isRefreshed && sizing.GainsRoom(o.set, pod)
		if exists && !state.isRefreshed && isDown && isHelped {
			o.pods[index].isStranded = true
		}
	}
}
