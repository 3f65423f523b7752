// Package maintenance is the loop in which every agent looks after the StatefulSet and its pods, and reports to the charm.
// The packages that it calls have the rules.
package maintenance

import (
	"context"
	"errors"
	"maps"
	"reflect"
	"slices"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/juju/notify"
	"pod-agent/internal/k8s/kube"
	"pod-agent/internal/k8s/probe"
	"pod-agent/internal/k8s/refresh"
	"pod-agent/internal/k8s/sizing"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/poll"
)

const (
	// Interval at which the lowest-numbered unit polls the StatefulSet. During a refresh, all units use this interval. The
	// interval is short because an agent must raise the partition soon after a refresh starts. Otherwise Kubernetes replaces the
	// second pod as soon as the first pod is ready.
	activeInterval   = time.Second
	observerInterval = 5 * time.Second
	// Interval between checks of the pods.
	nodesInterval = 15 * time.Second
	// Time within which Kubernetes stops a pod that the partition has released.
	signalWait = 10 * time.Second
)

// Report is the maintenance state that the charm shows in its status.
type Report struct {
	IsForbidden bool             `json:"isForbidden"` // Kubernetes denies access to the StatefulSet
	Refresh     *refresh.Refresh `json:"refresh"`     // progress of a refresh that the StatefulSet partition controls, or nil

	StatefulSet   string            `json:"statefulSet,omitempty"`   // its UID, once Kubernetes has allowed reading it
	Nodes         map[string]string `json:"nodes,omitempty"`         // the node of each pod of the application
	IsModelSpread bool              `json:"isModelSpread,omitempty"` // the pods of the model run on more than one node
	LacksCPU      bool              `json:"lacksCpu,omitempty"`      // nothing requests CPU for this pod's Redis

	Memory *sizing.Resize `json:"memory,omitempty"` // why the memory option is not in effect, or nil
	CPU    *sizing.Resize `json:"cpu,omitempty"`    // the same for cpu
	Volume *sizing.Resize `json:"volume,omitempty"` // why the pods do not restart for volume-size
}

// controller holds the state of the maintenance loop.
type controller struct {
	cluster     *config.Cluster
	api         *kube.Client
	statefulSet denialBackoff
	published   Report
	write       func(Report)
	size        sizeState
	failures    errlog.Log
}

// Run runs the maintenance loop until ctx is done.
func Run(ctx context.Context, cluster *config.Cluster, write func(Report)) {
	k := controller{cluster: cluster, write: write}
	// Overwrite any report from a previous process.
	k.write(k.published)
	var nodesSeenAt time.Time
	for ctx.Err() == nil {
		k.cluster = k.cluster.Reload()
		report := k.published
		areNodesDue := time.Since(nodesSeenAt) >= nodesInterval
		if areNodesDue {
			nodesSeenAt = time.Now()
			report.IsForbidden = k.connect() != nil || report.IsForbidden
		}
		if k.api != nil {
			k.syncRefresh(ctx, &report)
			if areNodesDue || report.IsForbidden != k.published.IsForbidden {
				k.syncPods(ctx, &report)
			}
		}
		k.publish(report)
		if k.cluster.IsLowestUnit() || report.Refresh != nil {
			time.Sleep(poll.Aligned(activeInterval))
		} else {
			time.Sleep(poll.Aligned(observerInterval))
		}
	}
}

// Show returns a report with only the current state of a refresh.
func Show(ctx context.Context, c *config.Cluster) (Report, error) {
	progress, err := refresh.Progress(ctx, c)
	if errors.Is(err, kube.ErrForbidden) {
		return Report{IsForbidden: true}, nil
	}
	return Report{Refresh: progress}, err
}

// connect recreates the API client, because Kubernetes rotates the service account token.
func (k *controller) connect() (err error) {
	if k.api != nil {
		k.api.CloseIdleConnections()
	}
	k.api, err = kube.Open(k.cluster.App)
	k.failures.Record(err, "maintenance: the Kubernetes API cannot be queried")
	return err
}

