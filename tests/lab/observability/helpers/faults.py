# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What goes wrong in a cluster of three, and which alerts that raises."""

from __future__ import annotations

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
from tests.lab.security.helpers.authority import follow_renewal, go_to_tls, served
from tests.lab.security.helpers.tls_cluster import TlsCluster
from trials import object_store, rewinding, sides
from trials.clients import wire

AGENT = "/opt/redis-k8s/pod-agent"
CONF = "/etc/redis-k8s/redis.conf"
LOADS = "key-load-delay 2000\\nloading-process-events-interval-bytes 1024"
"""Microseconds for each key in the RDB base of the append-only file. It answers meanwhile."""
KEYS = 6000
COPIES = 8
ROOM_BYTES = 4 << 20
"""What ``maxmemory`` leaves for the keys that are to be evicted, which take twice as much."""
PIECE_BYTES = 50_000
STRANGERS = 60
_CONNECT = """
import socket, sys, time
made = []
for _ in range(int(sys.argv[2])):
    made.append(socket.create_connection((sys.argv[1], 6379), 5))
time.sleep(0.3)
"""


@dataclass(frozen=True)
class Fault:
    """What goes wrong, until ``undo``."""

    name: str
    alerts: tuple[str, ...]
    do: Callable[[TlsCluster], object]
    undo: Callable[[TlsCluster], object] = lambda _: None
    is_short: bool = False
    """It is among those of ``make test``."""


def _shell(
    cluster: Cluster, unit: str, script: str, said: str = "", container: str = "redis"
) -> str:
    done = cluster.model.exec(unit, container, ["sh", "-c", script], stdin=said)
    assert done.returncode == 0, done.stderr
    return done.stdout


def _info(cluster: Cluster, unit: str, name: str) -> str:
    """Return a field of INFO; empty while there is no answer."""
    try:
        lines = cluster.ask(unit, "redis", "INFO everything")
    except (LabError, RuntimeError):
        return ""
    return next((line.split(":")[1] for line in lines if line.startswith(f"{name}:")), "")


def _end_for_good(cluster: Cluster, unit: str, container: str = "redis") -> None:
    """Have a Redis or Sentinel stay away: Pebble starts none whose program cannot run."""
    _shell(cluster, unit, f"chmod -x {AGENT}", container=container)
    # The server ends with the agent that has started it.
    cluster.model.kill_process(unit, container, f"{AGENT} run-{container}")


def _replica_ends(cluster: Cluster) -> None:
    _end_for_good(cluster, cluster.replicas()[0])


def _sentinel_ends(cluster: Cluster) -> None:
    _end_for_good(cluster, cluster.replicas()[0], "sentinel")


def _start_again(cluster: Cluster) -> None:
    for unit in cluster.units():
        for container in ("redis", "sentinel"):
            _shell(cluster, unit, f"chmod +x {AGENT}", container=container)


def _sentinel_returns(cluster: Cluster) -> None:
    _start_again(cluster)
    for unit in cluster.units():
        # Of a Redis that is gone its Sentinel tells; of that nobody in its pod.
        cluster.tick(unit)


def _switch(cluster: Cluster) -> None:
    cluster.switch_to(cluster.replicas()[0])


def _freeze_a_replica(cluster: Cluster) -> None:
    cluster.model.freeze(cluster.replicas()[0], "redis", wire.SERVER)


def _freeze_replicas(cluster: Cluster) -> None:
    for unit in cluster.replicas():
        cluster.model.freeze(unit, "redis", wire.SERVER)


def _thaw(cluster: Cluster) -> None:
    for unit in cluster.units():
        for container in ("redis", "sentinel"):
            cluster.model.thaw(unit, container)


def _primary_ends_and_none_replaces_it(cluster: Cluster) -> None:
    primary = cluster.primary()
    for unit in cluster.replicas():
        cluster.model.freeze(unit, "sentinel")
    _end_for_good(cluster, primary)


def _primary_and_sentinels_return(cluster: Cluster) -> None:
    _thaw(cluster)
    _start_again(cluster)


def _cut_primary_off(cluster: Cluster) -> None:
    cluster.model.cut(cluster.primary(), others=cluster.replicas())


def _heal(cluster: Cluster) -> None:
    for unit in cluster.units():
        cluster.model.heal(unit)


