# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""RDB compatibility between versions, rollback limits and pre-refresh checks."""

import pytest
from msgspec.structs import replace

import messages
from core.state import ClusterState
from core.values.access import TlsView
from core.values.backups import BackupsView, JobState, Report, Work
from core.values.maintenance import MaintenanceView, Phase, Refresh
from core.values.pod import UnsupportedData
from decisions.upgrades import upgrade, versions
from tests.unit.support.states import H0, H1, H2, at_rest, primary, replica, sentinel

FORMATS = {"7.0.15": 10, "valkey 8.1.1": 11, "8.0.2": 12, "valkey 9.1.2": 80}
READERS = {
    "7.0.15": {"7.0.15", "valkey 8.1.1", "8.0.2", "valkey 9.1.2"},
    "valkey 8.1.1": {"valkey 8.1.1", "8.0.2", "valkey 9.1.2"},
    "8.0.2": {"8.0.2"},
    "valkey 9.1.2": {"valkey 9.1.2"},
}
"""For each version, the versions that can load its data, as measured."""


@pytest.mark.parametrize("writer", FORMATS)
def test_rdb_compatibility_matches_measurements(writer: str):
    written = FORMATS[writer]
    assert {reader for reader, own in FORMATS.items() if versions.reads(own, written)} == READERS[
        writer
    ]


def mixed(versions: tuple[str, str, str], of: str = H0, host: str = H0) -> ClusterState:
    """Return a state whose units run these versions."""
    by_host = dict(zip((H0, H1, H2), versions, strict=True))
    views = {
        h: primary(version=v) if h == of else replica(of, version=v) for h, v in by_host.items()
    }
    formats = {h: FORMATS[v] for h, v in by_host.items()}
    return replace(at_rest(host=host, of=of), redis=views, formats=formats)


@pytest.mark.parametrize(
    ("running", "of", "text"),
    [
        (("7.0.15", "7.0.15", "7.0.15"), H0, None),
        (
            ("7.0.15", "7.0.15", "8.0.2"),
            H0,
            "is safe while redis-k8s/0 is the primary",
        ),
        (("7.0.15", "8.0.2", "8.0.2"), H2, "the primary redis-k8s/2 runs it, so rollback to "),
        (("valkey 8.1.1", "valkey 9.1.2", "valkey 9.1.2"), H0, "rollback to Valkey 8.1.1 is safe"),
    ],
)
def test_rollback_status_depends_on_primary_version(running, of, text):
    found = versions.rollback_note(mixed(running, of))
    assert found == text if text is None else text in str(found)


def test_compatible_versions_have_no_rollback_warning():
    state = mixed(("7.0.15", "7.0.15", "7.0.15"))
    patched = replace(state.redis[H2], version="7.0.16")
    assert versions.rollback_note(replace(state, redis={**state.redis, H2: patched})) is None


def test_replica_reports_incompatible_primary():
    state = mixed(("8.0.2", "8.0.2", "7.0.15"), host=H2)
    assert versions.unsupported_data(state) is None, "a connected replica needs no full sync"
    down = replace(state.redis[H2], link_up=False)
    state = replace(state, redis={**state.redis, H2: down})
    assert versions.unsupported_data(state) == messages.OTHER_PRIMARY.format(
        own="Redis 7.0.15", unit="redis-k8s/0", theirs="Redis 8.0.2"
    )
    same = {host: 12 for host in state.redis}
    assert versions.unsupported_data(replace(state, formats=same)) is None


def test_incompatibility_found_by_agent_is_reported():
    found = UnsupportedData(H1, "Valkey 9.1.2", "Redis 8.0.2")
    assert versions.unsupported_data(
        at_rest().with_volume(unsupported_data=found)
    ) == messages.OTHER_PRIMARY.format(
        own="Redis 8.0.2", unit="redis-k8s/1", theirs="Valkey 9.1.2"
    )