func (k *controller) syncRefresh(ctx context.Context, report *Report) {
	err := k.statefulSet.try(func() error {
		set, progress, err := refresh.Reconcile(ctx, k.api, k.cluster, probe.Pod, &k.failures)
		if err == nil {
			report.IsForbidden, report.StatefulSet, report.Refresh = false, set.Metadata.UID, progress
			k.syncSize(ctx, set, report)
		}
		return err
	})
	if errors.Is(err, kube.ErrForbidden) {
		// Without "juju trust" the StatefulSet partition cannot be managed. That is a supported setup, not an error.
		report.IsForbidden, report.StatefulSet, report.Refresh, report.Memory, report.CPU, report.Volume = true, "", nil, nil, nil, nil
		return
	}
	k.failures.Record(err, "refresh: the StatefulSet partition cannot be reconciled; trying again")
}

func (k *controller) syncPods(ctx context.Context, report *Report) {
	pods, err := k.api.Pods(ctx)
	if k.failures.Record(err, "nodes: the pods cannot be listed; trying again"); err != nil {
		return
	}
	own, exists := kube.FindPod(pods, config.PodOf(k.cluster.Host))
	report.LacksCPU = exists && own.Spec.Demand(kube.CPU, kube.RedisContainer).Request == 0
	if report.Refresh == nil {
		err := refresh.HandleStranded(ctx, k.api, k.cluster, pods, !report.IsForbidden)
		k.failures.Record(err, "refresh: old pods cannot be checked or replaced; trying again")
	}
	nodes := nodesOf(pods)
	if len(nodes) > 1 && !isSpread(nodes) {
		pods, err = kube.List[kube.Pod](ctx, k.api, "pods")
		k.failures.Record(err, "nodes: the pods of the model cannot be listed; trying again")
	}
	if err == nil {
		report.Nodes, report.IsModelSpread = nodes, isSpread(nodesOf(pods))
	}
}

func nodesOf(pods []kube.Pod) map[string]string {
	nodes := map[string]string{}
	for _, pod := range pods {
		if pod.Spec.NodeName != "" {
			nodes[pod.Metadata.Name] = pod.Spec.NodeName
		}
	}
	return nodes
}

func isSpread(nodes map[string]string) bool {
	return len(slices.Compact(slices.Sorted(maps.Values(nodes)))) > 1
}

// publish writes the report if it has changed, and notifies the charm if the change affects a status.
func (k *controller) publish(report Report) {
	before := k.published
	if reflect.DeepEqual(report, before) {
		return
	}
	k.published = report
	k.write(report)
	if !reflect.DeepEqual(report.statusFields(k.cluster), before.statusFields(k.cluster)) {
		time.AfterFunc(report.noticeDelay(k.cluster), func() { notify.Charm(notify.Now) })
	} else if report.concernsLeader(before) {
		time.AfterFunc(report.noticeDelay(k.cluster), func() { notify.Charm(notify.IfWatched) })
	}
}

// noticeDelay lets the SIGTERM of a rollout arrive before the notice, which a stopping pod then drops. If it cut a notice's hook
// short, Juju would restart its uniter, forget the signal, and keep the pod for the whole grace period.
func (r Report) noticeDelay(c *config.Cluster) time.Duration {
	if r.Refresh != nil && r.Refresh.Phase == refresh.Replacing && r.Refresh.Pod == config.PodOf(c.Host) {
		return signalWait
	}
	return 0
}

// statusFields returns the report with only the values that affect a Juju status.
func (r Report) statusFields(c *config.Cluster) Report {
	r.IsForbidden = r.IsForbidden && (c.PauseAfter.Pauses() || c.HasSize())
	r.StatefulSet, r.Nodes, r.IsModelSpread, r.LacksCPU = "", nil, false, false
	return r
}

// concernsLeader reports whether trust has arrived, the StatefulSet was recreated, or a pod has another node.
func (r Report) concernsLeader(before Report) bool {
	hasMoved := r.IsModelSpread != before.IsModelSpread || r.IsModelSpread && !maps.Equal(r.Nodes, before.Nodes)
	return r.StatefulSet != "" && r.StatefulSet != before.StatefulSet || before.Nodes != nil && hasMoved
}
