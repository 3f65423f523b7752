package maintenance

import (
	"context"
	"net/http"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/kube"
	"pod-agent/internal/k8s/probe"
	"pod-agent/internal/k8s/resources"
	"pod-agent/internal/k8s/sizing"
)

// sizeInputs are the values whose change is acted on at once.
type sizeInputs struct {
	uid, restart string
	memory, cpu  int
	maxMemory    config.MaxMemory
	isDue        bool // also after Juju has dropped a size from the pod template
}

// sizeState is the part of the maintenance loop's state that concerns sizes.
type sizeState struct {
	checked    sizeInputs
	checkedAt  time.Time
	turns      resources.Turns
	waitsSince time.Time
}

func (k *controller) syncSize(ctx context.Context, set kube.StatefulSet, report *Report) {
	c, state := k.cluster, &k.size
	due, restart := state.turns.Due(c, set), set.Metadata.Annotations[config.RestartRequest]
	inputs := sizeInputs{set.Metadata.UID, restart, c.MemoryBytes, c.Millicores, c.MaxMemory, len(due) > 0}
	if !c.HasSize() && inputs.restart == "" && len(due) == 0 && !(sizing.WasResized(set) && set.IsUpdating()) {
		report.Memory, report.CPU, report.Volume, state.checked = nil, nil, nil, inputs
		return
	}
	interval := nodesInterval
	if set.IsUpdating() || report.Memory.IsInProgress() || report.CPU.IsInProgress() || report.Volume.IsInProgress() {
		interval = sizing.Interval
	}
	if inputs == state.checked && time.Since(state.checkedAt) < interval {
		return
	}
	state.checked, state.checkedAt = inputs, time.Now()
	pods, err := k.api.Pods(ctx)
	if k.failures.Record(err, "size: the pods cannot be listed; trying again"); err != nil {
		return
	}
	succeeded := func(err error, option string) bool {
		if kube.HasCode(err, http.StatusConflict) {
			state.checkedAt = time.Time{} // Another agent or a controller has written first. The next pass reads the new state.
		} else {
			k.failures.Record(err, "size: an option cannot be applied; trying again", "option", option)
		}
		return err == nil
	}
	if report.Memory == nil || !report.Memory.AwaitsData {
		state.waitsSince = time.Now()
	}
	check := sizing.Check{API: k.api, Cluster: c, Set: set, Pods: pods, Probe: probe.Pod}
	if found, err := check.RestartForVolumes(ctx); succeeded(err, "volume-size") {
		report.Volume = found
	}
	if memory, cpu, err := resources.Sync(ctx, check, due, time.Since(state.waitsSince)); succeeded(err, "memory or cpu") {
		report.Memory, report.CPU = memory, cpu
	}
}