def _fill_a_volume(cluster: Cluster) -> None:
    # A replica that cannot write ends itself, which other alerts tell.
    cluster.model.fill_disk(cluster.primary(), "database")


def _free_the_volumes(cluster: Cluster) -> None:
    for unit in cluster.units():
        cluster.model.free_disk(unit, "database")
        # A rewrite that has failed counts until one does not.
        cluster.ask(unit, "redis", "BGREWRITEAOF")


def _die_again_and_again(cluster: Cluster) -> None:
    unit = cluster.replicas()[0]
    for _ in range(4):
        before = _info(cluster, unit, "run_id")
        cluster.model.kill_process(unit, "redis", wire.SERVER)

        def missing(before: str = before) -> list[str]:
            return [unit] if _info(cluster, unit, "run_id") in ("", before) else []

        cluster.until(missing)

        def young() -> list[str]:
            return [unit] if int(_info(cluster, unit, "uptime_in_seconds") or 0) < 3 else []

        # By an uptime that falls Prometheus sees the next start.
        cluster.until(young)


def _load_for_long(cluster: Cluster) -> None:
    unit = cluster.replicas()[0]
    writes = (f"SET key:{n} x EX 60" for n in range(KEYS))
    cluster.ask(cluster.primary(), "redis", *writes, "WAIT 2 0")
    # While it loads commands, Redis answers only after every 1024, which a scrape may miss.
    cluster.ask(unit, "redis", "BGREWRITEAOF")
    cluster.until(lambda: [unit] * (_info(cluster, unit, "aof_rewrite_in_progress") != "0"))
    _shell(cluster, unit, f"printf '{LOADS}\\n' >>{CONF}")
    cluster.model.kill_process(unit, "redis", wire.SERVER)


def _load_fast(cluster: Cluster) -> None:
    for unit in cluster.units():
        _shell(cluster, unit, f"sed -i '/^key-load-delay /d;/^loading-process-/d' {CONF}")
        cluster.ask(unit, "redis", "CONFIG SET key-load-delay 0")


def _copy_all_data(cluster: Cluster) -> None:
    """Have several programs take all data, as some backups do."""
    one = f"{wire.CLI} --rdb /tmp/copy-$n"
    script = f"read -r REDISCLI_AUTH; export REDISCLI_AUTH; n=0; while [ $n -lt {COPIES} ]; do "
    script += f"{one} & n=$((n + 1)); done; wait; rm -f /tmp/copy-*"
    _shell(cluster, cluster.primary(), script, cluster.password("redis") + "\n")


