package config

import (
	"encoding/json"
	"fmt"
	"os"
	"path"
	"testing"
)

// constants.json maps the charm's constant names to their values. The charm's tests check against that file too.
func TestConstantsMatchCharm(t *testing.T) {
	own := map[string]any{
		"AGENT":                   Agent,
		"CONFIG_DIR":              path.Clean(Dir),
		"LIVE_DIR":                path.Clean(LiveDir),
		"STORAGE_DIR":             path.Clean(DataDir),
		"POSITION_FILE":           PositionFile,
		"CLUSTER_JSON":            ClusterJSON,
		"REDIS_CONF":              RedisConf,
		"SENTINEL_BASE":           SentinelBase,
		"SENTINEL_CONF":           SentinelConf,
		"SENTINEL_FALLBACK":       SentinelFallback,
		"PUBLIC_CAS":              PublicCAs,
		"STAGE_LABEL":             StageLabel,
		"UNJOINED_STAGES":         UnjoinedStages,
		"OWN_ANNOTATIONS":         OwnAnnotations,
		"RESTART_REQUEST":         RestartRequest,
		"PLAIN_SUFFIX":            PlainSuffix,
		"ALARM":                   Alarm,
		"ARCHIVE_PROGRESS":        ArchiveProgress,
		"STOPPING_MARKER":         StoppingMarker,
		"HELPERS_STATUS":          HelpersStatus,
		"REDIS_STATUS":            RedisStatus,
		"SENTINEL_STATUS":         SentinelStatus,
		"TRUST_SIGNAL":            TrustSignal,
		"EMPTY_PRIMARY_PERMIT":    EmptyPrimaryPermit,
		"REPAIR_PERMIT":           RepairPermit,
		"SNAPSHOT":                path.Base(Snapshot),
		"OUTDATED":                OutdatedMarker,
		"MIN_FREE_BYTES":          MinFreeBytes,
		"MAX_FREE_BYTES":          MaxFreeBytes,
		"FREE_SHARE":              FreeShare,
		"ELIGIBLE":                Eligible,
		"NOT_ELIGIBLE":            NotEligible,
		"START_GUARD":             StartGuard,
		"FAILOVER_GUARD":          FailoverGuard,
		"FENCE_PATH":              FencePath,
		"MAX_LAG_SETTING":         MaxLagSetting,
		"CLIENT_BOUND_SETTING":    ClientBoundSetting,
		"REPLY_LIMIT_SETTING":     ReplyLimitSetting,
		"REPLICA_LIMIT":           ReplicaLimitSetting,
		"TENACITY_SETTING":        TenacitySetting,
		"PING_SETTING":            PingSetting,
		"PING_S":                  PingSeconds,
		"HANDOVER_CHANNEL":        HandoverChannel,
		"STOPPING_CHANNEL":        StoppingChannel,
		"CLAIM_LIMIT_S":           DefaultLimits.LockTTL.Seconds(),
		"STANDBY_EPOCH_SETTING":   StandbyEpochSetting,
		"LACKS_VOLUME_SETTING":    LacksVolumeSetting,
		"ROUTINE_REWRITE_SETTING": RoutineRewriteSetting,
		"READ_ONLY_QUORUM":        ReadOnlyQuorum,
		"RELAY_PORT":              RelayPort,
		"STANDBY_EPOCH_FILE":      StandbyEpochFile,
		"SOURCE_REPORT":           SourceReport,
		"STANDBY_USER":            StandbyUser,
		"FENCE_CHANNEL":           FenceChannel,
		"PROBE_KEY":               ProbeKey,
		"NOTICE_KEY":              NoticeKey,
		"WAKE_SOCKET_PREFIX":      WakeSocketPrefix,
		"VALKEY_FORMAT":           FirstValkeyFormat,
		"READINESS_PORT":          ReadinessPort,
		"QUORUM_PORT":             QuorumPort,
		"REPLICATION_USER":        ReplicationUser,
		"BACKUP_PORT":             BackupPort,
		"RESTORE_OFFSET_LEAD":     RestoreOffsetLead,
		"RESTORE_STATE":           RestoreState,
		"RESTORE_INCOMING":        RestoreIncoming,
	}
	text, err := os.ReadFile("../../../tests/contract/constants.json")
	if err != nil {
		t.Fatal(err)
	}
	var shared map[string]string
	if err := json.Unmarshal(text, &shared); err != nil {
		t.Fatal(err)
	}
	if len(shared) != len(own) {
		t.Errorf("the file has %d constants, and this test %d", len(shared), len(own))
	}
	for name, value := range own {
		if fmt.Sprint(value) != shared[name] {
			t.Errorf("%s is %v, want %q", name, value, shared[name])
		}
	}
}
