package service

import (
	"context"
	"errors"
	"net/http"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/kube"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/poll"
)

// Reconcile interval while a Service is waiting for an address or being deleted.
const pendingInterval = 2 * time.Second

// ExternalReport tells the charm how clients outside the cluster reach the application.
type ExternalReport struct {
	ID         string   `json:"id"`       // ID of the config.External settings that this report refers to
	IsKnown    bool     `json:"isKnown"`  // false if the Services or their addresses could not be read
	IsClosed   bool     `json:"isClosed"` // no charm-created Service is reachable from outside the cluster
	Primary    []string `json:"primary"`  // addresses as HOST:PORT
	Replicas   []string `json:"replicas"`
	Pending    string   `json:"pending"`    // name of a Service that has no address yet
	NeedsTrust bool     `json:"needsTrust"` // the primary's external Service is missing; creating it needs "juju trust"
	Error      string   `json:"error"`
	IsRefused  bool     `json:"isRefused"` // Kubernetes rejected the request, so a retry is unlikely to help
}

// externalController manages the NodePort and LoadBalancer Services. These select pods by role label, so they need no update
// after a failover. The controller has its own loop, so that a slow admission webhook on a Service cannot delay relabelling pods.
type externalController struct {
	file         *reportFile
	id           string // ID of the desired state (config.External) last seen; empty if there is none
	dueAt        time.Time
	failingSince time.Time // when reconciling started to fail; zero after a success
	failures     errlog.Log
	hasSearched  bool // whether the search for leftover external Services is finished or unnecessary
}

func (k *externalController) run(ctx context.Context, c *config.Cluster) {
	for ; ctx.Err() == nil; time.Sleep(poll.Aligned(checkInterval)) {
		c = c.Reload()
		if c.External.ID != k.id {
			k.id, k.dueAt, k.failingSince = c.External.ID, time.Time{}, time.Time{}
			k.hasSearched = true
			k.file.setHasExternal(false)
			k.file.setExternal(nil)
		}
		switch {
		case time.Now().Before(k.dueAt):
		case k.id != "":
			delay := k.step(ctx, c)
			k.dueAt = time.Now().Add(delay)
		case !k.hasSearched:
			k.findLeftovers(ctx, c)
			k.dueAt = time.Now().Add(resyncInterval)
		}
	}
}

// findLeftovers looks for unexpected external Services that carry the charm's annotation, and tells the charm if any exist. A
// removed application of the same name may have left them behind. findLeftovers deletes nothing, because only the leader unit
// knows whether the Services are still wanted.
func (k *externalController) findLeftovers(ctx context.Context, c *config.Cluster) {
	isFound, err := findExternal(ctx, c)
	k.failures.Record(stableError(err), "external Services: they cannot be listed; trying again")
	k.hasSearched = err == nil && !isFound
	k.file.setHasExternal(isFound)
}

// step reconciles once and returns the delay until the next step.
func (k *externalController) step(ctx context.Context, c *config.Cluster) time.Duration {
	report := ExternalReport{ID: c.External.ID, Primary: []string{}, Replicas: []string{}}
	err := reconcileExternal(ctx, c, &report)
	k.failures.Record(stableError(err), "external Services: they cannot be updated; trying again")
	if err == nil {
		k.failingSince = time.Time{}
		k.file.setExternal(&report)
		if report.Pending != "" || (c.External.Type == "" && !report.IsClosed) {
			return pendingInterval
		}
		return resyncInterval
	}
	if k.failingSince.IsZero() {
		k.failingSince = time.Now()
	}
	report.Error = stableError(err).Error()
	report.IsRefused = kube.IsRefused(err) || kube.HasCode(err, http.StatusConflict)
	if report.IsRefused || time.Since(k.failingSince) >= reportDelay {
		k.file.setExternal(&report)
	}
	if report.IsRefused {
		return resyncInterval
	}
	return pendingInterval
}

// stableError reduces err to a message that does not change between attempts.
func stableError(err error) error {
	var rejection *kube.APIError
	switch {
	case errors.As(err, &rejection) && rejection.Message != "":
		return errors.New(rejection.Message)
	case errors.Is(err, kube.ErrForbidden):
		return err
	}
	return errlog.RootCause(err)
}
