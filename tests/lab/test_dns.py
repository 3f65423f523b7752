# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The charm under realistic DNS behaviour and IP address reuse.

The pods' search path includes the node's domain, where queries time out. DNS answers are cached
for a few seconds, pod addresses are reused, and the namespace differs from the model name.
"""

import contextlib
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

import constants as c
from core.acl_policy import acl
from lab import LabError
from tests.lab.helpers import listener
from tests.lab.helpers.lab_cluster import APP, PERIOD_S, ROLL_LIMIT_S, ROOT, Cluster, cli
from trials import writers
from trials.clients import replies
from trials.clients.checker import WriteLog
from trials.cluster import ClusterError

CACHE_S = 5.0
LONG_CACHE_S = 30.0
"""The cache time of Canonical Kubernetes."""
NAMESPACE = "controller-of-names"
SETTINGS = {
    "namespace": NAMESPACE,
    "node_domain": "node.example",
    "upstream": "silent",
    "dns_cache_s": CACHE_S,
    "reuse_addresses": True,
    "lease_s": 5.0,
}
CLIENT_ADDRESS = "10.1.0.2"
FOREIGN_CHARM = ROOT / "lab/selftests/probe-charm"
HOSTS_DELAY_S = CACHE_S + 10
"""Maximum delay of an /etc/hosts update: the DNS cache time plus a few polling intervals."""
NO_REPLY = ("ConnectionError", "TimeoutError")
"""The errors of a write that Redis has not answered."""


def hosts_file(trio: Cluster, unit: str, container: str = "redis") -> dict[str, str]:
    """Return a container's /etc/hosts as a map from host name to address."""
    result = trio.model.exec(unit, container, ["cat", "/etc/hosts"])
    lines = [line.partition("#")[0].split() for line in result.stdout.splitlines()]
    return {host: text[0] for text in lines for host in text[1:]}


def stale_entries(cluster: Cluster) -> set[tuple[str, str]]:
    """Return the pairs of a unit and a running peer whose /etc/hosts entry there is wrong."""
    running = {unit: each for unit, each in cluster.units().items() if each["address"]}
    found = set()
    for unit in running:
        # The pod may have just ended.
        with contextlib.suppress(LabError):
            entries = hosts_file(cluster, unit)
            for peer, each in running.items():
                if entries.get(each["host"], each["address"]) != each["address"]:
                    found.add((unit, peer))
    return found


def not_eligible(trio: Cluster, unit: str) -> list[str]:
    """Return why a restarted replica is not yet eligible for promotion."""
    try:
        output = trio.ask(unit, "redis", "CONFIG GET replica-priority", "INFO replication")
    except (ClusterError, LabError) as e:
        return [f"{unit} does not answer: {e}"]
    is_eligible = output[1] == str(c.ELIGIBLE) and "master_link_status:up" in output
    return [] if is_eligible else [f"{unit} is not in sync"]


def reset_hosts_file(trio: Cluster, unit: str) -> None:
    """Make a unit lose its /etc/hosts entry for a peer whose pod was just killed.

    Waits for the DNS cache to expire, then restarts a container, so that Kubernetes rewrites
    /etc/hosts.
    """
    time.sleep(CACHE_S + 1)
    trio.model.kill_process(unit, "redis", "pebble")


@contextlib.contextmanager
def pod_down(trio: Cluster, unit: str, hold_s: float) -> Iterator[None]:
    """Keep a unit's pod down during the block, which must finish within ``hold_s``."""
    started_s = time.monotonic()
    trio.model.kill_pod(unit, hold_s=hold_s)
    yield
    assert time.monotonic() < started_s + hold_s, "the pod returned before the block ended"
    trio.model.return_pod(unit)


@contextlib.contextmanager
def dns_only(trio: Cluster) -> Iterator[None]:
    """Turn the Kubernetes API off during the block, so that the agents believe DNS."""
    trio.model.settings({"kube_api": "off"})
    try:
        yield
    finally:
        trio.model.settings({"kube_api": "ok"})


