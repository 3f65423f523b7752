"""Caches the root file systems of OCI images, and builds stand-ins for them.

Each stand-in is described by ``recipes/NAME.yaml``. The build needs no privileges and runs no
package code: apt resolves and verifies Debian packages, dpkg unpacks them, and the recipe replaces
their maintainer scripts. Only the mirror URL is read from the host's package state.
"""

import fcntl
import hashlib
import json
import os
import shutil
import subprocess
import tempfile
from collections.abc import Callable, Mapping, Sequence
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any

import yaml

from lab import oci, sandbox
from lab.programs import MissingProgram, require

RECIPES = Path(__file__).with_name("recipes")
KEYRING = Path("/usr/share/keyrings/debian-archive-keyring.gpg")
MIRROR = "LAB_DEBIAN_MIRROR"
"""Environment variable with a Debian mirror URL, for hosts that have none configured."""

_SUFFIX = ".yaml"
_PROGRAMS = ("apt-get", "apt-cache", "dpkg-deb", "tar")
_MAPPED_IDS = 65536
_MERGED = ("bin", "sbin", "lib", "lib64")
# Symlinks normally created by update-alternatives.
_ALTERNATIVES = {
    "usr/bin/awk": "mawk",
    "usr/bin/which": "which.debianutils",
}
_EXCLUDED = ("./usr/share/doc/*", "./usr/share/man/*", "./usr/share/locale/*", "./dev/*")


class ImageError(RuntimeError):
    """An image is unknown or could not be built."""


@dataclass(frozen=True)
class Ownership:
    """Owner and mode of a path in an image."""

    path: str
    uid: int
    gid: int
    mode: int


@dataclass(frozen=True)
class Image:
    """A container's root file system and environment.

    Attributes:
        root: directory that must not be modified; ``/`` for the host's root.
        owned: ownership and mode overrides, applied when a container starts.
    """

    root: str
    env: Mapping[str, str] = field(default_factory=dict)
    owned: tuple[Ownership, ...] = ()

    def as_json(self) -> dict[str, Any]:
        return asdict(self)

    @staticmethod
    def from_json(found: Mapping[str, Any]) -> Image:
        owned = tuple(Ownership(**each) for each in found["owned"])
        return Image(found["root"], dict(found["env"]), owned)


@dataclass(frozen=True)
class Recipe:
    """Build instructions for an image.

    Attributes:
        stands_for: OCI references that this image replaces, without the registry host. A reference
            without a tag matches every tag and digest.
        suite: Debian release that provides the packages.
        packages: Debian packages to add to the essential ones.
        conda: conda-forge packages to install in /usr/local.
        version: required version prefix by package, to detect upgrades in the suite.
        users: ID by name; each entry creates a user and a group.
        moved: new path by original path.
        links: symlink target by path.
        removed: files and directories to delete.
        files: file content by path.
        owned: user name, group name and octal mode by path; missing directories are created.
    """

    name: str
    suite: str
    packages: tuple[str, ...]
    stands_for: tuple[str, ...] = ()
    conda: tuple[str, ...] = ()
    version: Mapping[str, str] = field(default_factory=dict)
    users: Mapping[str, int] = field(default_factory=dict)
    moved: Mapping[str, str] = field(default_factory=dict)
    links: Mapping[str, str] = field(default_factory=dict)
    removed: tuple[str, ...] = ()
    files: Mapping[str, str] = field(default_factory=dict)
    owned: Mapping[str, tuple[str, str, str]] = field(default_factory=dict)
    env: Mapping[str, str] = field(default_factory=dict)


def names() -> list[str]:
    """Return the names of all recipes."""
    return sorted(path.stem for path in RECIPES.glob(f"*{_SUFFIX}"))


def recipe(name: str) -> Recipe:
    """Load a recipe, or raise ``ImageError`` if the name is unknown."""
    path = RECIPES / f"{name}{_SUFFIX}"
    if name not in names():
        raise ImageError(f"no image {name!r}: neither a directory nor one of {', '.join(names())}")
    given = yaml.safe_load(path.read_text(encoding="utf-8"))
    fields = {key.replace("-", "_"): _frozen(value) for key, value in given.items()}
    return Recipe(name=name, **fields)


