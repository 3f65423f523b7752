"""Builds a deployable charm directory, emulating ``charmcraft pack``.

A packed charm contains the files listed in ``prime``, the metadata files, the packages from
``requirements.txt`` in ``venv``, and a ``dispatch``. The ``charm`` plugin makes ``venv`` a flat
directory. The ``uv`` plugin makes it a virtual environment, and copies only ``src`` and ``lib``;
here ``requirements.txt`` stands in for its lock file.
Source: https://github.com/canonical/charmcraft/tree/main/charmcraft/parts/plugins
"""

import contextlib
import fcntl
import hashlib
import os
import py_compile
import shutil
import subprocess
import sys
import sysconfig
import tempfile
import zipfile
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from importlib.util import cache_from_source
from pathlib import Path
from typing import Any

import yaml

from lab.bases import OWN, PYTHONS, BaseError, interpreter, is_own, python_home
from lab.programs import program

PRIMED = (
    "lib",
    "src",
    "templates",
    "hooks",
    "version",
    "icon.svg",
    "README.md",
    "LICENSE",
)
"""Files to pack if the charm part has no ``prime`` list."""

DECLARED = ("metadata.yaml", "config.yaml", "actions.yaml", "charmcraft.yaml")
"""Files that charmcraft packs regardless of ``prime``."""


_UNPACKED_S = 1.0
"""An mtime that never matches the one recorded in a .pyc file."""

_KEPT_BUILDS = 16
_YAML_LOADER = getattr(yaml, "CSafeLoader", yaml.SafeLoader)


class PackingError(Exception):
    """The charm is invalid, or its Python packages could not be installed."""


@dataclass(frozen=True)
class Endpoint:
    """One relation endpoint of a charm; ``role`` is ``peer``, ``provider`` or ``requirer``."""

    name: str
    role: str
    interface: str


@dataclass(frozen=True)
class StorageMount:
    """Mount point of a storage in a container."""

    storage: str
    location: str


@dataclass(frozen=True)
class CharmMeta:
    """Charm metadata, read from the charm's YAML files.

    ``storage``, ``resources``, ``config`` and ``actions`` hold the raw declarations by name.
    ``containers`` maps each container to its mounts, and ``images`` to its image resource.
    """

    name: str
    containers: Mapping[str, tuple[StorageMount, ...]] = field(default_factory=dict)
    endpoints: Mapping[str, Endpoint] = field(default_factory=dict)
    bindings: frozenset[str] = frozenset()
    storage: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)
    resources: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)
    config: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)
    actions: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)
    images: Mapping[str, str] = field(default_factory=dict)
    is_non_root: bool = False
    """The charm has ``charm-user: non-root``."""

    def image_resources(self, image: str) -> dict[str, str]:
        """Map every OCI resource to ``image``; return an empty mapping if ``image`` is empty."""
        kinds = {name: spec.get("type") for name, spec in self.resources.items()}
        return {name: image for name, kind in kinds.items() if image and kind == "oci-image"}


def read_meta(charm_dir: Path) -> CharmMeta:
    """Parse a charm's YAML files.

    Raises:
        PackingError: the metadata is missing, or a file is not a YAML mapping.
    """
    everything = _load(charm_dir / "charmcraft.yaml")
    metadata = _load(charm_dir / "metadata.yaml") or everything
    if "name" not in metadata:
        raise PackingError(f"{charm_dir} is not a charm: metadata.yaml has no name")
    config = _load(charm_dir / "config.yaml") or everything.get("config") or {}
    actions = _load(charm_dir / "actions.yaml") or everything.get("actions") or {}
    endpoints = {
        name: Endpoint(name, role, str((spec or {}).get("interface", name)))
        for key, role in (("peers", "peer"), ("provides", "provider"), ("requires", "requirer"))
        for name, spec in (metadata.get(key) or {}).items()
    }
    containers = {
        name: tuple(
            StorageMount(mount["storage"], mount["location"])
            for mount in (spec or {}).get("mounts") or ()
        )
        for name, spec in sorted((metadata.get("containers") or {}).items())
    }
    return CharmMeta(
        name=str(metadata["name"]),
        containers=containers,
        endpoints=endpoints,
        bindings=frozenset(metadata.get("extra-bindings") or ()),
        storage=metadata.get("storage") or {},
        resources=metadata.get("resources") or {},
        config=config.get("options") or {},
        actions={name: spec or {} for name, spec in actions.items() if isinstance(name, str)},
        images={
            name: str(spec["resource"])
            for name, spec in (metadata.get("containers") or {}).items()
            if (spec or {}).get("resource")
        },
        is_non_root=metadata.get("charm-user") == "non-root",
    )


