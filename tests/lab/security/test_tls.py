# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Enabling, renewing and disabling TLS from file resources, under client writes."""

import functools
import json
from collections.abc import Iterator
from pathlib import Path

import pytest

import constants as c
from tests.lab.helpers.lab_cluster import APP, Cluster
from tests.lab.security.helpers.checks import (
    SWITCH_LIMIT_S,
    acl_denials,
    detect_transport,
    scrape_problems,
)
from tests.lab.security.helpers.rounds import ROUNDS
from tests.lab.security.helpers.tls import UNITS, switch_tls
from trials.ca import CertificateAuthority
from trials.clients import wire

SWITCH_GAP_S = 3.0


@pytest.fixture(scope="module")
def ca() -> CertificateAuthority:
    return CertificateAuthority("first")


@pytest.fixture(scope="module")
def cluster(
    ca: CertificateAuthority, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[Cluster]:
    """Three units with certificate files attached and TLS still off."""
    folder = tmp_path_factory.mktemp("files")
    cluster = Cluster("sec-files", folder, hook_errors_only=True)
    files = ca.issue("whatever").write(folder)
    # Add a byte order mark and a non-ASCII comment, as some editors do.
    path = Path(files["ca-cert-file"])
    path.write_bytes("\ufeff# Autorité de test\r\n".encode() + path.read_bytes())
    cluster.form(UNITS, resources=files)
    yield cluster
    cluster.destroy()


def private_key_problems(cluster: Cluster, unit: str, has_tls: bool) -> list[str]:
    search = ["grep", "-rl", "PRIVATE KEY", "/etc/redis-k8s"]
    found = {each: cluster.model.exec(unit, each, search).stdout for each in ("redis", "sentinel")}
    return [f"keys in {name}: {keys!r}" for name, keys in found.items() if bool(keys) != has_tls]


@pytest.mark.long
@pytest.mark.parametrize("number", range(ROUNDS))
def test_tls_toggles_under_load(cluster: Cluster, ca: CertificateAuthority, number: int):
    if cluster.access.ca:
        switch_tls(cluster, False, ca, -1)
    primary = cluster.primary()
    for on in (True, False, True):
        gap_s, killed = switch_tls(cluster, on, ca, number)
        cluster.settle(UNITS)
        print(f"TLS {'on' if on else 'off'} {number}: gap {gap_s:.3f} s, killed: {killed}")
        if not killed:
            assert gap_s < SWITCH_GAP_S
            assert cluster.primary() == primary
        primary = cluster.primary()
        kinds = ("plain", "tls") if on else ("tls", "plain")
        for unit in cluster.units():
            for port in ("redis", "sentinel"):
                assert detect_transport(cluster, unit, port) == kinds[1]
            cluster.until(functools.partial(scrape_problems, cluster, unit, kinds[1], ca.pem))
            assert scrape_problems(cluster, unit, kinds[0], ca.pem) != []
            cluster.until(functools.partial(private_key_problems, cluster, unit, on))
        assert acl_denials(cluster) == []


@pytest.fixture
def tls_enabled(cluster: Cluster, ca: CertificateAuthority) -> None:
    """Enable TLS on the module's cluster, unless an earlier test has done so."""
    if not cluster.access.ca:
        switch_tls(cluster, True, ca, -1)


@pytest.mark.long
@pytest.mark.usefixtures("tls_enabled")
def test_redis_in_other_mode_than_recorded_is_switched_back(
    cluster: Cluster, ca: CertificateAuthority
):
    unit = cluster.replicas()[0]

    def run(*command: str) -> None:
        assert cluster.model.exec(unit, "redis", command).stderr == ""

    def wait_for(mode: str) -> None:
        cluster.until(
            lambda: [f"not {mode}"] * (detect_transport(cluster, unit, "redis") != mode), tick=True
        )
        cluster.settle(UNITS)

    # A hook that is already connected would notice the switch without probing.
    cluster.model.wait_idle(SWITCH_LIMIT_S)
    assert cluster.ask(unit, "redis", "CONFIG SET tls-port 0 port 6379") == ["OK"]
    wait_for("tls")
    assert any("unexpectedly has TLS off" in line for line in cluster.model.log())

    run("cp", "-a", c.TLS_DIR, "/tmp/tls")
    switch_tls(cluster, False, ca, -1)
    cluster.until(functools.partial(private_key_problems, cluster, unit, False))
    run("cp", "-a", "/tmp/tls", c.TLS_DIR)
    assert cluster.ask(unit, "redis", "CONFIG SET port 0 tls-port 6379") == ["OK"]
    run("rm", "-rf", c.TLS_DIR)
    wait_for("plain")


@pytest.mark.long
@pytest.mark.usefixtures("tls_enabled")
def test_killed_pod_returns_with_tls(cluster: Cluster):
    cluster.model.kill_pod(cluster.primary())
    cluster.settle(UNITS)
    assert acl_denials(cluster) == []


@pytest.mark.long
@pytest.mark.usefixtures("tls_enabled")
def test_certificate_and_key_are_replaced_separately_without_outage(
    cluster: Cluster, ca: CertificateAuthority, tmp_path: Path
):
    """Each attach-resource rolls all pods; in between, the key and certificate do not match."""
    newer = ca.issue("newer").write(tmp_path)
    cluster.model.attach_resource(APP, "cert-file", newer["cert-file"])
    text = "key-file does not match cert-file"
    cluster.until(
        lambda: [
            problems
            for u in cluster.units()
            for problems in cluster.status_mismatch(u, "blocked", text)
        ],
        limit_s=SWITCH_LIMIT_S,
        hold_s=5.0,
    )
    cluster.until(cluster.not_served)
    for unit in cluster.units():
        for kind in ("redis", "sentinel"):
            assert detect_transport(cluster, unit, kind) == "tls"
    cluster.model.attach_resource(APP, "key-file", newer["key-file"])
    cluster.settle(UNITS, limit_s=SWITCH_LIMIT_S)
    for unit in cluster.units():
        served = json.loads(cluster.peer_databags()[unit]["tls"])["redis"].split("/")[0]
        path = f"/etc/redis-k8s/tls/{served}/cert.pem"
        pem = cluster.model.exec(unit, "redis", ["cat", path]).stdout
        assert pem.strip() == Path(newer["cert-file"]).read_text().strip()
    assert acl_denials(cluster) == []


@pytest.mark.long
def test_invalid_certificate_files_are_rejected_with_reason(ca: CertificateAuthority):
    from context.certificate_checks import MaterialError, check

    names = ("cert-file", "key-file", "ca-cert-file")
    good = ca.issue("x")
    late = ca.issue("x", days=-0.5, starts=-2)
    early = ca.issue("x", days=20, starts=2)
    other_ca = CertificateAuthority("foreign")
    wrong = [
        ((late.cert, late.key, late.ca), "cert-file expired on"),
        ((early.cert, early.key, early.ca), "cert-file is not valid before"),
        ((good.cert, good.key, other_ca.pem), "cert-file is not signed by ca-cert-file"),
        ((good.cert, late.key, good.ca), "key-file does not match cert-file"),
        (("x", good.key, good.ca), "cert-file is not a certificate"),
        ((good.cert, "x", good.ca), "key-file is not an unencrypted private key"),
        ((good.cert, good.key, "x"), "ca-cert-file is not a certificate"),
    ]
    assert check(good.cert, good.key, good.ca, names, False).ca == good.ca
    for texts, text in wrong:
        with pytest.raises(MaterialError, match=text):
            check(*texts, names, False)


@pytest.mark.long
@pytest.mark.parametrize("stalled", [["redis"], ["redis", "sentinel"]], ids="-".join)
def test_enabling_tls_is_taken_back_after_stalled_servers_have_restarted(
    ca: CertificateAuthority, tmp_path: Path, stalled: list[str]
):
    cluster, unit = Cluster("sec-back", tmp_path, hook_errors_only=True), f"{APP}/0"
    try:
        cluster.form(1, resources=ca.issue("whatever").write(tmp_path))
        for container in stalled:
            cluster.model.freeze(unit, container, wire.SERVER)
        cluster.model.config(APP, {"enable-tls": True, "tls-auth-clients": True})
        cluster.until(lambda: [] if "tls" in cluster.peer_databags()[unit] else ["no record"])
        assert "PRIVATE" in str(cluster.model.secrets(APP))
        # No hook sees the new servers before the options are taken back.
        cluster.model.cut(unit)
        cluster.model.config(APP, {"enable-tls": False, "tls-auth-clients": False})
        for container in stalled:
            assert cluster.model.kill_process(unit, container, wire.SERVER)
        cluster.model.heal(unit)
        cluster.settle()
        cluster.until(lambda: ["a key stays"] * ("PRIVATE" in str(cluster.model.secrets(APP))))
    finally:
        cluster.destroy()
