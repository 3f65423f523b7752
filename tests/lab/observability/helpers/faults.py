# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Faults for a three-unit cluster, and the alerts that each must raise."""

import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, suppress
from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryDirectory

from lab import LabError
from tests.lab.helpers import quorum
from tests.lab.helpers.lab_cluster import APP, LIMIT_S, Cluster
from tests.lab.security.helpers.certificates import (
    certificate_ids,
    enable_tls_with_provider,
    wait_for_renewal,
)
from trials import object_store, pitr, sides
from trials.clients import wire

AGENT = "/opt/redis-k8s/pod-agent"
CONF = "/etc/redis-k8s/redis.conf"
SLOW_LOADING = "key-load-delay 2000\\nloading-process-events-interval-bytes 1024"
"""Settings that slow down loading by 2 ms per key, while Redis still answers scrapes."""
KEYS = 6000
FULL_SYNCS = 8
HEADROOM_BYTES = 4 << 20
"""Headroom below ``maxmemory``. The fault writes twice as much to force evictions."""
LIMIT_MB = 512
BALLAST = "/tmp/ballast"
VALUE_BYTES = 50_000
CONNECTIONS = 60
_CONNECT = """
import socket, sys, time
made = []
for _ in range(int(sys.argv[2])):
    made.append(socket.create_connection((sys.argv[1], 6379), 5))
time.sleep(0.3)
"""


@dataclass(frozen=True)
class Fault:
    """A fault, its expected alerts, and the functions that inject and undo it."""

    name: str
    alerts: tuple[str, ...]
    inject: Callable[[Cluster], object]
    undo: Callable[[Cluster], object] = lambda _: None
    is_short: bool = False
    """Whether the fault runs in ``make extended``; the others are marked ``long``."""


def _shell(
    cluster: Cluster, unit: str, script: str, stdin: str = "", container: str = "redis"
) -> str:
    result = cluster.model.exec(unit, container, ["sh", "-c", script], stdin=stdin)
    assert result.returncode == 0, result.stderr
    return result.stdout


def _info(cluster: Cluster, unit: str, name: str) -> str:
    """Return a field of INFO, or an empty string if Redis is unreachable."""
    try:
        lines = cluster.ask(unit, "redis", "INFO everything")
    except LabError, RuntimeError:
        return ""
    return next((line.split(":")[1] for line in lines if line.startswith(f"{name}:")), "")


def _keep_down(cluster: Cluster, unit: str, container: str = "redis") -> None:
    """Kill Redis or Sentinel, and keep it down by making the pod agent non-executable."""
    # Replace the link, because the other container runs the file behind it too.
    script = f"install -m 644 {AGENT} {AGENT}.own && mv {AGENT}.own {AGENT}"
    _shell(cluster, unit, script, container=container)
    # The server exits together with its parent, the pod agent.
    cluster.model.kill_process(unit, container, f"{AGENT} run-{container}")


def _stop_replica(cluster: Cluster) -> None:
    _keep_down(cluster, cluster.replicas()[0])


def _stop_replicas(cluster: Cluster) -> None:
    for unit in cluster.replicas():
        _keep_down(cluster, unit)


def _stop_sentinel(cluster: Cluster) -> None:
    _keep_down(cluster, cluster.replicas()[0], "sentinel")


def _allow_restart(cluster: Cluster) -> None:
    for unit in cluster.units():
        for container in ("redis", "sentinel"):
            _shell(cluster, unit, f"chmod +x {AGENT}", container=container)


def _restart_sentinel(cluster: Cluster) -> None:
    _allow_restart(cluster)
    for unit in cluster.units():
        # Sentinel triggers a hook when Redis is down, but nothing does when Sentinel is down.
        cluster.tick(unit)


def _switch(cluster: Cluster) -> None:
    cluster.switch_to(cluster.replicas()[0])


def _freeze_replica(cluster: Cluster) -> None:
    cluster.model.freeze(cluster.replicas()[0], "redis", wire.SERVER)


def _freeze_replicas(cluster: Cluster) -> None:
    for unit in cluster.replicas():
        cluster.model.freeze(unit, "redis", wire.SERVER)


def _thaw(cluster: Cluster) -> None:
    for unit in cluster.units():
        for container in ("redis", "sentinel"):
            cluster.model.thaw(unit, container)