@contextlib.contextmanager
def capture_traffic(trio: Cluster, address: str, beside: str | None = None) -> Iterator[list[str]]:
    """Capture traffic to an address. The yielded list is filled when the block exits."""
    process = trio.model.spawn(
        [sys.executable, listener.__file__, address],
        beside=beside,
        stdout=subprocess.PIPE,
        text=True,
    )
    assert process.stdout is not None
    lines: list[str] = []
    try:
        assert process.stdout.readline() == "listening\n"
        yield lines
    finally:
        process.kill()
        lines += process.stdout.read().splitlines()
        process.wait()


@pytest.mark.long
def test_namespace_can_differ_from_model_name(trio: Cluster):
    for unit in trio.units():
        assert f".{NAMESPACE}.svc." in trio.host(unit)
        assert trio.host(unit) in hosts_file(trio, trio.leader())


@pytest.mark.long
def test_process_reusing_address_of_dead_peer_receives_no_password(trio: Cluster):
    unit = trio.primary()
    others = [other for other in trio.units() if other != unit]
    host, address = trio.host(unit), trio.units()[unit]["address"]
    trio.model.elect(others[0])
    with pod_down(trio, unit, hold_s=60):
        time.sleep(HOSTS_DELAY_S)
        trio.model.deploy(FOREIGN_CHARM, app="foreign")
        foreign_units = trio.model.wait(
            lambda status: any(
                each["address"] for each in status["applications"]["foreign"]["units"].values()
            ),
            30,
        )["applications"]["foreign"]["units"]
        (foreign,) = foreign_units
        assert foreign_units[foreign]["address"] == address
        with capture_traffic(trio, address, beside=foreign) as lines:
            for other in others:
                trio.tick(other)
            time.sleep(10)
        assert lines == []
        for other in others:
            for container in ("charm", "redis", "sentinel"):
                assert hosts_file(trio, other, container)[host].startswith("239.255.")
    trio.model.remove_application("foreign")


@pytest.mark.long
def test_foreign_redis_at_primary_address_does_not_prevent_failover(trio: Cluster):
    """The foreign Redis has no password, and Sentinels reach it before the DNS entry expires."""
    unit = trio.primary()
    others = [other for other in trio.units() if other != unit]
    address = trio.units()[unit]["address"]
    down_after = trio.model.config(APP)["down-after"]
    trio.model.deploy(FOREIGN_CHARM, app="foreign")
    trio.model.wait(
        lambda status: status["applications"]["foreign"]["units"]["foreign/0"]["address"], 30
    )
    # The foreign Redis must be up before the Sentinels mark the primary as down.
    trio.model.config(APP, {"down-after": 15000})
    trio.settle()
    with dns_only(trio), pod_down(trio, unit, hold_s=120):
        trio.model.kill_pod("foreign/0")

        def address_not_reused() -> list[str]:
            units = trio.model.status()["applications"]["foreign"]["units"]
            found = units["foreign/0"]["address"]
            return [] if found == address else [f"the foreign pod is at {found}"]

        trio.until(address_not_reused, limit_s=10)
        # Clients also reach this Redis while DNS caches the address, so it must refuse writes.
        argv = ["redis-server", "--protected-mode", "no", "--min-replicas-to-write", "1"]
        argv += ["--save", ""]
        foreign = trio.model.spawn(argv, beside="foreign/0", stdout=subprocess.DEVNULL)
        try:
            trio.until(
                lambda: [] if trio.recorded_primary() in others else ["no failover yet"],
                limit_s=60,
            )
        finally:
            foreign.kill()
            foreign.wait()
    trio.model.remove_application("foreign")
    trio.model.config(APP, {"down-after": down_after})


