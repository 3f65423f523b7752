package maintenance

import (
	"errors"
	"testing"
	"time"

	"pod-agent/internal/k8s/kube"
)

func TestDeniedRequestsEndUntilTheNextSignal(t *testing.T) {
	var p permission
	now, requests := time.Now(), 0
	requestsInAnHour := func(signal time.Time, answer error) int {
		requests = 0
		for range 3600 {
			now = now.Add(time.Second)
			if err := p.tryAt(now, signal, func() error { requests++; return answer }); !errors.Is(err, answer) {
				t.Fatalf("%v, want %v", err, answer)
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
