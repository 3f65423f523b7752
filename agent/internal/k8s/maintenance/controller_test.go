package maintenance

import (
	"testing"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/refresh"
)

func TestOnlyPodThatIsAboutToStopDelaysItsNotice(t *testing.T) {
	for _, each := range []struct {
		progress *refresh.Refresh
		want     time.Duration
	}{
		{&refresh.Refresh{Phase: refresh.Replacing, Pod: "db-0"}, signalWait},
		{&refresh.Refresh{Phase: refresh.Replacing, Pod: "db-1"}, 0},
		{&refresh.Refresh{Phase: refresh.Paused, Pod: "db-0"}, 0},
		{nil, 0},
	} {
		if found := (Report{Refresh: each.progress}).noticeDelay(&config.Cluster{Host: "db-0.db-endpoints"}); found != each.want {
			t.Errorf("%+v: %v", each.progress, found)
		}
	}
}