@pytest.mark.long
def test_address_of_peer_is_updated_while_another_peer_is_missing(trio: Cluster):
    primary, (away, moved) = trio.primary(), trio.replicas()
    trio.model.elect(primary)
    with pod_down(trio, away, hold_s=60):
        before = trio.units()[moved]["address"]
        trio.model.kill_pod(moved)

        def entry_is_stale() -> list[str]:
            address = trio.units()[moved]["address"]
            kept = hosts_file(trio, primary).get(trio.host(moved))
            is_current = address not in ("", before) and kept == address
            return [] if is_current else [f"{moved} is at {address}, and {kept} is kept"]

        trio.until(entry_is_stale, limit_s=HOSTS_DELAY_S + 10)


@pytest.mark.long
def test_unresolvable_peer_does_not_prevent_failover(trio: Cluster):
    """A DNS lookup of the peer in the node's search domain would block Sentinel."""
    old, (away, other) = trio.primary(), trio.replicas()
    trio.model.elect(other)
    with pod_down(trio, away, hold_s=70):
        reset_hosts_file(trio, other)
        trio.until(lambda: not_eligible(trio, other), hold_s=2)
        trio.until(trio.not_served)
        with trio.redis_down(old):
            trio.until(
                lambda: [] if trio.recorded_primary() == other else ["there is no failover"],
                limit_s=20,
            )


@pytest.mark.long
def test_wildcard_record_in_node_search_domain_is_ignored(trio: Cluster):
    unit = trio.replicas()[0]
    others = [other for other in trio.units() if other != unit]
    trio.model.elect(others[0])
    trio.model.settings({"upstream": "wildcard"})
    try:
        with (
            dns_only(trio),
            capture_traffic(trio, CLIENT_ADDRESS) as lines,
            pod_down(trio, unit, hold_s=60),
        ):
            reset_hosts_file(trio, others[1])
            time.sleep(HOSTS_DELAY_S)
            for other in others:
                trio.tick(other)
            kept = [hosts_file(trio, other) for other in others]
        assert lines == []
        assert not any(CLIENT_ADDRESS in addresses.values() for addresses in kept)
    finally:
        trio.model.settings({"upstream": "silent"})


@pytest.mark.long
def test_other_application_with_same_passwords_is_not_mistaken_for_primary(make_cluster):
    """The other application gets the dead primary's address before down-after expires."""
    east = make_cluster(3, config={"down-after": 15000}, **SETTINGS)
    model = east.model
    model.deploy(ROOT, app="west")
    secret = model.add_secret({user: f"the-same-for-{user}" for user in acl.INTER_UNIT_USERS})
    for app in (APP, "west"):
        model.grant_secret(secret, app)
        model.config(app, {"system-users": secret})
    model.wait_idle(240, hold_s=5.0)
    east.settle()
    password = model.run("west/0", "get-initial-admin-password").results["redis-password"]
    output = model.exec("west/0", "redis", cli("redis"), stdin=f"AUTH {password}\nSET west 1\n")
    assert output.stdout.split() == ["OK", "OK"]
    unit, others = east.primary(), east.replicas()
    address = east.units()[unit]["address"]
    model.elect(others[0])
    with dns_only(east), pod_down(east, unit, hold_s=240):
        model.kill_pod("west/0")
        model.wait(
            lambda s: s["applications"]["west"]["units"]["west/0"]["address"] == address, 30
        )
        east.until(lambda: [] if east.recorded_primary() in others else ["no failover yet"])
    east.settle()
    assert [east.ask(each, "redis", "EXISTS west") for each in east.units()] == [["0"]] * 3


@pytest.mark.long
def test_few_hooks_run_while_pod_is_down(trio: Cluster):
    away = trio.replicas()[0]
    trio.model.elect(trio.primary())
    trio.model.wait_idle()
    since = len(trio.model.hooks())
    with pod_down(trio, away, hold_s=60):
        time.sleep(30)
        hooks = Counter(record.unit for record in trio.model.hooks(since))
    print(hooks)
    assert max(hooks.values(), default=0) <= 4


