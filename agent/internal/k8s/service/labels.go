package service

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/kube"
	"pod-agent/internal/util/poll"
)

const (
	roleLabel                = "role"
	primaryRole, replicaRole = "primary", "replica"
	stageLabel               = config.StageLabel
	// This label exempts a pod from Juju's admission webhook. While Juju's model operator is down, the webhook delays every pod
	// update by up to 10 s. The update that adds this label can be delayed too, so agents add it at startup, before any failover.
	noWebhookLabel = "model.juju.is/disable-webhook"
	// This annotation lists the pods that have not joined; see announceUnjoined.
	unjoinedAnnotation = "redis-k8s/unjoined"
)

// labelSpacing lets the EndpointSlice controller see its own write for the new primary before the old one changes. Otherwise it
// fails on its stale cache, and retries a second later. kube-proxy would not apply the second change sooner anyway.
const labelSpacing = 250 * time.Millisecond

// spacing returns the time between the two changes, given the time that is left until the sync that leaveReads has prepared.
//
// The second change comes clearly before that sync or clearly after it. Otherwise only some nodes would apply it, and the others
// would send clients back to the old primary for another second.
func spacing(left time.Duration) time.Duration {
	const margin = 50 * time.Millisecond
	if left <= 0 {
		return labelSpacing
	}
	return min(max(left-margin, 0), labelSpacing/4)
}

// labels are the labels of a pod. In a change, an empty value removes the label.
type labels = map[string]string

// StageOf returns the stage in a pod's labels. It is empty before the pod's agent has run.
func StageOf(pod labels) Stage { return Stage(pod[stageLabel]) }

// hasJoined reports whether the disruption budget selects a pod. A new pod has no role, so it is left out from its creation on,
// without any agent having to react.
func hasJoined(pod labels) bool {
	return pod[roleLabel] != "" && !slices.Contains(strings.Fields(config.UnjoinedStages), pod[stageLabel])
}

// newLabels returns the labels of each pod that needs relabelling. It covers only the primary, former primaries and this pod; the
// other replicas are labelled by their own agents. A replica without data has no role, so no Service routes to it.
func newLabels(pods map[string]kube.Pod, primary, own string, observed Stage) map[string]labels {
	changes := map[string]labels{}
	for name, pod := range pods {
		has := pod.Metadata.Labels
		if name != primary && name != own && has[roleLabel] != primaryRole {
			continue
		}
		wanted, stage := labels{roleLabel: replicaRole, noWebhookLabel: "true"}, StageOf(has)
		if name == own {
			// Start from the label, because a restarted agent has not seen the pod join.
			stage = stage.advance(observed).orNoData()
			wanted[stageLabel] = string(stage)
		}
		if name == primary {
			wanted[roleLabel] = primaryRole
		} else if stage.orNoData() == noData {
			wanted[roleLabel] = ""
		}
		for key, value := range wanted {
			if has[key] != value {
				changes[name] = wanted
			}
		}
	}
	return changes
}

// relabel applies the changes to the pods in Kubernetes, and to their copies in pods. It labels the new primary before the old
// one, because the two changes may take effect a second apart, and a Service without an endpoint refuses connections. A pod
// that is down loses the role without that spacing. syncAt is zero unless this agent has prepared a sync.
func relabel(
	ctx context.Context, api *kube.Client, pods map[string]kube.Pod, changes map[string]labels, syncAt time.Time, down string,
) (err error) {
	patch := func(name string) error {
		if pods[name].Metadata.Labels[roleLabel] == primaryRole && changes[name][roleLabel] != primaryRole && name != down {
			time.Sleep(spacing(time.Until(syncAt)))
		}
		maps.Copy(pods[name].Metadata.Labels, changes[name])
		maps.DeleteFunc(pods[name].Metadata.Labels, func(key, value string) bool { return key == roleLabel && value == "" })
		return patchLabels(ctx, api, name, changes[name])
	}
	for _, isPrimary := range []bool{true, false} {
		names := slices.DeleteFunc(slices.Collect(maps.Keys(changes)), func(name string) bool {
			return (changes[name][roleLabel] == primaryRole) != isPrimary
		})
		err = cmp.Or(err, cmp.Or(poll.All(names, patch)...))
	}
	return err
}

func patchLabels(ctx context.Context, api *kube.Client, pod string, change labels) error {
	fields := kube.Fields{}
	for key, value := range change {
		if fields[key] = value; value == "" {
			fields[key] = nil
		}
	}
	return api.Patch(ctx, "pods/"+pod, kube.Fields{"metadata": kube.Fields{"labels": fields}})
}

// takeRole labels this pod as the primary, and takes that role from a predecessor that is down. It does not list the pods, which
// can take MicroK8s 3 s.
func (k *controller) takeRole(ctx context.Context, api *kube.Client) error {
	err := patchLabels(ctx, api, config.PodOf(k.cluster.Host), labels{roleLabel: primaryRole, noWebhookLabel: "true"})
	// A repeated attempt could undo the role that the predecessor's own agent has set meanwhile.
	if err != nil || k.downPrimary != k.report.RoutesTo || !k.failingSince.IsZero() {
		return err
	}
	err = patchLabels(ctx, api, config.PodOf(k.downPrimary), labels{roleLabel: "", noWebhookLabel: "true"})
	if kube.IsOutdated(err) {
		return nil // The pod is gone.
	}
	return err
}

// announceUnjoined writes the names of the pods that have not joined into an annotation of those that have. Kubernetes recounts a
// disruption budget only after a change of a pod that the budget selects, so it would not notice a pod that drops out.
func announceUnjoined(ctx context.Context, api *kube.Client, pods map[string]kube.Pod) error {
	text, outdated := newAnnouncement(pods)
	change := kube.Fields{"metadata": kube.Fields{"annotations": kube.Fields{unjoinedAnnotation: text}}}
	return cmp.Or(poll.All(outdated, func(name string) error {
		if err := api.Patch(ctx, "pods/"+name, change); !kube.IsOutdated(err) {
			return err
		}
		return nil // The deletion of that pod has caused a recount too.
	})...)
}

// newAnnouncement returns the value of unjoinedAnnotation, and the joined pods that lack it. All are kept current: an old value
// could equal a later one, and a user's own budget may select only some of them, by their role.
func newAnnouncement(pods map[string]kube.Pod) (text string, outdated []string) {
	var joined, unjoined []string
	for _, name := range slices.Sorted(maps.Keys(pods)) {
		if hasJoined(pods[name].Metadata.Labels) {
			joined = append(joined, name)
		} else {
			unjoined = append(unjoined, name)
		}
	}
	text = strings.Join(unjoined, ",")
	return text, slices.DeleteFunc(joined, func(name string) bool { return pods[name].Metadata.Annotations[unjoinedAnnotation] == text })
}
