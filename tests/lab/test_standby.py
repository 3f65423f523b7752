# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A standby of a standalone Redis, of the Charmhub charm, or of another application."""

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
from tests.lab.security.helpers import certificates
from tests.lab.security.helpers.checks import SWITCH_LIMIT_S
from trials import object_store, servers, sides
from trials.bench import hook_cost
from trials.cluster import ROOT, ClusterError
from trials.sides import Application, Node, SideWriters, until

pytestmark = pytest.mark.long

PROMOTE, FOLLOW = "promote-to-primary", "follow"
FORCE, REPLACE = {"force": True}, {"replace-data": True}
WRITES_HELD = "Writes are held"
OUTAGE_S = 3600
"""Keeps a killed pod down for the rest of the test."""


@pytest.fixture
def model(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[Model]:
    model = Model(f"follow-{os.getpid()}")
    model.start()
    try:
        yield model
        log = model.log()
        if request.node.stash.get(FAILED, False):
            shutil.copytree(model.dir / "logs", tmp_path / "logs")
            (tmp_path / "logs/debug.log").write_text("\n".join(log))
            print(model.status(), f"The logs are in {tmp_path}/logs", sep="\n")
        assert [line for line in log if sides.BARE_PASSWORD in line] == []
        failed = {hook.name for hook in model.hooks() if hook.rc > 0 and not hook.cut_off}
        assert failed <= {FOLLOW, PROMOTE}, "the tests interrupt only these actions"
    finally:
        model.destroy()


@pytest.fixture
def writers(model: Model, tmp_path: Path) -> Iterator[SideWriters]:
    writers = SideWriters(model, tmp_path)
    yield writers
    writers.stop()


@pytest.fixture
def old(model: Model, tmp_path: Path) -> Iterator[Node]:
    """A standalone Redis with data, as the replication source."""
    with sides.bare_redis(model, tmp_path / "old") as node:
        node.fill(2)
        yield node


def deploy_standby(
    model: Model, source: Node, writers: SideWriters, units: int = 3
) -> Application:
    """Deploy a standby of ``source``, and start a writer against each side."""
    app = Application(model, "new").deploy(units)
    app.set_source(sides.source_secret(source))
    writers.start("old", source)
    app.until_standby()
    writers.start("new", app.service)
    return app


def wait_until_replicated(app: Application, writers: SideWriters, *names: str) -> None:
    """Wait until every unit has the acknowledged writes of the named writers (default: all)."""
    until(lambda: [each for u in app.units() for each in writers.lost(app.redis(u), *names)])


def assert_replicating(app: Application, writers: SideWriters) -> None:
    """Assert that the standby catches up with its source and has never accepted a write."""
    app.until_standby()
    writers.until_served("old")
    wait_until_replicated(app, writers)
    assert writers.order() == ["old"]


def promote(app: Application, writers: SideWriters) -> None:
    """Promote the standby, and assert that no write was lost."""
    assert app.run(PROMOTE)["lost"] == "nothing"
    writers.until_served(app.app)
    assert writers.lost(app.service) == []
    app.until_serving()


def metrics(app: Application, unit: str) -> dict[str, str]:
    text = servers.ask(app.model.spawn, f"http://{app.redis(unit).host}:9121/metrics")
    return dict(line.rsplit(" ", 1) for line in text.splitlines() if line.startswith("redis_"))


# Source: a standalone Redis


def test_migration_into_application_with_data_needs_confirmation(
    model: Model, old: Node, writers: SideWriters, tmp_path: Path
):
    app = Application(model, "new").deploy(3)
    app.until_serving()
    app.service.ask("SET own data")
    writers.start("old", old)
    with object_store.related(model, app.app, tmp_path):
        app.set_source(sides.source_secret(old))
        until(lambda: app.shows("blocked", "replace-data=true"))
        with pytest.raises(ClusterError, match="replace-data"):
            app.run(FOLLOW)
        assert app.service.ask("GET own", "SET own still") == ["data", "OK"]
        assert old.info()["sync_full"] == "0"

        model.wait_idle(sides.LIMIT_S)
        app.run(FOLLOW, REPLACE)
        app.until_standby()
        (backup,) = json.loads(app.run("list-backups", {"output": "json"})["backups"])
        saved = backup["backup-id"]
        writers.start("new", app.service)
        assert_replicating(app, writers)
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
        model.config(app.app, {"replicate-from": None})
        app.until_serving()
    wait_until_replicated(app, writers)
    assert writers.order() == ["old", "new"]
    assert {app.redis(unit).checksum() for unit in app.units()} == {old.checksum()}
    assert old.info()["sync_full"] == "1"
    assert metrics(app, app.alive()[0])["redis_writes_held"] == "0"

    # Automatic failover works again after the promotion.
    model.kill_pod(app.primary(), hold_s=OUTAGE_S)
    time.sleep(1)
    writers.until_served("new")


def test_unusable_source_blocks_with_reason_and_changes_no_data(
    model: Model, old: Node, writers: SideWriters
):
    app = Application(model, "new").deploy(1, {"maxmemory": "16M"})
    app.until_active()
    old.ask("ACL SETUSER copy on >copy-password +ping +info +replconf")
    login = {"address": old.host, "username": "copy", "password": "copy-password"}
    secret = app.set_source({"url": "http://old"})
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
    model.config(app.app, {"maxmemory": "200M"})
    app.until_standby()

    # The source's ACL user lacks the permission to fence it.
    writers.start("old", old)
    writers.start("new", app.service)
    writers.until_served("old")
    with pytest.raises(ClusterError, match="stop its writers"):
        app.run(PROMOTE)
    assert_replicating(app, writers)
    writers.stop("old")
    assert app.run(PROMOTE)["lost"].endswith("it could not be fenced")
    writers.until_served("new")
    assert writers.lost(app.service) == []
    until(lambda: old.ask("SET late 1") and app.shows("blocked", "Split brain"))
    assert metrics(app, "new/0")["redis_source_accepts_writes"] == "1"
    assert any("promotion: verified the fence" in line for line in model.log())
    model.config(app.app, {"replicate-from": None})
    app.until_serving()


def test_standby_survives_pod_kills_scaling_and_refresh(
    model: Model, old: Node, writers: SideWriters
):
    app = deploy_standby(model, old, writers)
    model.kill_pod(app.replicas()[0])
    assert_replicating(app, writers)
    assert old.info()["sync_full"] == "1"

    old.ask("CLIENT KILL TYPE replica")
    assert_replicating(app, writers)
    assert old.info()["sync_full"] == "1"

    first = app.primary()
    model.kill_pod(first, hold_s=OUTAGE_S)
    survivor = app.redis(next(unit for unit in app.units() if unit != first))
    writers.until_served("old")
    until(lambda: writers.lost(survivor))
    model.return_pod(first)
    assert_replicating(app, writers)

    app.run("switchover")
    assert_replicating(app, writers)
    app.run("rotate-passwords", {"user": c.REPLICATION_USER})
    assert_replicating(app, writers)
    model.refresh(app.app, ROOT)
    assert_replicating(app, writers)
    for units in (1, 3):
        model.scale_application(app.app, units)
        assert_replicating(app, writers)
    for unit in app.units():
        model.kill_pod(unit)
    assert_replicating(app, writers)
    promote(app, writers)
    assert writers.order() == ["old", "new"]


def test_source_restarting_empty_does_not_wipe_standby(
    model: Model, old: Node, writers: SideWriters, tmp_path: Path
):
    app = deploy_standby(model, old, writers)
    wanted = old.checksum()
    writers.stop("old")
    wait_until_replicated(app, writers)
    old.ask("SHUTDOWN NOSAVE")
    until(lambda: [] if app.run("status")["source-link"] == "down" else ["the link is up"])
    with pytest.raises(ClusterError, match="does not answer"):
        app.run(PROMOTE)

    def data_missing() -> list[str]:
        sizes = {unit: app.redis(unit).ask("DBSIZE") for unit in app.units()}
        return (
            [] if all(each == [str(wanted.keys + 1)] for each in sizes.values()) else [f"{sizes}"]
        )

    with sides.bare_redis(model, tmp_path / "empty") as empty:
        until(lambda: app.shows("blocked", "replace-data=true"))
        # The standby must stay blocked after its pods restart, even if the source has new data.
        empty.fill(3)
        for unit in app.units():
            model.kill_pod(unit)
        until(lambda: data_missing() + app.shows("blocked", "replace-data=true"), hold_s=10)
        assert {app.redis(unit).checksum() for unit in app.units()} == {wanted}
        assert empty.info()["sync_full"] == "0"

        app.run(FOLLOW, REPLACE)
        app.until_standby()
        assert {app.redis(unit).checksum() for unit in app.units()} == {empty.checksum()}
    assert writers.order() == ["old"]


def test_failed_replicated_command_blocks_until_cause_is_fixed(model: Model, tmp_path: Path):
    with sides.bare_redis(model, tmp_path / "old", "--databases", "32") as old:
        old.ask("SET balance 100")
        app = Application(model, "new").deploy(3)
        app.set_source(sides.source_secret(old))
        app.until_standby()
        if app.primary() == app.leader():
            app.run("switchover")
            app.until_standby()
        old.ask("SELECT 20", "SET balance of-another-tenant")
        until(lambda: app.shows("blocked", "DB index is out of range; it has keys in database 20"))
        with pytest.raises(ClusterError, match="a replicated command has failed"):
            app.run(PROMOTE)
        assert {app.redis(unit).ask("GET balance")[0] for unit in app.units()} == {"100"}
        assert metrics(app, app.leader())["redis_source_diverged"] == "1"

        model.config(app.app, {"databases": 32})
        until(
            lambda: (
                [] if app.service.info().get("db20") else app.shows("active") or ["no full sync"]
            )
        )
        app.until_standby()
        assert app.run(PROMOTE)["lost"] == "nothing"
        assert app.service.ask("SELECT 20", "GET balance") == ["OK", "of-another-tenant"]


def test_migration_survives_interruption_at_each_step(
    model: Model, old: Node, writers: SideWriters
):
    app = Application(model, "new").deploy(3)
    app.until_serving()
    app.service.ask("SET own data")
    app.set_source(sides.source_secret(old))
    until(lambda: app.shows("blocked", "replace-data=true"))
    model.wait_idle(sides.LIMIT_S)

    # Interrupt the follow action, so that Juju discards its confirmation.
    run_interrupted(app, FOLLOW, REPLACE)
    until(lambda: writability_misreported(app), hold_s=5)

    # Interrupt the initial full sync.
    old.ask("CONFIG SET rdb-key-save-delay 50000")
    app.run(FOLLOW, REPLACE)
    until(lambda: [] if old.info()["rdb_bgsave_in_progress"] == "1" else ["no full sync"])
    writers.start("old", old)
    writers.start("new", app.service)
    model.kill_pod(app.primary())
    old.ask("CONFIG SET rdb-key-save-delay 0")
    assert_replicating(app, writers)

    # Simulate a promotion that stopped right after fencing the source.
    old.ask(f"CONFIG SET min-replicas-to-write {c.START_GUARD}")
    model.kill_pod(app.leader())
    app.until_standby()
    assert writers.order() == ["old"]

    # Fail the action after Redis has been promoted, so that Juju discards the record of the
    # promotion in the peer databag.
    run_interrupted(app, PROMOTE)
    writers.until_served("new")
    app.until_serving()
    assert app.shows("active", "follows ") != []
    wait_until_replicated(app, writers)
    assert writers.order() == ["old", "new"]


def writability_misreported(app: Application) -> list[str]:
    accepts = app.service.ask("SET probe 1") == ["OK"]
    message = app.model.status()["applications"][app.app]["status"]["message"]
    parts = (message, *message.split("; "))
    denies = any(each.startswith((WRITES_HELD, "Read-only", "follows ")) for each in parts)
    return [f"{app.app} accepts writes: {accepts}, and says: {message}"] * (accepts == denies)


def run_interrupted(app: Application, action: str, params: dict[str, bool] | None = None) -> None:
    """Run an action with action-set failing, so that Juju discards the action's changes."""
    app.model.settings({"tool_faults": f"action-set@{app.app}:always"})
    with pytest.raises(ClusterError):
        app.run(action, params)
    app.model.settings({"tool_faults": ""})


# Source: the Charmhub charm


def test_standby_survives_failover_of_charmhub_source_and_keeps_sentinels_separate(
    model: Model, writers: SideWriters
):
    source = Application(model, "old").deploy(3, charm=CHARMHUB_CHARM)
    hook_cost.wait_for(model, source.app, 3, hook_cost.LIMIT_S)
    first = source.primary()
    source.redis(first).fill(2)
    wanted = source.redis(first).checksum()
    writers.start("old", source.redis(first))
    app = Application(model, "new").deploy(3, {"primary-name": source.app})
    app.set_source(
        {
            "sentinels": source.access.hosts[0].partition(".")[2],
            "primary-name": source.app,
            "password": str(source.access.redis_password),
            "sentinel-password": str(source.access.sentinel_password),
        }
    )
    app.until_standby()
    writers.start("new", app.service)
    assert_replicating(app, writers)

    # Stop writing first: the source's own failover could lose the last write.
    writers.stop("old")
    others = [unit for unit in source.units() if unit != first]
    until(lambda: [each for unit in others for each in writers.lost(source.redis(unit))])
    model.kill_pod(first, hold_s=OUTAGE_S)

    def promoted() -> list[Node]:
        # Sentinel disconnects the clients of each replica it reconfigures, so INFO can be empty.
        return [node for node in map(source.redis, others) if node.info().get("role") == "master"]

    until(lambda: [] if promoted() else ["no replica is promoted"])
    (second,) = promoted()
    writers.start("second", second)
    writers.until_served("second")
    wait_until_replicated(app, writers)
    app.until_standby()
    assert second.info()["sync_full"] == "0"

    for side, units in ((source, others), (app, app.units())):
        for unit in units:
            for kind in ("SENTINELS", "REPLICAS"):
                lines = side.sentinel(unit).ask(f"SENTINEL {kind} {source.app}")
                hosts = [lines[n + 1] for n, line in enumerate(lines) if line == "ip"]
                assert len(hosts) == 2 and all(h.startswith(f"{side.app}-") for h in hosts), hosts

    promote(app, writers)
    assert writers.order() == ["old", "second", "new"]
    assert app.service.checksum() == wanted


# Source: another application of this charm


def deploy_main_and_standby(
    model: Model, writers: SideWriters, units: int = 3
) -> tuple[Application, Application]:
    """Deploy a source and a standby with the same primary-name, each with a writer."""
    main = Application(model, "main").deploy(units)
    standby = Application(model, "standby").deploy(units, {"primary-name": main.app})
    main.until_serving()
    main.service.fill(2)
    writers.start("main", main.service)
    standby.set_source(main.run("get-follower-credentials"))
    standby.until_standby()
    writers.start("standby", standby.service)
    return main, standby


def make_standby(app: Application, writers: SideWriters) -> None:
    app.run(FOLLOW, REPLACE)
    app.until_standby()
    wait_until_replicated(app, writers)


def test_source_and_standby_swap_roles_and_swap_back(model: Model, writers: SideWriters):
    main, standby = deploy_main_and_standby(model, writers)
    wanted = main.service.checksum()
    promote(standby, writers)
    until(lambda: main.shows("blocked", WRITES_HELD))
    # The old source stays fenced across pod restarts and primary changes.
    for unit in main.units():
        model.kill_pod(unit)
    until(lambda: [u for u in main.units() if main.redis(u).ask("PING") != ["PONG"]], hold_s=10)
    until(lambda: main.shows("blocked", WRITES_HELD))

    main.set_source(standby.run("get-follower-credentials"))
    model.wait_idle(sides.LIMIT_S)
    make_standby(main, writers)
    promote(main, writers)
    until(lambda: standby.shows("blocked", WRITES_HELD))
    make_standby(standby, writers)
    assert writers.order() == ["main", "standby", "main"]
    assert {main.service.checksum(), standby.service.checksum()} == {wanted}


def test_standby_does_not_count_for_wait_or_min_replicas_of_source(
    model: Model, writers: SideWriters
):
    main, standby = deploy_main_and_standby(model, writers)
    assert main.service.ask("SET a 1", "WAIT 3 1000") == ["OK", "2"]
    replicas = main.replicas()
    for unit in replicas:
        model.freeze(unit, "redis")
    until(
        lambda: (
            [] if "NOREPLICAS" in main.service.ask("SET a 2")[0] else ["writes are still accepted"]
        ),
        hold_s=5,
    )
    for unit in replicas:
        model.thaw(unit, "redis")
    main.until_serving()

    full_syncs = standby.redis(standby.primary()).info()["sync_full"]
    main.run("switchover")
    writers.until_served("main")
    wait_until_replicated(standby, writers)
    assert standby.redis(standby.primary()).info()["sync_full"] == full_syncs

    # A single-unit source does not set min-replicas-to-write, and the standby replicates directly
    # from its primary.
    model.scale_application(main.app, 1)
    main.until_serving()
    wait_until_replicated(standby, writers)
    standby.until_standby()
    assert main.service.ask("SET a 3", "WAIT 1 2000") == ["OK", "0"]

    main.run("revoke-follower-credentials")
    until(lambda: [] if standby.run("status")["source-link"] == "down" else ["the link is up"])
    assert writers.order() == ["main"]


def test_old_source_rejoins_as_standby_after_forced_promotion(model: Model, writers: SideWriters):
    main, standby = deploy_main_and_standby(model, writers)
    wait_until_replicated(standby, writers)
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
    main.set_source(standby.run("get-follower-credentials"))
    until(lambda: main.shows("blocked", "replace-data=true"))
    main.run(FOLLOW, REPLACE)
    main.until_standby()
    standby.until_active()
    wait_until_replicated(main, writers, "standby")
    assert main.service.ask("EXISTS stray") == ["0"]
    assert writers.order() == ["main", "standby"]


def test_interrupted_promotion_leaves_at_most_one_writable_side(
    model: Model, writers: SideWriters
):
    main, standby = deploy_main_and_standby(model, writers)

    # The promotion stops after fencing, and the operator makes the source writable again.
    password = main.run("get-follower-credentials")["password"]
    login = f"AUTH {c.STANDBY_USER} {password}"
    main.service.ask(login, f"SUBSCRIBE {c.FENCE_CHANNEL}", limit_s=5)
    until(lambda: main.shows("blocked", WRITES_HELD) + standby.shows("active", "follows "))
    assert "NOREPLICAS" in main.service.ask("SET a 1")[0]
    main.run(PROMOTE, FORCE)
    writers.until_served("main")
    main.until_serving()
    standby.until_standby()

    # Kill the pod that runs the action as soon as the source is fenced.
    leader, service = standby.leader(), main.service
    with ThreadPoolExecutor(1) as pool:
        pool.submit(model.run, leader, PROMOTE)
        until(
            lambda: (
                [] if "NOREPLICAS" in service.ask("SET a 1")[0] else ["writes are still accepted"]
            )
        )
        model.kill_pod(leader)
    until(lambda: main.shows("blocked", WRITES_HELD) + standby.not_idle(), hold_s=5)
    follows = not standby.shows("active", "follows ")
    assert (standby.service.ask("SET a 1") != ["OK"]) == follows
    if follows:
        standby.until_standby()
        standby.run(PROMOTE)
    writers.until_served("standby")
    standby.until_serving()
    wait_until_replicated(standby, writers)
    assert writers.order() == ["main", "standby"]


def test_standby_survives_enabling_tls_and_removal_of_its_primary(model: Model):
    model.deploy(certificates.CHARM, app="ca")
    main = Application(model, "main").deploy(1)
    standby = Application(model, "standby").deploy(3)
    main.until_serving()
    secret = standby.set_source(main.run("get-follower-credentials"))

    def assert_replicates(key: str) -> None:
        assert main.service.ask(f"SET {key} 1") == ["OK"]
        until(lambda: [u for u in standby.units() if standby.redis(u).ask(f"GET {key}") != ["1"]])
        standby.until_standby()

    def turn_on_tls(app: Application) -> None:
        model.integrate(f"{app.app}:certificates", "ca:certificates")
        model.wait_idle(sides.LIMIT_S)
        model.config(app.app, {"enable-tls": True})
        app.tls = True
        until(
            lambda: [u for u in app.units() if app.redis(u).ask("PING") != ["PONG"]],
            limit_s=SWITCH_LIMIT_S,
        )
        app.until_active()

    def links() -> list[str]:
        return [line for line in main.service.ask("CLIENT LIST TYPE replica") if "addr=" in line]

    assert_replicates("plain")
    turn_on_tls(standby)
    assert_replicates("standby-has-tls")
    assert links()
    turn_on_tls(main)
    # The standby lacks the source's CA, so any remaining link would be plaintext.
    until(links)
    model.update_secret(secret, main.run("get-follower-credentials"))
    assert_replicates("both-have-tls")

    if standby.primary() != "standby/2":
        standby.run("switchover", {"unit": "standby/2"})
    model.scale_application(standby.app, 2)
    assert_replicates("primary-is-removed")
    assert standby.run(PROMOTE)["lost"] == "nothing"
    assert standby.service.ask("SET own 1") == ["OK"]
    assert "NOREPLICAS" in main.service.ask("SET own 1")[0]


def test_continuous_backup_of_standby_undoes_flush_on_source(
    model: Model, old: Node, writers: SideWriters, tmp_path: Path
):
    app = deploy_standby(model, old, writers)

    def listed(result: str) -> list[dict[str, str]]:
        return json.loads(app.run("list-backups", {"output": "json"}).get(result, "[]"))

    with object_store.related(model, app.app, tmp_path):
        model.config(app.app, {"continuous-backup": True})
        model.wait_idle(sides.LIMIT_S)
        until(lambda: [] if listed("periods") else ["no recovery window"])
        writers.stop()
        wanted = old.checksum()
        old.ask("FLUSHALL")
        until(lambda: [] if listed("flushes") else ["FLUSHALL is not listed"])
        app.run(PROMOTE)
        app.until_serving()
        app.run("restore", {"restore-to-time": listed("flushes")[0]["restore-to-time"]})
        wait_until_replicated(app, writers)
    assert app.service.checksum() == wanted