def _reach_maxmemory(cluster: Cluster) -> None:
    """Write more than fits; what may go has an end, so nothing of the clients that write goes."""
    primary = cluster.primary()
    most = int(_info(cluster, primary, "used_memory")) + ROOM_BYTES
    options = {"maxmemory": str(most), "maxmemory-policy": "volatile-lru"}
    cluster.model.config(APP, options)

    def missing() -> list[str]:
        found = cluster.ask(primary, "redis", "CONFIG GET maxmemory")[-1]
        return [] if found == str(most) else [f"maxmemory is {found}"]

    cluster.until(missing)
    for number in range(2 * ROOM_BYTES // PIECE_BYTES):
        key = f"piece:{number}"
        piece = (f"SET {key} x EX 60", f"SETRANGE {key} {PIECE_BYTES} x")
        cluster.ask(primary, "redis", *piece)


def _have_all_memory(cluster: Cluster) -> None:
    cluster.model.config(APP, {"maxmemory": None, "maxmemory-policy": None})


def _come_in_crowds(cluster: Cluster) -> None:
    """Open more connections than a replica takes, and close them."""
    unit = cluster.replicas()[0]
    cluster.ask(unit, "redis", f"CONFIG SET maxclients {STRANGERS // 2}")
    host = cluster.host(unit)
    process = cluster.model.spawn([sys.executable, "-c", _CONNECT, host, str(STRANGERS)])
    assert process.wait(30) == 0


def _take_all_clients(cluster: Cluster) -> None:
    for unit in cluster.units():
        cluster.ask(unit, "redis", "CONFIG SET maxclients 11000")


def _log_in_wrongly(cluster: Cluster) -> None:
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


def _stand_still(cluster: Cluster) -> None:
    """Freeze a Sentinel for longer than it takes for possible."""
    unit = cluster.replicas()[0]
    cluster.model.freeze(unit, "sentinel")
    time.sleep(3)
    cluster.model.thaw(unit, "sentinel")


def _wait_for_evidence(cluster: Cluster) -> None:
    quorum.turn(cluster, True)
    quorum.lose_primary_with_a_stale_replica(cluster)


def _give_evidence(cluster: Cluster) -> None:
    for unit in cluster.alive():
        # All but the former primary are up.
        with suppress(LabError):
            cluster.model.return_pod(unit)
    cluster.until(cluster.not_served)
    quorum.turn(cluster, False)


def _freeze_an_exporter(cluster: Cluster) -> None:
    cluster.model.freeze(cluster.replicas()[0], "redis", "serve-metrics")


def _serve_what_expires_soon(cluster: TlsCluster) -> None:
    go_to_tls(cluster, days=6)


def _renew(cluster: TlsCluster) -> None:
    before = served(cluster)
    cluster.model.config("ca", {"days": 90, "issue": 2})
    follow_renewal(cluster, before, has_new_authority=False)


def _schedule_backups_without_a_store(cluster: Cluster) -> None:
    cluster.model.config(APP, {"backup-schedule": "@daily"})


def _schedule_no_backups(cluster: Cluster) -> None:
    cluster.model.config(APP, {"backup-schedule": ""})


def _record_without_a_store(cluster: Cluster) -> None:
    cluster.model.config(APP, {"continuous-backup": True})


def _record_nothing(cluster: Cluster) -> None:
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
        moment = rewinding.moment_at(time.monotonic())
        cluster.until(lambda moment=moment: rewinding.not_recorded(cluster, moment))


def _end_continuous_backup(cluster: Cluster) -> None:
    _record_nothing(cluster)
    cluster.model.remove_application(object_store.APP)
    _store.close()


def _test_restores_without_a_backup(cluster: Cluster) -> None:
    folder = Path(_store.enter_context(TemporaryDirectory()))
    _store.enter_context(object_store.related(cluster.model, APP, folder))
    cluster.model.config(APP, {"backup-verify-schedule": "0 1 * * *"})


def _end_restore_tests(cluster: Cluster) -> None:
    cluster.model.config(APP, {"backup-verify-schedule": ""})
    cluster.model.remove_application(object_store.APP)
    _store.close()


def _leave(cluster: Cluster) -> None:
    cluster.model.remove_unit(APP, len(cluster.units()))


def _come_back(cluster: Cluster) -> None:
    cluster.until(lambda: list(cluster.units()), limit_s=2 * LIMIT_S)
    cluster.model.add_unit(APP, 3)


class _Following:
    """The application follows a bare Redis, until ``end``."""

    def __init__(self) -> None:
        self._stack = ExitStack()

    def _begin(self, cluster: Cluster) -> sides.Node:
        folder = Path(self._stack.enter_context(TemporaryDirectory()))
        bare = sides.bare_redis(cluster.model, folder, "--databases", "32")
        source = self._stack.enter_context(bare)
        app = sides.Application(cluster.model, APP)
        app.name_source(sides.secret_of(source))
        cluster.until(lambda: app.shows("blocked", "replace-data=true"))
        app.run("follow", {"replace-data": True})
        app.until_following()
        return source

    def lose_the_source(self, cluster: Cluster) -> None:
        self._begin(cluster).ask("SHUTDOWN NOSAVE")

    def fall_behind(self, cluster: Cluster) -> None:
        source, app = self._begin(cluster), sides.Application(cluster.model, APP)
        app.redis(app.primary()).ask("CLIENT PAUSE 20000 WRITE")
        source.ask("SET a b")

    def fail_a_command(self, cluster: Cluster) -> None:
        self._begin(cluster).ask("SELECT 20", "SET a b")

    def lift_the_fence(self, cluster: Cluster) -> None:
        source = self._begin(cluster)
        sides.Application(cluster.model, APP).run("promote-to-primary")
        source.ask("CONFIG SET min-replicas-to-write 0")

    def stop_the_source(self, cluster: Cluster) -> None:
        self._stack.close()
        cluster.model.config(APP, {"replicate-from": None})

    def forget_the_source(self, cluster: Cluster) -> None:
        self._begin(cluster)
        cluster.model.config(APP, {"replicate-from": None})

    def end(self, cluster: Cluster) -> None:
        self._stack.close()
        sides.Application(cluster.model, APP).run("promote-to-primary", {"force": True})
        cluster.model.config(APP, {"replicate-from": None})


_FOLLOWING = _Following()

FAULTS = (
    Fault(
        "the Redis of a replica is gone",
        ("RedisDown", "RedisReplicasMissing", "SentinelMissesNodes"),
        _replica_ends,
        _start_again,
        is_short=True,
    ),
    Fault("switchover", ("RedisPrimaryMoved",), _switch),
    Fault("a replica freezes", ("RedisReplicaLag",), _freeze_a_replica, _thaw),
    Fault("both replicas freeze under writes", ("RedisRefusesWrites",), _freeze_replicas, _thaw),
    Fault(
        "the Redis of the primary is gone, and two of three Sentinels freeze",
        ("RedisNoPrimary", "RedisReplicaLinkDown", "SentinelNoQuorum"),
        _primary_ends_and_none_replaces_it,
        _primary_and_sentinels_return,
    ),
    Fault(
        "the primary is cut off from the other units",
        ("RedisTwoPrimaries", "SentinelsDisagree"),
        _cut_primary_off,
        _heal,
    ),
    Fault(
        "the volume of the primary is full",
        ("RedisCannotPersist", "RedisVolumeLow", "RedisVolumeFillingUp"),
        _fill_a_volume,
        _free_the_volumes,
    ),
    Fault("a replica is killed four times", ("RedisRestarts",), _die_again_and_again),
    Fault("a replica loads slowly", ("RedisLoadsForLong",), _load_for_long, _load_fast),
    Fault(f"{COPIES} programs copy all data", ("RedisFullCopies",), _copy_all_data),
    Fault(
        "more is written than `maxmemory`",
        ("RedisMemoryNearlyFull", "RedisEvictsKeys"),
        _reach_maxmemory,
        _have_all_memory,
    ),
    Fault(
        "more clients come than a replica takes",
        ("RedisConnectionsNearlyFull",),
        _come_in_crowds,
        _take_all_clients,
    ),
    Fault("a client has a wrong password", ("RedisAccessDenied",), _log_in_wrongly),
    Fault("a fork takes 1.5 s", ("RedisForkSlow",), _fork_slowly, _fork_fast),
    Fault("a Sentinel is gone", ("SentinelDown",), _sentinel_ends, _sentinel_returns),
    Fault("a Sentinel stands still for 3 s", ("SentinelTilt",), _stand_still),
    Fault(
        "a stale replica is promoted",
        ("RedisFailoverWaiting",),
        _wait_for_evidence,
        _give_evidence,
    ),
    Fault("an exporter freezes", ("HostDown",), _freeze_an_exporter, _thaw),
    Fault(
        "backups are due, and there is no store",
        ("RedisBackupFailed", "RedisBackupOverdue"),
        _schedule_backups_without_a_store,
        _schedule_no_backups,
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
        _record_without_a_store,
        _record_nothing,
    ),
    Fault(
        "continuous backup is turned off and on",
        ("RedisContinuousBackupGap",),
        _interrupt_continuous_backup,
        _end_continuous_backup,
    ),
    Fault(
        "the source is gone", ("RedisSourceLinkDown",), _FOLLOWING.lose_the_source, _FOLLOWING.end
    ),
    Fault("a follower is paused", ("RedisSourceLag",), _FOLLOWING.fall_behind, _FOLLOWING.end),
    Fault(
        "a replicated command fails",
        ("RedisSourceDiverged",),
        _FOLLOWING.fail_a_command,
        _FOLLOWING.end,
    ),
    Fault(
        "the former source accepts writes",
        ("RedisSourceAcceptsWrites",),
        _FOLLOWING.lift_the_fence,
        _FOLLOWING.stop_the_source,
    ),
    Fault(
        "replicate-from is reset",
        ("RedisWritesHeld",),
        _FOLLOWING.forget_the_source,
        _FOLLOWING.end,
    ),
    Fault("no unit is left", ("HostMetricsMissing",), _leave, _come_back),
    Fault(
        "certificates that last for 6 days",
        ("RedisCertificateExpires",),
        _serve_what_expires_soon,
        _renew,
    ),
)
