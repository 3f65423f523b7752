# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""No secret leaks, and no port accepts unauthenticated clients.

The tests share one cluster: first without TLS, then with certificates from a CA charm.
"""

import json
import time
from pathlib import Path

import pytest
from cryptography import x509

from tests.lab.helpers.lab_cluster import APP, LIGHT_PERIOD_S, PERIOD_S, PORTS, Cluster
from tests.lab.helpers.stub_client import CLIENTS, COS, STUB_CLIENT, TRACING, relate_stub
from tests.lab.security.helpers.certificates import (
    ca_bundle,
    certificate_ids,
    enable_tls_with_provider,
    wait_for_renewal,
)
from tests.lab.security.helpers.checks import (
    acl_denials,
    detect_transport,
    longest_gap_s,
    scrape_problems,
)
from tests.lab.security.helpers.leaks import (
    collect_secrets,
    find_leaks,
    not_refused,
    probe_nodes,
    recording_acls,
    run_python,
    search_container,
    unexpected_ports,
)
from tests.lab.security.helpers.rotation import rotate_all_and_check
from tests.lab.security.helpers.rounds import ROUNDS, UNITS, gap_limit, maybe_kill_leader
from trials.ca import CertificateAuthority
from trials.columns import RedisColumns

pytestmark = pytest.mark.extended


REFUSED = "stub uses an old redis library"
SETTINGS = {
    "period_s": PERIOD_S if ROUNDS > 1 else LIGHT_PERIOD_S,
    "hook_errors_only": True,
    "expected_block": REFUSED,
}
OBSERVABILITY = (*COS, *TRACING)
RULES: dict[str, set[str]] = {}
"""All ACL rules seen on each node while the relations were being added."""
TLS_ALERT = 0x15
STRICT_S = {"issue": 0.2, "authority": 1.0}


def set_up(cluster: Cluster) -> None:
    """Relate three clients, one of which does not support passwords, while recording the ACLs."""

    def missing_secrets() -> list[str]:
        labels = [str(secret["label"]) for secret in cluster.model.secrets(APP).values()]
        prefixes = ("relation-", "valkey-client.")
        return [start for start in prefixes if not any(each.startswith(start) for each in labels)]

    with recording_acls(cluster, cluster.folder) as rules:
        cluster.model.deploy(STUB_CLIENT, app="stub")
        relate_stub(cluster, (*CLIENTS, ("redis", "old-library")))
        cluster.until(lambda: cluster.status_mismatch(APP, "blocked", REFUSED) + missing_secrets())
        cluster.settle()
        # Let the last unit publish that it has created the new users.
        cluster.model.wait_idle(hold_s=0.3)
    RULES.update(rules)


@pytest.fixture
def tls_cluster(cluster: Cluster) -> Cluster:
    """The shared cluster with TLS enabled. TLS stays on for all later tests."""
    if not cluster.access.ca:
        enable_tls_with_provider(cluster)
        cluster.settle()
    return cluster


@pytest.mark.long
def test_no_user_is_passwordless_while_relations_are_added(cluster: Cluster):
    for node, rules in RULES.items():
        names = {rule.split()[1] for rule in rules if rule}
        # Both kinds of relation have created users: relation-N and relation-N-REQUEST.
        clients = [name.split("-") for name in names if name.startswith("relation-")]
        requests = {"-".join(parts[2:]) for parts in clients}
        assert requests == {"", "valkey-1-main", "valkey-1-cache"}, node
        assert [rule for rule in rules if " nopass " in rule] == [], node


def test_rotation_of_all_passwords_leaks_no_secret(cluster: Cluster, tmp_path: Path):
    before = collect_secrets(cluster)
    # The search includes the passwords of the three client users.
    assert len([name for name in before if name.endswith(" password")]) == 3
    checked = cluster.model.run(cluster.leader(), "check-service")
    rotated = rotate_all_and_check(cluster, tmp_path)
    results = {"check-service": repr(checked), "rotate-passwords": rotated}
    assert find_leaks(cluster, before | collect_secrets(cluster), **results) == []
    cluster.settle()
    assert acl_denials(cluster) == []


def test_leak_search_finds_planted_secret(cluster: Cluster):
    unit = next(iter(cluster.units()))
    cluster.model.exec(unit, "redis", ["sh", "-c", "echo planted-value >/tmp/p; chmod 644 /tmp/p"])
    found = search_container(cluster, unit, "redis", {"planted": "planted-value"})
    assert found == ["planted in /tmp/p"]
    cluster.model.exec(unit, "redis", ["rm", "/tmp/p"])


def test_no_port_accepts_client_without_password(cluster: Cluster):
    assert unexpected_ports(cluster) == []
    assert not_refused(probe_nodes(cluster, ca=None)) == []


def test_probe_detects_planted_passwordless_user(cluster: Cluster):
    unit, status = next(iter(cluster.units().items()))
    for kind, port in PORTS.items():
        cluster.ask(unit, kind, "ACL SETUSER anybody on nopass +ping")
        found = not_refused(probe_nodes(cluster, ca=None))
        cluster.ask(unit, kind, "ACL DELUSER anybody")
        request = [status["address"], port, ["AUTH anybody wrong", "PING"]]
        assert found == [(repr(request), "+OK\r\n+PONG\r\n")]


def test_exporter_rejects_foreign_scrape_target(cluster: Cluster):
    program = r"""
