# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Checks on each image that the settings allowed in ``redis-conf`` are safe.

They must not break the guarantees in docs/explanation/guarantees.md, such as durable writes.
"""

import re
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from core.parsers import redis_conf
from core.values.guarantees import UNKNOWN_VERSION, sends_before_aof_write, violated
from lab import server_image
from redis_client import ask, flat
from tests.functional.helpers.images import ALL_IMAGES, REPLICA_HOST, running
from tests.functional.helpers.real_cluster import wait_until
from workload.redis_node import version_in

REVIEWED = re.compile(
    "|".join(
        line
        for line in (Path(__file__).parent / "helpers/free_settings.txt").read_text().splitlines()
        if line and not line.startswith("#")
    )
)


STRICTEST = "durable"


def is_accepted(line: str, version: str = UNKNOWN_VERSION, persistence=STRICTEST) -> bool:
    try:
        lines = redis_conf.request("", line, persistence).lines
    except redis_conf.OptionError:
        return False
    return bool(lines) and not any(violated(persistence, *each, version) for each in lines)


@pytest.mark.parametrize("image", ALL_IMAGES)
def test_every_setting_is_refused_or_reviewed(image: str):
    with running(image) as server:
        defaults = flat(ask(server.client, "CONFIG GET", "*"))
    free = {name for name in defaults if is_accepted(f"{name} another-value")}
    assert sorted(name for name in free if not REVIEWED.fullmatch(name)) == []
    # Some risky settings are accepted only if they are set to the server's default value.
    guarded = [n for n in defaults.keys() - free if is_accepted(f'{n} "{defaults[n]}"')]
    of_newer_servers = defaults.keys() & {
        *("aof-load-corrupt-tail-max-size", "forkless-policy"),
        *("maxclients-reserved", "repl-compression"),
    }
    assert of_newer_servers <= set(guarded)
    assert sorted(set(guarded) - of_newer_servers) == [
        "io-threads",
        "no-appendfsync-on-rewrite",
        "rdbcompression",
        "repl-disable-tcp-nodelay",
        "replica-ignore-disk-write-errors",
        "replica-ignore-maxmemory",
        "slave-ignore-maxmemory",
    ]


@pytest.mark.long
@pytest.mark.parametrize("image", ALL_IMAGES)
@pytest.mark.parametrize("fsync", ["no", "always"], ids=["fast", "durable"])
def test_io_threads_is_accepted_only_if_replies_follow_aof_write(image: str, fsync: str):
    threads = ("--io-threads", "4", "--appendonly", "yes", "--appendfsync", fsync)
    with running(image, *threads, "--enable-debug-command", "yes") as server:
        info = ask(server.client, "INFO")
        (aof,) = server.folder.glob("appendonlydir/*.incr.aof")
        ask(server.client, "DEBUG", "AOF-FLUSH-SLEEP", 100_000)

        def count_early_replies(writer: int) -> int:
            keys = (f"key:{writer}:{number}:" for number in range(20))
            with server.connect() as client:
                return sum(
                    bool(client.set(key, "x")) and key not in aof.read_text() for key in keys
                )

        # A server uses its threads only while many clients wait.
        with ThreadPoolExecutor(32) as pool:
            early = sum(pool.map(count_early_replies, range(32)))
        assert ask(server.client, "INFO", "stats")["io_threaded_writes_processed"] > 0
    if fsync == "always":
        assert (early == 0) == is_accepted("io-threads 4", version_in(info))
    else:
        assert (early > 0) == sends_before_aof_write("4", version_in(info))


@pytest.mark.extended
@pytest.mark.parametrize("value", ["no", "yes"])
def test_no_appendfsync_on_rewrite_is_accepted_only_if_writes_stay_durable(value: str):
    durable = ("--appendonly", "yes", "--appendfsync", "always", "--rdb-key-save-delay", "1000000")
    with running("redis-8.0", *durable, "--no-appendfsync-on-rewrite", value) as server:
        server.client.mset({f"key:{number}": "x" for number in range(600)})
        ask(server.client, "BGSAVE")
        server.client.set("acknowledged", "x")
        on_disk, _ = ask(server.client, "WAITAOF", 1, 0, 200)
    assert bool(on_disk) == is_accepted(f"no-appendfsync-on-rewrite {value}")


@pytest.mark.parametrize("value", ["yes", "no"])
def test_replica_ignore_maxmemory_is_accepted_only_if_replica_keeps_all_keys(value: str):
    memory = ("--maxmemory", "3mb", "--maxmemory-policy", "allkeys-random")
    setting = ("--replica-ignore-maxmemory", value)
    with (
        running(server_image.selected()) as primary,
        running(server_image.selected(), *memory, *setting, host=REPLICA_HOST) as replica,
    ):
        replica.replicate(primary)
        for number in range(50):
            primary.client.set(f"key:{number}", "x" * 100_000)
        wait_until(lambda: primary.client.wait(1, 100) == 1, "the replica has all writes")
        has_all = replica.client.dbsize() == primary.client.dbsize()
    assert has_all == is_accepted(f"replica-ignore-maxmemory {value}")
