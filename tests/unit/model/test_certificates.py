# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The last usable certificate outlives files that are not, and a request for the next one."""

from __future__ import annotations

import ssl
import subprocess
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

import ops
import ops.testing
import pytest
from ops import hookcmds

import messages
from core.access import Material, TlsRecord, digest, parse
from model import certificates
from model.certificate_request import Answer
from trials.authority import Authority, Issued

AUTHORITY = Authority("the authority")
GOOD = AUTHORITY.issue("redis")
OTHER = AUTHORITY.issue("redis")
META = {
    "name": "holder",
    "resources": {n: {"type": "file", "filename": n} for n in certificates.FILES},
}


class Holder(ops.CharmBase):
    """Looks for its certificate on every update-status, and keeps it where it is to be kept."""

    known = TlsRecord()
    keeps = True
    forgets = False
    answer: Answer | None = None
    """None: there are files only."""
    found = certificates.Found(None)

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
    """One unit, whose secrets stay from one event to the next."""

    def __init__(self, folder: Path):
        self._folder = folder
        self.state = ops.testing.State()
        self.expires = 0.0
        """What it says of the certificate that it found last."""

    def looks(self, issued: Issued, served: str = "plain") -> tuple[Material | None, str]:
        """Let it look, with these files; it says to have served that."""
        Holder.answer = None
        return self._looks(issued, served)

    def asks(
        self, issued: Issued | None, *above: Authority, served: str = "plain", ca_file: str = ""
    ) -> tuple[Material | None, str]:
        """Let it look, related to an authority that has issued this; None: nothing yet."""
        ca = "".join(each.pem for each in above)
        Holder.answer = Answer(issued.cert, issued.key, issued.ca + ca) if issued else Answer()
        return self._looks(Issued("", "", ca_file), served)

    def _looks(self, issued: Issued, served: str) -> tuple[Material | None, str]:
        paths = issued.write(self._folder)
        resources = [ops.testing.Resource(name=n, path=p) for n, p in paths.items()]
        Holder.known = TlsRecord(
            authorities=(AUTHORITY.pem,), redis=parse(served), expires=self.expires
        )
        context = ops.testing.Context(Holder, meta=META)
        given = ops.testing.State(resources=resources, secrets=self.state.secrets)
        self.state = context.run(context.on.update_status(), given)
        found = Holder.found.material
        self.expires = found.expires if found else self.expires
        return found, Holder.found.problem


@dataclass(frozen=True)
class Files(Issued):
    """The same three in files that look otherwise."""

    change: Callable[[str], bytes]

    def write(self, folder: Path) -> dict[str, str]:
        paths = super().write(folder)
        for path in map(Path, paths.values()):
            path.write_bytes(self.change(path.read_text()))
        return paths


@pytest.fixture
def unit(tmp_path: Path) -> Unit:
    return Unit(tmp_path)


def wrong_key() -> Issued:
    return Issued(GOOD.cert, OTHER.key, GOOD.ca)


def test_usable_files_are_served_and_kept_in_a_secret_of_the_unit(unit: Unit):
    found, problem = unit.looks(GOOD)
    assert found and problem == ""
    (secret,) = unit.state.secrets
    assert secret.owner == "unit"
    assert secret.latest_content == {
        "cert-file": GOOD.cert,
        "key-file": GOOD.key,
        "ca-cert-file": GOOD.ca,
    }


def test_files_that_juju_does_not_give_are_not_missing(
    unit: Unit, monkeypatch: pytest.MonkeyPatch
):
    def fail(*_: object) -> Path:
        error = ops.ModelError("ERROR could not download resource: connection is shut down")
        error.__cause__ = hookcmds.Error(returncode=1, cmd=["resource-get"])
        raise error

    monkeypatch.setattr(ops.model.Resources, "fetch", fail)
    with pytest.raises(ops.testing.errors.UncaughtCharmError, match="shut down"):
        unit.looks(GOOD)


def test_what_is_kept_is_forgotten_once_and_for_all(unit: Unit, monkeypatch: pytest.MonkeyPatch):
    unit.looks(GOOD)
    monkeypatch.setattr(Holder, "forgets", True)
    for _ in range(2):
        unit.looks(Issued("", "", ""))
        assert list(unit.state.secrets) == []


