# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The modules and redis-conf options, with a real module and under client writes."""

from collections.abc import Callable
from pathlib import Path

import pytest

from tests.lab.helpers.backups import assert_restore_is_refused, create_backup, run_action
from tests.lab.helpers.lab_cluster import APP, LIMIT_S, Cluster
from trials import object_store
from trials.cluster import ROLL_LIMIT_S, ClusterError

pytestmark = pytest.mark.extended


ADD, COUNT = "FT.SUGADD words hello 1", "FT.SUGLEN words"
"""RediSearch commands that write and read a key of a module data type."""
IMAGE = {"redis-image": "redis-modules"}
type Make = Callable[..., Cluster]


def wait_for_reply(cluster: Cluster, command: str, text: str, status: str = "active") -> None:
    """Wait until every Redis replies with ``text`` and the application has ``status``."""

    def wrong_replies() -> list[str]:
        try:
            found = {u: " ".join(cluster.ask(u, "redis", command)) for u in cluster.units()}
        except ClusterError as e:
            return [str(e)]
        return [f"{unit}: {reply}" for unit, reply in found.items() if text not in reply]

    cluster.until(lambda: wrong_replies() + cluster.status_mismatch(APP, status, ""))


def has_module_key(cluster: Cluster, unit: str) -> bool:
    return cluster.ask(unit, "redis", COUNT) == ["1"]


def assert_config_blocks(cluster: Cluster, config: dict[str, str], text: str) -> None:
    cluster.model.config(APP, config)
    cluster.wait_for_status(APP, "blocked", text)


def check_prefix_user(cluster: Cluster, unit: str) -> None:
    """Check that a prefix-restricted user gets only vetted module commands, also on ACL LOAD."""
    password = "a-long-password"
    cluster.set_secret("users", {"acl": f"user shop on >{password} ~shop:* +@all"})
    wait_for_reply(cluster, "ACL USERS", "shop")
    cluster.model.wait_idle()
    for before in ("PING", "ACL LOAD"):
        assert cluster.ask(unit, "redis", before) in (["PONG"], ["OK"])
        commands = ("FT.SUGLEN shop:words", "FT.DROP shop:index")
        replies = cluster.ask(unit, "redis", *commands, user="shop", password=password)
        assert replies[0] == "0" and replies[1].startswith("NOPERM")


@pytest.mark.long
def test_module_data_blocks_unloading_and_needs_module_to_restore(
    make_cluster: Make, tmp_path: Path
):
    cluster = make_cluster(3, IMAGE)
    with object_store.related(cluster.model, APP, tmp_path):
        cluster.model.wait_idle()
        assert cluster.ask(cluster.primary(), "redis", ADD) == ["1"]
        assert_config_blocks(
            cluster, {"modules": "JSON, search"}, "the image lacks json; it has search"
        )
        assert_config_blocks(
            cluster, {"modules": "none"}, "database 0 has keys of its type trietype0"
        )
        backup = {"backup-id": create_backup(cluster, cluster.leader())}

        assert cluster.ask(cluster.primary(), "redis", "DEL words") == ["1"]
        cluster.tick(cluster.leader())
        wait_for_reply(cluster, COUNT, "unknown command")
        cluster.settle()
        reason = "no matching module type 'trietype0'"
        assert_restore_is_refused(cluster, cluster.leader(), backup, reason)

        cluster.model.config(APP, {"modules": "search", "redis-conf": "io-threads 2"})
        wait_for_reply(cluster, "CONFIG GET io-threads", "io-threads 2")
        cluster.settle()
        run_action(cluster, cluster.leader(), "restore", **backup)
        cluster.until(lambda: [u for u in cluster.units() if not has_module_key(cluster, u)])


