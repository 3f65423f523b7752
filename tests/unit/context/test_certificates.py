# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Certificate validation, and fallback to the last valid certificate."""

import ssl
import subprocess
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from unittest.mock import Mock

import ops
import ops.testing
import pytest

import messages
from context import certificates
from context.certificate_request import Answer
from core.values.access import Material, TlsRecord, digest, parse
from trials.ca import CertificateAuthority, IssuedCertificate

pytestmark = pytest.mark.hooks

ROOT_CA = CertificateAuthority("the authority")
GOOD = ROOT_CA.issue("redis")
OTHER = ROOT_CA.issue("redis")
WRONG_KEY = IssuedCertificate(GOOD.cert, OTHER.key, GOOD.ca)
META = {
    "name": "holder",
    "resources": {n: {"type": "file", "filename": n} for n in certificates.FILES},
}


class Holder(ops.CharmBase):
    """A charm that loads its certificate on update-status and saves it in a secret."""

    known = TlsRecord()
    keeps = True
    forgets = False
    answer: Answer | None = None
    """The provider's response; None if there is no certificates relation."""
    found = certificates.CertificateLookup(None)

    def __init__(self, framework: ops.Framework):
        super().__init__(framework)
        framework.observe(self.on.update_status, self._on_update_status)

    def _on_update_status(self, _: ops.EventBase) -> None:
        Holder.found = certificates.find(self.model, Holder.answer, Holder.known)
        if Holder.keeps and Holder.found.material and not Holder.found.kept:
            certificates.UnitCertificate(self.model).keep(Holder.found.material)
        if Holder.forgets:
            certificates.UnitCertificate(self.model).forget()


class Unit:
    """One unit whose secrets persist between events."""

    def __init__(self, folder: Path):
        self._folder = folder
        self.state = ops.testing.State()
        self.meta = META
        self.expires = 0.0
        """Expiry time of the last certificate found."""

    def attach(
        self, issued: IssuedCertificate, served: str = "plain"
    ) -> tuple[Material | None, str]:
        """Run a hook with these files attached, while the unit serves ``served``."""
        Holder.answer = None
        return self._run_hook(issued, served)

    def receive(
        self,
        issued: IssuedCertificate | None,
        *above: CertificateAuthority,
        served: str = "plain",
        ca_file: str = "",
    ) -> tuple[Material | None, str]:
        """Run a hook with a provider that has issued this certificate, or none yet."""
        ca = "".join(each.pem for each in above)
        Holder.answer = Answer(issued.cert, issued.key, issued.ca + ca) if issued else Answer()
        return self._run_hook(IssuedCertificate("", "", ca_file), served)

    def _run_hook(self, issued: IssuedCertificate, served: str) -> tuple[Material | None, str]:
        paths = issued.write(self._folder) if "resources" in self.meta else {}
        resources = [ops.testing.Resource(name=n, path=p) for n, p in paths.items()]
        Holder.known = TlsRecord(
            authorities=(ROOT_CA.pem,), redis=parse(served), expires=self.expires
        )
        context = ops.testing.Context(Holder, meta=self.meta)
        given = ops.testing.State(resources=resources, secrets=self.state.secrets)
        self.state = context.run(context.on.update_status(), given)
        found = Holder.found.material
        self.expires = found.expires if found else self.expires
        return found, Holder.found.problem


@dataclass(frozen=True)
class Files(IssuedCertificate):
    """Certificate files whose content is transformed by ``change``."""

    change: Callable[[str], bytes]

    def write(self, folder: Path) -> dict[str, str]:
        paths = super().write(folder)
        for path in map(Path, paths.values()):
            path.write_bytes(self.change(path.read_text()))
        return paths


@pytest.fixture
def unit(tmp_path: Path) -> Unit:
    return Unit(tmp_path)


def test_valid_files_are_saved_in_unit_secret(unit: Unit):
    found, problem = unit.attach(GOOD)
    assert found and problem == ""
    (secret,) = unit.state.secrets
    assert secret.owner == "unit"
    assert secret.latest_content == {
        "cert-file": GOOD.cert,
        "key-file": GOOD.key,
        "ca-cert-file": GOOD.ca,
    }


