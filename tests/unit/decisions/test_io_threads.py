# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""``io-threads``, which is safe with the strictest guarantees on some servers only."""

from unittest import mock

import pytest
from msgspec.structs import replace

import constants as c
import messages
from core.parsers import redis_conf
from core.state import ClusterState
from core.steps import RestartRedis, WriteFiles
from core.values.failover_quorum import Activation, QuorumReport, QuorumView
from core.values.guarantees import UNKNOWN_VERSION
from core.values.server_setup import Setting, Setup, SetupView
from decisions.cluster import failover_quorum
from decisions.settings import pending_restart, redis_config, restarts, server_setup
from errors import WorkloadError
from loop import setup_check
from tests.unit.support.states import H0, H1, H2, IMAGE, at_rest
from workload import pod_files

SAFE = ("7.0.15", "7.2.16", "7.4.1", "valkey 7.2.7")
WAIT_FOR_FSYNC = ("8.0.2", "valkey 8.1.1", "valkey 9.1.2", "valkey 9.2.2")
UNSAFE = ("7.9.224", "8.8.0", "8.10.0", "17.2.0", "valkey 8.0.1", "valkey 9.3.0", "other 7.2.0")
DURABLE = "durable"
OLD, NEW = "7.2.16", "8.8.0"


def state(
    persistence: str, *servers: tuple[str, int], host: str = H0, is_live: bool = False
) -> ClusterState:
    """Return a state with ``io-threads 4``. ``servers`` has each unit's version and threads."""
    request = redis_conf.request("", "io-threads 4", persistence)
    recorded = Setup(request, settings=(Setting("io-threads", "4", is_live),))
    rest = at_rest(host=host, is_leader=host == H0)
    redis = {
        name: replace(view, version=version, settings={**view.settings, "io-threads": str(count)})
        for (name, view), (version, count) in zip(rest.redis.items(), servers, strict=False)
    }
    return replace(rest, redis=redis, setup=SetupView(request, recorded, persistence=persistence))


@pytest.mark.parametrize("version", [*SAFE, *WAIT_FOR_FSYNC, *UNSAFE, UNKNOWN_VERSION])
@pytest.mark.parametrize(
    ("persistence", "is_strict"),
    [
        (DURABLE, True),
        ("fast", False),
        ("none", False),
    ],
)
def test_threads_are_withheld_only_from_unsafe_server(
    persistence: str, is_strict: bool, version: str
):
    is_refused = is_strict and version not in SAFE + WAIT_FOR_FSYNC
    found = state(persistence)
    files = {each.path: each.text for each in pod_files.redis_files(found, IMAGE, None, version)}
    lines = [line for line in files[c.REDIS_CONF].splitlines() if line.startswith("io-threads")]
    assert lines == ['io-threads "1"' if is_refused else 'io-threads "4"']
    assert bool(server_setup.server_refusal(found, version)) == is_refused
    assert found.setup.depends_on_version == is_strict


def test_status_names_server_and_option():
    text = server_setup.server_refusal(state(DURABLE), NEW)
    assert text == (
        "redis-conf is not applied: remove io-threads, since on Redis 8.8.0 it may lose writes "
        "despite persistence=durable"
    )
    assert len(text) <= 120


@pytest.mark.parametrize(
    ("servers", "pending", "blocked"),
    [
        # A change of the image, and back.
        ([(OLD, 4), (OLD, 4), (OLD, 4)], (), ()),
        ([(OLD, 4), (OLD, 4), (NEW, 1)], (), (H0, H2)),
        ([(NEW, 1), (NEW, 1), (NEW, 1)], (), (H0, H1, H2)),
        ([(NEW, 1), (OLD, 4), (OLD, 4)], (), (H0,)),
        # The setting or the guarantee is new.
        ([(OLD, 1), (OLD, 1), (NEW, 1)], (H1, H0), (H0, H2)),
        ([(OLD, 4), (OLD, 4), (NEW, 4)], (H2,), (H0, H2)),
    ],
)
def test_each_server_is_judged_by_its_own_version(
    servers: list[tuple[str, int]], pending: tuple[str, ...], blocked: tuple[str, ...]
):
    states = {host: state(DURABLE, *servers, host=host) for host in (H0, H1, H2)}
    assert {pending_restart.hosts(each) for each in states.values()} == {pending}
    assert tuple(h for h in states if server_setup.running_server_refusal(states[h])) == blocked


@pytest.mark.parametrize(
    ("persistence", "threads", "due"),
    [(DURABLE, 4, "1"), (DURABLE, 1, None), ("fast", 1, "4"), ("fast", 4, None)],
)
def test_threads_follow_guarantee_at_run_time(persistence: str, threads: int, due: str | None):
    found = state(persistence, (NEW, threads), is_live=True)
    assert redis_config.due(found).get("io-threads") == due


@pytest.mark.parametrize("version", [*SAFE, *WAIT_FOR_FSYNC, *UNSAFE])
def test_election_keeps_threads_and_warns_of_unsafe_server(version: str):
    quorum = QuorumView(True, Activation(1, True), QuorumReport(H0, members=(H0, H1, H2)))
    found = replace(state("fast", *[(version, 4)] * 3), failover_quorum=quorum)
    assert not (server_setup.running_server_refusal(found) or pending_restart.hosts(found))
    assert failover_quorum.note(found) == (None if version in SAFE else messages.QUORUM_IO_THREADS)
    single = replace(state("fast", *[(version, 1)] * 3), failover_quorum=quorum)
    assert failover_quorum.note(single) is None


def test_failed_version_check_does_not_keep_redis_from_starting():
    hook = mock.Mock()
    hook.redis_agent.check_settings.side_effect = WorkloadError("no space left on device")
    assert setup_check.server_version(hook, state(DURABLE), IMAGE) == UNKNOWN_VERSION
    assert setup_check.server_version(hook, state(DURABLE, (OLD, 1)), IMAGE) == OLD


def test_restart_for_threads_first_rewrites_files_of_failed_version_check():
    found = state(DURABLE, (OLD, 4), (OLD, 1), (OLD, 4), host=H1)
    settings = {**found.redis[H1].settings, pending_restart.ON_ERROR: pending_restart.EXIT}
    redis = {**found.redis, H1: replace(found.redis[H1], settings=settings)}
    found = replace(found, redis=redis, restarting=H1, restart_committed=True)
    assert [*restarts.unit_steps(found)] == [WriteFiles(c.REDIS), RestartRedis()]
