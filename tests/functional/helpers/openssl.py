# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Certificates for ``localhost`` from the ``openssl`` program, as people make them.

No CA has a key usage, so Python's default context rejects all but the self-signed one.
"""

import subprocess
import tempfile
from pathlib import Path

from trials.ca import IssuedCertificate

_KEY = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
_CA = f"req -x509 {_KEY} -subj /CN=ca -keyout ca.key -out ca.crt"
_REQUEST = f"req {_KEY} -subj /CN=localhost -keyout key -out request"
_SIGN = "x509 -req -in request -CA ca.crt -CAkey ca.key -CAcreateserial -out cert"
_NAME = "subjectAltName=DNS:localhost"

RECIPES = {
    # Before OpenSSL 3.2, this leaf has version 1.
    "no extensions": (_CA, _REQUEST, _SIGN),
    "alternative name": (_CA, _REQUEST, f"{_SIGN} -extfile name"),
    "no key identifiers": (_CA, _REQUEST, f"{_SIGN} -extfile no-identifiers"),
    "constraints not critical": (
        f"{_CA} -config /dev/null -addext basicConstraints=CA:TRUE",
        _REQUEST,
        f"{_SIGN} -extfile name",
    ),
    "self-signed": (
        f"req -x509 {_KEY} -subj /CN=localhost -addext {_NAME} -keyout key -out cert",
    ),
}
SIGNED_BY_LEAF = (
    _CA,
    _REQUEST,
    f"{_SIGN.replace('-out cert', '-out signer.crt')} -extfile name",
    "pkey -in key -out signer.key",
    _REQUEST.replace("/CN=localhost", "/O=other/CN=localhost"),
    f"{_SIGN.replace('ca.', 'signer.')} -extfile name",
)
"""A certificate that is signed by that of another server, which is no CA."""


def make(*commands: str) -> IssuedCertificate:
    """Run the commands of a recipe."""
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        (folder / "name").write_text(_NAME)
        (folder / "no-identifiers").write_text(
            f"{_NAME}\nauthorityKeyIdentifier=none\nsubjectKeyIdentifier=none"
        )
        for each in commands:
            subprocess.run(["openssl", *each.split()], cwd=folder, check=True, capture_output=True)
        files = {each.name: each.read_text() for each in folder.iterdir()}
    chain = files["cert"] + files.get("signer.crt", "")
    return IssuedCertificate(chain, files["key"], files.get("ca.crt", files["cert"]))
