package topology

import (
	"strings"
	"testing"
)

func TestStandbyPrimaryCountsAsPrimaryButAcceptsNoWrites(t *testing.T) {
	info := ParseInfo("role:slave\nmaster_host:127.0.0.1\nmaster_port:6381\nmaster_link_status:down\n")
	if !info.IsPrimary() || info.IsReplica() || info.IsMaster() || info.AcceptsWrites(0) || info.SyncState() != Disconnected {
		t.Errorf("%+v", info)
	}
	if outside := ParseInfo("role:slave\nmaster_host:10.0.0.9\nmaster_port:6381\n"); outside.IsPrimary() {
		t.Error("an outside Redis on the port of the relay counts as the relay")
	}
}

func TestCheckFit(t *testing.T) {
	source := ParseInfo("used_memory:1000\nused_memory_dataset:800\nmodule:name=ReJSON,ver=1\nmodule:name=lua,ver=1\ndb3:keys=2\n")
	modules := []string{"search", "ReJSON"}
	for cause, own := range map[string]Capacity{
		"":               {Release{}, 0, 1600, 4, modules},
		"memory":         {Release{}, 899, 1600, 4, modules},
		"volume":         {Release{}, 900, 1599, 4, modules},
		"databases to 4": {Release{}, 900, 1600, 3, modules},
		"(ReJSON)":       {Release{}, 900, 1600, 4, nil},
	} {
		if err := CheckFit(source, own); (err == nil) != (cause == "") || err != nil && !strings.Contains(err.Error(), cause) {
			t.Errorf("%q: %v", cause, err)
		}
	}
}

func TestMissingModuleErrorSuggestsImage(t *testing.T) {
	for other, advice := range map[string]string{
		"redis_version:8.2.1":  "use the image redis:8.2 or a later one",
		"redis_version:7.4.0":  "use the image redis:8 or a later one",
		"valkey_version:8.1.0": "use the image valkey/valkey-bundle",
		"redis_version:7.2.0":  "option modules, with an image that has them, such as redis:8",
	} {
		err := CheckFit(ParseInfo(other+"\nmodule:name=any,ver=1\n"), Capacity{Server: ReleaseOf("Redis 7.2.4"), Databases: 1})
		if err == nil || !strings.Contains(err.Error(), advice) {
			t.Errorf("%s: %v", other, err)
		}
	}
}

func TestReleaseSupports(t *testing.T) {
	for own, others := range map[string]map[string]bool{
		"Redis 7.2.4":  {"Redis 6.2.14": true, "Redis 7.2.99": true, "Redis 7.4.0": false, "Redis 10.0.0": false, "Valkey 7.2.5": true, "": false},
		"Redis 7.0.15": {"Valkey 7.2.5": false},
		"Redis 8.2.0":  {"Valkey 8.1.0": false},
		"Valkey 8.1.0": {"Redis 7.2.4": true, "Redis 7.4.0": false, "Valkey 8.0.1": true, "Valkey 9.0.0": false},
	} {
		for other, want := range others {
			if ReleaseOf(own).Supports(ReleaseOf(other)) != want {
				t.Errorf("%s, %q: want %t", own, other, want)
			}
		}
	}
}

func TestOnlyWritesCountAsActivity(t *testing.T) {
	sample := func(info, stats string) Activity {
		return ActivityOf(ParseInfo(info), stats, []string{"set", "xgroup|create"})
	}
	before := sample("rdb_changes_since_last_save:5", "cmdstat_set:calls=1")
	for _, each := range []struct {
		info, stats string
		isWrite     bool
	}{
		{"rdb_changes_since_last_save:5", "cmdstat_set:calls=1,rejected_calls=9\ncmdstat_get:calls=9", false},
		{"rdb_changes_since_last_save:7\nexpired_subkeys:2", "cmdstat_set:calls=1", false},
		{"rdb_last_save_time:9", "cmdstat_set:calls=1", false},
		{"run_id:other", "cmdstat_set:calls=9", false},
		{"rdb_last_save_time:9", "cmdstat_set:calls=1\ncmdstat_xgroup|create:calls=1", true},
		{"rdb_changes_since_last_save:6", "cmdstat_set:calls=1\ncmdstat_unknown:calls=1", true},
	} {
		if sample(each.info, each.stats).HasWritesSince(before) != each.isWrite {
			t.Errorf("%+v", each)
		}
	}
}

func TestStandbyPrimaryIsDownOnlyIfUnresponsive(t *testing.T) {
	for _, each := range []struct {
		quorum, silentMS string
		isDown           bool
	}{{"1002", "100", false}, {"1002", "2000", true}, {"2", "100", true}} {
		primary := []any{"ip", "a", "flags", "s_down,master", "down-after-milliseconds", "2000"}
		primary = append(primary, "quorum", each.quorum, "last-ok-ping-reply", each.silentMS)
		s, err := ParseSentinel("a", []any{"a", "6379"}, primary, nil)
		if err != nil || s.Quorum != 2 || s.ReportsDown() != each.isDown {
			t.Errorf("%+v: %+v, %v", each, s, err)
		}
	}
}
