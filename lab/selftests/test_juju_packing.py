"""Packing a charm and unpacking it into a pod."""

import importlib.util
import os
import struct
import subprocess
import sys
import zipfile
from pathlib import Path

import pytest
import yaml
from charmcraft.charm_builder import CharmBuilder

from lab import bases
from lab.bases import BaseError
from lab.packing import PackingError, add_compiled, pack, python_packages, read_meta
from lab.unit_agent.unpacking import archive_of, unpack

PROBE = Path(__file__).parent / "probe-charm"
CODE = """\
#!/usr/bin/env python3
import os, sys
print(*sys.path[:3], os.environ['JUJU_DISPATCH_PATH'])
"""


@pytest.fixture
def source(tmp_path: Path) -> Path:
    """A charm with no dependencies and a unified charmcraft.yaml."""
    charm = tmp_path / "source"
    for name in ("src", "lib/charms", "tests", "docs", "src/__pycache__"):
        (charm / name).mkdir(parents=True)
    (charm / "src/charm.py").write_text(CODE, encoding="utf-8")
    (charm / "src/charm.py").chmod(0o755)
    (charm / "src/__pycache__/charm.pyc").touch()
    declared = {
        "name": "small",
        "type": "charm",
        "parts": {"charm": {}},
        "containers": {"b": {}, "a": {"mounts": [{"storage": "s", "location": "/s"}]}},
        "storage": {"s": {"type": "filesystem"}},
        "config": {"options": {"o": {"type": "int", "default": 1}}},
        "actions": {"go": {}},
    }
    (charm / "charmcraft.yaml").write_text(yaml.safe_dump(declared), encoding="utf-8")
    return charm


def test_pack_produces_runnable_charm(source: Path, tmp_path: Path):
    target = tmp_path / "out" / "0"
    pack(source, target, tmp_path / "cache")
    names = {path.name for path in target.iterdir()}
    assert {"src", "lib", "venv", "dispatch", "metadata.yaml", "config.yaml"} <= names
    assert not names & {"tests", "docs"} and not (target / "src/__pycache__").exists()
    env = {**os.environ, "JUJU_DISPATCH_PATH": "hooks/start"}
    output = subprocess.check_output([target / "dispatch"], cwd=target, env=env, text=True)
    assert output.split() == [
        *(str(target / name) for name in ("src", "lib", "venv")),
        "hooks/start",
    ]


def test_modules_are_compiled_once_for_all_models(source: Path, tmp_path: Path):
    modules = [tmp_path / name / "src/charm.py" for name in ("one", "two")]
    for module in modules:
        pack(source, module.parents[1], tmp_path / "cache")
        add_compiled(module.parents[1], tmp_path / "cache")
    one, two = (Path(importlib.util.cache_from_source(str(module))) for module in modules)
    assert one.samefile(two)
    before = one.read_bytes()
    modules[1].write_text("print('changed')", encoding="utf-8")
    env = {**os.environ, "PYTHONPATH": str(modules[1].parent)}
    output = subprocess.check_output([sys.executable, "-c", "import charm"], env=env, text=True)
    assert (output, one.read_bytes()) == ("changed\n", before)


def test_dispatch_matches_charmcraft(source: Path, tmp_path: Path):
    pack(source, tmp_path / "out", tmp_path / "cache")
    builder = CharmBuilder(source, tmp_path / "built", source / "src/charm.py")
    (tmp_path / "built").mkdir()
    builder.handle_dispatcher(tmp_path / "built/src/charm.py")
    written, expected = tmp_path / "out/dispatch", tmp_path / "built/dispatch"
    assert written.read_text() == expected.read_text()
    assert written.stat().st_mode == expected.stat().st_mode


def test_non_executable_entry_point_fails(source: Path, tmp_path: Path):
    (source / "src/charm.py").chmod(0o644)
    pack(source, tmp_path / "out", tmp_path / "cache")
    done = subprocess.run([tmp_path / "out/dispatch"], cwd=tmp_path / "out", check=False)
    assert done.returncode == 126


def test_only_primed_files_are_packed(source: Path, tmp_path: Path):
    declared = yaml.safe_load((source / "charmcraft.yaml").read_text(encoding="utf-8"))
    declared["parts"]["charm"] = {"plugin": "charm", "prime": ["src", "docs"]}
    (source / "charmcraft.yaml").write_text(yaml.safe_dump(declared), encoding="utf-8")
    pack(source, tmp_path / "out", tmp_path / "cache")
    names = {path.name for path in (tmp_path / "out").iterdir()}
    assert {"src", "docs", "dispatch", "metadata.yaml"} <= names and "lib" not in names