def test_single_unit_applies_redis_conf_and_unloads_module(make_cluster: Make):
    cluster = make_cluster(1, IMAGE, config={"redis-conf": "io-threads 2\nhz 20"})
    unit, first = cluster.primary(), cluster.run_ids("redis")
    assert cluster.ask(unit, "redis", "CONFIG GET io-threads") == ["io-threads", "2"]
    assert not [line for line in cluster.model.log() if "RestartRedis" in line]

    assert_config_blocks(
        cluster, {"redis-conf": "io-threads 2\nhz fast\nhertz 5"}, "hertz: the server"
    )
    assert cluster.ask(unit, "redis", "CONFIG GET hz") == ["hz", "20"]
    limit = "client-output-buffer-limit normal 1gb 0 0"
    cluster.model.config(APP, {"redis-conf": f"IO-Threads 2\r\n{limit} # slow readers\r\n"})
    wait_for_reply(cluster, "CONFIG GET hz", "hz 10")
    wait_for_reply(cluster, "CONFIG GET client-output-buffer-limit", f"normal {2**30} 0 0")
    assert cluster.run_ids("redis") == first

    check_prefix_user(cluster, unit)

    skips_fsync = "no-appendfsync-on-rewrite"
    cluster.model.config(APP, {"redis-conf": f"io-threads 2\n{skips_fsync} yes"})
    wait_for_reply(cluster, f"CONFIG GET {skips_fsync}", f"{skips_fsync} yes")
    assert_config_blocks(cluster, {"persistence": "durable"}, f"remove {skips_fsync}, since")
    wait_for_reply(cluster, f"CONFIG GET {skips_fsync}", f"{skips_fsync} no", "blocked")
    cluster.model.wait_idle()
    # On Redis 7 the threads are safe.
    assert cluster.ask(unit, "redis", "CONFIG GET io-threads") == ["io-threads", "2"]
    assert cluster.run_ids("redis") == first
    cluster.model.config(APP, {"persistence": "fast"})
    wait_for_reply(cluster, f"CONFIG GET {skips_fsync}", f"{skips_fsync} yes")

    # Leave a module command in the AOF before unloading the module.
    assert cluster.ask(unit, "redis", ADD, "DEL words") == ["1", "1"]
    cluster.model.config(APP, {"redis-conf": "", "modules": "none"})
    wait_for_reply(cluster, "CONFIG GET io-threads", "io-threads 1")
    wait_for_reply(cluster, COUNT, "unknown command")
    cluster.settle()


@pytest.mark.long
def test_setting_is_taken_back_although_a_late_unit_restarts_with_it(make_cluster: Make):
    cluster = make_cluster(3)
    model, (leader, _, late) = cluster.model, cluster.alive()
    assert cluster.leader() == cluster.primary() == leader
    read = "CONFIG GET tcp-backlog"

    def wait_for(unit: str, command: str, value: str) -> None:
        def problems() -> list[str]:
            try:
                return [] if cluster.ask(unit, "redis", command)[-1] == value else [command]
            except ClusterError as e:
                return [str(e)]

        cluster.until(problems)

    # A unit sets this once it has written the new redis.conf, and before its turn to restart.
    model.config(APP, {"redis-conf": "tcp-backlog 600"})
    wait_for(late, "CONFIG GET propagation-error-behavior", "panic-on-replicas")
    model.freeze(late, "charm")
    wait_for(f"{APP}/1", read, "600")
    model.config(APP, {"redis-conf": None})
    wait_for(f"{APP}/1", read, "511")
    cluster.tick(leader)

    cluster.kill_server(late, "redis")
    wait_for(late, read, "600")
    model.thaw(late, "charm")
    wait_for_reply(cluster, read, "tcp-backlog 511")
    cluster.settle()
    cluster.until(lambda: ["still tracked"] * ("tcp-backlog" in str(cluster.peer_databags())))


def count_starts(cluster: Cluster, unit: str) -> int:
    """Return how often Redis has started in a unit's current pod."""
    logs = cluster.model.exec(unit, "redis", ["/charm/bin/pebble", "logs", "-n", "all", "redis"])
    return logs.stdout.count("Server initialized")


@pytest.mark.long
def test_io_threads_follows_image(make_cluster: Make):
    config = {"redis-conf": "io-threads 4"}
    cluster = make_cluster(3, {"redis-image": "redis-7.2"}, config=config)
    wait_for_reply(cluster, "CONFIG GET io-threads", "io-threads 4")

    def change_image(image: str, threads: int, status: str, text: str) -> None:
        cluster.model.attach_resource(APP, "redis-image", image)
        cluster.until(cluster.rolling, ROLL_LIMIT_S)
        wait_for_reply(cluster, "CONFIG GET io-threads", f"io-threads {threads}", status)
        for name in (APP, *cluster.units()) if status == "blocked" else (APP,):
            cluster.wait_for_status(name, status, text)
        cluster.until(lambda: cluster.problems(3) + cluster.not_served())
        cluster.model.wait_idle(LIMIT_S, hold_s=3.0)
        # Neither server can change its threads at run time, so it has had this number all along.
        assert [count_starts(cluster, unit) for unit in cluster.units()] == [1, 1, 1]
        cluster.assert_no_loss_or_error()

    change_image("valkey-8.1", 4, "active", "With io-threads, a crash of the primary may lose")
    cluster.model.config(APP, {"persistence": "durable"})
    change_image("redis-8.8", 1, "blocked", "remove io-threads, since on Redis 8.8.")
    assert not [line for line in cluster.model.log() if "RestartRedis" in line]
