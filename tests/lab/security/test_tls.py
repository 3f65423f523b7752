# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""TLS goes on, changes and goes off while clients write."""

from __future__ import annotations

import functools
import json
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.lab.helpers.lab_cluster import APP
from tests.lab.security.helpers.checks import metrics, refused, speaks
from tests.lab.security.helpers.rounds import ROUNDS
from tests.lab.security.helpers.tls import SWITCH_LIMIT_S, UNITS, switch
from tests.lab.security.helpers.tls_cluster import TlsCluster
from trials.authority import Authority

SWITCH_GAP_S = 3.0


@pytest.fixture(scope="module")
def authority() -> Authority:
    return Authority("first")


@pytest.fixture(scope="module")
def filed(authority: Authority, tmp_path_factory: pytest.TempPathFactory) -> Iterator[TlsCluster]:
    """Three units with the certificate files, in plain text."""
    folder = tmp_path_factory.mktemp("files")
    cluster = TlsCluster("sec-files", folder)
    files = authority.issue("whatever").write(folder)
    # As some editors write it, with a comment.
    path = Path(files["ca-cert-file"])
    path.write_bytes("\ufeff# Autorité de test\r\n".encode() + path.read_bytes())
    cluster.form(UNITS, resources=files)
    yield cluster
    cluster.destroy()


@pytest.mark.long
@pytest.mark.timeout(900)
@pytest.mark.parametrize("number", range(ROUNDS))
def test_tls_goes_on_and_off_under_load(filed: TlsCluster, authority: Authority, number: int):
    if filed.access.ca:
        switch(filed, False, authority, -1)
    primary = filed.primary()
    for on in (True, False, True):
        gap_s, killed = switch(filed, on, authority, number)
        filed.settle(UNITS)
        print(f"TLS {'on' if on else 'off'} {number}: gap {gap_s:.3f} s, killed: {killed}")
        if not killed:
            assert gap_s < SWITCH_GAP_S
            assert filed.primary() == primary
        primary = filed.primary()
        kinds = ("plain", "tls") if on else ("tls", "plain")
        for unit in filed.units():
            for port in ("redis", "sentinel"):
                assert speaks(filed, unit, port) == kinds[1]
            filed.until(functools.partial(metrics, filed, unit, kinds[1], authority.pem))
            assert metrics(filed, unit, kinds[0], authority.pem) != []
        assert refused(filed) == []


@pytest.mark.long
def test_a_new_pod_comes_back_with_tls(filed: TlsCluster):
    filed.model.kill_pod(filed.primary())
    filed.settle(UNITS)
    assert refused(filed) == []


@pytest.mark.long
@pytest.mark.timeout(600)
def test_files_are_renewed_one_by_one_while_the_service_goes_on(
    filed: TlsCluster, authority: Authority, tmp_path: Path
):
    """Each attach rolls all pods, and between the two the files do not fit each other."""
    newer = authority.issue("newer").write(tmp_path)
    filed.model.attach_resource(APP, "cert-file", newer["cert-file"])
    words = "key-file does not match cert-file"
    filed.until(
        lambda: [missing for u in filed.units() for missing in filed.shows(u, "blocked", words)],
        limit_s=SWITCH_LIMIT_S,
        hold_s=5.0,
    )
    filed.until(filed.not_served)
    for unit in filed.units():
        for kind in ("redis", "sentinel"):
            assert speaks(filed, unit, kind) == "tls"
    filed.model.attach_resource(APP, "key-file", newer["key-file"])
    filed.settle(UNITS, limit_s=SWITCH_LIMIT_S)
    for unit in filed.units():
        served = json.loads(filed.bags()[unit]["tls"])["redis"].split("/")[0]
        path = f"/etc/redis-k8s/tls/{served}/cert.pem"
        pem = filed.model.exec(unit, "redis", ["cat", path]).stdout
        assert pem.strip() == Path(newer["cert-file"]).read_text().strip()
    assert refused(filed) == []


@pytest.mark.long
def test_unusable_certificates_are_named(authority: Authority):
    from model.certificate_checks import MaterialError, check

    names = ("cert-file", "key-file", "ca-cert-file")
    good = authority.issue("x")
    late = authority.issue("x", days=-0.5, starts=-2)
    early = authority.issue("x", days=20, starts=2)
    stranger = Authority("stranger")
    wrong = [
        ((late.cert, late.key, late.ca), "cert-file expired on"),
        ((early.cert, early.key, early.ca), "cert-file is not valid before"),
        ((good.cert, good.key, stranger.pem), "cert-file is not signed by ca-cert-file"),
        ((good.cert, late.key, good.ca), "key-file does not match cert-file"),
        (("x", good.key, good.ca), "cert-file is not a certificate"),
        ((good.cert, "x", good.ca), "key-file is not an unencrypted private key"),
        ((good.cert, good.key, "x"), "ca-cert-file is not a certificate"),
    ]
    assert check(good.cert, good.key, good.ca, names, False).ca == good.ca
    for texts, words in wrong:
        with pytest.raises(MaterialError, match=words):
            check(*texts, names, False)
