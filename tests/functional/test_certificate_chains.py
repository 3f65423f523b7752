# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The charm takes no certificate that OpenSSL, and so Redis and its clients, would not trust."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest

from model.certificates import FILES, MaterialError, check
from trials.authority import Authority

ROOT = Authority("root")
BELOW = Authority("below", ROOT)
LAST = Authority("last", BELOW)
OUTSIDER = Authority("stranger")
BY_ROOT, BY_LAST = ROOT.issue("redis"), LAST.issue("redis")


def is_trusted(cert: str, ca: str, folder: Path) -> bool:
    """Ask OpenSSL, which is shown what comes with a certificate as a client is."""
    (folder / "cert.pem").write_text(cert)
    (folder / "ca.pem").write_text(ca)
    files = ["-CAfile", "ca.pem", "-untrusted", "cert.pem", "cert.pem"]
    command = ["openssl", "verify", "-no-CApath", "-no-CAstore", *files]
    return subprocess.run(command, cwd=folder, capture_output=True).returncode == 0


@pytest.mark.parametrize(
    ("cert", "key", "ca", "problem"),
    [
        (BY_ROOT.cert, BY_ROOT.key, ROOT.pem, None),
        (BY_ROOT.cert, BY_ROOT.key, OUTSIDER.pem + ROOT.pem, None),
        (BY_ROOT.cert, BY_ROOT.key, OUTSIDER.pem, "is not signed by"),
        (BY_LAST.cert, BY_LAST.key, LAST.pem, "add the certificate of CN=below"),
        (BY_LAST.cert, BY_LAST.key, BELOW.pem + LAST.pem, "add the certificate of CN=root"),
        (BY_LAST.cert, BY_LAST.key, ROOT.pem + BELOW.pem + LAST.pem, None),
        (BY_LAST.cert + LAST.pem + BELOW.pem, BY_LAST.key, ROOT.pem, None),
        (BY_LAST.cert + LAST.pem, BY_LAST.key, ROOT.pem, "is not signed by"),
        (
            BY_LAST.cert + LAST.pem + BELOW.pem + ROOT.pem,
            BY_LAST.key,
            LAST.pem,
            "add the certificate of CN=root",
        ),
    ],
    ids=[
        "signed by the root",
        "among others",
        "by a stranger",
        "one above is missing",
        "the root is missing",
        "all above",
        "the chain in the certificate",
        "a gap",
        "the root in the certificate alone",
    ],
)
def test_chain_that_the_charm_accepts_is_trusted_by_openssl(
    cert: str, key: str, ca: str, problem: str | None, tmp_path: Path
):
    assert is_trusted(cert, ca, tmp_path) == (problem is None)
    if problem is None:
        assert check(cert, key, ca, FILES, False).ca == ca
    else:
        with pytest.raises(MaterialError, match=problem):
            check(cert, key, ca, FILES, False)
