package maintenance

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"

	"pod-agent/internal/config"
	"pod-agent/internal/kube"
	"pod-agent/internal/node"
	"pod-agent/internal/topology"
)

const (
	// On the lowest pod: the revision whose refresh the operator has resumed. It ends with that pod, and so with the refresh.
	resumedLabel   = "redis-k8s/resumed-revision"
	redisContainer = "redis"
)

// Refresh tells the charm where a refresh stands.
type Refresh struct {
	Phase     Phase    `json:"phase"`
	Pod       string   `json:"pod"` // the pod that the phase is about
	Refreshed []string `json:"refreshed"`
	Pods      int      `json:"pods"`
	OldImage  string   `json:"oldImage"` // empty: the refresh keeps the image
}

// observation is a rollout with what Kubernetes says beyond it.
type observation struct {
	rollout
	revision string // the new one
	oldImage string
	listed   []kube.Pod // nil outside a refresh
}

// keepPartition returns the refresh in progress, if any. In the lowest unit it also sets the partition, and in the highest
// it ends a pause that is turned off.
func keepPartition(ctx context.Context, api *kube.Client, c *config.Cluster) (*Refresh, error) {
	seen, err := observe(ctx, api, c)
	if err != nil {
		return nil, err
	}
	// While the lowest unit is down, one more pod could cost the majority.
	endsPause := seen.endsPause(config.PodOf(c.Host)) && whatIsLacking(ctx, c, seen.listed, seen.pods[0].name) != Starting
	if wanted := seen.decide(); (isKeeper(c) || endsPause) && wanted.partition != seen.partition {
		if err := api.SetPartition(ctx, wanted.partition); err != nil {
			return nil, err
		}
		slog.Info("refresh: the partition is set", "partition", wanted.partition, "phase", wanted.phase, "pod", wanted.pod)
		seen.partition = wanted.partition
	}
	return seen.refresh(), nil
}

// Show returns a report with the refresh as it is now.
func Show(ctx context.Context, c *config.Cluster) (Report, error) {
	_, seen, err := openAndObserve(ctx, c)
	if errors.Is(err, kube.ErrForbidden) {
		return Report{Forbidden: true}, nil
	} else if err != nil {
		return Report{}, err
	}
	return Report{Refresh: seen.refresh()}, nil
}

// Release lets Kubernetes replace the next pod whatever holds it, and returns its name. With resume, the pause after the first
// unit is over too.
func Release(ctx context.Context, c *config.Cluster, resume bool) (pod string, err error) {
	api, seen, err := openAndObserve(ctx, c)
	if err != nil {
		return "", err
	}
	next := seen.next()
	if next < 0 {
		return "", errors.New("no pod is left to replace")
	}
	if resume {
		change := kube.Fields{"metadata": kube.Fields{"labels": kube.Fields{resumedLabel: seen.revision}}}
		if err := api.Patch(ctx, "pods/"+seen.pods[0].name, change); err != nil {
			return "", err
		}
	}
	return seen.pods[next].name, api.SetPartition(ctx, next)
}

func openAndObserve(ctx context.Context, c *config.Cluster) (*kube.Client, observation, error) {
	api, err := kube.Open(c.App)
	if err != nil {
		return nil, observation{}, err
	}
	seen, err := observe(ctx, api, c)
	return api, seen, err
}

func observe(ctx context.Context, api *kube.Client, c *config.Cluster) (observation, error) {
	set, err := api.StatefulSet(ctx)
	if err != nil {
		return observation{}, err
	}
	var pods []kube.Pod
	if status := set.Status; status.CurrentRevision != status.UpdateRevision || status.UpdatedReplicas < status.Replicas {
		if pods, err = api.Pods(ctx); err != nil {
			return observation{}, err
		}
	}
	seen := newObservation(c, set, pods)
	if next := seen.next(); next >= 0 {
		for index := next + 1; index < len(seen.pods); index++ {
			seen.pods[index].lacks = whatIsLacking(ctx, c, pods, seen.pods[index].name)
		}
	}
	return seen, nil
}

func newObservation(c *config.Cluster, set kube.StatefulSet, pods []kube.Pod) observation {
	seen := observation{revision: set.Status.UpdateRevision, listed: pods}
	seen.rollout = rollout{
		partition:  set.Partition(),
		isFinished: set.Status.CurrentRevision == seen.revision,
		staying:    len(c.Peers),
		pause:      c.PauseAfter,
	}
	var lowest, highest kube.Pod
	for index := range set.Spec.Replicas {
		name := fmt.Sprintf("%s-%d", c.App, set.Spec.Ordinals.Start+index)
		pod, exists := find(pods, name)
		isRefreshed := pod.Revision() == seen.revision
		if !exists {
			// It counts as what it will be made of.
			isRefreshed = seen.isFinished || index >= seen.partition
		}
		seen.pods = append(seen.pods, podState{name: name, isRefreshed: isRefreshed})
		if index == 0 {
			lowest = pod
		}
		highest = pod
	}
	seen.isResumed = lowest.Metadata.Labels[resumedLabel] == seen.revision
	// Until the highest pod is new, nobody knows whether the image changes.
	if old := lowest.Image(redisContainer); highest.Revision() != seen.revision || highest.Image(redisContainer) != old {
		seen.oldImage = old
	}
	return seen
}

// whatIsLacking asks Redis and Sentinel themselves, because a new pod is ready for Kubernetes before its Redis has started.
func whatIsLacking(ctx context.Context, c *config.Cluster, pods []kube.Pod, name string) Phase {
	if pod, exists := find(pods, name); !exists || pod.Metadata.DeletionTimestamp != "" {
		return Starting
	}
	host := name + strings.TrimPrefix(c.Host, config.PodOf(c.Host))
	// No answer is a state of the pod, which the report names.
	info, redisErr := node.RedisAt(c, host).Info(ctx, node.DefaultSections)
	if _, sentinelErr := node.SentinelAt(c, host).State(ctx); redisErr != nil || sentinelErr != nil {
		return Starting
	}
	if info.Progress() != topology.HasData {
		return Copying
	}
	return ""
}

// refresh returns nil if the partition leads no refresh, as when the lowest unit has a revision that keeps none.
func (o observation) refresh() *Refresh {
	wanted := o.decide()
	if wanted.phase == "" || o.partition < o.next() {
		return nil
	}
	refresh := &Refresh{Phase: wanted.phase, Pod: wanted.pod, Refreshed: []string{}, Pods: len(o.pods), OldImage: o.oldImage}
	for _, pod := range o.pods {
		if pod.isRefreshed {
			refresh.Refreshed = append(refresh.Refreshed, pod.name)
		}
	}
	return refresh
}
