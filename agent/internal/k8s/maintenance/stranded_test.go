package maintenance

import (
	"fmt"
	"reflect"
	"testing"

	"pod-agent/internal/k8s/kube"
)

func TestRefreshIsDerivedFromPodsAlone(t *testing.T) {
	pod := func(version string, hour int) kube.Pod {
		return parse[kube.Pod](t, fmt.Sprintf(`{
			"metadata": {"creationTimestamp": "2026-01-01T%d:00:00Z"},
			"spec": {"initContainers": [{"args": ["init", "--charm-modified-version", %q]}]}}`, hour, version))
	}
	var foreign kube.Pod // has the application's label, but is not from Juju
	pods := []kube.Pod{pod("8", 10), pod("9", 15), pod("10", 13), pod("10", 12), pod("10", 14), foreign}
	if old, began := predatingRefresh(pods); !reflect.DeepEqual(old, pods[:2]) || began.Hour() != 12 {
		t.Errorf("old pods %+v, since %s", old, began)
	}
	if old, _ := predatingRefresh(pods[2:]); len(old) > 0 {
		t.Errorf("old pods after the refresh: %+v", old)
	}
}