def test_override_build_script_runs(source: Path, tmp_path: Path):
    declared = yaml.safe_load((source / "charmcraft.yaml").read_text(encoding="utf-8"))
    script = 'craftctl default\npython3 --version >"$CRAFT_PART_INSTALL/version"\n'
    declared["parts"]["charm"] = {"plugin": "charm", "override-build": script}
    (source / "charmcraft.yaml").write_text(yaml.safe_dump(declared), encoding="utf-8")
    pack(source, tmp_path / "out", tmp_path / "cache")
    assert (tmp_path / "out/version").read_text().startswith("Python 3.")


def _use_uv_plugin(source: Path, script: str, prime: list[str]) -> None:
    declared = yaml.safe_load((source / "charmcraft.yaml").read_text(encoding="utf-8"))
    declared["platforms"] = {"ubuntu@26.04:amd64": None}
    declared["parts"]["charm"] = {"plugin": "uv", "override-build": script, "prime": prime}
    (source / "charmcraft.yaml").write_text(yaml.safe_dump(declared), encoding="utf-8")


@pytest.mark.parametrize("base", [bases.OWN, "ubuntu@24.04", "ubuntu@26.04"])
def test_uv_plugin_installs_src_lib_and_environment_for_declared_base(
    source: Path, tmp_path: Path, base: str
):
    script = 'cd "$CRAFT_PART_INSTALL"; echo * venv/*/*/* $(python3 --version) >dispatch'
    _use_uv_plugin(source, script, ["dispatch", "src", "venv"])
    pack(source, tmp_path / "out", tmp_path / "cache", base)
    found = (tmp_path / "out/dispatch").read_text()
    assert found.startswith("lib src venv venv/lib/python3.14/site-packages Python 3.14.")
    assert (tmp_path / "out/src/charm.py").exists() and not (tmp_path / "out/lib").exists()


@pytest.mark.parametrize(
    ("prime", "text"), [(["docs"], "docs is in the prime list"), (["src"], "its own dispatch")]
)
def test_incomplete_uv_build_is_rejected(
    source: Path, tmp_path: Path, prime: list[str], text: str
):
    _use_uv_plugin(source, "craftctl default", prime)
    with pytest.raises(PackingError, match=text):
        pack(source, tmp_path / "out", tmp_path / "cache")


