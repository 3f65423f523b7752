package service

import (
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"testing"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/kube"
)

func TestNewPrimaryRoutesToItselfBeforeAnyList(t *testing.T) {
	listed := func() map[string]kube.Pod {
		return podsWith(map[string]string{"db-0": "primary/joined", "db-1": "target/joined", "db-2": "replica/joined"})
	}
	for name, test := range map[string]struct {
		prepared preparation
		down     string
		want     []string
	}{
		"with trust":    {preparation{pods: listed()}, "", []string{"PATCH db-1", "PATCH db-0", "GET services"}},
		"without trust": {preparation{pods: listed(), narrowable: &kube.Service{}}, "", []string{"PATCH db", "PATCH db-1", "PATCH db-0", "GET services"}},
		"unprepared":    {preparation{}, "", []string{"PATCH db-1", "GET pods"}},
		"a failover":    {preparation{}, "db-0.m", []string{"PATCH db-1", "PATCH db-0", "GET pods"}},
	} {
		requests := make(chan string, 10)
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if requests <- r.Method + " " + path.Base(r.URL.Path); r.Method == "GET" {
				w.WriteHeader(http.StatusServiceUnavailable)
			}
		}))
		c := &config.Cluster{App: "db", Host: "db-1.m", Limits: config.Limits{ReplyTimeout: time.Minute}}
		k := controller{cluster: c, stage: Joined, report: Report{RoutesTo: "db-0.m"}, downPrimary: test.down, prepared: test.prepared}
		k.prepared.api, k.prepared.expiresAt = kube.New("db", server.URL+"/", "", http.Client{}), time.Now().Add(time.Hour)
		err := k.reconcile(t.Context(), "db-1.m")
		server.Close()
		close(requests)
		var found []string
		for each := range requests {
			found = append(found, each)
		}
		if !slices.Equal(found, test.want) {
			t.Errorf("%s: %v (%v)", name, found, err)
		}
		if k.prepared.awaitsPromotion() {
			t.Errorf("%s: the next reconcile would use the same list", name)
		}
	}
}