def _stop_primary_without_failover(cluster: Cluster) -> None:
    primary = cluster.primary()
    for unit in cluster.replicas():
        cluster.model.freeze(unit, "sentinel")
    _keep_down(cluster, primary)


def _resume_primary_and_sentinels(cluster: Cluster) -> None:
    _thaw(cluster)
    _allow_restart(cluster)


def _partition_primary(cluster: Cluster) -> None:
    cluster.model.cut(cluster.primary(), others=cluster.replicas())


def _heal(cluster: Cluster) -> None:
    for unit in cluster.units():
        cluster.model.heal(unit)


def _fill_volume(cluster: Cluster) -> None:
    cluster.model.fill_disk(cluster.primary(), "database")


def _free_volumes(cluster: Cluster) -> None:
    for unit in cluster.units():
        cluster.model.free_disk(unit, "database")
    cluster.restore(len(cluster.units()))
    for unit in cluster.units():
        # A failed AOF rewrite is reported until the next one succeeds.
        cluster.ask(unit, "redis", "BGREWRITEAOF")


def _kill_repeatedly(cluster: Cluster) -> None:
    unit = cluster.replicas()[0]
    for _ in range(4):
        before = _info(cluster, unit, "run_id")
        cluster.model.kill_process(unit, "redis", wire.SERVER)

        def problems(before: str = before) -> list[str]:
            return [unit] if _info(cluster, unit, "run_id") in ("", before) else []

        cluster.until(problems)

        def uptime_too_low() -> list[str]:
            return [unit] if int(_info(cluster, unit, "uptime_in_seconds") or 0) < 3 else []

        # Prometheus detects a restart by a drop in uptime, so let the uptime grow first.
        cluster.until(uptime_too_low)


def _load_slowly(cluster: Cluster) -> None:
    unit = cluster.replicas()[0]
    writes = (f"SET key:{n} x EX 60" for n in range(KEYS))
    cluster.ask(cluster.primary(), "redis", *writes, "WAIT 2 0")
    # Rewrite the AOF, so that the keys load from its RDB base. While replaying AOF commands, Redis
    # serves clients only once per 1024 commands, so a scrape could miss the loading state.
    cluster.ask(unit, "redis", "BGREWRITEAOF")
    cluster.until(lambda: [unit] * (_info(cluster, unit, "aof_rewrite_in_progress") != "0"))
    _shell(cluster, unit, f"printf '{SLOW_LOADING}\\n' >>{CONF}")
    cluster.model.kill_process(unit, "redis", wire.SERVER)


def _load_fast(cluster: Cluster) -> None:
    for unit in cluster.units():
        _shell(cluster, unit, f"sed -i '/^key-load-delay /d;/^loading-.* 1024$/d' {CONF}")
        cluster.ask(unit, "redis", "CONFIG SET key-load-delay 0")


def _request_full_syncs(cluster: Cluster) -> None:
    """Request several full syncs at once, as external backup tools might."""
    one = f"{wire.CLI} --rdb /tmp/copy-$n"
    script = (
        f"read -r REDISCLI_AUTH; export REDISCLI_AUTH; n=0; while [ $n -lt {FULL_SYNCS} ]; do "
    )
    script += f"{one} & n=$((n + 1)); done; wait; rm -f /tmp/copy-*"
    _shell(cluster, cluster.primary(), script, cluster.password("redis") + "\n")


