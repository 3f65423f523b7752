# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""An application follows a bare Redis, the previous charm, or another application of this one."""

from __future__ import annotations

import json
import os
import shutil
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

import constants as c
from lab import Model
from tests.lab.helpers.charmhub import CHARMHUB_CHARM
from tests.lab.helpers.shared_cluster import FAILED
from tests.lab.security.helpers import authority
from trials import bench, object_store, servers, sides
from trials.cluster import ROOT, ClusterError
from trials.sides import Application, Node, SideWriters, until

pytestmark = pytest.mark.long

PROMOTE, FOLLOW = "promote-to-primary", "follow"
FORCE, REPLACE = {"force": True}, {"replace-data": True}
HOLDS = "Writes are held"
AWAY_S = 3600
"""For a pod that stays away."""


@pytest.fixture
def model(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[Model]:
    made = Model(f"follow-{os.getpid()}")
    made.start()
    try:
        yield made
        log = made.log()
        if request.node.stash.get(FAILED, False):
            shutil.copytree(made.dir / "logs", tmp_path / "logs")
            (tmp_path / "logs/debug.log").write_text("\n".join(log))
            print(made.status(), f"The logs are in {tmp_path}/logs", sep="\n")
        assert [line for line in log if sides.BARE_PASSWORD in line] == []
        failed = {hook.name for hook in made.hooks() if hook.rc > 0 and not hook.cut_off}
        assert failed <= {FOLLOW, PROMOTE}, "only these are cut off"
    finally:
        made.destroy()


@pytest.fixture
def writers(model: Model, tmp_path: Path) -> Iterator[SideWriters]:
    made = SideWriters(model, tmp_path)
    yield made
    made.stop()


@pytest.fixture
def old(model: Model, tmp_path: Path) -> Iterator[Node]:
    """A bare Redis with data."""
    with sides.bare_redis(model, tmp_path / "old") as node:
        node.fill(2)
        yield node


def following(model: Model, source: Node, writers: SideWriters, units: int = 3) -> Application:
    """Return a new application that follows a bare Redis; clients write to both."""
    app = Application(model, "new").deploy(units)
    app.name_source(sides.secret_of(source))
    writers.start("old", source)
    app.until_following()
    writers.start("new", app.service)
    return app


def until_all_have(app: Application, writers: SideWriters, *names: str) -> None:
    """Wait until each unit has what some sides, or all, have acknowledged."""
    until(lambda: [each for u in app.units() for each in writers.lost(app.redis(u), *names)])


def goes_on(app: Application, writers: SideWriters) -> None:
    """The application follows, and has never accepted a write."""
    app.until_following()
    writers.until_served("old")
    until_all_have(app, writers)
    assert writers.order() == ["old"]


def promote(app: Application, writers: SideWriters) -> None:
    """Promote as planned: nothing is lost."""
    assert app.run(PROMOTE)["lost"] == "nothing"
    writers.until_served(app.name)
    assert writers.lost(app.service) == []
    app.until_serving()


def metrics(app: Application, unit: str) -> dict[str, str]:
    text = servers.ask(app.model.spawn, f"http://{app.redis(unit).host}:9121/metrics")
    return dict(line.rsplit(" ", 1) for line in text.splitlines() if line.startswith("redis_"))


# From a bare Redis


def test_an_application_with_data_moves_in_after_a_confirmation(
    model: Model, old: Node, writers: SideWriters, tmp_path: Path
):
    app = Application(model, "new").deploy(3)
    app.until_serving()
    app.service.ask("SET own data")
    writers.start("old", old)
    with object_store.related(model, app.name, tmp_path):
        app.name_source(sides.secret_of(old))
        until(lambda: app.shows("blocked", "replace-data=true"))
        with pytest.raises(ClusterError, match="replace-data"):
            app.run(FOLLOW)
        assert app.service.ask("GET own", "SET own still") == ["data", "OK"]
        assert old.info()["sync_full"] == "0"

        model.wait_idle(sides.LIMIT_S)
        app.run(FOLLOW, REPLACE)
        app.until_following()
        (backup,) = json.loads(app.run("list-backups", {"output": "json"})["backups"])
        saved = backup["backup-id"]
        writers.start("new", app.service)
        goes_on(app, writers)
        assert app.run("create-backup")["backup-id"] != saved
        with pytest.raises(ClusterError, match="the application is read-only"):
            app.run("restore", {"backup-id": saved})

        status = app.run("status")
        assert (status["source"], status["source-link"]) == (f"{old.host}:6379", "up")
        assert int(status["source-lag-bytes"]) >= 0 and int(status["source-lag-seconds"]) < 60
        for unit in app.units():
            own, refusal, *_ = app.redis(unit).ask("GET own", "SET own again")
            assert (own, refusal.split()[0]) == ("", "READONLY")
            found = metrics(app, unit)
            assert (found["redis_source_link_up"], found["redis_writes_held"]) == ("1", "1")

        promote(app, writers)
        model.config(app.name, {"replicate-from": None})
        app.until_serving()
    until_all_have(app, writers)
    assert writers.order() == ["old", "new"]
    assert {app.redis(unit).checksum() for unit in app.units()} == {old.checksum()}
    assert old.info()["sync_full"] == "1"
    assert metrics(app, app.units()[0])["redis_writes_held"] == "0"

    # The Sentinels fail over by themselves again.
    model.kill_pod(app.primary(), hold_s=AWAY_S)
    time.sleep(1)
    writers.until_served("new")


def test_each_refusal_names_its_cause_and_touches_nothing(
    model: Model, old: Node, writers: SideWriters
):
    app = Application(model, "new").deploy(1, {"maxmemory": "16M"})
    app.until_active()
    old.ask("ACL SETUSER copy on >copy-password +ping +info +replconf")
    login = {"address": old.host, "username": "copy", "password": "copy-password"}
    secret = app.name_source({"url": "http://old"})
    until(lambda: app.shows("blocked", "unknown scheme"))
    for content, cause in (
        ({**login, "address": f"{old.host}:7001"}, "does not answer"),
        ({**login, "password": "wrong"}, "password"),
        (login, "restore"),
    ):
        model.update_secret(secret, content)
        until(lambda cause=cause: app.shows("blocked", cause))
    old.fill(30)
    old.ask("ACL SETUSER copy +psync")
    until(lambda: app.shows("blocked", "maxmemory"))
    assert app.service.ask("DBSIZE") == ["0"]
    model.config(app.name, {"maxmemory": "200M"})
    app.until_following()

    # This user may not hold the writes.
    writers.start("old", old)
    writers.start("new", app.service)
    writers.until_served("old")
    with pytest.raises(ClusterError, match="stop its writers"):
        app.run(PROMOTE)
    goes_on(app, writers)
    writers.stop("old")
    assert app.run(PROMOTE)["lost"].endswith("it could not be fenced")
    writers.until_served("new")
    assert writers.lost(app.service) == []
    until(lambda: old.ask("SET late 1") and app.shows("blocked", "Split brain"))
    assert metrics(app, "new/0")["redis_source_accepts_writes"] == "1"
    assert any("promotion: verified the fence" in line for line in model.log())
    model.config(app.name, {"replicate-from": None})
    app.until_serving()


def test_a_follower_goes_on_through_lost_pods_scaling_and_a_refresh(
    model: Model, old: Node, writers: SideWriters
):
    app = following(model, old, writers)
    model.kill_pod(app.replicas()[0])
    goes_on(app, writers)
    assert old.info()["sync_full"] == "1"

    old.ask("CLIENT KILL TYPE replica")
    goes_on(app, writers)
    assert old.info()["sync_full"] == "1"

    first = app.primary()
    model.kill_pod(first, hold_s=AWAY_S)
    survivor = app.redis(next(unit for unit in app.units() if unit != first))
    writers.until_served("old")
    until(lambda: writers.lost(survivor))
    model.return_pod(first)
    goes_on(app, writers)

    app.run("switchover")
    goes_on(app, writers)
    app.run("rotate-passwords", {"user": c.REPLICATION_USER})
    goes_on(app, writers)
    model.refresh(app.name, ROOT)
    goes_on(app, writers)
    for units in (1, 3):
        model.scale_application(app.name, units)
        goes_on(app, writers)
    for unit in app.units():
        model.kill_pod(unit)
    goes_on(app, writers)
    promote(app, writers)
    assert writers.order() == ["old", "new"]


def test_a_source_that_comes_back_empty_does_not_wipe_the_follower(
    model: Model, old: Node, writers: SideWriters, tmp_path: Path
):
    app = following(model, old, writers)
    wanted = old.checksum()
    writers.stop("old")
    until_all_have(app, writers)
    old.ask("SHUTDOWN NOSAVE")
    until(lambda: [] if app.run("status")["source-link"] == "down" else ["the link is up"])
    with pytest.raises(ClusterError, match="does not answer"):
        app.run(PROMOTE)

    def have_the_data() -> list[str]:
        sizes = {unit: app.redis(unit).ask("DBSIZE") for unit in app.units()}
        return (
            [] if all(each == [str(wanted.keys + 1)] for each in sizes.values()) else [f"{sizes}"]
        )

    with sides.bare_redis(model, tmp_path / "empty") as empty:
        until(lambda: app.shows("blocked", "replace-data=true"))
        # New pods must know it too, and their clients' writes at the source change nothing.
        empty.fill(3)
        for unit in app.units():
            model.kill_pod(unit)
        until(lambda: have_the_data() + app.shows("blocked", "replace-data=true"), hold_s=10)
        assert {app.redis(unit).checksum() for unit in app.units()} == {wanted}
        assert empty.info()["sync_full"] == "0"

        app.run(FOLLOW, REPLACE)
        app.until_following()
        assert {app.redis(unit).checksum() for unit in app.units()} == {empty.checksum()}
    assert writers.order() == ["old"]


def test_a_failed_command_blocks_until_its_cause_is_removed(model: Model, tmp_path: Path):
    with sides.bare_redis(model, tmp_path / "old", "--databases", "32") as old:
        old.ask("SET balance 100")
        app = Application(model, "new").deploy(3)
        app.name_source(sides.secret_of(old))
        app.until_following()
        if app.primary() == app.leader():
            app.run("switchover")
            app.until_following()
        old.ask("SELECT 20", "SET balance of-another-tenant")
        until(lambda: app.shows("blocked", "DB index is out of range; it has keys in database 20"))
        with pytest.raises(ClusterError, match="a replicated command has failed"):
            app.run(PROMOTE)
        assert {app.redis(unit).ask("GET balance")[0] for unit in app.units()} == {"100"}
        assert metrics(app, app.leader())["redis_source_diverged"] == "1"

        model.config(app.name, {"databases": 32})
        until(lambda: [] if app.service.info().get("db20") else app.shows("active") or ["no copy"])
        app.until_following()
        assert app.run(PROMOTE)["lost"] == "nothing"
        assert app.service.ask("SELECT 20", "GET balance") == ["OK", "of-another-tenant"]


def test_each_step_of_a_move_can_be_cut_off(model: Model, old: Node, writers: SideWriters):
    app = Application(model, "new").deploy(3)
    app.until_serving()
    app.service.ask("SET own data")
    app.name_source(sides.secret_of(old))
    until(lambda: app.shows("blocked", "replace-data=true"))
    model.wait_idle(sides.LIMIT_S)

    # Juju forgets the confirmation.
    cut_at_its_end(app, FOLLOW, REPLACE)
    until(lambda: says_whether_it_accepts_writes(app), hold_s=5)

    # The first copy ends in its middle.
    old.ask("CONFIG SET rdb-key-save-delay 50000")
    app.run(FOLLOW, REPLACE)
    until(lambda: [] if old.info()["rdb_bgsave_in_progress"] == "1" else ["no copy"])
    writers.start("old", old)
    writers.start("new", app.service)
    model.kill_pod(app.primary())
    old.ask("CONFIG SET rdb-key-save-delay 0")
    goes_on(app, writers)

    # The source holds its writes, and the promotion goes no further.
    old.ask(f"CONFIG SET min-replicas-to-write {c.START_GUARD}")
    model.kill_pod(app.leader())
    app.until_following()
    assert writers.order() == ["old"]

    # The term has grown, and Juju forgets that.
    cut_at_its_end(app, PROMOTE)
    writers.until_served("new")
    app.until_serving()
    assert app.shows("active", "follows ") != []
    until_all_have(app, writers)
    assert writers.order() == ["old", "new"]


def says_whether_it_accepts_writes(app: Application) -> list[str]:
    accepts = app.service.ask("SET probe 1") == ["OK"]
    message = app.model.status()["applications"][app.name]["status"]["message"]
    denies = message.startswith((HOLDS, "Read-only", "follows "))
    return [f"{app.name} accepts writes: {accepts}, and says: {message}"] * (accepts == denies)


def cut_at_its_end(app: Application, action: str, params: dict[str, bool] | None = None) -> None:
    """Run an action whose process fails when it sets its results, so that Juju keeps nothing."""
    app.model.settings({"tool_faults": f"action-set@{app.name}:always"})
    with pytest.raises(ClusterError):
        app.run(action, params)
    app.model.settings({"tool_faults": ""})


# From the previous charm


def test_the_previous_charm_fails_over_in_the_middle_and_no_sentinels_mix(
    model: Model, writers: SideWriters
):
    source = Application(model, "old").deploy(3, charm=CHARMHUB_CHARM)
    bench.wait_for(model, source.name, 3, bench.LIMIT_S)
    first = source.primary()
    source.redis(first).fill(2)
    wanted = source.redis(first).checksum()
    writers.start("old", source.redis(first))
    app = Application(model, "new").deploy(3, {"primary-name": source.name})
    app.name_source(
        {
            "sentinels": source.access.hosts[0].partition(".")[2],
            "primary-name": source.name,
            "password": str(source.access.redis_password),
            "sentinel-password": str(source.access.sentinel_password),
        }
    )
    app.until_following()
    writers.start("new", app.service)
    goes_on(app, writers)

    # The source itself would lose the last write of a primary that dies under writes.
    writers.stop("old")
    others = [unit for unit in source.units() if unit != first]
    until(lambda: [each for unit in others for each in writers.lost(source.redis(unit))])
    model.kill_pod(first, hold_s=AWAY_S)
    until(lambda: [first] * all(source.redis(u).info()["role"] == "slave" for u in others))
    second = next(node for u in others if (node := source.redis(u)).info()["role"] == "master")
    writers.start("second", second)
    writers.until_served("second")
    until_all_have(app, writers)
    app.until_following()
    assert second.info()["sync_full"] == "0"

    for side, units in ((source, others), (app, app.units())):
        for unit in units:
            for kind in ("SENTINELS", "REPLICAS"):
                lines = side.sentinel(unit).ask(f"SENTINEL {kind} {source.name}")
                hosts = [lines[n + 1] for n, line in enumerate(lines) if line == "ip"]
                assert len(hosts) == 2 and all(h.startswith(f"{side.name}-") for h in hosts), hosts

    promote(app, writers)
    assert writers.order() == ["old", "second", "new"]
    assert app.service.checksum() == wanted


# Two applications of this charm


def main_and_standby(
    model: Model, writers: SideWriters, units: int = 3
) -> tuple[Application, Application]:
    """Return two applications with one name of the primary; clients write to both."""
    main = Application(model, "main").deploy(units)
    standby = Application(model, "standby").deploy(units, {"primary-name": main.name})
    main.until_serving()
    main.service.fill(2)
    writers.start("main", main.service)
    standby.name_source(main.run("get-follower-credentials"))
    standby.until_following()
    writers.start("standby", standby.service)
    return main, standby


def follow_again(app: Application, writers: SideWriters) -> None:
    app.run(FOLLOW, REPLACE)
    app.until_following()
    until_all_have(app, writers)


def test_two_applications_change_sides_and_back(model: Model, writers: SideWriters):
    main, standby = main_and_standby(model, writers)
    wanted = main.service.checksum()
    promote(standby, writers)
    until(lambda: main.shows("blocked", HOLDS))
    # Neither new pods nor another primary end the hold.
    for unit in main.units():
        model.kill_pod(unit)
    until(lambda: [u for u in main.units() if main.redis(u).ask("PING") != ["PONG"]], hold_s=10)
    until(lambda: main.shows("blocked", HOLDS))

    main.name_source(standby.run("get-follower-credentials"))
    model.wait_idle(sides.LIMIT_S)
    follow_again(main, writers)
    promote(main, writers)
    until(lambda: standby.shows("blocked", HOLDS))
    follow_again(standby, writers)
    assert writers.order() == ["main", "standby", "main"]
    assert {main.service.checksum(), standby.service.checksum()} == {wanted}


def test_a_follower_counts_for_neither_wait_nor_the_write_guard_of_its_source(
    model: Model, writers: SideWriters
):
    main, standby = main_and_standby(model, writers)
    assert main.service.ask("SET a 1", "WAIT 3 1000") == ["OK", "2"]
    replicas = main.replicas()
    for unit in replicas:
        model.freeze(unit, "redis")
    until(lambda: [] if "NOREPLICAS" in main.service.ask("SET a 2")[0] else ["it accepts"], 5)
    for unit in replicas:
        model.thaw(unit, "redis")
    main.until_serving()

    copies = standby.redis(standby.primary()).info()["sync_full"]
    main.run("switchover")
    writers.until_served("main")
    until_all_have(standby, writers)
    assert standby.redis(standby.primary()).info()["sync_full"] == copies

    # One unit has no guard, and sends the data itself.
    model.scale_application(main.name, 1)
    main.until_serving()
    until_all_have(standby, writers)
    standby.until_following()
    assert main.service.ask("SET a 3", "WAIT 1 2000") == ["OK", "0"]

    main.run("revoke-follower-credentials")
    until(lambda: [] if standby.run("status")["source-link"] == "down" else ["the link is up"])
    assert writers.order() == ["main"]


def test_after_a_forced_promotion_the_first_returns_as_a_follower(
    model: Model, writers: SideWriters
):
    main, standby = main_and_standby(model, writers)
    until_all_have(standby, writers)
    copied = writers.acknowledged("main")[:-100]
    for unit in main.units():
        model.cut(unit)
    writers.stop("main")
    with pytest.raises(ClusterError, match="does not answer"):
        standby.run(PROMOTE)
    assert 0 < int(standby.run(PROMOTE, FORCE)["last-write-age-seconds"]) < sides.LIMIT_S
    writers.until_served("standby")
    standby.until_serving()
    assert set(map(str, copied)) <= set(standby.service.ask("LRANGE main 0 -1"))

    for unit in main.units():
        model.heal(unit)
    main.until_serving()
    until(lambda: standby.shows("blocked", "Split brain"))
    main.service.ask("SET stray 1")
    main.name_source(standby.run("get-follower-credentials"))
    until(lambda: main.shows("blocked", "replace-data=true"))
    main.run(FOLLOW, REPLACE)
    main.until_following()
    standby.until_active()
    until_all_have(main, writers, "standby")
    assert main.service.ask("EXISTS stray") == ["0"]
    assert writers.order() == ["main", "standby"]


def test_a_promotion_that_is_cut_off_leaves_one_side_that_accepts_writes_or_none(
    model: Model, writers: SideWriters
):
    main, standby = main_and_standby(model, writers)

    # It ends after its first step, and the operator lets the source serve again.
    password = main.run("get-follower-credentials")["password"]
    login = f"AUTH {c.FOLLOWER_USER} {password}"
    main.service.ask(login, f"SUBSCRIBE {c.YIELD_CHANNEL}", limit_s=5)
    until(lambda: main.shows("blocked", HOLDS) + standby.shows("active", "follows "))
    assert "NOREPLICAS" in main.service.ask("SET a 1")[0]
    main.run(PROMOTE, FORCE)
    writers.until_served("main")
    main.until_serving()
    standby.until_following()

    # The pod of the action dies as soon as the source holds its writes.
    leader, service = standby.leader(), main.service
    with ThreadPoolExecutor(1) as pool:
        pool.submit(model.run, leader, PROMOTE)
        until(lambda: [] if "NOREPLICAS" in service.ask("SET a 1")[0] else ["it accepts"])
        model.kill_pod(leader)
    until(lambda: main.shows("blocked", HOLDS) + standby.not_at_rest(), hold_s=5)
    follows = not standby.shows("active", "follows ")
    assert (standby.service.ask("SET a 1") != ["OK"]) == follows
    if follows:
        standby.until_following()
        standby.run(PROMOTE)
    writers.until_served("standby")
    standby.until_serving()
    until_all_have(standby, writers)
    assert writers.order() == ["main", "standby"]


def test_a_standby_goes_on_through_tls_on_each_side_and_the_removal_of_its_primary(model: Model):
    model.deploy(authority.CHARM, app="ca")
    main = Application(model, "main").deploy(1)
    standby = Application(model, "standby").deploy(3)
    main.until_serving()
    secret = standby.name_source(main.run("get-follower-credentials"))

    def gets(key: str) -> None:
        assert main.service.ask(f"SET {key} 1") == ["OK"]
        until(lambda: [u for u in standby.units() if standby.redis(u).ask(f"GET {key}") != ["1"]])
        standby.until_following()

    def turn_on_tls(app: Application) -> None:
        model.integrate(f"{app.name}:certificates", "ca:certificates")
        model.wait_idle(sides.LIMIT_S)
        model.config(app.name, {"enable-tls": True})
        app.tls = True
        until(lambda: [u for u in app.units() if app.redis(u).ask("PING") != ["PONG"]])
        app.until_active()

    def links() -> list[str]:
        return [line for line in main.service.ask("CLIENT LIST TYPE replica") if "addr=" in line]

    gets("plain")
    turn_on_tls(standby)
    gets("standby-has-tls")
    assert links()
    turn_on_tls(main)
    # The standby has no CA for it yet, so only a link in plain text could remain.
    until(links)
    model.update_secret(secret, main.run("get-follower-credentials"))
    gets("both-have-tls")

    if standby.primary() != "standby/2":
        standby.run("switchover", {"unit": "standby/2"})
    model.scale_application(standby.name, 2)
    gets("primary-is-removed")
    assert standby.run(PROMOTE)["lost"] == "nothing"
    assert standby.service.ask("SET own 1") == ["OK"]
    assert "NOREPLICAS" in main.service.ask("SET own 1")[0]


def test_continuous_backup_of_a_follower_undoes_a_flush_at_its_source(
    model: Model, old: Node, writers: SideWriters, tmp_path: Path
):
    app = following(model, old, writers)

    def listed(result: str) -> list[dict[str, str]]:
        return json.loads(app.run("list-backups", {"output": "json"}).get(result, "[]"))

    with object_store.related(model, app.name, tmp_path):
        model.config(app.name, {"continuous-backup": True})
        model.wait_idle(sides.LIMIT_S)
        until(lambda: [] if listed("periods") else ["there is no period"])
        writers.stop()
        wanted = old.checksum()
        old.ask("FLUSHALL")
        until(lambda: [] if listed("flushes") else ["FLUSHALL is not listed"])
        app.run(PROMOTE)
        app.until_serving()
        app.run("restore", {"restore-to-time": listed("flushes")[0]["restore-to-time"]})
        until_all_have(app, writers)
    assert app.service.checksum() == wanted