def test_newest_base_needs_no_other_python(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setenv("PYENV_ROOT", str(tmp_path))
    assert python_packages("", tmp_path, "ubuntu@26.04") == python_packages("", tmp_path)
    with pytest.raises(BaseError, match="python3.12 of the base ubuntu@24.04 is not installed"):
        bases.interpreter("ubuntu@24.04")


def test_override_build_is_cached_until_source_changes(source: Path, tmp_path: Path):
    declared = yaml.safe_load((source / "charmcraft.yaml").read_text(encoding="utf-8"))
    script = 'cat /proc/sys/kernel/random/uuid >"$CRAFT_PART_INSTALL/version"'
    declared["parts"]["charm"] = {"plugin": "charm", "override-build": script}
    (source / "charmcraft.yaml").write_text(yaml.safe_dump(declared), encoding="utf-8")

    def version(name: str) -> str:
        pack(source, tmp_path / name, tmp_path / "cache")
        return (tmp_path / name / "version").read_text()

    first = version("first")
    (tmp_path / "first/version").write_text("changed in the copy")
    assert version("second") == first
    (source / "docs/read-by-the-script").touch()
    assert version("third") != first


def test_unpack_syncs_files_keeps_modes_and_resets_mtimes(
    source: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
):
    packed, unpacked = tmp_path / "packed", tmp_path / "pod"
    pack(source, packed, tmp_path / "cache")
    os.utime(packed / "src/charm.py", (1, 1))
    unpacked.mkdir()
    (unpacked / "of-the-pod-before").touch()
    synced: list[str] = []
    monkeypatch.setattr(os, "fsync", lambda fd: synced.append(os.readlink(f"/proc/self/fd/{fd}")))
    unpack(archive_of(packed), unpacked)

    def modes(folder: Path) -> dict[Path, int]:
        return {path.relative_to(folder): path.stat().st_mode for path in folder.rglob("*")}

    assert modes(unpacked) == modes(packed)
    assert sorted(synced) == sorted(str(path) for path in unpacked.rglob("*") if path.is_file())
    assert (unpacked / "src/charm.py").stat().st_mtime >= archive_of(packed).stat().st_mtime


@pytest.mark.extended
def test_package_mtimes_invalidate_timestamp_bytecode(tmp_path: Path):
    packages = python_packages("markupsafe==3.0.4\n", tmp_path)
    (module,) = packages.glob("markupsafe/__init__.py")
    compiled = Path(importlib.util.cache_from_source(str(module)))
    # A .pyc header has the magic number, flags and source mtime (PEP 552).
    flags, time_s = struct.unpack("<4xII", compiled.read_bytes()[:12])
    assert flags == 0 and time_s != int(module.stat().st_mtime)


@pytest.mark.extended
def test_base_selects_python_and_matching_wheels(tmp_path: Path):
    try:
        home = bases.python_home("ubuntu@22.04", tmp_path)
    except BaseError as e:
        pytest.skip(str(e))
    code = "import sys; print('%d.%d' % sys.version_info[:2], sys.prefix == sys.base_prefix)"
    output = subprocess.check_output([home / "bin/python3", "-c", code], text=True)
    assert output.split() == ["3.10", "False"]
    packages = python_packages("markupsafe==3.0.4\n", tmp_path, "ubuntu@22.04")
    assert list(packages.glob("markupsafe/*.cpython-310-*.so"))


def test_unknown_base_is_rejected(source: Path, tmp_path: Path):
    with pytest.raises(PackingError, match="unknown base 'ubuntu@4.10'"):
        pack(source, tmp_path / "out", tmp_path / "cache", base="ubuntu@4.10")


def test_base_is_read_from_manifest(tmp_path: Path):
    assert bases.base_of(tmp_path) == bases.OWN
    text = "bases: [{name: ubuntu, channel: '24.04', architectures: [amd64]}]"
    (tmp_path / "manifest.yaml").write_text(text, encoding="utf-8")
    assert bases.base_of(tmp_path) == "ubuntu@24.04"


def test_unified_charmcraft_yaml_is_split(source: Path, tmp_path: Path):
    pack(source, tmp_path / "out", tmp_path / "cache")
    metadata = yaml.safe_load((tmp_path / "out/metadata.yaml").read_text(encoding="utf-8"))
    assert "parts" not in metadata and "config" not in metadata
    assert read_meta(tmp_path / "out") == read_meta(source)


def test_read_meta_parses_declarations(source: Path):
    meta = read_meta(source)
    assert list(meta.containers) == ["a", "b"]
    assert meta.containers["a"][0].location == "/s"
    assert meta.config["o"]["default"] == 1 and list(meta.actions) == ["go"]
    roles = {name: end.role for name, end in read_meta(PROBE).endpoints.items()}
    assert roles == {"peers": "peer", "downstream": "provider", "upstream": "requirer"}


def test_packed_charm_is_not_rebuilt(source: Path, tmp_path: Path):
    packed = tmp_path / "packed"
    pack(source, packed, tmp_path / "cache")
    (packed / "dispatch").write_text("#!/bin/sh\necho own\n", encoding="utf-8")
    archive = tmp_path / "small.charm"
    with zipfile.ZipFile(archive, "w") as out:
        for name in ("dispatch", "metadata.yaml"):
            out.write(packed / name, name)
    for number, given in enumerate((packed, archive)):
        target = tmp_path / str(number)
        pack(given, target, tmp_path / "cache")
        assert subprocess.check_output([target / "dispatch"], text=True) == "own\n"


def test_package_directory_is_cached(tmp_path: Path):
    first = python_packages("", tmp_path)
    stamp = os.stat(first).st_mtime_ns
    assert python_packages("", tmp_path) == first
    assert os.stat(first).st_mtime_ns == stamp
    assert list((tmp_path / "packages").iterdir()).count(first) == 1


@pytest.mark.extended
def test_install_error_names_package(source: Path, tmp_path: Path):
    (source / "requirements.txt").write_text("./nothing-here\n", encoding="utf-8")
    with pytest.raises(PackingError, match="nothing-here"):
        pack(source, tmp_path / "out", tmp_path / "cache")
    assert not (tmp_path / "out").exists()


def test_invalid_charm_source_is_rejected(tmp_path: Path):
    (tmp_path / "file").touch()
    (tmp_path / "metadata.yaml").write_text("[", encoding="utf-8")
    for wrong in (tmp_path / "absent", tmp_path / "file"):
        with pytest.raises(PackingError, match="is not a charm"):
            pack(wrong, tmp_path / "out", tmp_path / "cache")
    with pytest.raises(PackingError, match="is not valid YAML"):
        read_meta(tmp_path)