def _reach_maxmemory(cluster: Cluster) -> None:
    """Exceed maxmemory with volatile keys, so that the test writers' keys are not evicted."""
    primary = cluster.primary()
    maxmemory = int(_info(cluster, primary, "used_memory")) + HEADROOM_BYTES
    options = {"maxmemory": str(maxmemory), "maxmemory-policy": "volatile-lru"}
    cluster.model.config(APP, options)

    def problems() -> list[str]:
        found = cluster.ask(primary, "redis", "CONFIG GET maxmemory")[-1]
        return [] if found == str(maxmemory) else [f"maxmemory is {found}"]

    cluster.until(problems)
    for number in range(2 * HEADROOM_BYTES // VALUE_BYTES):
        key = f"piece:{number}"
        piece = (f"SET {key} x EX 60", f"SETRANGE {key} {VALUE_BYTES} x")
        cluster.ask(primary, "redis", *piece)


def _reset_maxmemory(cluster: Cluster) -> None:
    cluster.model.config(APP, {"maxmemory": None, "maxmemory-policy": None})


def _fill_container(cluster: Cluster) -> None:
    """Fill 90% of a replica's memory limit, with a file in memory."""
    replica = cluster.replicas()[0]
    script = "cd /sys/fs/cgroup; cat memory.stat || cat memory/memory.stat"
    counters = dict(line.split() for line in _shell(cluster, replica, script).splitlines())
    used = sum(int(counters.get(name, 0)) for name in ("anon", "rss", "shmem"))
    # The lab's exec runs outside the container's cgroup, but Pebble's children run inside.
    fill = f"head -c {LIMIT_MB * 9 // 10 - (used >> 20)}M /dev/zero >{BALLAST}"
    _shell(cluster, replica, f"/charm/bin/pebble exec -- sh -c '{fill}'")


def _empty_containers(cluster: Cluster) -> None:
    for unit in cluster.alive():
        _shell(cluster, unit, f"rm -f {BALLAST}")


def _exceed_maxclients(cluster: Cluster) -> None:
    """Briefly open more connections than a replica's maxclients allows."""
    unit = cluster.replicas()[0]
    cluster.ask(unit, "redis", f"CONFIG SET maxclients {CONNECTIONS // 2}")
    host = cluster.host(unit)
    process = cluster.model.spawn([sys.executable, "-c", _CONNECT, host, str(CONNECTIONS)])
    assert process.wait(30) == 0


def _reset_maxclients(cluster: Cluster) -> None:
    for unit in cluster.units():
        cluster.ask(unit, "redis", "CONFIG SET maxclients 11000")


def _fail_logins(cluster: Cluster) -> None:
    script = f"{wire.CLI} -r 200 -i 0.02 AUTH nobody wrong-password >/dev/null"
    _shell(cluster, cluster.primary(), script)


def _fork_slowly(cluster: Cluster) -> None:
    unit = cluster.replicas()[0]
    with ThreadPoolExecutor(1) as pool:
        slow = pool.submit(cluster.model.slow_fork, unit, "redis", wire.SERVER, 8.0, 1.5)
        while not slow.done() and int(_info(cluster, unit, "latest_fork_usec") or 0) < 1_000_000:
            cluster.ask(unit, "redis", "BGREWRITEAOF")
            time.sleep(0.5)
        slow.result()


def _fork_fast(cluster: Cluster) -> None:
    for unit in cluster.units():
        cluster.ask(unit, "redis", "BGREWRITEAOF")


def _tilt_sentinel(cluster: Cluster) -> None:
    """Freeze a Sentinel long enough to put it into TILT mode."""
    unit = cluster.replicas()[0]
    cluster.model.freeze(unit, "sentinel")
    time.sleep(3)
    cluster.model.thaw(unit, "sentinel")


def _promote_stale_replica(cluster: Cluster) -> quorum.Roles:
    quorum.wait_until_in_effect(cluster)
    return quorum.kill_primary_with_stale_replica(cluster)


def _force_failover(cluster: Cluster) -> None:
    roles = _promote_stale_replica(cluster)
    cluster.wait_for_status(APP, "waiting", "Failover waits")
    params = {"unit": roles.confirming, "confirm": True}
    assert cluster.model.run(roles.stale, "force-failover", params).status == "completed"


def _return_old_primary(cluster: Cluster) -> None:
    for unit in cluster.alive():
        # Only the former primary's pod is down. Ignore the error for the pods that are running.
        with suppress(LabError):
            cluster.model.return_pod(unit)
    cluster.until(cluster.not_served)


def _freeze_exporter(cluster: Cluster) -> None:
    cluster.model.freeze(cluster.replicas()[0], "redis", "serve-metrics")


def _use_expiring_certificates(cluster: Cluster) -> None:
    enable_tls_with_provider(cluster, days=6)


def _renew(cluster: Cluster) -> None:
    before = certificate_ids(cluster)
    cluster.model.config("ca", {"days": 90, "issue": 2})
    wait_for_renewal(cluster, before, has_new_ca=False)


def _schedule_backups_without_a_store(cluster: Cluster) -> None:
    cluster.model.config(APP, {"backup-schedule": "@daily"})


def _clear_backup_schedule(cluster: Cluster) -> None:
    cluster.model.config(APP, {"backup-schedule": ""})


def _archive_without_store(cluster: Cluster) -> None:
    cluster.model.config(APP, {"continuous-backup": True})


def _disable_archiving(cluster: Cluster) -> None:
    cluster.model.config(APP, {"continuous-backup": False})


_store = ExitStack()


def _interrupt_continuous_backup(cluster: Cluster) -> None:
    folder = Path(_store.enter_context(TemporaryDirectory()))
    _store.enter_context(object_store.related(cluster.model, APP, folder))
    for _ in range(2):
        cluster.model.config(APP, {"continuous-backup": False})
        cluster.model.wait_idle(LIMIT_S, hold_s=2.0)
        cluster.model.config(APP, {"continuous-backup": True})
        cluster.model.wait_idle(LIMIT_S, hold_s=2.0)
        moment = pitr.moment_at(time.monotonic())
        cluster.until(lambda moment=moment: pitr.not_recorded(cluster, moment))


def _remove_store(cluster: Cluster) -> None:
    cluster.model.remove_application(object_store.APP)
    cluster.model.wait(
        lambda status: object_store.APP not in status["applications"], LIMIT_S, "the removal"
    )
    cluster.model.wait_idle(LIMIT_S)
    _store.close()


def _end_continuous_backup(cluster: Cluster) -> None:
    _disable_archiving(cluster)
    _remove_store(cluster)


def _test_restores_without_a_backup(cluster: Cluster) -> None:
    folder = Path(_store.enter_context(TemporaryDirectory()))
    _store.enter_context(object_store.related(cluster.model, APP, folder))
    cluster.model.config(APP, {"backup-verify-schedule": "0 1 * * *"})


def _end_restore_tests(cluster: Cluster) -> None:
    cluster.model.config(APP, {"backup-verify-schedule": ""})
    _remove_store(cluster)


def _scale_to_zero(cluster: Cluster) -> None:
    cluster.model.remove_unit(APP, len(cluster.units()))


def _scale_to_three(cluster: Cluster) -> None:
    cluster.until(lambda: list(cluster.units()), limit_s=2 * LIMIT_S)
    cluster.model.add_unit(APP, 3)


class _StandbyFaults:
    """Faults that first make the application a standby of a standalone Redis."""

    def __init__(self) -> None:
        self._stack = ExitStack()

    def _begin(self, cluster: Cluster) -> sides.Node:
        folder = Path(self._stack.enter_context(TemporaryDirectory()))
        bare = sides.bare_redis(cluster.model, folder, "--databases", "32")
        source = self._stack.enter_context(bare)
        app = sides.Application(cluster.model, APP)
        app.set_source(sides.source_secret(source))
        cluster.until(lambda: app.shows("blocked", "replace-data=true"))
        app.run("follow", {"replace-data": True})
        app.until_standby()
        return source

    def shut_down_source(self, cluster: Cluster) -> None:
        self._begin(cluster).ask("SHUTDOWN NOSAVE")

    def fall_behind(self, cluster: Cluster) -> None:
        source, app = self._begin(cluster), sides.Application(cluster.model, APP)
        app.redis(app.primary()).ask("CLIENT PAUSE 20000 WRITE")
        source.ask("SET a b")

    def fail_a_command(self, cluster: Cluster) -> None:
        self._begin(cluster).ask("SELECT 20", "SET a b")

    def unfence_source(self, cluster: Cluster) -> None:
        source = self._begin(cluster)
        cluster.run("promote-to-primary")
        source.ask("CONFIG SET min-replicas-to-write 0")

    def remove_source(self, cluster: Cluster) -> None:
        self._stack.close()
        cluster.model.config(APP, {"replicate-from": None})

    def unset_source(self, cluster: Cluster) -> None:
        self._begin(cluster)
        cluster.model.config(APP, {"replicate-from": None})

    def end(self, cluster: Cluster) -> None:
        self._stack.close()
        cluster.run("promote-to-primary", {"force": True})
        cluster.model.config(APP, {"replicate-from": None})


_STANDBY = _StandbyFaults()

FAULTS = (
    Fault(
        "the Redis of a replica is down",
        ("RedisDown", "RedisReplicasMissing", "SentinelMissesNodes"),
        _stop_replica,
        _allow_restart,
        is_short=True,
    ),
    Fault("both replicas are down", ("RedisOnlyOneCopy",), _stop_replicas, _allow_restart),
    Fault("switchover", ("RedisPrimaryMoved",), _switch),
    Fault("a replica freezes", ("RedisReplicaLag",), _freeze_replica, _thaw),
    Fault("both replicas freeze under writes", ("RedisRefusesWrites",), _freeze_replicas, _thaw),
    Fault(
        "the Redis of the primary is down, and two of three Sentinels freeze",
        ("RedisNoPrimary", "RedisReplicaLinkDown", "SentinelNoQuorum"),
        _stop_primary_without_failover,
        _resume_primary_and_sentinels,
    ),
    Fault(
        "the primary is partitioned from the other units",
        ("RedisTwoPrimaries", "SentinelsDisagree"),
        _partition_primary,
        _heal,
    ),
    Fault(
        "the volume of the primary is full",
        ("RedisCannotPersist", "RedisVolumeLow", "RedisVolumeFillingUp"),
        _fill_volume,
        _free_volumes,
    ),
    Fault("a replica is killed four times", ("RedisRestarts",), _kill_repeatedly),
    Fault("a replica loads slowly", ("RedisLoadsForLong",), _load_slowly, _load_fast),
    Fault(f"{FULL_SYNCS} clients request a full sync", ("RedisFullCopies",), _request_full_syncs),
    Fault(
        "more is written than `maxmemory`",
        ("RedisMemoryNearlyFull", "RedisEvictsKeys"),
        _reach_maxmemory,
        _reset_maxmemory,
    ),
    Fault(
        "a container is nearly out of memory",
        ("RedisContainerMemoryHigh",),
        _fill_container,
        _empty_containers,
    ),
    Fault(
        "a replica reaches maxclients",
        ("RedisConnectionsNearlyFull",),
        _exceed_maxclients,
        _reset_maxclients,
    ),
    Fault("a client has a wrong password", ("RedisAccessDenied",), _fail_logins),
    Fault("a fork takes 1.5 s", ("RedisForkSlow",), _fork_slowly, _fork_fast),
    Fault("a Sentinel is down", ("SentinelDown",), _stop_sentinel, _restart_sentinel),
    Fault("a Sentinel freezes for 3 s", ("SentinelTilt",), _tilt_sentinel),
    Fault(
        "a stale replica is promoted",
        ("RedisFailoverWaiting",),
        _promote_stale_replica,
        _return_old_primary,
    ),
    Fault("a failover is forced", ("RedisWritesMayBeLost",), _force_failover, _return_old_primary),
    Fault("an exporter freezes", ("HostDown",), _freeze_exporter, _thaw),
    Fault(
        "backups are due, and there is no store",
        ("RedisBackupFailed", "RedisBackupOverdue"),
        _schedule_backups_without_a_store,
        _clear_backup_schedule,
    ),
    Fault(
        "a restore test finds no backup",
        ("RedisRestoreTestFailed",),
        _test_restores_without_a_backup,
        _end_restore_tests,
    ),
    Fault(
        "continuous backup without a store",
        ("RedisContinuousBackupBehind",),
        _archive_without_store,
        _disable_archiving,
    ),
    Fault(
        "continuous backup is turned off and on",
        ("RedisContinuousBackupGap",),
        _interrupt_continuous_backup,
        _end_continuous_backup,
    ),
    Fault("the source is down", ("RedisSourceLinkDown",), _STANDBY.shut_down_source, _STANDBY.end),
    Fault("a standby is paused", ("RedisSourceLag",), _STANDBY.fall_behind, _STANDBY.end),
    Fault(
        "a replicated command fails",
        ("RedisSourceDiverged",),
        _STANDBY.fail_a_command,
        _STANDBY.end,
    ),
    Fault(
        "the former source accepts writes",
        ("RedisSourceAcceptsWrites",),
        _STANDBY.unfence_source,
        _STANDBY.remove_source,
    ),
    Fault(
        "replicate-from is reset",
        ("RedisWritesHeld",),
        _STANDBY.unset_source,
        _STANDBY.end,
    ),
    Fault("no unit is left", ("HostMetricsMissing",), _scale_to_zero, _scale_to_three),
    Fault(
        "certificates that last for 6 days",
        ("RedisCertificateExpires",),
        _use_expiring_certificates,
        _renew,
    ),
)
