// Package maintenance keeps drains and refreshes from taking more pods than the application can spare.
//
// The agent of every pod reports where the pods run and how far a refresh is. For who keeps the budget and the
// partition, see keeper.followBudget and rollout.mayChange.
package maintenance

import (
	"context"
	"errors"
	"reflect"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/juju/notify"
	"pod-agent/internal/k8s/kube"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
)

const (
	// The lowest unit has to raise the partition before the first new pod of a refresh is ready. During a refresh every
	// agent looks this often.
	keeperInterval   = time.Second
	observerInterval = 5 * time.Second
	// Between two looks at the nodes, the budget and the owners.
	nodesInterval = 15 * time.Second
)

// Report is what the charm shows.
type Report struct {
	Forbidden  bool        `json:"forbidden"`  // Kubernetes denies access to the StatefulSet
	Refresh    *Refresh    `json:"refresh"`    // nil: the partition leads none
	SharedNode *SharedNode `json:"sharedNode"` // nil: no node has a majority of the units
}

// keeper is the state of the loop.
type keeper struct {
	cluster                            *config.Cluster
	api                                *kube.Client
	statefulSet, budget, nodes, owners permission
	published                          Report
	stopsEvictions, hasStopped         bool // as last observed, and as last written to the budget
	failures                           errlog.Log
}

// Keep runs until ctx is done.
func Keep(ctx context.Context, cluster *config.Cluster) {
	k := keeper{cluster: cluster}
	// An earlier process may have left one.
	files.WriteReport(config.MaintenanceReport, k.published)
	var nodesSeenAt time.Time
	for ctx.Err() == nil {
		k.cluster = k.cluster.Reload()
		report := k.published
		areNodesDue := time.Since(nodesSeenAt) >= nodesInterval
		if areNodesDue {
			nodesSeenAt = time.Now()
			report.Forbidden = k.connect() != nil || report.Forbidden
		}
		if k.api != nil {
			k.followRefresh(ctx, &report)
			isDue := areNodesDue || report.Forbidden != k.published.Forbidden
			if !report.Forbidden {
				k.followBudget(ctx, isDue)
			}
			if isDue {
				k.followNodes(ctx, &report)
				k.followOwners(ctx, report)
			}
		}
		k.publish(report)
		if isKeeper(k.cluster) || report.Refresh != nil {
			time.Sleep(keeperInterval)
		} else {
			time.Sleep(observerInterval)
		}
	}
}

func isKeeper(c *config.Cluster) bool { return len(c.Peers) > 0 && c.Peers[0] == c.Host }

// connect reads the service account again, because Kubernetes replaces its token from time to time.
func (k *keeper) connect() (err error) {
	if k.api != nil {
		k.api.CloseIdleConnections()
	}
	k.api, err = kube.Open(k.cluster.App)
	k.failures.Note(err, "maintenance: the Kubernetes API cannot be queried")
	return err
}

func (k *keeper) followRefresh(ctx context.Context, report *Report) {
	err := k.statefulSet.try(func() error {
		seen, err := keepPartition(ctx, k.api, k.cluster)
		if err == nil {
			report.Forbidden, report.Refresh, k.stopsEvictions = false, seen.refresh(), seen.stopsEvictions()
			k.failures.Note(seen.labelStoppedHooks(ctx, k.api, config.PodOf(k.cluster.Host)), "refresh: cannot tell whether hooks run")
		}
		return err
	})
	if errors.Is(err, kube.ErrForbidden) {
		// The application is not trusted, and works without a partition.
		report.Forbidden, report.Refresh = true, nil
		return
	}
	k.failures.Note(err, "refresh: the StatefulSet partition cannot be reconciled; trying again")
}

// followBudget keeps the budget in the lowest unit. Every agent stops and resumes evictions, because that unit may be the one
// whose pod is replaced.
func (k *keeper) followBudget(ctx context.Context, isDue bool) {
	// While evictions are stopped it looks each time, because the agent of an earlier revision may resume them.
	if !k.stopsEvictions && !k.hasStopped && (!isDue || !isKeeper(k.cluster)) {
		return
	}
	limit := evictable(len(k.cluster.Peers))
	if k.stopsEvictions {
		limit = 0
	}
	err := k.budget.try(func() error { return keepBudget(ctx, k.api, k.cluster, limit) })
	k.failures.Note(err, "nodes: the disruption budget cannot be reconciled")
	if err == nil {
		k.hasStopped = k.stopsEvictions
	}
}

func (k *keeper) followNodes(ctx context.Context, report *Report) {
	pods, err := k.api.Pods(ctx)
	k.failures.Note(err, "nodes: the pods cannot be listed; trying again")
	if err != nil {
		return
	}
	shared := findSharedNode(pods, k.cluster.Peers)
	if shared != nil {
		shared.IsOnlyNode, err = k.isOnlyNode(ctx, shared.Name, pods, !report.Forbidden)
		k.failures.Note(err, "nodes: they cannot be counted; trying again")
	}
	if err == nil {
		report.SharedNode = shared
	}
}

// followOwners runs in every pod, so that it does not depend on the lowest one.
func (k *keeper) followOwners(ctx context.Context, report Report) {
	if !report.Forbidden {
		err := k.owners.try(func() error { return restoreOwners(ctx, k.api, k.cluster) })
		k.failures.Note(err, "owner: the owner reference cannot be restored on the Services and the disruption budget")
	}
}

// isOnlyNode returns whether no other node is known. Without trust, only nodes with a pod of the model are.
func (k *keeper) isOnlyNode(ctx context.Context, name string, pods []kube.Pod, isTrusted bool) (bool, error) {
	if !allRunOn(name, pods) {
		return false, nil
	}
	if isTrusted {
		var hasSeveral bool
		err := k.nodes.try(func() (err error) {
			hasSeveral, err = k.api.HasSeveralNodes(ctx)
			return err
		})
		if !errors.Is(err, kube.ErrForbidden) {
			return !hasSeveral, err
		}
	}
	pods, err := k.api.PodsOfModel(ctx)
	return allRunOn(name, pods), err
}

// publish writes a report that has changed, and wakes the charm if a status changes with it.
func (k *keeper) publish(report Report) {
	before := k.published
	if reflect.DeepEqual(report, before) {
		return
	}
	k.published = report
	files.WriteReport(config.MaintenanceReport, report)
	if pause := k.cluster.PauseAfter; !reflect.DeepEqual(report.inStatus(pause), before.inStatus(pause)) {
		notify.Charm(notify.Now)
	}
}

// inStatus returns the report without what no status shows.
func (r Report) inStatus(pause config.PauseAfter) Report {
	r.Forbidden = r.Forbidden && pause.Pauses()
	if r.SharedNode != nil && r.SharedNode.IsOnlyNode {
		r.SharedNode = nil
	}
	return r
}