def _frozen(value: Any) -> Any:
    if isinstance(value, list):
        return tuple(value)
    if isinstance(value, dict):
        return {key: _frozen(each) for key, each in value.items()}
    return value


def standing_for(reference: str) -> str | None:
    """Return the name of the recipe that replaces an OCI image reference, if any."""
    if reference.startswith(oci.TRANSPORTS):
        return None
    # The first component is a registry host only if it has a dot or a port, or is localhost.
    plain = reference.partition("@")[0]
    head, slash, rest = plain.partition("/")
    repository = rest if slash and ("." in head or ":" in head or head == "localhost") else plain
    folder, slash, last = repository.rpartition("/")
    wanted = {folder + slash + last, folder + slash + last.partition(":")[0]}
    return next((name for name in names() if wanted & {*recipe(name).stands_for}), None)


def image(reference: str, cache: Path) -> Image:
    """Return an image from the cache, building it if necessary.

    Args:
        reference: a recipe name, an OCI reference that a recipe replaces, a root file system
            directory (``/`` for the host's), or a real image after one of ``oci.TRANSPORTS``.
        cache: cache directory; safe to share between processes.

    Raises:
        ImageError: the image is unknown or could not be built.
    """
    if reference not in names() and os.path.isdir(reference):
        return Image(str(Path(reference).resolve()))
    limited = os.geteuid() != 0 or not sandbox.in_host_user_namespace()
    if reference.startswith(oci.TRANSPORTS):
        try:
            source = oci.pinned(reference)
            key = [oci.digest(source), Path(oci.__file__).read_text(encoding="utf-8"), limited]
            return _cached("oci", key, lambda scratch: _fetch(source, scratch, limited), cache)
        except (oci.FetchError, MissingProgram) as e:
            raise ImageError(f"image {reference} could not be fetched: {e}") from e
    wanted = recipe(standing_for(reference) or reference)
    key = [asdict(wanted), limited]
    return _cached(wanted.name, key, lambda scratch: _make(wanted, scratch, limited), cache)