def _load(path: Path) -> dict[str, Any]:
    if not path.exists():
        return {}
    try:
        content = yaml.load(path.read_text(encoding="utf-8"), _YAML_LOADER)
    except yaml.YAMLError as e:
        raise PackingError(f"{path} is not valid YAML: {e}") from e
    if content is None:
        return {}
    if not isinstance(content, dict):
        raise PackingError(f"{path} is not a mapping")
    return content


def pack(source: Path, target: Path, cache: Path, base: str = OWN) -> None:
    """Write the deployable form of a charm to ``target``, which must not exist.

    Args:
        source: a charm's source directory, a packed charm's directory, or a ``.charm`` file.
        target: output directory. Its ``venv`` may be hard-linked to ``cache`` and must not be
            modified; pods mount it as the lower layer of an overlay.
        cache: cache directory for Python packages and recent ``override-build`` results.
        base: the base to install packages for. Ignored if the charm is already packed, or if its
            ``platforms`` name only other bases.

    Raises:
        PackingError: ``source`` is not a charm, pip failed, or the base's Python is missing.
    """
    if source.is_file():
        if not zipfile.is_zipfile(source):
            raise PackingError(f"{source} is not a charm: it is not a zip file")
        with zipfile.ZipFile(source) as archive:
            for member in archive.infolist():
                path = Path(archive.extract(member, target))
                if mode := member.external_attr >> 16 & 0o777:
                    path.chmod(mode)
        return
    if not (source / "metadata.yaml").exists() and not (source / "charmcraft.yaml").exists():
        raise PackingError(f"{source} is not a charm: it has neither metadata nor charmcraft.yaml")
    if (source / "dispatch").exists() and (source / "venv").exists():
        shutil.copytree(source, target, symlinks=True)
        _reset_mtimes(target)
        return
    base = _build_base(source, base)
    requirements = source / "requirements.txt"
    content = requirements.read_text(encoding="utf-8") if requirements.exists() else ""
    packages = python_packages(content, cache, base)
    if "override-build" in _charm_part(source):
        _build_once(source, packages, target, cache, base)
    else:
        _build(source, packages, target, cache, base)


def _build_base(source: Path, base: str) -> str:
    """Return ``base``, or the charm's newest base if it cannot be packed for that one."""
    platforms = _load(source / "charmcraft.yaml").get("platforms") or {}
    declared = {name.partition(":")[0] for name in platforms if "@" in name}
    return max(declared) if declared and base != OWN and base not in declared else base


def _build_once(source: Path, packages: Path, target: Path, cache: Path, base: str) -> None:
    """Build through a content-addressed cache, because ``override-build`` can take seconds."""
    home, locks = cache / "built", cache / "built-locks"
    for folder in (home, locks):
        folder.mkdir(parents=True, exist_ok=True)
    built = home / f"{packages.name}-{_digest(source)}"
    # The shared lock guards against eviction; the per-charm lock serializes identical builds.
    with (cache / "built.lock").open("w") as users, (locks / built.name).open("w") as builder:
        with contextlib.suppress(BlockingIOError):
            fcntl.flock(users, fcntl.LOCK_EX | fcntl.LOCK_NB)
            for old in sorted(home.iterdir(), key=os.path.getmtime)[:-_KEPT_BUILDS]:
                shutil.rmtree(old)
        fcntl.flock(users, fcntl.LOCK_SH)
        fcntl.flock(builder, fcntl.LOCK_EX)
        if not built.exists():
            with tempfile.TemporaryDirectory(dir=home) as scratch:
                _build(source, packages, Path(scratch) / "charm", cache, base)
                os.rename(Path(scratch) / "charm", built)
        fcntl.flock(builder, fcntl.LOCK_UN)
        os.utime(built)
        shutil.copytree(built, target, symlinks=True, ignore=shutil.ignore_patterns("venv"))
        shutil.copytree(built / "venv", target / "venv", symlinks=True, copy_function=_link)


def _digest(source: Path) -> str:
    """Return a cache key that covers this module and all non-hidden files of the charm."""
    digest = hashlib.sha256(Path(__file__).read_bytes())
    for folder, folders, names in os.walk(source):
        folders[:] = sorted(name for name in folders if not name.startswith((".", "__pycache__")))
        for path in sorted(Path(folder, name) for name in names if not name.startswith(".")):
            if path.is_file():
                digest.update(f"{path.relative_to(source)} {path.stat().st_mode}\n".encode())
                digest.update(hashlib.sha256(path.read_bytes()).digest())
    return digest.hexdigest()[:16]