def test_a_look_alone_keeps_nothing(unit: Unit, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setattr(Holder, "keeps", False)
    unit.looks(GOOD)
    assert not Holder.found.kept
    assert list(unit.state.secrets) == []


def test_what_is_kept_or_served_need_not_be_kept(unit: Unit):
    good, _ = unit.looks(GOOD)
    assert good
    unit.looks(GOOD)
    assert Holder.found.kept
    unit.state = ops.testing.State()
    unit.looks(GOOD, served=f"{good.name}/authorities")
    assert Holder.found.kept


@pytest.mark.parametrize(
    ("files", "words"),
    [
        (wrong_key(), "key-file does not match cert-file"),
        (Issued("", "", ""), "attach cert-file, key-file, ca-cert-file"),
    ],
    ids=["wrong", "missing"],
)
def test_unusable_files_are_told_of_and_what_is_served_goes_on(
    unit: Unit, files: Issued, words: str
):
    good, _ = unit.looks(GOOD)
    assert good
    found, problem = unit.looks(files, served=f"{good.name}/authorities")
    assert found and (found.name, found.key) == (good.name, good.key)
    assert words in problem


def test_nothing_is_served_anew_from_what_was_kept(unit: Unit):
    unit.looks(GOOD)
    found, problem = unit.looks(wrong_key(), served="plain")
    assert found is None and problem


def test_unusable_files_with_nothing_kept(unit: Unit):
    found, problem = unit.looks(wrong_key(), served="before/authorities")
    assert found is None and problem


def test_newer_files_are_kept_in_place_of_the_old(unit: Unit):
    unit.looks(GOOD)
    newer, problem = unit.looks(OTHER, served="before/authorities")
    assert newer and problem == ""
    again, _ = unit.looks(wrong_key(), served=f"{newer.name}/authorities")
    assert again and again.key == OTHER.key


def test_an_issued_certificate_goes_on_while_the_next_one_is_awaited(unit: Unit):
    """Also in a pod made anew, which has nothing but Juju's secret."""
    first, problem = unit.asks(GOOD)
    assert first and first.names_hosts and not problem
    assert not Holder.found.awaits_issue
    again, problem = unit.asks(None, served=f"{first.name}/authorities")
    assert again == first and not problem
    assert Holder.found.awaits_issue and Holder.found.kept


def test_nothing_is_served_before_the_first_certificate_is_issued(unit: Unit):
    unit.looks(GOOD)
    assert unit.asks(None) == (None, "")
    assert Holder.found.awaits_issue


def test_what_was_kept_ends_when_it_expires(unit: Unit):
    old = AUTHORITY.issue("redis", days=-0.5)
    name = digest(old.cert.strip(), old.key.strip())
    content = {"cert-file": old.cert, "key-file": old.key, "ca-cert-file": old.ca}
    secret = ops.testing.Secret(content, label="certificate-files", owner="unit")
    unit.state = ops.testing.State(secrets={secret})
    unit.expires = time.time() - 1
    assert unit.asks(None, served=f"{name}/authorities") == (None, "")
    assert Holder.found.awaits_issue


def test_an_authority_below_another_one_is_trusted_together_with_that(unit: Unit):
    below = Authority("below", AUTHORITY)
    issued = below.issue("redis")
    found, problem = unit.asks(issued, AUTHORITY)
    assert found and not problem
    assert found.ca == below.pem + AUTHORITY.pem
    assert found.cert == issued.cert + below.pem


def test_root_that_the_provider_omits_comes_from_the_ca_file(unit: Unit):
    below, other = Authority("below", AUTHORITY), Authority("other")
    issued = below.issue("redis")
    missing = "CN=the authority"
    assert unit.asks(issued) == (None, messages.ATTACH_ROOT.format(missing=missing))
    assert unit.asks(issued, ca_file="placeholder") == unit.asks(issued)
    _, problem = unit.asks(issued, ca_file=other.pem)
    assert problem == messages.NO_ROOT.format(authority="ca-cert-file", missing=missing)
    assert unit.asks(issued, ca_file=other.pem + AUTHORITY.pem) == unit.asks(issued, AUTHORITY)


@pytest.mark.parametrize(
    "change",
    [
        lambda text: b"\xef\xbb\xbf" + text.encode(),
        lambda text: f"Autorit\u00e9 de test\n{text}".encode(),
        lambda text: f"Autorit\u00e9 de test\n{text}".encode("latin-1"),
        lambda text: text.encode("utf-16"),
        lambda text: text.replace("\n", "\r\n").encode(),
        lambda text: text.replace("\n", "\n  ").encode(),
        lambda text: text.replace("\n", "\\n").encode(),
        lambda text: text.replace("\n", " ").encode(),
        lambda text: f"{text}\n\n{OTHER.key}".encode() if "CERT" in text else text.encode(),
    ],
    ids=["mark", "utf-8", "latin-1", "utf-16", "crlf", "indented", "json", "spaces", "with-key"],
)
def test_only_the_blocks_of_a_file_count(unit: Unit, change: Callable[[str], bytes]):
    found, problem = unit.looks(Files(GOOD.cert, GOOD.key, GOOD.ca, change))
    assert problem == ""
    assert found and (found.cert, found.key, found.ca) == (GOOD.cert, GOOD.key, GOOD.ca)


def test_what_is_wrong_with_a_file_is_named(unit: Unit):
    der = ssl.PEM_cert_to_DER_cert(GOOD.cert).decode("latin-1")
    not_pem = "cert-file is not in PEM format: convert it with openssl"
    below = Authority("below", AUTHORITY)
    own = below.issue("redis")
    not_first = "cert-file must start with the server certificate that matches key-file"
    for files, words in (
        (Issued(der, GOOD.key, GOOD.ca), not_pem),
        (Issued(GOOD.key, GOOD.cert, GOOD.ca), "cert-file is not a certificate in PEM format"),
        (Issued(below.pem + own.cert, own.key, AUTHORITY.pem), not_first),
        (Issued(GOOD.ca, GOOD.key, GOOD.cert), not_first),
    ):
        assert unit.looks(files) == (None, words)


def by_openssl(folder: Path, bits: int, root_digest: str) -> Issued:
    """Return what the library of certificates refuses to make."""
    for command in (
        f"req -x509 -newkey rsa:2048 -{root_digest} -nodes -subj /CN=root -keyout r.key -out r",
        f"req -newkey rsa:{bits} -nodes -subj /CN=redis -keyout key -out request",
        "x509 -req -in request -CA r -CAkey r.key -sha256 -out cert",
    ):
        subprocess.run(["openssl", *command.split()], cwd=folder, check=True, capture_output=True)
    return Issued(*((folder / name).read_text() for name in ("cert", "key", "r")))


def test_a_root_that_has_signed_itself_with_sha_1_is_a_root(unit: Unit, tmp_path: Path):
    found, problem = unit.looks(by_openssl(tmp_path, 2048, "sha1"))
    assert found and not problem


def test_a_key_that_openssl_refuses_is_named(unit: Unit, tmp_path: Path):
    words = "key-file is too short: use an RSA key of 2048 bits or more"
    assert unit.looks(by_openssl(tmp_path, 1024, "sha256")) == (None, words)