@pytest.mark.parametrize("reason", ["connection is shut down", 'application "a" dying or dead'])
def test_unreadable_files_keep_last_certificate(
    unit: Unit, monkeypatch: pytest.MonkeyPatch, reason: str
):
    error = ops.ModelError(f"ERROR could not download resource: {reason}")
    before, _ = unit.attach(GOOD)
    assert before and not Holder.found.is_unreadable
    monkeypatch.setattr(ops.model.Resources, "fetch", Mock(side_effect=error))
    assert unit.attach(OTHER, served=f"{before.name}/ca") == (before, "")
    assert Holder.found.is_unreadable and Holder.found.kept


def test_forgetting_certificate_is_idempotent(unit: Unit, monkeypatch: pytest.MonkeyPatch):
    unit.attach(GOOD)
    monkeypatch.setattr(Holder, "forgets", True)
    for _ in range(2):
        unit.attach(IssuedCertificate("", "", ""))
        assert list(unit.state.secrets) == []


def test_find_does_not_save_certificate(unit: Unit, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setattr(Holder, "keeps", False)
    unit.attach(GOOD)
    assert not Holder.found.kept
    assert list(unit.state.secrets) == []


def test_saved_or_served_certificate_is_not_saved_again(unit: Unit):
    good, _ = unit.attach(GOOD)
    assert good
    unit.attach(GOOD)
    assert Holder.found.kept
    unit.state = ops.testing.State()
    unit.attach(GOOD, served=f"{good.name}/authorities")
    assert Holder.found.kept


@pytest.mark.parametrize(
    ("files", "words"),
    [
        (WRONG_KEY, "key-file does not match cert-file"),
        (IssuedCertificate("", "", ""), "attach cert-file, key-file, ca-cert-file"),
    ],
    ids=["wrong", "missing"],
)
def test_invalid_files_are_reported_and_served_certificate_stays(
    unit: Unit, files: IssuedCertificate, words: str
):
    good, _ = unit.attach(GOOD)
    assert good
    found, problem = unit.attach(files, served=f"{good.name}/authorities")
    assert found and (found.name, found.key) == (good.name, good.key)
    assert words in problem


def test_saved_certificate_does_not_enable_tls(unit: Unit):
    unit.attach(GOOD)
    found, problem = unit.attach(WRONG_KEY, served="plain")
    assert found is None and problem


def test_invalid_files_without_fallback_give_no_certificate(unit: Unit):
    found, problem = unit.attach(WRONG_KEY, served="before/authorities")
    assert found is None and problem


def test_new_files_replace_saved_certificate(unit: Unit):
    unit.attach(GOOD)
    newer, problem = unit.attach(OTHER, served="before/authorities")
    assert newer and problem == ""
    again, _ = unit.attach(WRONG_KEY, served=f"{newer.name}/authorities")
    assert again and again.key == OTHER.key


def test_issued_certificate_stays_during_renewal(unit: Unit):
    """A recreated pod restores the certificate from the Juju secret."""
    first, problem = unit.receive(GOOD)
    assert first and first.covers_hostnames and not problem
    assert not Holder.found.awaits_issue
    again, problem = unit.receive(None, served=f"{first.name}/authorities")
    assert again == first and not problem
    assert Holder.found.awaits_issue and Holder.found.kept


def test_no_certificate_before_first_issue(unit: Unit):
    unit.attach(GOOD)
    assert unit.receive(None) == (None, "")
    assert Holder.found.awaits_issue


def test_expired_saved_certificate_is_dropped(unit: Unit):
    old = ROOT_CA.issue("redis", days=-0.5)
    name = digest(old.cert.strip(), old.key.strip())
    content = {"cert-file": old.cert, "key-file": old.key, "ca-cert-file": old.ca}
    secret = ops.testing.Secret(content, label="certificate-files", owner="unit")
    unit.state = ops.testing.State(secrets={secret})
    unit.expires = time.time() - 1
    assert unit.receive(None, served=f"{name}/authorities") == (None, "")
    assert Holder.found.awaits_issue


def test_intermediate_ca_is_trusted_with_its_root(unit: Unit):
    intermediate = CertificateAuthority("below", ROOT_CA)
    issued = intermediate.issue("redis")
    found, problem = unit.receive(issued, ROOT_CA)
    assert found and not problem
    assert found.ca == intermediate.pem + ROOT_CA.pem
    assert found.cert == issued.cert + intermediate.pem


def test_missing_root_comes_from_ca_file(unit: Unit):
    intermediate, other = CertificateAuthority("below", ROOT_CA), CertificateAuthority("other")
    issued = intermediate.issue("redis")
    missing = "CN=the authority"
    assert unit.receive(issued) == (None, messages.ATTACH_ROOT.format(missing=missing))
    assert unit.receive(issued, ca_file="placeholder") == unit.receive(issued)
    _, problem = unit.receive(issued, ca_file=other.pem)
    assert problem == messages.NO_ROOT.format(authority="ca-cert-file", missing=missing)
    assert unit.receive(issued, ca_file=other.pem + ROOT_CA.pem) == unit.receive(issued, ROOT_CA)


@pytest.mark.parametrize(
    "change",
    [
        lambda text: b"\xef\xbb\xbf" + text.encode(),
        lambda text: f"Autorit\u00e9 de test\n{text}".encode(),
        lambda text: f"Autorit\u00e9 de test\n{text}".encode("latin-1"),
        lambda text: text.replace("\n", "\r\n").encode(),
        lambda text: text.replace("\n", "\n  ").encode(),
        lambda text: text.replace("\n", " ").encode(),
        lambda text: f"{text}\n\n{OTHER.key}".encode() if "CERT" in text else text.encode(),
    ],
    ids=["mark", "utf-8", "latin-1", "crlf", "indented", "spaces", "with-key"],
)
def test_text_outside_pem_blocks_is_ignored(unit: Unit, change: Callable[[str], bytes]):
    found, problem = unit.attach(Files(GOOD.cert, GOOD.key, GOOD.ca, change))
    assert problem == ""
    assert found and (found.cert, found.key, found.ca) == (GOOD.cert, GOOD.key, GOOD.ca)


@pytest.mark.parametrize(
    ("change", "cause"),
    [
        (lambda text: text.encode("utf-16"), "save it as UTF-8"),
        (lambda text: text.replace("\n", "\\n").encode(), "replace them with line breaks"),
    ],
    ids=["utf-16", "json"],
)
def test_mangled_file_is_reported(unit: Unit, change: Callable[[str], bytes], cause: str):
    found, problem = unit.attach(Files(GOOD.cert, GOOD.key, GOOD.ca, change))
    assert found is None and problem.startswith("cert-file ") and problem.endswith(cause)


def test_invalid_file_is_reported_with_reason(unit: Unit):
    der = ssl.PEM_cert_to_DER_cert(GOOD.cert).decode("latin-1")
    not_pem = "cert-file is not in PEM format: convert it with openssl, or save it as UTF-8"
    intermediate = CertificateAuthority("below", ROOT_CA)
    own = intermediate.issue("redis")
    not_first = "cert-file must start with the server certificate that matches key-file"
    for files, words in (
        (IssuedCertificate(der, GOOD.key, GOOD.ca), not_pem),
        (
            IssuedCertificate(GOOD.key, GOOD.cert, GOOD.ca),
            "cert-file is not a certificate in PEM format",
        ),
        (IssuedCertificate(intermediate.pem + own.cert, own.key, ROOT_CA.pem), not_first),
        (IssuedCertificate(GOOD.ca, GOOD.key, GOOD.cert), not_first),
    ):
        assert unit.attach(files) == (None, words)


def issue_with_openssl(folder: Path, bits: int, root_digest: str) -> IssuedCertificate:
    """Use openssl to issue weak certificates that the cryptography library rejects."""
    for command in (
        f"req -x509 -newkey rsa:2048 -{root_digest} -nodes -subj /CN=root -keyout r.key -out r",
        f"req -newkey rsa:{bits} -nodes -subj /CN=redis -keyout key -out request",
        "x509 -req -in request -CA r -CAkey r.key -sha256 -out cert",
    ):
        subprocess.run(["openssl", *command.split()], cwd=folder, check=True, capture_output=True)
    return IssuedCertificate(*((folder / name).read_text() for name in ("cert", "key", "r")))


def test_sha1_self_signed_root_is_accepted(unit: Unit, tmp_path: Path):
    found, problem = unit.attach(issue_with_openssl(tmp_path, 2048, "sha1"))
    assert found and not problem


def test_short_rsa_key_is_rejected(unit: Unit, tmp_path: Path):
    words = "key-file is too short: use an RSA key of 2048 bits or more"
    assert unit.attach(issue_with_openssl(tmp_path, 1024, "sha256")) == (None, words)