@pytest.mark.long
def test_refresh_refuses_no_write_while_dns_is_cached_for_30_s(
    make_cluster: Callable[..., Cluster], tmp_path: Path
):
    cluster = make_cluster(3, reuse_addresses=True, pod_start_s=4, probe_s=5)
    # This primary hands over when only the first pod is new, and unit 0 must then find that pod.
    if cluster.primary() != f"{APP}/1":
        cluster.switch_to(f"{APP}/1")
    cluster.settle()
    # Sentinel's clients resolve the pods' names themselves, and may reach the wrong pod.
    client = writers.named(cluster.model, cluster.access, tmp_path, period_s=PERIOD_S)
    logs = {**cluster.logs, "name": WriteLog(client.log)}
    stale_since_s: dict[tuple[str, str], float] = {}
    longest_s: dict[tuple[str, str], float] = {}

    def unfinished() -> list[str]:
        nonlocal stale_since_s
        now_s = time.monotonic()
        stale_since_s = {pair: stale_since_s.get(pair, now_s) for pair in stale_entries(cluster)}
        for pair, since_s in stale_since_s.items():
            longest_s[pair] = max(longest_s.get(pair, 0), round(now_s - since_s, 1))
        return cluster.rolling() + [f"{pair} is stale" for pair in stale_since_s]

    before, began_s = cluster.pod_ids(0, 1, 2), time.monotonic()
    try:
        cluster.model.refresh(APP, cluster.charm)
        # Fill the cache as late as possible, so that the old addresses stay longest.
        cluster.model.settings({"dns_cache_s": LONG_CACHE_S})
        cluster.until(unfinished, ROLL_LIMIT_S)
        cluster.settle()
    finally:
        assert writers.stop([client]) == []
    errors = {
        name: Counter(w.error[:40] for w in log.read() if w.error and w.start_s > began_s)
        for name, log in logs.items()
    }
    print(f"{time.monotonic() - began_s:.0f} s; stale: {longest_s}; errors: {errors}")
    assert not set(before) & set(cluster.pod_ids(0, 1, 2))
    assert [text for each in errors.values() for text in each if "NOREPLICAS" in text] == []
    assert [text for text in errors["name"] if not text.startswith(NO_REPLY)] == []
    assert max(longest_s.values(), default=0) < LONG_CACHE_S / 2

    def asked_about_peers() -> list[str]:
        nonlocal seen
        requests = cluster.model.api_requests(seen)
        seen += len(requests)
        return [each for each in requests if "pod-name" in each]

    # Once DNS has caught up, the agents stop asking.
    seen = 0
    cluster.until(asked_about_peers, hold_s=10, limit_s=90)


@pytest.mark.long
def test_sentinel_clients_follow_a_refresh_with_trust_while_dns_is_cached_for_30_s(
    make_cluster: Callable[..., Cluster], tmp_path: Path
):
    """The last handover goes to a new pod, whose name clients must be able to resolve."""
    cluster = make_cluster(3)
    model, access = cluster.model, cluster.access
    model.trust(APP)
    cluster.until(lambda: [] if f"{APP}-primary" in model.objects("services") else ["no trust"])
    cluster.settle()
    service = writers.service_host(access)
    clients = replies.RepliesProcess(model.spawn, access, service, tmp_path / "replies")
    try:
        cluster.until(lambda: [] if clients.are_served() else ["the clients have not started"])
        with cluster.restarting("redis", *cluster.units()):
            model.refresh(APP, cluster.charm)
            model.settings({"dns_cache_s": LONG_CACHE_S})
        cluster.until(cluster.rolling, ROLL_LIMIT_S)
        cluster.settle()
    finally:
        clients.stop()
    assert not replies.failed_retries(clients.seen())
    assert not replies.count(clients.seen())
    show = ["/charm/bin/pebble", "logs", "-n", "all"]
    logs = (model.exec(unit, "sentinel", show).stdout for unit in cluster.units())
    assert max(log.count("DNS does not have this pod's address yet") for log in logs) == 1
