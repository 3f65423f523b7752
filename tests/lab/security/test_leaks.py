# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Nothing secret is where it does not belong, and no port lets a stranger in.

First without TLS, then with certificates from an authority that is another application.
"""

from __future__ import annotations

import json
import time
from pathlib import Path

import pytest
from cryptography import x509

from tests.lab.helpers.lab_cluster import APP, PORTS
from tests.lab.security.helpers.authority import authorities, follow_renewal, go_to_tls, served
from tests.lab.security.helpers.checks import longest_gap_s, metrics, refused, speaks
from tests.lab.security.helpers.leaks import (
    answers,
    inside,
    leaks,
    not_refused,
    strangers_python,
    unexpected_ports,
    values,
)
from tests.lab.security.helpers.related_cluster import OBSERVABILITY, RelatedCluster
from tests.lab.security.helpers.rotation import all_change_and_nobody_is_refused
from tests.lab.security.helpers.rounds import ROUNDS, UNITS, bar, disturb
from tests.lab.security.helpers.tls_cluster import TlsCluster
from trials.authority import Authority
from trials.columns import RedisColumns

CLUSTER = RelatedCluster
"""Of all tests here."""
TLS_ALERT = 0x15
STRICT_S = {"issue": 0.2, "authority": 1.0}


@pytest.fixture
def related(steady: RelatedCluster) -> RelatedCluster:
    """The same cluster with TLS, which stays on; the certificates come from an authority."""
    if not steady.access.ca:
        go_to_tls(steady)
        steady.settle()
    return steady


@pytest.mark.long
def test_no_user_is_without_a_password_while_applications_come(steady: RelatedCluster):
    for node, rules in steady.rules.items():
        names = {rule.split()[1] for rule in rules if rule}
        # Users have come by each kind of relation: relation-N, and relation-N-REQUEST.
        clients = [name.split("-") for name in names if name.startswith("relation-")]
        requests = {"-".join(parts[2:]) for parts in clients}
        assert requests == {"", "valkey-1-main", "valkey-1-cache"}, node
        assert [rule for rule in rules if " nopass " in rule] == [], node


def test_rotation_of_all_passwords_leaks_no_secret(steady: TlsCluster, tmp_path: Path):
    before = values(steady)
    # Of the users that applications have got as well.
    assert len([name for name in before if name.endswith(" password")]) == 3
    checked = steady.model.run(steady.leader(), "check-service")
    rotated = all_change_and_nobody_is_refused(steady, tmp_path)
    results = {"check-service": repr(checked), "rotate-passwords": rotated}
    assert leaks(steady, before | values(steady), **results) == []
    steady.settle()
    assert refused(steady) == []


def test_leak_search_finds_a_planted_secret(steady: TlsCluster):
    unit = next(iter(steady.units()))
    steady.model.exec(unit, "redis", ["sh", "-c", "echo planted-value >/tmp/p; chmod 644 /tmp/p"])
    found = inside(steady, unit, "redis", {"planted": "planted-value"})
    assert found == ["planted in /tmp/p"]
    steady.model.exec(unit, "redis", ["rm", "/tmp/p"])


@pytest.mark.timeout(400)
def test_no_port_accepts_a_client_without_a_password(steady: TlsCluster):
    assert unexpected_ports(steady) == []
    assert not_refused(answers(steady, authority=None)) == []


def test_a_user_without_password_is_found(steady: TlsCluster):
    unit, status = next(iter(steady.units().items()))
    for kind, port in PORTS.items():
        steady.ask(unit, kind, "ACL SETUSER anybody on nopass +ping")
        found = not_refused(answers(steady, authority=None))
        steady.ask(unit, kind, "ACL DELUSER anybody")
        question = [status["address"], port, ["AUTH anybody wrong", "PING"]]
        assert found == [(repr(question), "+OK\r\n+PONG\r\n")]


def test_the_exporter_connects_to_no_other_address(steady: TlsCluster):
    program = r"""
