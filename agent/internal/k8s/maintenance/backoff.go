package maintenance

import (
	"errors"
	"os"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/kube"
)

// Delays before retrying a request that Kubernetes denied. A retry can succeed, because the RBAC permissions from "juju trust"
// may arrive after Juju has told the charm that it is trusted.
var retryDelays = []time.Duration{3 * time.Second, 15 * time.Second, time.Minute}

// denialBackoff stops a loop from repeating forbidden requests, which would flood the cluster's audit log.
type denialBackoff struct {
	denial   error // error of the last attempt if it was denied; otherwise nil
	deniedAt time.Time
	denials  int       // consecutive denials; reset when "juju trust" may have changed
	signal   time.Time // when the charm last signalled that trust may have changed
}

// try calls attempt and returns the result. After Kubernetes denies a request, try backs off: it skips the call and returns the
// last error. Once retryDelays is used up, it retries only after the charm writes config.TrustSignal.
func (p *denialBackoff) try(attempt func() error) error {
	var signal time.Time
	if info, err := os.Stat(config.TrustSignal); err == nil {
		signal = info.ModTime()
	}
	return p.tryAt(time.Now(), signal, attempt)
}

func (p *denialBackoff) tryAt(now, signal time.Time, attempt func() error) error {
	if !signal.Equal(p.signal) {
		*p = denialBackoff{signal: signal}
	}
	if p.denial != nil && (p.denials > len(retryDelays) || now.Sub(p.deniedAt) < retryDelays[p.denials-1]) {
		return p.denial
	}
	err := attempt()
	if errors.Is(err, kube.ErrForbidden) {
		p.denial, p.deniedAt = err, now
		p.denials++
	} else {
		*p = denialBackoff{signal: signal}
	}
	return err
}
