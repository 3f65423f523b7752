# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Realistic CA files. ``openssl verify`` accepts a certificate issued by ``ROOT`` with each."""

import subprocess
from collections.abc import Callable
from pathlib import Path

from trials.ca import CertificateAuthority

ROOT = CertificateAuthority("root")
OTHER = CertificateAuthority("other")
EXPIRED = CertificateAuthority("expired", days=-0.5)
SYSTEM = Path("/etc/ssl/certs/ca-certificates.crt")


def openssl_x509(pem: str, *options: str) -> str:
    return subprocess.check_output(["openssl", "x509", *options], input=pem, text=True)


SMALL: dict[str, Callable[[], str]] = {
    "several roots": lambda: OTHER.pem + ROOT.pem + ROOT.pem,
    "an expired root": lambda: EXPIRED.pem + ROOT.pem,
    "a renewed root": lambda: ROOT.cross_sign(ROOT, days=-0.5) + ROOT.pem,
    "an old cross-signature": lambda: EXPIRED.cross_sign(ROOT, days=-0.5) + ROOT.pem,
    "an unrelated intermediate": lambda: CertificateAuthority("below", OTHER).pem + ROOT.pem,
    "Windows": lambda: f"\ufeff{ROOT.pem}# Autorité\n{OTHER.pem}".replace("\n", "\r\n"),
    "long comments": lambda: "# a comment\n" * 6000 + openssl_x509(ROOT.pem, "-text"),
}
BUNDLES: dict[str, Callable[[], str]] = {
    "system bundle": lambda: SYSTEM.read_text() + OTHER.pem + ROOT.pem,
    "annotated bundle": lambda: (
        SYSTEM.read_text().replace("-----BEGIN", "# Issuer\n" * 60 + "-----BEGIN") + ROOT.pem
    ),
}
ALL = SMALL | BUNDLES