import http.client, json, select, socket, sys
exporter = http.client.HTTPConnection(json.load(sys.stdin), 9121, timeout=30)
exporter.connect()
listener = socket.create_server((exporter.sock.getsockname()[0], 0))
exporter.request("GET", "/scrape?target=redis://exporter@%s:%d" % listener.getsockname())
status = exporter.getresponse().status
print(json.dumps([status, len(select.select([listener], [], [], 0)[0])]))
"""
    name, unit = next(iter(cluster.units().items()))
    assert run_python(cluster, program, unit["address"]) == [400, 0]
    assert scrape_problems(cluster, name, "plain") == []


@pytest.mark.long
def test_observability_relations_open_no_port_and_leak_no_secret(cluster: Cluster):
    relate_stub(cluster, OBSERVABILITY)
    cluster.settle()
    cluster.model.wait_idle()
    assert {name.partition(":")[0] for name in cluster.model.databags(APP)} >= dict(
        OBSERVABILITY
    ).keys()
    assert find_leaks(cluster, collect_secrets(cluster)) == []
    assert unexpected_ports(cluster) == []
    assert not_refused(probe_nodes(cluster, ca=None)) == []


@pytest.mark.long
def test_no_system_user_is_denied_command_in_normal_operation(cluster: Cluster):
    """A missing permission leaves an ACL LOG entry until the server restarts."""

    def settle_and_check(units: int) -> None:
        cluster.settle(units, tick=True)
        assert acl_denials(cluster) == []

    more = UNITS + 1

    cluster.model.add_unit(APP)
    settle_and_check(more)
    moved = cluster.model.run(cluster.leader(), "switchover")
    assert moved.status == "completed", moved
    settle_and_check(more)
    cluster.model.kill_process(cluster.primary(), "redis", "redis-server")
    settle_and_check(more)
    cluster.model.kill_pod(cluster.primary(), hold_s=3)
    settle_and_check(more)
    for unit in cluster.units():
        # Exercise the persistence commands that a backup uses.
        cluster.ask(unit, "redis", "BGREWRITEAOF", "BGSAVE SCHEDULE", "LASTSAVE")
        cluster.ask(unit, "redis", "CLIENT KILL TYPE master")
        assert scrape_problems(cluster, unit, "plain") == []
    settle_and_check(more)
    cluster.model.remove_unit(APP)
    settle_and_check(UNITS)


def test_each_unit_has_certificate_with_its_names(tls_cluster: Cluster):
    table = json.loads(tls_cluster.model.run(tls_cluster.leader(), "status").results["json"])
    ends = {row["unit"]: row["certificate-end"] for row in table}
    for unit in tls_cluster.units():
        name = certificate_ids(tls_cluster)[unit].split("/")[0]
        path = f"/etc/redis-k8s/tls/{name}/cert.pem"
        pem = tls_cluster.model.exec(unit, "redis", ["cat", path]).stdout
        certificate = x509.load_pem_x509_certificate(pem.encode())
        names = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName)
        assert {tls_cluster.host(unit), "redis.example.com"} <= set(
            names.value.get_values_for_type(x509.DNSName)
        )
        assert [*map(str, names.value.get_values_for_type(x509.IPAddress))] == ["10.0.0.1"]
        assert ends[unit] == f"{certificate.not_valid_after_utc:%Y-%m-%d}"
        for kind in ("redis", "sentinel"):
            assert detect_transport(tls_cluster, unit, kind) == "tls"
    assert acl_denials(tls_cluster) == []


def test_lab_status_works_over_tls_without_running_actions(tls_cluster: Cluster):
    since = len(tls_cluster.model.hooks())
    shown = RedisColumns(tls_cluster.model)
    columns = shown.of(tls_cluster.model.status())
    shown.close()
    roles = sorted(f"{row['role']} {row['link']} {row['sentinels']}" for row in columns.values())
    others = UNITS - 1
    assert roles == [f"primary - {others}", *[f"replica up {others}"] * others]
    assert [hook for hook in tls_cluster.model.hooks(since) if "get-" in hook.name] == []


def test_tls_ports_reject_plaintext_and_unauthenticated_clients(tls_cluster: Cluster):
    assert unexpected_ports(tls_cluster) == []
    for request, reply in probe_nodes(tls_cluster, ca=None, attempts=[["PING"]]):
        # A plaintext client gets a TLS alert or no reply.
        assert reply == "" or ord(reply[0]) == TLS_ALERT, request
    for unit in tls_cluster.units():
        assert scrape_problems(tls_cluster, unit, "plain") != []
        assert scrape_problems(tls_cluster, unit, "tls", ca_bundle(tls_cluster)) == []
        assert scrape_problems(tls_cluster, unit, "tls", CertificateAuthority("foreign").pem) != []
    wrong = probe_nodes(tls_cluster, CertificateAuthority("foreign").pem, attempts=[["PING"]])
    assert {reply for _, reply in wrong} == {"not trusted"}
    assert not_refused(probe_nodes(tls_cluster, ca_bundle(tls_cluster))) == []


def test_no_secret_leaks_with_tls(tls_cluster: Cluster):
    wanted = collect_secrets(tls_cluster)
    assert len([name for name in wanted if "private-key" in name]) == len(tls_cluster.units())
    assert find_leaks(tls_cluster, wanted) == []


@pytest.mark.long
@pytest.mark.parametrize("number", range(ROUNDS))
@pytest.mark.parametrize("change", ["issue", "authority"])
def test_certificate_renewal_and_ca_rotation_do_not_disrupt_clients(
    tls_cluster: Cluster, change: str, number: int
):
    before, primary, old = (
        certificate_ids(tls_cluster),
        tls_cluster.primary(),
        ca_bundle(tls_cluster),
    )
    started_s = time.monotonic()
    tls_cluster.model.config("ca", {change: number + 2})
    killed = maybe_kill_leader(tls_cluster, number)
    wait_for_renewal(tls_cluster, before, change == "authority")
    tls_cluster.settle()
    gap_s = longest_gap_s(tls_cluster, started_s)
    tls_cluster.use_tls(ca_bundle(tls_cluster))
    tls_cluster.settle()
    if change == "authority":
        assert ca_bundle(tls_cluster).count("BEGIN CERTIFICATE") == 1
        assert ca_bundle(tls_cluster) not in old
    print(f"{change} {number}: longest gap {gap_s:.3f} s, killed: {killed}")
    if not killed:
        assert gap_s < gap_limit(STRICT_S[change], loose_s=4.0)
        assert tls_cluster.primary() == primary
    assert acl_denials(tls_cluster) == []