import http.client, json, select, socket, sys
exporter = http.client.HTTPConnection(json.load(sys.stdin), 9121, timeout=30)
exporter.connect()
listener = socket.create_server((exporter.sock.getsockname()[0], 0))
exporter.request("GET", "/scrape?target=redis://exporter@%s:%d" % listener.getsockname())
status = exporter.getresponse().status
print(json.dumps([status, len(select.select([listener], [], [], 0)[0])]))
"""
    name, unit = next(iter(steady.units().items()))
    assert strangers_python(steady, program, unit["address"]) == [400, 0]
    assert metrics(steady, name, "plain") == []


@pytest.mark.long
@pytest.mark.timeout(400)
def test_observability_relations_open_no_access_and_get_no_secret(steady: RelatedCluster):
    steady.relate(OBSERVABILITY)
    steady.settle()
    steady.model.wait_idle(60, hold_s=1.0)
    assert {name.partition(":")[0] for name in steady.model.databags(APP)} >= dict(
        OBSERVABILITY
    ).keys()
    assert leaks(steady, values(steady)) == []
    assert unexpected_ports(steady) == []
    assert not_refused(answers(steady, authority=None)) == []


@pytest.mark.long
@pytest.mark.timeout(400)
def test_no_system_user_is_denied_a_command_in_normal_operation(steady: TlsCluster):
    """A right that lacks leaves an entry in ACL LOG, for as long as that process runs."""

    def settled(units: int) -> None:
        steady.settle(units, tick=True)
        assert refused(steady) == []

    more = UNITS + 1

    steady.model.add_unit(APP)
    settled(more)
    moved = steady.model.run(steady.leader(), "switchover")
    assert moved.status == "completed", moved
    settled(more)
    steady.model.kill_process(steady.primary(), "redis", "redis-server")
    settled(more)
    steady.model.kill_pod(steady.primary(), hold_s=3)
    settled(more)
    for unit in steady.units():
        # As for a backup.
        steady.ask(unit, "redis", "BGREWRITEAOF", "BGSAVE SCHEDULE", "LASTSAVE")
        steady.ask(unit, "redis", "CLIENT KILL TYPE master")
        assert metrics(steady, unit, "plain") == []
    settled(more)
    steady.model.remove_unit(APP)
    settled(UNITS)


def test_each_unit_has_a_certificate_with_its_names(related: TlsCluster):
    table = json.loads(related.model.run(related.leader(), "status").results["json"])
    ends = {row["unit"]: row["certificate-end"] for row in table}
    for unit in related.units():
        name = served(related)[unit].split("/")[0]
        path = f"/etc/redis-k8s/tls/{name}/cert.pem"
        pem = related.model.exec(unit, "redis", ["cat", path]).stdout
        certificate = x509.load_pem_x509_certificate(pem.encode())
        names = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName)
        assert {related.host(unit), "redis.example.com"} <= set(
            names.value.get_values_for_type(x509.DNSName)
        )
        assert [*map(str, names.value.get_values_for_type(x509.IPAddress))] == ["10.0.0.1"]
        assert ends[unit] == f"{certificate.not_valid_after_utc:%Y-%m-%d}"
        for kind in ("redis", "sentinel"):
            assert speaks(related, unit, kind) == "tls"
    assert refused(related) == []


def test_the_status_of_the_lab_follows_tls_and_runs_no_action(related: TlsCluster):
    since = len(related.model.hooks())
    shown = RedisColumns(related.model)
    columns = shown.of(related.model.status())
    shown.close()
    roles = sorted(f"{row['role']} {row['link']} {row['sentinels']}" for row in columns.values())
    others = UNITS - 1
    assert roles == [f"primary - {others}", *[f"replica up {others}"] * others]
    assert [hook for hook in related.model.hooks(since) if "get-" in hook.name] == []


@pytest.mark.timeout(400)
def test_no_port_accepts_plain_text_or_a_client_without_a_password_with_tls(related: TlsCluster):
    assert unexpected_ports(related) == []
    for question, reply in answers(related, authority=None, attempts=[["PING"]]):
        # An alert of TLS, or nothing.
        assert reply == "" or ord(reply[0]) == TLS_ALERT, question
    for unit in related.units():
        assert metrics(related, unit, "plain") != []
        assert metrics(related, unit, "tls", authorities(related)) == []
        assert metrics(related, unit, "tls", Authority("stranger").pem) != []
    wrong = answers(related, Authority("stranger").pem, attempts=[["PING"]])
    assert {reply for _, reply in wrong} == {"not trusted"}
    assert not_refused(answers(related, authorities(related))) == []


def test_no_secret_leaks_with_tls(related: TlsCluster):
    wanted = values(related)
    assert len([name for name in wanted if "private-key" in name]) == len(related.units())
    assert leaks(related, wanted) == []


@pytest.mark.long
@pytest.mark.timeout(600)
@pytest.mark.parametrize("number", range(ROUNDS))
@pytest.mark.parametrize("change", ["issue", "authority"])
def test_new_certificates_and_a_new_authority_break_nothing(
    related: TlsCluster, change: str, number: int
):
    before, primary, old = served(related), related.primary(), authorities(related)
    started_s = time.monotonic()
    related.model.config("ca", {change: number + 2})
    killed = disturb(related, number)
    follow_renewal(related, before, change == "authority")
    related.settle()
    gap_s = longest_gap_s(related, started_s)
    related.use_tls(authorities(related))
    related.settle()
    if change == "authority":
        assert authorities(related).count("BEGIN CERTIFICATE") == 1
        assert authorities(related) not in old
    print(f"{change} {number}: longest gap {gap_s:.3f} s, killed: {killed}")
    if not killed:
        assert gap_s < bar(STRICT_S[change], loose_s=4.0)
        assert related.primary() == primary
    assert refused(related) == []