def without(state: ClusterState, host: str) -> ClusterState:
    return replace(state, redis={h: view for h, view in state.redis.items() if h != host})


REST = at_rest()
FEW = replace(REST.sentinels[H1], others=frozenset({H0}))


@pytest.mark.parametrize(
    ("state", "reason"),
    [
        (REST, None),
        (replace(REST, units_known=False), messages.WHY_UNITS_UNKNOWN),
        (
            replace(REST, leaving=frozenset({"redis-k8s-3"})),
            ("units are being removed: redis-k8s/3"),
        ),
        (replace(REST, sentinels={H0: sentinel(H0, (H0, H1, H2))}), messages.WHY_NO_MAJORITY),
        (
            replace(REST, sentinels={**REST.sentinels, H1: replace(FEW, failing_over=True)}),
            messages.WHY_FAILING_OVER,
        ),
        (
            replace(REST, redis={**REST.redis, H0: primary(handover_locks=1)}),
            messages.WHY_HANDOVER_RUNNING,
        ),
        (without(REST, H2), "redis-k8s/2 does not answer"),
        (
            replace(REST, redis={**REST.redis, H1: replica(H0, link_up=False)}),
            "redis-k8s/1 is not in sync yet",
        ),
        (replace(REST, sentinels={**REST.sentinels, H1: FEW}), messages.WHY_NOT_COMPLETE),
        (mixed(("7.0.15", "7.0.15", "8.0.2")), "Redis 7.0.15, Redis 8.0.2"),
        (replace(REST, tls=TlsView(awaits_issue=True)), messages.WHY_CERTIFICATE_PENDING),
        (replace(REST, tls=TlsView(is_unreadable=True)), messages.WHY_NO_CERTIFICATE_FILES),
    ],
)
def test_refresh_needs_healthy_cluster(state: ClusterState, reason: str | None):
    found = upgrade.why_not_now(state)
    assert found == reason if reason is None else reason in str(found)


@pytest.mark.parametrize(
    ("written", "readers"),
    [
        (10, "Redis 7.2.5 or later, and Valkey"),
        (12, "only Redis can read this data"),
        (80, "only Valkey can read this data"),
        (None, "the data format is unknown"),
    ],
)
def test_pre_refresh_check_lists_compatible_versions(written: int | None, readers: str):
    known = versions.refresh_check_results(REST, written)
    assert readers in known["compatible-with"]


def test_single_unit_cannot_roll_back_after_refresh():
    assert upgrade.why_not_now(at_rest(1)) is None
    known = versions.refresh_check_results(at_rest(1), 10)
    assert known["rollback-possible-until"].startswith("the refresh itself, ")


def test_refresh_check_fails_while_change_of_memory_is_paused():
    rollout = Refresh(Phase.PAUSED, "redis-k8s-1", ("redis-k8s-2",), 3, keeps_charm=True)
    state = replace(REST, maintenance=MaintenanceView(refresh=rollout))
    assert upgrade.why_not_now(state) == messages.WHY_PAUSED


RESTORE = Report(Work.RESTORE, "2026-07-20T12:30:00Z", began_s=1.0)


@pytest.mark.parametrize(
    ("backups", "fails"),
    [
        (BackupsView(reports=(RESTORE,)), True),
        (BackupsView(reports=(replace(RESTORE, state=JobState.LOADS),)), True),
        (BackupsView(restoring=frozenset({H1})), True),
        (BackupsView(reports=(replace(RESTORE, state=JobState.DONE),)), False),
        (BackupsView(reports=(replace(RESTORE, is_dry_run=True),)), False),
        (BackupsView(reports=(replace(RESTORE, work=Work.SCHEDULE),)), False),
    ],
)
def test_refresh_check_fails_during_restore(backups: BackupsView, fails: bool):
    reason = upgrade.why_not_now(replace(REST, backups=backups))
    assert reason == ("a restore is in progress" if fails else None)