def _build(source: Path, packages: Path, target: Path, cache: Path, base: str) -> None:
    part = _charm_part(source)
    target.mkdir(parents=True)
    if part.get("plugin") == "uv":
        _build_with_uv(source, packages, target, cache, base)
    else:
        _copy(source, part.get("prime", PRIMED), target)
        if (source / "dispatch").exists():
            shutil.copy2(source / "dispatch", target / "dispatch")
        else:
            _write_dispatch(target / "dispatch", part.get("charm-entrypoint", "src/charm.py"))
        shutil.copytree(packages, target / "venv", symlinks=True, copy_function=_link)
        _override_build(part.get("override-build", ""), source, target, cache, base)
    _copy(source, DECLARED, target)
    _split_metadata(target)
    for name, module in go_parts(source).items():
        (target / "bin").mkdir(exist_ok=True)
        shutil.copy2(program(module, name), target / "bin" / name)


def _build_with_uv(source: Path, packages: Path, target: Path, cache: Path, base: str) -> None:
    """Build a part with the ``uv`` plugin. Its ``override-build`` must add a ``dispatch``."""
    part = _charm_part(source)
    with tempfile.TemporaryDirectory(dir=target.parent) as scratch:
        installed = Path(scratch)
        _copy(source, ("src", "lib"), installed)
        version = PYTHONS.get(base, sysconfig.get_python_version())
        shutil.copytree(
            packages,
            installed / f"venv/lib/python{version}/site-packages",
            # pip's --target puts programs among the packages; the plugin deletes them.
            ignore=lambda folder, _: ["bin"] if folder == str(packages) else ["__pycache__"],
            copy_function=_link,
        )
        _override_build(part.get("override-build", ""), source, installed, cache, base)
        for name in part.get("prime", os.listdir(installed)):
            if not (installed / name).exists():
                raise PackingError(f"{name} is in the prime list, but the build did not make it")
            (installed / name).rename(target / name)
    if not (target / "dispatch").exists():
        raise PackingError("the lab packs a charm with the uv plugin only with its own dispatch")


