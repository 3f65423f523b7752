package maintenance

import (
	"context"
	"reflect"
	"testing"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/kube"
)

// The controller has no API client, so a request would panic.
func TestEmptyOptionsLeaveManualLimitsAloneWithoutRequest(t *testing.T) {
	set, k, report := kube.StatefulSet{}, controller{cluster: &config.Cluster{}}, Report{}
	limit := kube.Resources{Limits: kube.Amounts{kube.Memory: "1Gi"}}
	set.Spec.Template.Spec.Containers = []kube.Container{{Name: kube.RedisContainer, Resources: limit}}
	if k.syncSize(context.Background(), set, &report); !reflect.DeepEqual(report, Report{}) {
		t.Errorf("%+v", report)
	}
}
