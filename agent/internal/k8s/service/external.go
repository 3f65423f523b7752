package service

import (
	"context"
	"errors"
	"net/http"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/kube"
	"pod-agent/internal/util/errlog"
)

// Between two comparisons while a Service is about to get its address, or to go.
const pendingInterval = 2 * time.Second

// ExternalReport tells the charm how clients outside the cluster reach the application.
type ExternalReport struct {
	ID         string   `json:"id"`       // of the config.External that it answers
	IsKnown    bool     `json:"isKnown"`  // false: Kubernetes did not list the Services, and only the error counts
	IsClosed   bool     `json:"isClosed"` // no Service of the charm leads outside
	Primary    []string `json:"primary"`  // addresses as HOST:PORT
	Replicas   []string `json:"replicas"`
	Pending    string   `json:"pending"`    // a Service that has no address yet
	NeedsTrust bool     `json:"needsTrust"` // there is none for the primary, and the application may not create one
	Error      string   `json:"error"`
	IsRefused  bool     `json:"isRefused"` // the error will not pass by itself
}

// externalKeeper keeps the Services for clients outside the cluster. They select pods by the same labels as the inner ones, so
// a failover changes nothing in them. It has a loop of its own, so that no label waits while a Service passes the webhook.
type externalKeeper struct {
	file         *reportFile
	id           string // of the last config.External; empty: there is none
	dueAt        time.Time
	failingSince time.Time // zero: the last comparison succeeded
	failures     errlog.Log
	hasSearched  bool // it has kept the Services, or has seen that none is open
}

func (k *externalKeeper) run(ctx context.Context, c *config.Cluster) {
	for ; ; time.Sleep(checkInterval) {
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
			k.search(ctx, c)
			k.dueAt = time.Now().Add(resyncInterval)
		}
	}
}

// search reports an open Service that this agent does not keep. A removed application of the same name may have left it, and
// only the leader knows whether it is wanted.
func (k *externalKeeper) search(ctx context.Context, c *config.Cluster) {
	isFound, err := findExternal(ctx, c)
	k.failures.Note(explained(err), "external Services: they cannot be listed; trying again")
	k.hasSearched = err == nil && !isFound
	k.file.setHasExternal(isFound)
}

// step compares once, and returns the delay until the next step.
func (k *externalKeeper) step(ctx context.Context, c *config.Cluster) time.Duration {
	report := ExternalReport{ID: c.External.ID, Primary: []string{}, Replicas: []string{}}
	err := reconcileExternal(ctx, c, &report)
	k.failures.Note(explained(err), "external Services: they cannot be updated; trying again")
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
	report.Error = explained(err).Error()
	report.IsRefused = errors.Is(err, kube.ErrForbidden) || kube.HasCode(err, http.StatusUnprocessableEntity) ||
		kube.HasCode(err, http.StatusBadRequest) || kube.HasCode(err, http.StatusConflict)
	if report.IsRefused || time.Since(k.failingSince) >= reportDelay {
		k.file.setExternal(&report)
	}
	if report.IsRefused {
		return resyncInterval
	}
	return pendingInterval
}

// explained returns the cause of a failure in words that stay the same from one attempt to the next.
func explained(err error) error {
	var refusal *kube.Refusal
	switch {
	case errors.As(err, &refusal) && refusal.Message != "":
		return errors.New(refusal.Message)
	case errors.Is(err, kube.ErrForbidden):
		return err
	}
	return errlog.RootCause(err)
}
