# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A clean checkout packed by charmcraft's own parts and linters."""

import marshal
import os
import re
import shutil
import subprocess
import sys
import zipfile
from importlib.util import MAGIC_NUMBER, source_hash
from pathlib import Path

import pytest
import yaml
from charmcraft import linters
from charmcraft.models.lint import LintResult
from craft_platforms import DebianArchitecture

import scripts.pack
from lab import bases
from lab.client import cache
from lab.packing import pack
from scripts.assemble import version
from scripts.pack import BASE
from tests.functional.helpers.fake_store import FakeStore

pytestmark = pytest.mark.extended

ROOT = Path(__file__).parents[2]
MAX_FILES = 70
PATH = "src:src.zip:venv:venv/packages.zip"
"""The PYTHONPATH that the dispatch script sets."""
MODULES = sorted(
    ".".join(path.relative_to(ROOT / "src").with_suffix("").parts).removesuffix(".__init__")
    for path in (ROOT / "src").rglob("*.py")
)
_IMPORT_EACH = """
import os, sys
# Preload the slow third-party packages, which import no charm module.
import ops, redis, tenacity
for name in sys.argv[1:]:
    child = os.fork()
    if not child:
        __import__(name)
        os._exit(0)
    if os.waitpid(child, 0)[1]:
        print(name)
"""
"""A script that imports each module in a fresh fork, and prints those that fail."""
_SIGN_CERTIFICATE = """
from datetime import timedelta
from charmlibs.interfaces import tls_certificates as tls
key, days = tls.PrivateKey.generate(), timedelta(days=1)
names = tls.CertificateRequestAttributes(common_name="redis")
authority = tls.Certificate.generate_self_signed_ca(names, key, days)
print(names.generate_csr(key).sign(authority, key, days).matches_private_key(key))
"""


