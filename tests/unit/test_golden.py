# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Refresh from the state that released charms stored, recorded in ``tests/golden``."""

import json
import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Any

import pytest
import yaml
from ops import testing

import constants as c
from core import migrations
from core.acl_policy.acl import passwords_in
from loop import kubernetes
from tests.golden import RELEASES
from tests.golden.backups import RESTORE_TESTS
from tests.unit.support.juju import APP, MODEL, Juju, Related, host, image_of
from tests.unit.support.node_users import FakeUsers, content
from tests.unit.support.sweeps import sampled

GOLDEN = Path(__file__).parents[1] / "golden"
RECORDS = {
    f"{path.parent.name}/{path.stem}": path
    for each in RELEASES
    for path in sorted(GOLDEN.glob(f"{each}/*.yaml"))
}
SAMPLE = {path.stem: name for name, path in RECORDS.items()}.values()
"""Each scenario from the latest release; the other recordings are marked ``extended``."""
STANDBYS = {path.parts[-3]: path for path in sorted(GOLDEN.glob("*/standby/state.yaml"))}
PEERS = "redis-peers:"
CREDENTIALS = "credentials"
SERVICE = f"{APP}.{MODEL}.svc.cluster.local"
MODEL_UUID = "00000000-0000-4000-8000-000000000001"
KEY = "a-key"
ROUNDS = 4
"""Hooks per unit that a refresh needs to converge."""
SEALED = "configured internal passwords are made unique with the application's seal"
OWN_RIGHTS = "each revision derives the permissions of clients from their stored rules"
REASONS = {
    "*/valkey-client:*/read-only-endpoints is gone": "the host of a pod does not stay true",
    "*/peers/charm": "the recorded charm version changes",
    "07fed81/*/redis.conf/maxclients": "replicas, Sentinels and the charm have reserved slots",
    "*/redis.conf/repl-timeout": "replication links outlast a busy primary",
    "*/options/failover-quorum": "the default is true",
    "*/rights/relation-*": OWN_RIGHTS,
    "*/redis-relation/rights/default": OWN_RIGHTS,
    "*/exposed/rights/reports": OWN_RIGHTS,
    "210abee/*/rights/charmed-follower": "a promoted standby may probe its former source",
    "a0010b2/*/loading-process-events-interval-bytes is gone": "only for a load from the socket",
    "*/dashboards": "each revision publishes its own",
    "*/scrape_jobs": "Redis is scraped every 30 s",
    "*/alert_rules": "each revision publishes its own",
    "*/certificate_signing_requests": "a second request adds the primary and replica Services",
    "*/peers/one-name is gone": "these tests have no Kubernetes API",
    **{
        f"{release}/chosen-passwords/{fact}": SEALED
        for release in ("2635fe8", "07fed81")
        for fact in (
            *("credentials/operator-password", "credentials/replication-password"),
            *("users.acl/operator", "users.acl/replication", "redis.conf/masterauth", "*serial"),
        )
    },
    "2635fe8/*/rights/sentinel": "a Sentinel may also send FAILOVER",
    "2635fe8/*/rights/exporter": "the exporter reads neither the settings nor the slow log",
}
"""Expected differences from the recordings, as ``RELEASE/SCENARIO/FACT`` patterns with reasons."""


@dataclass
class Stored(Related):
    """A recorded relation on any endpoint."""

    name: str = ""

    @property
    def endpoint(self) -> str:
        return self.name


def databags(bags: Mapping[str, Any]) -> Iterator[tuple[int, Stored]]:
    """Yield each non-peer relation with its ID."""
    for name, bag in bags.items():
        if name.startswith(PEERS):
            continue
        endpoint, _, number = name.partition(":")
        units = {name: dict(data) for name, data in bag.items() if "/" in name}
        (app,) = bag.keys() - units.keys() - {APP}
        sides: dict[str, dict[int, dict[str, str]]] = {APP: {}, app: {}}
        for unit, data in units.items():
            side, _, place = unit.partition("/")
            sides[side][int(place)] = data
        local_app_data, remote_app_data = dict(bag[APP]), dict(bag[app])
        yield (
            int(number),
            Stored(app, sides[app], local_app_data, sides[APP], remote_app_data, endpoint),
        )


def peer_bags(golden: Mapping[str, Any]) -> Mapping[str, Mapping[str, str]]:
    return next(bags for name, bags in golden["databags"].items() if name.startswith(PEERS))


def secrets(golden: Mapping[str, Any]) -> Iterator[testing.Secret]:
    for ident, secret in golden["secrets"].items():
        owner = {APP: "app", "the user": None}.get(secret["owner"], "unit")
        yield testing.Secret(
            secret["content"],
            id=ident,
            label=secret.get("label"),
            owner=owner,  # type: ignore[arg-type]
            remote_grants={int(n): set(who) for n, who in secret.get("grants", {}).items()},
        )


