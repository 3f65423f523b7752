# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The pod agent starts Sentinel safely from an intact, damaged or missing sentinel.conf."""

from collections.abc import Callable
from pathlib import Path

import pytest
import redis
from msgspec.structs import replace

import constants as c
from core.acl_policy import acl
from decisions.security.password_rotation import logins_in_conf
from tests.functional.helpers.images import HOST, selected_and
from tests.functional.helpers.libraries import build_library
from tests.functional.helpers.pod_agent import seen_as_stopping, start_single
from tests.functional.helpers.real_cluster import (
    ACCESS,
    APP,
    CREDENTIALS,
    NO_RETRY,
    TIMEOUT_S,
    Node,
    RealCluster,
    wait_until,
)
from trials import server_image
from trials.ca import CertificateAuthority
from trials.redis_server import RedisServer

ID = "0123456789abcdef0123456789abcdef01234567"
OTHER_ID = ID[::-1]
OTHER = OTHER_ID.encode()
PRIMARY, REPLICA = "127.0.0.251", "127.0.0.252"
SAVED_STATE = f"""sentinel myid {ID}
sentinel config-epoch {APP} 7
sentinel leader-epoch {APP} 7
sentinel current-epoch 9
sentinel known-replica {APP} {REPLICA} 6379
sentinel known-sentinel {APP} {REPLICA} 26379 {OTHER_ID}
"""
NOPASS_USER = "user default on nopass sanitize-payload ~* &* +@all\n"
DAMAGES: dict[str, Callable[[bytes], bytes]] = {
    "missing": lambda _: b"",
    "a directory": lambda _: b"",
    "empty": lambda _: b"",
    "zeroed": lambda text: bytes(len(text)),
    "binary": lambda text: bytes(range(256)) * (len(text) // 256 + 1),
    "truncated before the users": lambda text: text[: text.index(b"user ")],
    "truncated in the line of the primary": lambda text: text[: text.index(PRIMARY.encode()) + 4],
    "truncated in a number": lambda text: text[: text.index(b"-epoch redis-k8s 7") + 14],
    "of another application": lambda text: text.replace(APP.encode(), b"another"),
    "duplicated": lambda text: text + text,
    "invalid port": lambda text: text.replace(b" 26379 " + OTHER, b" 86379 " + OTHER),
}


@pytest.fixture
def node(new_node: Node) -> Node:
    new_node.write_sentinel_conf(PRIMARY)
    append(new_node, NOPASS_USER + SAVED_STATE)
    return new_node


def append(node: Node, lines: str) -> None:
    with node.host_path(c.SENTINEL_CONF).open("a") as conf:
        conf.write(lines)


def start(node: Node, image_root: str = "") -> None:
    node.start_sentinel(c.AGENT, "run-sentinel", image_root=image_root)
    wait_until(lambda: node.sentinel.view() is not None, "Sentinel answers the charm")
    with pytest.raises(redis.AuthenticationError):
        redis.Redis(node.host, c.SENTINEL_PORT, retry=NO_RETRY).ping()


def test_sentinel_keeps_saved_state_but_resets_acl_users(node: Node):
    start(node)
    view = node.sentinel.view()
    assert (view.primary_host, view.config_epoch) == (PRIMARY, 7)
    assert [each.host for each in view.replicas] == [REPLICA]
    assert view.others == {REPLICA}
    assert node.client(c.SENTINEL_PORT).execute_command("SENTINEL", "MYID") == ID
    kept = node.host_path(c.SENTINEL_CONF).read_text()
    assert "nopass" not in kept
    assert f"sentinel auth-pass {APP} {CREDENTIALS['sentinel']}" in kept


@pytest.mark.extended
@pytest.mark.parametrize(
    "name", selected_and(extended=("valkey-8.1", "valkey-9"), long=("redis-8.8",))
)
def test_file_that_sentinel_has_rewritten_is_understood(node: Node, name: str):
    root = str(server_image.root(name))
    node.set(server=f"{server_image.version(name).product.lower()}-server")
    password = "".join(filter(acl.PASSWORD_FORM.fullmatch, map(chr, range(128))))
    start(node, root)
    node.sentinel.set_option("auth-pass", password)
    logins = logins_in_conf(node.host_path(c.SENTINEL_CONF).read_text())
    assert logins["auth-pass"] == acl.digest(password)
    node.kill("sentinel")
    start(node, root)
    view = node.sentinel.view()
    assert (view.primary_host, view.config_epoch, view.others) == (PRIMARY, 7, {REPLICA})
    assert [each.host for each in view.replicas] == [REPLICA]


def serve_tls(node: Node, ca: CertificateAuthority) -> None:
    """Give Sentinel a certificate without host names, as the file resources may have."""
    folder = f"{c.CONFIG_DIR}/served"
    paths = ca.issue("any").write(node.host_path(folder))
    cert, key, ca_file = (
        f"{folder}/{Path(paths[name]).name}" for name in ("cert-file", "key-file", "ca-cert-file")
    )
    node.set(sentinel={"cert": cert, "key": key, "caFile": ca_file, "text": "files"})


@pytest.mark.parametrize("is_trusted", [True, False], ids=["own CA", "another CA"])
def test_sentinel_verifies_the_ca_of_redis_but_not_its_name(
    new_node: Node, tmp_path: Path, is_trusted: bool
):
    ca = CertificateAuthority("own")
    issued = (ca if is_trusted else CertificateAuthority("another")).issue("any")
    options = ["--bind", HOST, "--tls-port", str(c.REDIS_PORT), "--tls-auth-clients", "no"]
    for name, path in issued.write(tmp_path).items():
        options += [f"--tls-{name}", str(path)]
    new_node.write_sentinel_conf(HOST)
    serve_tls(new_node, ca)
    log = tmp_path / "primary.log"
    with RedisServer(*options, "--loglevel", "verbose", "--logfile", str(log)) as primary:
        primary.client.acl_setuser(
            c.SENTINEL_USER, enabled=True, nopass=True, commands=["+@all"], channels=["*"]
        )
        new_node.start_sentinel(c.AGENT, "run-sentinel")
        if is_trusted:
            wait_until(lambda: primary.client.pubsub_channels(), "Sentinel has subscribed")
        else:
            wait_until(lambda: "unknown ca" in log.read_text(), "Sentinel refuses the certificate")
            assert not primary.client.pubsub_channels()


def test_sentinel_of_an_older_image_starts_from_the_file_written_with_tls(node: Node):
    serve_tls(node, CertificateAuthority("own"))
    node.start_sentinel(c.AGENT, "run-sentinel")
    login = {"username": c.OPERATOR_USER, "password": ACCESS.password}
    with redis.Redis(node.host, c.SENTINEL_PORT, ssl=True, ssl_cert_reqs="none", **login) as tls:
        tls.execute_command("SENTINEL", "FLUSHCONFIG")
    assert "tls-port" in node.host_path(c.SENTINEL_CONF).read_text()
    node.kill("sentinel")
    node.write_files()
    start(node, str(server_image.root(server_image.stand_in())))
    assert node.sentinel.view().config_epoch == 7


def test_file_outside_the_volume_exists_only_while_sentinel_uses_it(node: Node):
    conf = node.host_path(c.SENTINEL_CONF)
    conf.unlink()
    conf.mkdir()
    start(node)
    assert node.client(c.SENTINEL_PORT).info()["config_file"] == c.SENTINEL_FALLBACK
    node.kill("sentinel")
    conf.rmdir()
    start(node)
    assert not node.host_path(c.SENTINEL_FALLBACK).exists()


@pytest.mark.parametrize(
    ("saved", "initialised", "down_after_ms"),
    [
        (SAVED_STATE, True, c.START_DOWN_AFTER_MS),
        ("", False, c.START_DOWN_AFTER_MS),
        ("", True, 2000),
    ],
    ids=["restarted", "of a new application", "on an empty volume"],
)
def test_initial_down_after_depends_on_saved_sentinel_state(
    node: Node, saved: str, initialised: bool, down_after_ms: int
):
    node.config = replace(node.config, down_after_ms=2000)
    node.write_files()
    node.write_sentinel_conf(PRIMARY, initialised=initialised)
    append(node, saved)
    start(node)
    assert node.sentinel.view().options["down-after-milliseconds"] == str(down_after_ms)


@pytest.mark.parametrize("damage", DAMAGES)
def test_sentinel_requires_password_even_if_its_file_is_damaged(node: Node, damage: str):
    conf = node.host_path(c.SENTINEL_CONF)
    conf.write_bytes(DAMAGES[damage](conf.read_bytes()))
    if damage in ("missing", "a directory"):
        conf.unlink()
    if damage == "a directory":
        conf.mkdir()
    start(node)
    assert node.sentinel.view().primary_host in (node.host, PRIMARY)
    assert ACCESS.password not in node.log("sentinel")


@pytest.mark.extended
def test_returning_sentinel_drops_promotion_that_no_other_knows(real_cluster: RealCluster):
    """Its pod was lost between saving the promotion of its Redis and announcing it."""
    primary, lost = real_cluster.primary, real_cluster.replica_nodes[0]
    epoch = lost.sentinel.view().config_epoch + 1
    sentinel_id = lost.client(c.SENTINEL_PORT).execute_command("SENTINEL", "MYID")
    lost.kill()
    lost.write_sentinel_conf(lost.host, initialised=True)
    append(lost, f"sentinel myid {sentinel_id}\nsentinel current-epoch {epoch}\n")
    append(lost, f"sentinel config-epoch {APP} {epoch}\n")
    real_cluster.write(primary, "meanwhile")

    start(lost)
    assert lost.sentinel.view().primary_host == primary
    lost.start_redis()
    wait_until(lambda: "meanwhile" in real_cluster.keys(lost.host), "the unit has synced")
    assert real_cluster.named == {primary}
    lost.kill("sentinel")  # Later tests expect Sentinel without its agent.


def test_sentinel_is_restarted_with_its_state_after_the_clock_is_set_back(node: Node):
    build_library("clock_step.c", node.host_path("/charm/clock.so"))
    command = ("env", "LD_PRELOAD=/charm/clock.so", c.AGENT, "run-sentinel")
    node.start_sentinel(*command)
    wait_until(lambda: node.sentinel.view() is not None, "Sentinel answers the charm")
    node.host_path("/charm/set-back").touch()
    wait_until(lambda: not node.is_running("sentinel"), "the service exits, to be restarted")
    assert f"it no longer pings {PRIMARY}" in node.log("sentinel")
    node.start_sentinel(*command)
    seen = node.client(c.SENTINEL_PORT).sentinel_masters()[APP]
    assert (seen["ip"], seen["config-epoch"], seen["num-slaves"]) == (PRIMARY, 7, 1)
    assert seen["last-ping-reply"] >= 0


def test_only_line_rejected_by_sentinel_is_dropped(node: Node):
    append(node, f"sentinel known-sentinel {APP} {PRIMARY} 26379 {OTHER_ID}\n")
    assert node.run(c.AGENT, "run-sentinel") == 1
    assert "Duplicate runid" in node.log("run")
    start(node)
    view = node.sentinel.view()
    assert (view.primary_host, view.config_epoch, view.others) == (PRIMARY, 7, {REPLICA})


def test_second_consecutive_start_failure_is_reported_with_cause(node: Node):
    conf = node.host_path(c.SENTINEL_CONF)
    refused = conf.read_text() + f"sentinel known-sentinel {APP} {PRIMARY} 26379 {OTHER_ID}\n"
    reports = []
    for _ in range(2):
        conf.write_text(refused)
        assert node.run(c.AGENT, "run-sentinel") == 1
        reports.append(node.sentinel_status.ended or "")
    assert reports[0] == ""
    assert reports[1].startswith("exit status 1: Duplicate runid")


@pytest.mark.extended
def test_stopping_sentinel_waits_for_redis_even_after_password_change(make_cluster):
    node = start_single(make_cluster(1))
    node.kill("sentinel")
    node.set(password="that-of-its-start")
    process = node.spawn(c.AGENT, "run-sentinel", log="sentinel")
    wait_until(lambda: node.sentinel.view() is not None, "Sentinel answers the charm")
    node.write_files()
    # Pause the Redis agent's checks, so that only Sentinel's agent sends PUBSUB NUMSUB.
    node.apply(checkInterval=0)

    def numsub_calls() -> int:
        return node.client().info("commandstats")["cmdstat_pubsub|numsub"]["calls"]

    with seen_as_stopping([node]):
        process.terminate()
        before = numsub_calls()
        wait_until(
            lambda: numsub_calls() >= before + 3 or process.poll() is not None,
            "the agent keeps polling Redis",
        )
        assert process.poll() is None
    assert process.wait(timeout=TIMEOUT_S) == 0