def _cached(name: str, key: object, make: Callable[[Path], dict[str, Any]], cache: Path) -> Image:
    """Return the image that ``key`` identifies; ``make`` works like ``_make`` if it is missing."""
    identity = json.dumps([key, os.geteuid()], sort_keys=True)
    source = Path(__file__).read_bytes()
    digest = hashlib.sha256(source + identity.encode()).hexdigest()[:16]
    home = cache / "images"
    home.mkdir(parents=True, exist_ok=True)
    place = home / f"{name}-{digest}"
    record = place / "image.json"
    # Lock per image, so that a slow build does not block users of other images.
    with (home / f"{name}.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not record.exists():
            scratch = Path(tempfile.mkdtemp(prefix=f"{name}-making-", dir=home))
            try:
                made = make(scratch)
                (scratch / "made").mkdir()
                os.rename(scratch / "root", scratch / "made" / "root")
                text = json.dumps(made, indent=1)
                (scratch / "made" / "image.json").write_text(text, encoding="utf-8")
                os.rename(scratch / "made", place)
            finally:
                shutil.rmtree(scratch, ignore_errors=True)
    kept = json.loads(record.read_text(encoding="utf-8"))
    return Image.from_json({**kept, "root": str(place / "root")})


def _fetch(source: str, scratch: Path, limited: bool) -> dict[str, Any]:
    """Like ``_make``, for a real image."""
    env, entries = oci.unpack(source, scratch)
    owned = []
    for entry in entries:
        uid, gid = (each % _MAPPED_IDS if limited else each for each in (entry.uid, entry.gid))
        owned.append(asdict(Ownership(entry.name, uid, gid, entry.mode & 0o7777)))
    return {"env": env, "owned": owned, "source": source, "digest": oci.digest(source)}


def _make(wanted: Recipe, scratch: Path, limited: bool) -> dict[str, Any]:
    """Build the image in ``scratch/root`` and return its metadata.

    Args:
        scratch: an empty directory, also used for temporary files.
        limited: take IDs modulo 65536, to fit a rootless user namespace.
    """
    try:
        require(*_PROGRAMS)
    except MissingProgram as e:
        raise ImageError(f"image {wanted.name} is made from Debian's packages: {e}") from e
    archives, versions = _download(wanted, scratch)
    root = scratch / "root"
    (root / "usr").mkdir(parents=True)
    root.chmod(0o755)
    for name in _MERGED:
        (root / "usr" / name).mkdir(exist_ok=True)
        (root / name).symlink_to(f"usr/{name}")
    for archive in archives:
        _unpack(archive, root)
    if wanted.conda:
        versions |= _add_conda(wanted, root / "usr/local", scratch)
    ids = {
        user: number % _MAPPED_IDS if limited else number for user, number in wanted.users.items()
    }
    _finish(wanted, root, ids)
    numbers = {"root": 0, **ids}
    owned = [
        asdict(Ownership(path, numbers[user], numbers[group], int(mode, 8)))
        for path, (user, group, mode) in wanted.owned.items()
    ]
    return {"env": dict(wanted.env), "owned": owned, "packages": versions}


def _download(wanted: Recipe, scratch: Path) -> tuple[list[Path], dict[str, str]]:
    """Download the image's packages; return the .deb paths and the versions by name."""
    if not KEYRING.exists():
        raise ImageError(
            f"image {wanted.name} is made from Debian's packages, whose signatures are checked"
            f" with {KEYRING}: apt-get install {KEYRING.stem}"
        )
    apt = scratch / "apt"
    for name in ("state/lists/partial", "cache/archives/partial", "parts"):
        (apt / name).mkdir(parents=True)
    (apt / "status").touch()
    source = f"deb [signed-by={KEYRING}] {_mirror(wanted.name)} {wanted.suite} main\n"
    (apt / "sources.list").write_text(source, encoding="utf-8")
    settings = {
        "Dir::State": apt / "state",
        "Dir::State::status": apt / "status",
        "Dir::Cache": apt / "cache",
        "Dir::Etc::sourcelist": apt / "sources.list",
        "Dir::Etc::sourceparts": apt / "parts",
        "Dir::Etc::preferences": "/dev/null",
        "Dir::Etc::preferencesparts": apt / "parts",
        "APT::Install-Recommends": "false",
        "APT::Sandbox::User": "root",
        "Acquire::Languages": "none",
    }
    options = [word for key, value in settings.items() for word in ("-o", f"{key}={value}")]
    _run(wanted, ["apt-get", "-qq", *options, "update"])
    for package, start in wanted.version.items():
        output = _run(wanted, ["apt-cache", *options, "policy", package])
        found = next(
            (line.split()[-1] for line in output.splitlines() if "Candidate:" in line), ""
        )
        if not found.rpartition(":")[2].startswith(start):
            raise ImageError(
                f"image {wanted.name} is made from {package} {start}*,"
                f" and {wanted.suite} has {found or 'none'}"
            )
    # usr-is-merged avoids the usrmerge package, which depends on Perl.
    packages = ["?essential", "usr-is-merged", *wanted.packages]
    _run(wanted, ["apt-get", "-qq", "-y", *options, "install", "--download-only", *packages])
    archives = sorted((apt / "cache" / "archives").glob("*.deb"))
    # File names are NAME_VERSION_ARCHITECTURE.deb, with colons encoded as %3a.
    words = [path.stem.split("_") for path in archives]
    return archives, {word[0]: word[1].replace("%3a", ":") for word in words}


def _mirror(name: str) -> str:
    """Return the Debian mirror from ``$LAB_DEBIAN_MIRROR`` or the host's apt sources."""
    if given := os.environ.get(MIRROR):
        return given
    command = ["apt-get", "indextargets", "--format", "$(REPO_URI)", "Created-By: Packages"]
    output = subprocess.run(command, capture_output=True, text=True, check=False).stdout
    for address in dict.fromkeys(output.split()):
        # Debian mirror URLs end in /debian.
        if address.rstrip("/").rpartition("/")[2] == "debian":
            return address
    raise ImageError(
        f"image {name} is made from Debian's packages, and this machine's package sources name no"
        f" mirror of Debian: set {MIRROR} to the address of one, or give the machine's own root in"
        " place of an image (--resource NAME=/)"
    )


def _unpack(archive: Path, root: Path) -> None:
    """Extract a .deb into ``root`` as the current user, without running its scripts."""
    with subprocess.Popen(["dpkg-deb", "--fsys-tarfile", archive], stdout=subprocess.PIPE) as tar:
        command = ["tar", "-x", "-C", root, "--keep-directory-symlink", "--no-same-owner", "-p"]
        command += [f"--exclude={pattern}" for pattern in _EXCLUDED]
        done = subprocess.run(
            command, stdin=tar.stdout, capture_output=True, text=True, check=False
        )
    if done.returncode or tar.returncode:
        raise ImageError(f"{archive.name} cannot be unpacked: {done.stderr.strip()[-500:]}")


def _add_conda(wanted: Recipe, place: Path, scratch: Path) -> dict[str, str]:
    """Install the recipe's conda-forge packages; return the installed versions by name."""
    micromamba = shutil.which("micromamba")
    if micromamba is None:
        raise ImageError(
            f"image {wanted.name} is made from packages of conda-forge, which micromamba installs:"
            " see https://mamba.readthedocs.io"
        )
    where = ["--root-prefix", scratch / "conda", "--prefix", place]
    source = ["--override-channels", "--channel", "conda-forge"]
    _run(wanted, [micromamba, "create", "--yes", "--quiet", *where, *source, *wanted.conda])
    # NAME-VERSION-BUILD.json
    records = [path.stem.rsplit("-", 2) for path in (place / "conda-meta").glob("*.json")]
    return {name: version for name, version, _ in records}


def _finish(wanted: Recipe, root: Path, ids: Mapping[str, int]) -> None:
    """Emulate the packages' maintainer scripts, then apply the recipe's file changes."""
    for directory in ("dev", "proc", "sys", "run", "tmp", "root", "var/tmp", "var/log", "etc"):
        (root / directory).mkdir(parents=True, exist_ok=True)
    for kind in ("passwd", "group"):
        master = root / f"usr/share/base-passwd/{kind}.master"
        lines = [master.read_text(encoding="utf-8")]
        for user, number in ids.items():
            home = "/nonexistent:/usr/sbin/nologin"
            rest = f"{number}:{number}::{home}" if kind == "passwd" else f"{number}:"
            lines.append(f"{user}:x:{rest}\n")
        (root / "etc" / kind).write_text("".join(lines), encoding="utf-8")
    for path, target in _ALTERNATIVES.items():
        link = root / path
        if (link.parent / target).exists() and not link.is_symlink() and not link.exists():
            link.symlink_to(target)
    for path, target in wanted.moved.items():
        place = _host_path(root, target)
        os.rename(_host_path(root, path), place)
    for path in wanted.removed:
        found = _host_path(root, path)
        shutil.rmtree(found) if found.is_dir() and not found.is_symlink() else found.unlink()
    for path, target in wanted.links.items():
        _host_path(root, path).symlink_to(target)
    for path, text in wanted.files.items():
        _host_path(root, path).write_text(text, encoding="utf-8")
    for path in wanted.owned:
        place = _host_path(root, path)
        if not place.exists():
            place.mkdir()


def _host_path(root: Path, path: str) -> Path:
    """Map an absolute path in the image to a host path, creating its parent directories."""
    place = root / path.lstrip("/")
    place.parent.mkdir(parents=True, exist_ok=True)
    return place


def _run(wanted: Recipe, argv: Sequence[str | Path]) -> str:
    done = subprocess.run(argv, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        tail = "\n".join((done.stdout + done.stderr).strip().splitlines()[-8:])
        raise ImageError(f"image {wanted.name} could not be made, {argv[0]} failed:\n{tail}")
    return done.stdout