class Refreshed:
    """An application loaded from a recording and refreshed to the current charm."""

    def __init__(
        self,
        golden: Mapping[str, Any],
        deploy: Callable[[int], Juju],
        monkeypatch: pytest.MonkeyPatch,
        folder: Path,
    ):
        self.golden = golden
        self.size = len(golden["volumes"])
        self.juju = juju = deploy(self.size)
        peers = peer_bags(golden)
        juju.cluster.app = peers[APP].get("primary-name", APP)
        juju.cluster.form([KEY])
        juju.keeps_stored_state = True
        juju.config = golden["config"]
        juju.app_data = dict(peers[APP])
        juju.unit_data = {number: dict(peers[f"{APP}/{number}"]) for number in range(self.size)}
        juju.related = dict(databags(golden["databags"]))
        found = {secret.label: secret for secret in secrets(golden)}
        juju.secret = found.pop(CREDENTIALS)
        juju.client_secrets = tuple(found.values())
        self._fail_over_to(juju.app_data["leader-host"])
        nodes = FakeUsers(juju, monkeypatch)
        acl = list(users(golden["settings"]["users.acl"]))
        for number in range(self.size):
            # Besides its password hash, a user may have a dummy hash that identifies the ACL rules
            # that the charm applied.
            known = {user: set(passwords_in(" ".join(rest).split())) for user, *rest in acl}
            nodes.users[host(number), "redis"] = known
            conf = golden["volumes"][f"{APP}/{number}"]["sentinel/sentinel.conf"]
            for user, rules in re.findall(r"^user (\S+) (.*)", conf, re.MULTILINE):
                digests = set(passwords_in(rules.split()))
                nodes.users[host(number), "sentinel"].setdefault(user, digests)
            # The recorded pods had no memory limit.
            execs = image_of(memory_bytes=None)
            juju.set_container(number, "redis", execs=execs)
            for name, text in golden["volumes"][f"{APP}/{number}"].items():
                path = juju.path(number, "redis", f"/var/lib/redis/{name}")
                path.parent.mkdir(exist_ok=True)
                path.write_text(text)
        self._resources = set()
        for name, text in golden["resources"].items():
            (folder / name).write_text(text)
            self._resources.add(testing.Resource(name=name, path=folder / name))
        self.states: dict[int, testing.State] = {}
        for _ in range(ROUNDS):
            for number in reversed(range(self.size)):
                self._run(number)

    def _fail_over_to(self, primary: str) -> None:
        """Fail over to the recorded primary."""
        cluster = self.juju.cluster
        if (first := cluster.primary) == primary:
            return
        for other in {*cluster.hosts} - {primary}:
            cluster.redises[other].settings["replica-priority"] = "0"
        cluster.kill(first, "redis")
        cluster.eventually(lambda: cluster.named == {primary}, f"{primary} is the primary")
        cluster.start(first)
        cluster.settle()

    def _run(self, number: int) -> None:
        is_first = number not in self.states
        if is_first and (self.size == 1 or host(number) != self.juju.cluster.primary):
            self.juju.cluster.kill(host(number))
        self.states[number] = self.juju.run(
            number,
            lambda on, _: on.upgrade_charm() if is_first else on.update_status(),
            resources=self._resources,
            model=testing.Model(name=MODEL, uuid=MODEL_UUID),
        )
        # The fake cluster has a single operator password; keep it in sync with the secret.
        assert self.juju.secret
        self.juju.cluster.password = content(self.juju.secret)["operator-password"]


@pytest.fixture(params=sampled(RECORDS, SAMPLE))
def name(request: pytest.FixtureRequest) -> str:
    return request.param


@pytest.fixture
def refreshed(
    name: str,
    deploy: Callable[[int], Juju],
    monkeypatch: pytest.MonkeyPatch,
    tmp_path: Path,
) -> Refreshed:
    golden = yaml.load(RECORDS[name].read_text(), yaml.CSafeLoader)
    # The recordings have no Kubernetes objects. test_kubernetes_objects.py adopts those.
    monkeypatch.setattr(kubernetes, "reconcile", lambda _, state: (state, False))
    return Refreshed(golden, deploy, monkeypatch, tmp_path)


def settings(text: str) -> dict[str, str]:
    """Parse a redis.conf; the last line for a setting wins."""
    lines = (line.partition(" ") for line in text.splitlines() if line and line[0] != "#")
    return {name: value for name, _, value in lines}


def users(text: str) -> Iterator[tuple[str, str, str]]:
    """Yield the name, password digest and rules of each user in an ACL file."""
    for line in text.splitlines():
        _, name, _, password, rights = line.split(" ", 4)
        yield name, password, rights


