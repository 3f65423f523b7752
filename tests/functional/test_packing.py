# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A clean checkout packed by charmcraft's own parts, builder and linters, for each base."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import sys
from collections.abc import Mapping
from pathlib import Path

import pytest
import yaml
from charmcraft import linters
from charmcraft.models.lint import LintResult
from craft_platforms import DebianArchitecture
from packaging.requirements import Requirement

import scripts.pack
from lab import bases
from lab.bases import BaseError
from lab.client import cache
from lab.packing import pack
from scripts.pack import GLIBC

ROOT = Path(__file__).parents[2]
MOST_FILES = 350
PATH = "src:venv:venv/packages.zip"
"""As in dispatch."""
MODULES = sorted(
    ".".join(path.relative_to(ROOT / "src").with_suffix("").parts).removesuffix(".__init__")
    for path in (ROOT / "src").rglob("*.py")
)
_EACH = """
import os, sys
# Most of them need these, which need none of them.
import ops, redis, tenacity
for name in sys.argv[1:]:
    child = os.fork()
    if not child:
        __import__(name)
        os._exit(0)
    if os.waitpid(child, 0)[1]:
        print(name)
"""
"""Prints the names of the modules that cannot be the first to be imported."""
_CERTIFIES = """
from datetime import timedelta
from charmlibs.interfaces import tls_certificates as tls
key, days = tls.PrivateKey.generate(), timedelta(days=1)
names = tls.CertificateRequestAttributes(common_name="redis")
authority = tls.Certificate.generate_self_signed_ca(names, key, days)
print(names.generate_csr(key).sign(authority, key, days).matches_private_key(key))
"""


