package service

import (
	"testing"

	"pod-agent/internal/formats/segment"
	"pod-agent/internal/topology"
)

func TestStageRisesWithSyncAndFallsOnlyWithoutData(t *testing.T) {
	replica := func(fields string) sample {
		return sample{info: topology.ParseInfo("role:slave\nmaster_host:db-0\n" + fields), sentinelPrimary: "db-0"}
	}
	eligible, ineligible := replica("master_link_status:up\nslave_priority:1"), replica("master_link_status:up\nslave_priority:0")
	eligible.mayTakeOver = true
	withoutSentinel, withBacklog, unresolved := eligible, eligible, eligible
	withoutSentinel.sentinelPrimary, withBacklog.syncedFor, unresolved.isNameStale = "", segment.UploadLag, true
	for _, each := range []struct {
		name         string
		seen         sample
		isArchived   bool
		before, want Stage
	}{
		{"Redis is down", sample{isRefused: true}, false, Joined, noData},
		{"restarted between two samples", sample{info: eligible.info, hasRestarted: true}, false, Joined, noData},
		{"loading", replica("loading:1"), false, Joined, noData},
		{"full sync", replica("master_sync_in_progress:1"), false, Joined, noData},
		{"waiting for the first sync", replica("master_link_status:down"), false, noData, noData},
		{"writing the first AOF", ineligible, false, noData, synced},
		{"Sentinel has not started", withoutSentinel, false, synced, synced},
		{"eligible", eligible, false, synced, Joined},
		{"DNS has the former address", unresolved, false, synced, synced},
		{"backlog too short for the archiver", eligible, true, synced, synced},
		{"backlog long enough", withBacklog, true, synced, Joined},
		{"primary", sample{info: topology.ParseInfo("role:master")}, true, "", Joined},
		{"ineligible during a handover", ineligible, false, Joined, Joined},
		{"primary is lost", replica("master_link_status:down"), false, Joined, Joined},
		{"stalled", sample{}, false, Joined, Joined},
	} {
		if found := each.before.advance(each.seen.stage(each.isArchived)); found != each.want {
			t.Errorf("%s: %q, want %q", each.name, found, each.want)
		}
	}
}
