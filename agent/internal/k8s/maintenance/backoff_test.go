package maintenance

import (
	"errors"
	"testing"
	"time"

	"pod-agent/internal/k8s/kube"
)

func TestDeniedRequestsStopUntilTrustChanges(t *testing.T) {
	var p denialBackoff
	now, requests := time.Now(), 0
	requestsInAnHour := func(signal time.Time, reply error) int {
		requests = 0
		for range 3600 {
			now = now.Add(time.Second)
			if err := p.tryAt(now, signal, func() error { requests++; return reply }); !errors.Is(err, reply) {
				t.Fatalf("%v, want %v", err, reply)
			}
		}
		return requests
	}
	if found := requestsInAnHour(time.Time{}, kube.ErrForbidden); found != 4 {
		t.Errorf("%d denied requests", found)
	}
	if found := requestsInAnHour(now, errors.New("no answer")); found != 3600 {
		t.Errorf("%d requests after a signal", found)
	}
}