def _copy(source: Path, names: Iterable[str], target: Path) -> None:
    """Copy those of the named files and directories that exist, without bytecode."""
    for name in names:
        origin = source / name
        if origin.is_dir():
            ignore = shutil.ignore_patterns("__pycache__", "*.pyc")
            shutil.copytree(origin, target / name, ignore=ignore)
        elif origin.exists():
            (target / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy2(origin, target / name)


def _charm_part(source: Path) -> dict[str, Any]:
    """Return the part in charmcraft.yaml that uses the ``charm`` or the ``uv`` plugin."""
    parts = _load(source / "charmcraft.yaml").get("parts") or {}
    for name, part in parts.items():
        named = {"plugin": name, **(part or {})}
        if named["plugin"] in ("charm", "uv"):
            return named
    return {}


def go_parts(source: Path) -> dict[str, Path]:
    """Return the source directory of each part that uses the ``go`` plugin, by part name."""
    parts = _load(source / "charmcraft.yaml").get("parts") or {}
    return {
        name: source / part["source"]
        for name, part in parts.items()
        if part and part.get("plugin") == "go"
    }


def _override_build(script: str, source: Path, built: Path, cache: Path, base: str) -> None:
    """Run a part's ``override-build`` script.

    The script must not modify files in ``venv`` in place: they are hard links into the cache.
    """
    if not script:
        return
    with tempfile.TemporaryDirectory() as tools:
        craftctl = Path(tools) / "craftctl"
        # ``craftctl default`` is a no-op, because the default build has already run.
        craftctl.write_text("#!/bin/sh\n", encoding="utf-8")
        craftctl.chmod(0o755)
        path = f"{tools}:{python_home(base, cache) / 'bin'}:{os.environ['PATH']}"
        folders = {"CRAFT_PART_SRC": source.resolve(), "CRAFT_PART_INSTALL": built.resolve()}
        _run(["bash", "-ec", script], {"PATH": path, **{k: str(v) for k, v in folders.items()}})


def _reset_mtimes(charm_dir: Path) -> None:
    """Change the mtime of all modules, as Juju does when it unpacks a charm.

    This invalidates timestamp-based bytecode, which every pod then has to recompile.
    Source: ``writeFile`` in https://github.com/juju/utils/blob/master/zip/zip.go
    """
    for module in charm_dir.rglob("*.py"):
        os.utime(module, (_UNPACKED_S, _UNPACKED_S), follow_symlinks=False)


def add_compiled(charm_dir: Path, cache: Path) -> None:
    """Speed up a packed charm's hooks with cached bytecode and less garbage collection.

    On real Juju, each new pod compiles the modules again. Garbage collection otherwise takes over
    a quarter of a hook's start-up and shutdown time.
    """
    if (charm_dir / "venv").is_dir():
        text = "import atexit, gc\ngc.set_threshold(200_000)\natexit.register(gc.freeze)\n"
        (charm_dir / "venv/sitecustomize.py").write_text(text)
    kept = cache / "compiled"
    kept.mkdir(parents=True, exist_ok=True)
    for module in charm_dir.rglob("*.py"):
        content = sys.version.encode() + module.read_bytes()
        compiled = kept / hashlib.sha256(content).hexdigest()
        if not compiled.exists():
            by_content = py_compile.PycInvalidationMode.CHECKED_HASH
            py_compile.compile(str(module), str(compiled), invalidation_mode=by_content)
        target = Path(cache_from_source(str(module)))
        target.parent.mkdir(exist_ok=True)
        # Do not overwrite in place: the file may be a hard link into the package cache.
        target.unlink(missing_ok=True)
        _link(str(compiled), str(target))


def _write_dispatch(path: Path, entry_point: str) -> None:
    # Imported lazily, because only packing needs charmcraft.
    from charmcraft.const import DISPATCH_CONTENT

    text = DISPATCH_CONTENT.format(entrypoint_relative_path=entry_point)
    path.write_text(text, encoding="utf-8")
    path.chmod(0o755)


def _link(origin: str, target: str) -> None:
    try:
        os.link(origin, target, follow_symlinks=False)
    except OSError:
        # Hard links fail across file systems, and with fs.protected_hardlinks.
        shutil.copy2(origin, target, follow_symlinks=False)


def _split_metadata(charm_dir: Path) -> None:
    """Split a unified charmcraft.yaml into metadata.yaml, config.yaml and actions.yaml."""
    if (charm_dir / "metadata.yaml").exists():
        return
    everything = _load(charm_dir / "charmcraft.yaml")
    build_only = {"type", "parts", "platforms", "bases", "base", "build-base", "charm-libs"}
    for file, content in (
        ("config.yaml", everything.pop("config", None)),
        ("actions.yaml", everything.pop("actions", None)),
        ("metadata.yaml", {k: v for k, v in everything.items() if k not in build_only}),
    ):
        if content:
            (charm_dir / file).write_text(yaml.safe_dump(content), encoding="utf-8")


def python_packages(requirements: str, cache: Path, base: str = OWN) -> Path:
    """Return a cached directory with the required packages, installing them if necessary.

    Args:
        requirements: content of a requirements.txt; may be empty.
        cache: cache directory; safe to share between processes.
        base: the base to install the packages for.

    Raises:
        PackingError: pip failed, or the base's Python is missing.
    """
    try:
        python = interpreter(base)
    except BaseError as e:
        raise PackingError(str(e)) from e
    own = f"{sys.version}\n{sys.base_prefix}" if is_own(base) else str(python.resolve())
    home = cache / "packages"
    home.mkdir(parents=True, exist_ok=True)
    content = f"{own}\n{requirements}"
    wanted = home / hashlib.sha256(content.encode()).hexdigest()[:16]
    with (home / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if wanted.exists():
            return wanted
        with tempfile.TemporaryDirectory(dir=home) as scratch:
            made = Path(scratch) / "venv"
            made.mkdir()
            if requirements.strip():
                listed = Path(scratch) / "requirements.txt"
                listed.write_text(requirements, encoding="utf-8")
                pip = [sys.executable, "-m", "pip", "--python", str(python)]
                options = ["--quiet", "--disable-pip-version-check", f"--target={made}"]
                _run([*pip, "install", *options, "-r", str(listed)])
            _reset_mtimes(made)
            os.rename(made, wanted)
    return wanted


def _run(argv: list[str], env: Mapping[str, str] | None = None) -> None:
    env = {**os.environ, **(env or {})}
    # The user's environment must not affect whether pip writes bytecode.
    env.pop("PYTHONDONTWRITEBYTECODE", None)
    done = subprocess.run(argv, capture_output=True, text=True, check=False, env=env)
    if done.returncode != 0:
        tail = "\n".join((done.stdout + done.stderr).strip().splitlines()[-8:])
        raise PackingError(f"{' '.join(argv[:4])} … failed:\n{tail}")