@pytest.fixture(scope="module")
def checkout(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Return a copy of the files that git tracks, including uncommitted changes."""
    target = tmp_path_factory.mktemp("checkout")
    named = subprocess.check_output(["git", "ls-files", "--cached", "-z"], cwd=ROOT, text=True)
    for name in filter(None, named.split("\0")):
        if (ROOT / name).exists():
            (target / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy2(ROOT / name, target / name, follow_symlinks=False)
    return target


class Packed:
    """The result of `make pack`: the archive ``file``, unpacked in ``charm``."""

    def __init__(self, checkout: Path, work: Path):
        self.python = bases.python_home(BASE, work / "python")
        self.file = scripts.pack.pack(checkout, work)
        self.charm = work / "charm"
        pack(self.file, self.charm, cache())

    def run(self, *argv: str, **env: str) -> subprocess.CompletedProcess[str]:
        """Run a command in the charm's directory, with the base's python3 on the PATH."""
        path = f"{self.python / 'bin'}:/usr/bin:/bin"
        return subprocess.run(
            argv,
            cwd=self.charm,
            # Keep Python from writing bytecode into the packed charm.
            env={"PATH": path, "PYTHONDONTWRITEBYTECODE": "1", **env},
            capture_output=True,
            text=True,
            check=False,
        )


@pytest.fixture(scope="module")
def packed(checkout: Path, tmp_path_factory: pytest.TempPathFactory) -> Packed:
    return Packed(checkout, tmp_path_factory.mktemp("packed"))


def test_charmcraft_linters_pass(packed: Packed):
    outcomes = {check.name: check.get_result(packed.charm).result for check in _checkers()}
    # As for every charm with the uv plugin: charmcraft looks for the folder venv/ops.
    assert outcomes.pop("framework") == LintResult.UNKNOWN
    bad = {LintResult.ERROR, LintResult.WARNING, LintResult.FATAL, LintResult.UNKNOWN}
    assert {name: result for name, result in outcomes.items() if result in bad} == {}
    assert outcomes["language"] == "python"
    for name in ("metadata", "entrypoint", "juju-config", "juju-actions"):
        assert outcomes[name] == LintResult.OK, name


def test_archive_has_manifest_metadata_and_primed_files(packed: Packed, checkout: Path):
    architecture = DebianArchitecture.from_host().value
    assert packed.file.name == f"redis-k8s_{BASE}-{architecture}.charm"
    (base,) = yaml.safe_load((packed.charm / "manifest.yaml").read_text())["bases"]
    channel = BASE.removeprefix("ubuntu@")
    assert base == {"name": "ubuntu", "channel": channel, "architectures": [architecture]}
    declared = {"metadata.yaml", "config.yaml", "actions.yaml"}
    for name in declared:
        assert (packed.charm / name).read_text() == (checkout / name).read_text()
    parts = yaml.safe_load((checkout / "charmcraft.yaml").read_text())["parts"]
    primed = {path.partition("/")[0] for part in parts.values() for path in part["prime"]}
    assert set(os.listdir(packed.charm)) == {*primed, *declared, "manifest.yaml"}


def _checkers() -> list[linters.BaseChecker]:
    return [checker() for checker in linters.CHECKERS]


def test_every_charm_file_is_primed(packed: Packed, checkout: Path):
    with zipfile.ZipFile(packed.charm / "src.zip") as archive:
        zipped = {Path("src", name) for name in archive.namelist()}
    for name in ("src", "templates"):
        files = {p.relative_to(checkout) for p in (checkout / name).rglob("*") if p.is_file()}
        assert [path for path in files - zipped if not (packed.charm / path).exists()] == []
    # lib/ holds the library for client charms; this charm does not import it.
    left_out = {"lab", "lib", "trials", "tests", "docs", "scripts", ".git"}
    assert left_out.isdisjoint(path.name for path in packed.charm.iterdir())


def test_version_is_that_of_source(packed: Packed, checkout: Path):
    assert (packed.charm / "version").read_text() == f"{version(checkout)}\n"


def _dependency_files(charm: Path) -> dict[str, bytes]:
    """Return the content of each packed file of a dependency, by its name in the wheel."""
    files = {}
    for path in filter(Path.is_file, (charm / "venv").rglob("*")):
        if path.suffix == ".zip":
            with zipfile.ZipFile(path) as archive:
                files |= {name: archive.read(name) for name in archive.namelist()}
        else:
            files[str(path.relative_to(charm / "venv"))] = path.read_bytes()
    return files


def test_dependencies_are_files_of_their_wheels_or_their_bytecode(
    packed: Packed, checkout: Path, tmp_path: Path
):
    # Without the cache, whose files a build links to and so could have changed.
    sync = [sys.executable, "-m", "uv", "sync", "--frozen", "--no-dev", "--no-cache"]
    env = {**os.environ, "UV_PROJECT_ENVIRONMENT": str(tmp_path), "UV_SYSTEM_CERTS": "true"}
    subprocess.run([*sync, f"--python={sys.executable}"], cwd=checkout, env=env, check=True)
    (wheels,) = tmp_path.glob("lib/python*/site-packages")

    def is_original(name: str, content: bytes) -> bool:
        if not name.endswith(".pyc"):
            return content == (wheels / name).read_bytes()
        source = (wheels / name.removesuffix("c")).read_bytes()
        # The flag 1 marks unchecked hash-based bytecode (PEP 552).
        header = MAGIC_NUMBER + b"\1\0\0\0" + source_hash(source)
        code = compile(source, name, "exec", dont_inherit=True)
        return content.startswith(header) and marshal.loads(content[len(header) :]) == code

    files = _dependency_files(packed.charm)
    assert [name for name, content in files.items() if not is_original(name, content)] == []
    modules = {f"{path.relative_to(wheels)}c" for path in wheels.rglob("*.py")}
    left_out = {name.partition("/")[0] for name in modules - files.keys()}
    assert left_out == {"tzdata"}


@pytest.mark.long
def test_charm_takes_another_name(checkout: Path, tmp_path: Path):
    file = scripts.pack.pack(checkout, tmp_path, name="acme-redis")
    assert file.name.startswith(f"acme-redis_{BASE}-")
    with zipfile.ZipFile(file) as archive:
        packed_metadata = yaml.safe_load(archive.read("metadata.yaml"))
    metadata = yaml.safe_load((checkout / "metadata.yaml").read_text())
    assert packed_metadata == metadata | {"name": "acme-redis"}


@pytest.mark.long
def test_second_build_forgets_deleted_files(tmp_path: Path):
    """``charmcraft pack`` keeps its build folders. Tiny sources stand in for ours."""
    project = yaml.safe_load((ROOT / "charmcraft.yaml").read_text())
    charm = {key: project["parts"]["charm"][key] for key in ("source", "override-pull")}
    project["parts"]["charm"] = charm | {"plugin": "dump", "prime": ["src"]}
    source, prime = tmp_path / "source", tmp_path / "prime"
    deleted = {
        "agent/part/deleted.go": 'package part\nfunc init() { print("gone?!") }',
        "src/deleted.py": "",
    }
    kept = {
        "charmcraft.yaml": yaml.safe_dump(project),
        "metadata.yaml": (ROOT / "metadata.yaml").read_text(),
        "scripts/go-licenses": (ROOT / "scripts/go-licenses").read_text(),
        "agent/go.mod": "module pod-agent",
        "agent/main.go": 'package main\nimport _ "pod-agent/part"\nfunc main() {}',
        "agent/part/kept.go": "package part",
        "src/kept.py": "",
    }
    for name, text in (kept | deleted).items():
        (source / name).parent.mkdir(parents=True, exist_ok=True)
        (source / name).write_text(text)
    (source / "scripts/go-licenses").chmod(0o755)

    def build() -> tuple[bool, set[str]]:
        scripts.pack.build(source, tmp_path, Path(sys.prefix))
        return b"gone?!" in (prime / "bin/pod-agent").read_bytes(), {*os.listdir(prime / "src")}

    assert build() == (True, {"kept.py", "deleted.py"})
    for name in deleted:
        (source / name).unlink()
    assert build() == (False, {"kept.py"})


def test_pod_agent_is_statically_linked(packed: Packed):
    program = packed.charm / "bin/pod-agent"
    assert program.stat().st_mode & 0o111
    assert b"/ld-linux" not in program.read_bytes(), "the binary is dynamically linked"
    assert "run-redis" in packed.run(str(program), "--help").stdout


def test_licence_file_covers_every_go_module(packed: Packed):
    # Go embeds the list of modules in the binary.
    program = (packed.charm / "bin/pod-agent").read_bytes()
    modules = {name.decode() for name in re.findall(rb"\ndep\t(\S+)\tv", program)}
    text = (packed.charm / "pod-agent-licenses.txt").read_text()
    _, *parts = re.split(r"^==== (\S+) \S+ ====$", text, flags=re.MULTILINE)
    licences = dict(zip(parts[::2], parts[1::2], strict=True))
    assert "github.com/redis/go-redis/v9" in modules and set(licences) == {"Go", *modules}
    assert [name for name in sorted(modules) if "copyright" not in licences[name].lower()] == []


def test_every_module_imports_independently_on_base(packed: Packed):
    done = packed.run("python3", "-c", _IMPORT_EACH, *MODULES, PYTHONPATH=PATH)
    assert (done.returncode, done.stdout) == (0, ""), done.stderr


def test_packed_cryptography_signs_certificates(packed: Packed):
    """The package is split: Python code in the zip archive, native extensions outside it."""
    done = packed.run("python3", "-c", _SIGN_CERTIFICATE, PYTHONPATH=PATH)
    assert (done.stdout, done.stderr) == ("True\n", "")


def test_packed_boto3_finds_its_data(packed: Packed):
    """The package is split: Python code in the zip archive, the description of S3 outside it."""
    with FakeStore() as fake, fake.listening():
        code = f"""
from backups.store import PART_BYTES, Store
store = Store("s3", {fake.info}, {{}})
store.write("a", iter([bytes(PART_BYTES + 1)]))
print(store.names(), len(store.read("a")) - PART_BYTES)
"""
        done = packed.run("python3", "-c", code, PYTHONPATH=PATH)
    assert (done.stdout, done.stderr) == ("['a'] 1\n", "")


def test_packed_lightkube_reads_a_pod(packed: Packed):
    code = """
import httpx2, lightkube, loop.kubernetes
from lightkube.config.models import Cluster, User
from lightkube.resources.core_v1 import Pod
pod = {"metadata": {"name": "redis-0", "creationTimestamp": "2027-01-01T00:00:00Z"}}
transport = httpx2.MockTransport(lambda request: httpx2.Response(200, json=pod))
config = lightkube.KubeConfig.from_one(cluster=Cluster("https://127.0.0.1"), user=User(token="a"))
client = lightkube.Client(config, namespace="model", transport=transport)
print(client.get(Pod, "redis-0").metadata.creationTimestamp.year)
httpx2.Client().close()
"""
    done = packed.run("python3", "-c", code, PYTHONPATH=PATH)
    assert (done.stdout, done.stderr) == ("2027\n", "")


def test_packed_obstore_stores_objects(packed: Packed):
    code = """
from obstore.store import MemoryStore
store = MemoryStore()
store.put("a", b"kept")
print(store.head("a")["last_modified"].tzname(), bytes(store.get("a").bytes()))
"""
    done = packed.run("python3", "-c", code, PYTHONPATH=PATH)
    assert (done.stdout, done.stderr) == ("UTC b'kept'\n", "")


def test_every_extension_module_loads(packed: Packed):
    """Without theirs, PyYAML and MarkupSafe would silently fall back to slower code."""
    venv = packed.charm / "venv"
    files = sorted(str(path) for path in venv.rglob("*.so"))
    names = [each.removeprefix(f"{venv}/").partition(".")[0].replace("/", ".") for each in files]
    assert {"yaml._yaml", "markupsafe._speedups", "msgspec._core"} < set(names)
    code = "import importlib as i, sys\nfor n in sys.argv[1:]: print(i.import_module(n).__file__)"
    done = packed.run("python3", "-c", code, *names, PYTHONPATH=PATH)
    assert (done.stdout.split(), done.stderr) == (files, "")


def test_dispatch_starts_charm(packed: Packed):
    # Outside Juju, ops fails on the missing hook environment.
    done = packed.run("./dispatch", JUJU_DISPATCH_PATH="hooks/config-changed")
    assert done.returncode == 1 and "venv/ops/" in done.stderr, done.stderr


def test_charm_contains_no_unneeded_files(packed: Packed):
    # Juju writes each file to the disk whenever a pod starts.
    files = [path for path in packed.charm.rglob("*") if not path.is_dir()]
    assert len(files) <= MAX_FILES
    assert [path for path in files if path.suffix == ".pyi"] == []
    assert not (packed.charm / "hooks").exists()
    assert {"pip", "setuptools", "ops_tracing"}.isdisjoint(os.listdir(packed.charm / "venv"))


def test_packed_bytecode_is_used_regardless_of_mtime(packed: Packed):
    # Juju resets each file's mtime when it unpacks the charm.
    for path in packed.charm.rglob("*.py"):
        os.utime(path, (1, 1))
    code = "; ".join(f"import {name}; print({name}.__file__)" for name in MODULES)
    done = packed.run("python3", "-v", "-c", code, PYTHONPATH=PATH)
    assert done.returncode == 0, done.stderr[-2000:]
    # python -v prints the origin of each code object: bytecode quoted, source unquoted.
    origins = re.findall(rf"# code object from '?{packed.charm}/([^'\n]+)", done.stderr)
    assert origins and [name for name in origins if not name.endswith(".pyc")] == []
    # A module from an archive is named after the entry that was loaded.
    files = dict(zip(MODULES, done.stdout.split(), strict=True))
    assert [n for n, file in files.items() if "." in n and not file.endswith(".pyc")] == []


def test_logged_traceback_shows_charm_source(packed: Packed):
    code = """
import logging
from context import peers
try:
    peers.ordinal("a/b")
except ValueError:
    logging.exception("Uncaught")
"""
    assert "return int(" in packed.run("python3", "-c", code, PYTHONPATH=PATH).stderr


def test_zipped_modules_find_rules_and_dashboards(packed: Packed):
    code = "from relations.observability import *; assert read_rules() and read_dashboards()"
    done = packed.run("python3", "-c", code, PYTHONPATH=PATH)
    assert done.returncode == 0, done.stderr


def test_extracted_source_takes_precedence(packed: Packed, tmp_path: Path):
    packed.run("python3", "-m", "zipfile", "-e", "src.zip", str(tmp_path))
    code = "from core import steps; print(steps.__file__)"
    done = packed.run("python3", "-c", code, PYTHONPATH=f"{tmp_path}:{PATH}")
    assert done.stdout == f"{tmp_path}/core/steps.py\n"


def test_importing_charm_skips_rarely_needed_packages(packed: Packed):
    done = packed.run("python3", "-c", "import charm, sys; print(*sys.modules)", PYTHONPATH=PATH)
    imported = set(done.stdout.split())
    assert "ops" in imported, done.stderr
    assert imported.isdisjoint(
        {"botocore", "cryptography.x509", "jinja2", "lightkube", "obstore", "pydantic"}
    )


def test_tracing_works_with_its_packages_and_ops_runs_without_them(packed: Packed):
    code = "import ops, redis, sys; print('opentelemetry.sdk' in sys.modules)"
    for path, is_traced in ((PATH, "False"), (f"{PATH}:venv/tracing.zip", "True")):
        done = packed.run("python3", "-c", code, PYTHONPATH=path)
        assert (done.stdout.strip(), done.stderr) == (is_traced, "")


def test_packed_tracing_records_spans(packed: Packed):
    code = """
import ops_tracing
from opentelemetry.sdk.resources import Resource
from opentelemetry.sdk.trace import TracerProvider
with TracerProvider(resource=Resource.create()).get_tracer("a").start_as_current_span("b") as span:
    print(span.is_recording())
"""
    done = packed.run("python3", "-c", code, PYTHONPATH=f"{PATH}:venv/tracing.zip")
    assert (done.stdout, done.stderr) == ("True\n", "")