@pytest.fixture(scope="module")
def checkout(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """What git has of this tree, with the changes of the files that it knows."""
    target = tmp_path_factory.mktemp("checkout")
    named = subprocess.check_output(["git", "ls-files", "--cached", "-z"], cwd=ROOT, text=True)
    for name in filter(None, named.split("\0")):
        if (ROOT / name).exists():
            (target / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy2(ROOT / name, target / name, follow_symlinks=False)
    return target


class Packed:
    """What `make pack` makes of a checkout for a base; ``charm`` is what ``file`` holds."""

    def __init__(self, base: str, checkout: Path, work: Path):
        self.base = base
        self.python = bases.python_home(base, work / "python")
        self.file = scripts.pack.pack(checkout, base, work)
        self.charm = work / "charm"
        pack(self.file, self.charm, cache())

    def run(self, *argv: str, **env: str) -> subprocess.CompletedProcess[str]:
        """Run a command in the charm's directory, where python3 is that of the base."""
        path = f"{self.python / 'bin'}:/usr/bin:/bin"
        return subprocess.run(
            argv,
            cwd=self.charm,
            # What is packed stays as it is.
            env={"PATH": path, "PYTHONDONTWRITEBYTECODE": "1", **env},
            capture_output=True,
            text=True,
            check=False,
        )


OLDER, LATEST = sorted(GLIBC)


@pytest.fixture(scope="module", params=[pytest.param(OLDER, marks=pytest.mark.long), LATEST])
def packed(
    request: pytest.FixtureRequest, checkout: Path, tmp_path_factory: pytest.TempPathFactory
) -> Packed:
    try:
        bases.interpreter(request.param)
    except BaseError as e:
        pytest.skip(str(e))
    return Packed(request.param, checkout, tmp_path_factory.mktemp("packed"))


def test_the_linters_of_charmcraft_find_no_fault(packed: Packed):
    results = {check.name: check.get_result(packed.charm) for check in _checkers()}
    bad = {LintResult.ERROR, LintResult.WARNING, LintResult.FATAL, LintResult.UNKNOWN}
    assert {name: r.text for name, r in results.items() if r.result in bad} == {}
    said = {name: result.result for name, result in results.items()}
    assert said["language"] == "python" and said["framework"] == "operator"
    for name in ("metadata", "entrypoint", "ops-main-call", "juju-config", "juju-actions"):
        assert said[name] == LintResult.OK, name


def test_the_file_has_what_charmcraft_adds_to_the_parts(packed: Packed, checkout: Path):
    architecture = DebianArchitecture.from_host().value
    assert packed.file.name == f"redis-k8s_{packed.base}-{architecture}.charm"
    (base,) = yaml.safe_load((packed.charm / "manifest.yaml").read_text())["bases"]
    channel = packed.base.removeprefix("ubuntu@")
    assert base == {"name": "ubuntu", "channel": channel, "architectures": [architecture]}
    declared = {"metadata.yaml", "config.yaml", "actions.yaml"}
    for name in declared:
        assert (packed.charm / name).read_text() == (checkout / name).read_text()
    parts = yaml.safe_load((checkout / "charmcraft.yaml").read_text())["parts"]
    primed = {path.partition("/")[0] for part in parts.values() for path in part["prime"]}
    assert set(os.listdir(packed.charm)) == {*primed, *declared, "manifest.yaml"}


def _checkers() -> list[linters.BaseChecker]:
    return [checker() for checker in linters.CHECKERS]


def test_every_file_of_the_charm_is_primed(packed: Packed, checkout: Path):
    for name in ("src", "templates"):
        files = {p.relative_to(checkout) for p in (checkout / name).rglob("*") if p.is_file()}
        assert [path for path in sorted(files) if not (packed.charm / path).exists()] == []
    # lib has the library for the charms of applications; this charm imports nothing of it.
    left_out = {"lab", "lib", "trials", "tests", "docs", "scripts", ".git"}
    assert left_out.isdisjoint(path.name for path in packed.charm.iterdir())


def test_the_version_follows_the_source(packed: Packed, checkout: Path, tmp_path: Path):
    def version(name: str) -> str:
        pack(tmp_path / "source", tmp_path / name, cache())
        return (tmp_path / name / "version").read_text()

    shutil.copytree(checkout, tmp_path / "source", symlinks=True)
    (tmp_path / "source/src/charm.pyc").write_text("compiled")
    first = version("first")
    assert first == (packed.charm / "version").read_text() and len(first.strip()) == 12
    (tmp_path / "source/templates/redis.conf.j2").write_text("changed")
    assert version("second") != first


def test_the_pod_agent_is_one_static_program(packed: Packed):
    program = packed.charm / "bin/pod-agent"
    assert program.stat().st_mode & 0o111
    assert b"/ld-linux" not in program.read_bytes(), "it needs a library of the image"
    assert "run-redis" in packed.run(str(program), "--help").stdout


def test_each_module_of_the_pod_agent_has_its_licence(packed: Packed):
    # Go lists the modules in the program.
    program = (packed.charm / "bin/pod-agent").read_bytes()
    modules = {name.decode() for name in re.findall(rb"\ndep\t(\S+)\tv", program)}
    text = (packed.charm / "pod-agent-licenses.txt").read_text()
    _, *parts = re.split(r"^==== (\S+) \S+ ====$", text, flags=re.MULTILINE)
    licences = dict(zip(parts[::2], parts[1::2], strict=True))
    assert "github.com/redis/go-redis/v9" in modules and set(licences) == {"Go", *modules}
    assert [name for name in sorted(modules) if "copyright" not in licences[name].lower()] == []


def test_every_module_is_imported_on_the_base_by_itself(packed: Packed):
    done = packed.run("python3", "-c", _EACH, *MODULES, PYTHONPATH=PATH)
    assert (done.returncode, done.stdout) == (0, ""), done.stderr


def test_certificates_are_made_and_read_by_the_packed_cryptography(packed: Packed):
    """Its Python is in the archive, and its machine code beside it."""
    done = packed.run("python3", "-c", _CERTIFIES, PYTHONPATH=PATH)
    assert (done.stdout, done.stderr) == ("True\n", "")


def test_dispatch_starts_the_charm(packed: Packed):
    # Outside Juju it is ops that says what it misses.
    done = packed.run("./dispatch", JUJU_DISPATCH_PATH="hooks/config-changed")
    assert done.returncode == 1 and "venv/ops/" in done.stderr, done.stderr


def test_the_charm_carries_what_a_hook_needs(packed: Packed):
    # Juju writes each file to the disk whenever a pod starts.
    files = [path for path in packed.charm.rglob("*") if not path.is_dir()]
    assert len(files) <= MOST_FILES
    assert [path for path in files if path.suffix == ".pyi"] == []
    assert not (packed.charm / "hooks").exists()
    assert {"pip", "setuptools", "ops_tracing"}.isdisjoint(os.listdir(packed.charm / "venv"))


def test_yaml_finds_its_compiled_part(packed: Packed):
    # Without it, PyYAML silently takes its slow parser.
    done = packed.run("python3", "-c", "from yaml import CSafeLoader", PYTHONPATH=PATH)
    assert done.returncode == 0, done.stderr


def test_a_new_pod_compiles_nothing_of_the_charm(packed: Packed):
    # Juju gives each file the time of its unpacking.
    for path in packed.charm.rglob("*.py"):
        os.utime(path, (1, 1))
    done = packed.run("python3", "-v", "-c", f"import {', '.join(MODULES)}", PYTHONPATH=PATH)
    assert done.returncode == 0, done.stderr[-2000:]
    # Python names the file that it takes the code from; a source without quotes.
    origins = re.findall(rf"# code object from '?{packed.charm}/([^'\n]+)", done.stderr)
    assert len(origins) >= len(MODULES)
    assert [name for name in origins if not name.endswith(".pyc")] == []


def test_a_traceback_shows_the_source_of_the_charm(packed: Packed):
    done = packed.run(
        "python3", "-c", "from model import peers; peers.ordinal('a/b')", PYTHONPATH=PATH
    )
    assert "return int(" in done.stderr


def test_the_charm_starts_without_the_packages_that_few_hooks_need(packed: Packed):
    done = packed.run("python3", "-c", "import charm, sys; print(*sys.modules)", PYTHONPATH=PATH)
    imported = set(done.stdout.split())
    assert "ops" in imported, done.stderr
    assert imported.isdisjoint({"cryptography.x509", "jinja2", "obstore", "pydantic"})


def test_tracing_works_with_its_packages_and_ops_runs_without_them(packed: Packed):
    code = "import ops, redis, sys; print('opentelemetry.sdk' in sys.modules)"
    for path, is_traced in ((PATH, "False"), (f"{PATH}:venv/tracing.zip", "True")):
        done = packed.run("python3", "-c", code, PYTHONPATH=path)
        assert (done.stdout.strip(), done.stderr) == (is_traced, "")


def test_a_hook_on_another_python_says_what_to_do(packed: Packed, tmp_path: Path):
    tool = tmp_path / "status-set"
    tool.write_text(f'#!/bin/sh\necho "$@" >{tmp_path}/status\n')
    tool.chmod(0o755)
    (tmp_path / "relation-ids").symlink_to("/bin/true")
    other = next(base for base in GLIBC if base != packed.base)
    try:
        python = bases.python_home(other, tmp_path)
    except BaseError as e:
        pytest.skip(str(e))
    path = f"{tmp_path}:{python / 'bin'}:/usr/bin:/bin"
    env = {"PATH": path, "JUJU_UNIT_NAME": "redis-k8s/0", "JUJU_DISPATCH_PATH": "hooks/stop"}
    done = packed.run("./dispatch", **env)
    assert (done.returncode, done.stderr) == (0, "")
    versions = bases.PYTHONS[packed.base], bases.PYTHONS[other]
    assert (tmp_path / "status").read_text() == (
        "blocked -- Packed for Python {}, this pod has {}: ".format(*versions)
        + f"juju refresh redis-k8s --path ./redis-k8s_{other}-amd64.charm\n"
    )


@pytest.mark.long
@pytest.mark.parametrize("base", sorted(GLIBC))
def test_every_requirement_has_a_wheel_for_the_base(base: str, tmp_path: Path):
    version = bases.PYTHONS[base]
    # pip itself takes the markers for those of the Python that it runs on.
    wanted = _requirements({"python_version": version, "python_full_version": f"{version}.0"})
    platforms = [f"--platform=manylinux_2_{n}_x86_64" for n in range(GLIBC[base], 16, -1)]
    options = ["--dry-run", "--no-deps", "--only-binary=:all:", f"--target={tmp_path}"]
    done = subprocess.run(
        [sys.executable, "-m", "pip", "install", "--quiet", "--disable-pip-version-check"]
        + [*options, f"--python-version={version}", *platforms, *wanted],
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stderr


def _requirements(environment: Mapping[str, str]) -> list[str]:
    """Return the lines of requirements.txt that hold for an environment, without markers."""
    lines = (ROOT / "requirements.txt").read_text().splitlines()
    found = [Requirement(line) for line in lines if line and not line.startswith("#")]
    return [
        f"{each.name}{each.specifier}"
        for each in found
        if each.marker is None or each.marker.evaluate(dict(environment))
    ]
