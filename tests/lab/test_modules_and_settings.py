# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The options modules and redis-conf, with a real module and under clients that write."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from tests.lab.helpers.backups import done
from tests.lab.helpers.lab_cluster import APP, Cluster
from trials import object_store
from trials.cluster import ClusterError

ADD, COUNT = "FT.SUGADD words hello 1", "FT.SUGLEN words"
"""Commands of the module, for a key of one of its types."""
IMAGE = {"redis-image": "redis-modules"}
Form = Callable[[int, dict[str, str]], Cluster]


@pytest.fixture
def form(tmp_path: Path) -> Iterator[Form]:
    made: list[Cluster] = []

    def make(units: int, config: dict[str, str]) -> Cluster:
        made.append(Cluster(f"modules-{units}", tmp_path, config))
        made[-1].form(units, IMAGE)
        return made[-1]

    yield make
    for cluster in made:
        cluster.destroy()


def all_answer(cluster: Cluster, command: str, words: str, status: str = "active") -> None:
    """Wait until the reply of each Redis has some words, and the application has a status."""

    def others() -> list[str]:
        try:
            found = {u: " ".join(cluster.ask(u, "redis", command)) for u in cluster.units()}
        except ClusterError as e:
            return [str(e)]
        return [f"{unit}: {reply}" for unit, reply in found.items() if words not in reply]

    cluster.until(lambda: others() + cluster.shows(APP, status, ""))


def processes(cluster: Cluster) -> set[str]:
    lines = (line for unit in cluster.units() for line in cluster.ask(unit, "redis", "INFO"))
    return {line for line in lines if line.startswith("run_id:")}


def has_words(cluster: Cluster, unit: str) -> bool:
    return cluster.ask(unit, "redis", COUNT) == ["1"]


def refused(cluster: Cluster, config: dict[str, str], words: str) -> None:
    cluster.model.config(APP, config)
    cluster.until(lambda: cluster.shows(APP, "blocked", words))


def limit_a_user_to_a_prefix(cluster: Cluster, unit: str) -> None:
    """Add such a user: it gets only reviewed commands, also from the ACL file alone."""
    password = "a-long-password"
    secret = cluster.model.add_secret({"acl": f"user shop on >{password} ~shop:* +@all"})
    cluster.model.grant_secret(secret, APP)
    cluster.model.config(APP, {"users": secret})
    all_answer(cluster, "ACL USERS", "shop")
    cluster.model.wait_idle(120, hold_s=1.0)
    for before in ("PING", "ACL LOAD"):
        assert cluster.ask(unit, "redis", before) in (["PONG"], ["OK"])
        commands = ("FT.SUGLEN shop:words", "FT.DROP shop:index")
        replies = cluster.ask(unit, "redis", *commands, user="shop", password=password)
        assert replies[0] == "0" and replies[1].startswith("NOPERM")


@pytest.mark.long
def test_a_module_goes_and_comes_back_with_its_backup(form: Form, tmp_path: Path):
    cluster = form(3, {})
    with object_store.related(cluster.model, APP, tmp_path):
        cluster.model.wait_idle(120, hold_s=1.0)
        assert cluster.ask(cluster.primary(), "redis", ADD) == ["1"]
        refused(cluster, {"modules": "JSON, search"}, "the image lacks json; it has search")
        refused(cluster, {"modules": "none"}, "database 0 has keys of its type trietype0")
        backup = {"backup-id": done(cluster, cluster.leader(), "create-backup")["backup-id"]}

        assert cluster.ask(cluster.primary(), "redis", "DEL words") == ["1"]
        cluster.tick(cluster.leader())
        all_answer(cluster, COUNT, "unknown command")
        cluster.settle()
        failed = cluster.model.run(cluster.leader(), "restore", backup)
        assert "no matching module type 'trietype0'" in failed.message

        cluster.model.config(APP, {"modules": "search", "redis-conf": "io-threads 2"})
        all_answer(cluster, "CONFIG GET io-threads", "io-threads 2")
        cluster.settle()
        done(cluster, cluster.leader(), "restore", **backup)
        cluster.until(lambda: [u for u in cluster.units() if not has_words(cluster, u)])


def test_a_single_unit_takes_settings_and_gives_up_a_module(form: Form):
    cluster = form(1, {"redis-conf": "io-threads 2\nhz 20"})
    unit, first = cluster.primary(), processes(cluster)
    assert cluster.ask(unit, "redis", "CONFIG GET io-threads") == ["io-threads", "2"]
    assert not [line for line in cluster.model.log() if "RestartRedis" in line]

    refused(cluster, {"redis-conf": "io-threads 2\nhz fast\nhertz 5"}, "hertz: the server")
    assert cluster.ask(unit, "redis", "CONFIG GET hz") == ["hz", "20"]
    limit = "client-output-buffer-limit normal 1gb 0 0"
    cluster.model.config(APP, {"redis-conf": f"IO-Threads 2\r\n{limit} # slow readers\r\n"})
    all_answer(cluster, "CONFIG GET hz", "hz 10")
    all_answer(cluster, "CONFIG GET client-output-buffer-limit", f"normal {2**30} 0 0")
    assert processes(cluster) == first

    limit_a_user_to_a_prefix(cluster, unit)

    skips_fsync = "no-appendfsync-on-rewrite"
    cluster.model.config(APP, {"redis-conf": f"io-threads 2\n{skips_fsync} yes"})
    all_answer(cluster, f"CONFIG GET {skips_fsync}", f"{skips_fsync} yes")
    refused(cluster, {"persistence": "durable"}, f"remove {skips_fsync}, since")
    all_answer(cluster, "CONFIG GET io-threads", "io-threads 1", "blocked")
    cluster.model.wait_idle(120, hold_s=1.0)
    assert cluster.ask(unit, "redis", f"CONFIG GET {skips_fsync}") == [skips_fsync, "no"]
    cluster.model.config(APP, {"persistence": "fast"})
    all_answer(cluster, "CONFIG GET io-threads", "io-threads 2")

    # The append-only file now has a command of the module.
    assert cluster.ask(unit, "redis", ADD, "DEL words") == ["1", "1"]
    cluster.model.config(APP, {"redis-conf": "", "modules": "none"})
    all_answer(cluster, "CONFIG GET io-threads", "io-threads 1")
    all_answer(cluster, COUNT, "unknown command")
    cluster.settle()