def facts(
    conf: str,
    acl: str,
    peers: Mapping[str, str],
    related: Mapping[int, Related],
    secrets: Iterable[testing.Secret],
) -> dict[str, str]:
    """Return the values that a refresh must preserve, keyed like ``redis.conf/databases``."""
    records = ("all-options", "options")
    found = {
        "redis.conf": settings(conf),
        "users.acl": {name: password for name, password, _ in users(acl)},
        "rights": {name: rights for name, _, rights in users(acl)},
        "peers": {key: text for key, text in peers.items() if key not in records},
        # Compare options individually, whichever record has them.
        "options": {k: v for key in records for k, v in json.loads(peers.get(key, "{}")).items()},
        **{str(secret.label): content(secret) for secret in secrets},
    }
    for number, each in related.items():
        found[f"{each.endpoint}:{number}"] = each.local_app_data
        found |= {
            f"{each.endpoint}:{number}/{unit}": local_unit_data
            for unit, local_unit_data in each.local_unit_data.items()
        }
    return {f"{of}/{name}": text for of, each in found.items() for name, text in each.items()}


def test_refresh_preserves_stored_state(name: str, refreshed: Refreshed):
    golden, juju = refreshed.golden, refreshed.juju
    bags = golden["databags"]
    before = facts(
        *golden["settings"].values(), peer_bags(golden)[APP], dict(databags(bags)), secrets(golden)
    )
    files = (juju.file(0, "redis", f"/etc/redis-k8s/{name}") for name in golden["settings"])
    assert juju.secret
    now = facts(*files, juju.app_data, juju.related, (juju.secret, *juju.client_secrets))
    # The pod agent adds this line. A percentage gives 0, since the pods have no memory limit.
    now["redis.conf/maxmemory"] = str(juju.agent_config(0, c.REDIS)["maxMemory"]["bytes"])
    for fact, text in before.items():
        text = re.sub(r', "read-only-endpoints": "[^"]*"', "", text)
        # Without a Service, clients get the primary's hostname.
        if now.get(fact) != text.replace(SERVICE, juju.cluster.primary):
            what = f"{name}/{fact}" if fact in now else f"{name}/{fact} is gone"
            assert any(fnmatchcase(what, each) for each in REASONS), (what, text, now.get(fact))
    # Every unit keeps its data and becomes active.
    cluster = juju.cluster
    cluster.eventually(cluster.is_settled, "the cluster is stable")
    assert [cluster.keys(each) for each in cluster.hosts] == [{KEY}] * refreshed.size
    for state in refreshed.states.values():
        assert state.unit_status == testing.ActiveStatus()
    assert refreshed.states[0].app_status.name == "active", refreshed.states[0].app_status


@pytest.mark.parametrize(
    "name", sampled((each for each in RECORDS if each.endswith("/failover-quorum")), SAMPLE)
)
def test_refresh_keeps_failover_quorum_files_valid(refreshed: Refreshed):
    """The pod agent deletes quorum.json if its ``Activation`` differs from the configured one."""
    for number, volume in enumerate(refreshed.golden["volumes"].values()):
        stored = json.loads(volume["quorum.json"])["Activation"]
        assert refreshed.juju.agent_config(number, c.REDIS)["failoverQuorum"] == stored


@pytest.mark.parametrize("release", STANDBYS)
def test_refresh_preserves_standby_state(
    release: str, deploy: Callable[[int], Juju], monkeypatch: pytest.MonkeyPatch, tmp_path: Path
):
    golden = yaml.load(STANDBYS[release].read_text(), yaml.CSafeLoader)
    stored = peer_bags(golden)[APP]
    report = json.loads(STANDBYS[release].with_name("source.json").read_text())
    login = golden["secrets"][golden["config"]["replicate-from"]]["content"]

    refreshed = Refreshed(golden, deploy, monkeypatch, tmp_path)
    juju = refreshed.juju
    assert juju.app_data[c.STANDBY_EPOCH_KEY] == stored["term"]
    # The operator's confirmation to replace the data is cleared after the first sync.
    order = json.loads(stored["follow"]) | {"confirmed": ""}
    assert order.items() <= json.loads(juju.app_data[c.ORDER_KEY]).items()
    expected = {
        "address": login["address"],
        "user": login["username"],
        "password": login["password"],
        "replicas": login["replicas"].split(","),
        # If either value changed, the pod agent's saved report on the source would be invalid.
        "id": report["id"],
        "standbyEpoch": report["term"],
    }
    source = juju.agent_config(0, c.REDIS)["source"]
    assert {key: source[key] for key in expected} == expected
    status = refreshed.states[0].app_status
    assert status.name == "active"
    assert login["address"] in status.message


@pytest.mark.parametrize("release", RESTORE_TESTS)
def test_refresh_keeps_result_of_restore_test(release: str, juju: Juju):
    peers = yaml.safe_load((RESTORE_TESTS[release] / "peers.yaml").read_text())
    stored = {key: peers[key] for key in ("last-restore-test", "restore-tests-since")}
    juju.app_data |= stored
    options = migrations.options(lambda key: peers.get(key, ""))
    juju.config["backup-verify-schedule"] = options["backup-verify-schedule"]
    juju.update_status(0)
    assert stored.items() <= juju.app_data.items()
    result, shown = (
        json.loads(stored["last-restore-test"]),
        juju.action(0, "status")["restore-test"],
    )
    assert shown.startswith("Restore test passed")
    assert f"{result['target']}: {result['keys']} keys" in shown
