"""Creates and destroys the namespaces that isolate a model.

Run as a script, this file is the model's init: PID 1 of new PID, mount, network, UTS and IPC
namespaces, plus a user namespace when rootless. Init starts the controller, reaps orphans, and
exits when the controller does. The kernel then removes the model's processes, mounts and networks.
A marker mount identifies the model's processes, so that a model can be destroyed even if its PID
was never recorded.

Source: man 7 pid_namespaces, mount_namespaces, user_namespaces.
"""

import ctypes
import dataclasses
import fcntl
import hashlib
import json
import os
import pwd
import select
import shutil
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import NoReturn

CLONE_FS = 0x00000200
CLONE_NEWNS = 0x00020000
CLONE_NEWUTS = 0x04000000
CLONE_NEWIPC = 0x08000000
CLONE_NEWUSER = 0x10000000
CLONE_NEWPID = 0x20000000
CLONE_NEWNET = 0x40000000

MS_RDONLY = 1
MS_NOSUID = 2
MS_NODEV = 4
MS_NOEXEC = 8
MS_REMOUNT = 32
MS_BIND = 4096
MS_REC = 16384
MS_PRIVATE = 1 << 18
MNT_DETACH = 2

RUN = Path("/run/lab")
"""The model's runtime directory, on a private tmpfs.

The path is short because Unix socket paths are limited to 107 bytes.
"""

_RECORD = "controller.json"
_LOG = "controller.log"
_DESTROY_TIMEOUT_S = 20.0
_MAPPED_IDS = 65536
_STATE_DIRS = ("/etc", "/var/lib", "/var/log", "/var/cache", "/var/spool")
_LIBC = ctypes.CDLL(None, use_errno=True)


class SandboxError(Exception):
    """The model's namespaces could not be created or removed."""


# Wrappers for system calls that the standard library lacks.


def _check(result: int, what: str) -> None:
    if result != 0:
        number = ctypes.get_errno()
        raise OSError(number, f"{what}: {os.strerror(number)}")


def unshare(flags: int) -> None:
    """Move the calling thread into new namespaces of the kinds in ``flags``."""
    _check(_LIBC.unshare(flags), f"unshare {flags:#x}")


def setns(fd: int, flags: int) -> None:
    """Move the calling thread into the namespaces of a namespace descriptor or pidfd."""
    _check(_LIBC.setns(fd, flags), f"setns {flags:#x}")


def mount(source: str, target: Path | str, kind: str = "", flags: int = 0, data: str = "") -> None:
    """Mount a file system, raising an OSError that names the target on failure."""
    _check(
        _LIBC.mount(
            os.fsencode(source),
            os.fsencode(target),
            kind.encode() or None,
            ctypes.c_ulong(flags),
            data.encode() or None,
        ),
        f"mount {kind or source} on {target}",
    )


def umount(target: Path | str) -> None:
    """Lazily unmount ``target``."""
    _check(_LIBC.umount2(os.fsencode(target), MNT_DETACH), f"umount {target}")


def bind(source: Path | str, target: Path | str, *, read_only: bool = False) -> None:
    """Recursively bind-mount ``source`` on the existing path ``target``."""
    mount(str(source), target, flags=MS_BIND | MS_REC)
    if read_only:
        # In a user namespace, a remount must keep the existing flags.
        kept = os.statvfs(target).f_flag & (MS_NOSUID | MS_NODEV | MS_NOEXEC)
        mount(str(source), target, flags=MS_BIND | MS_REMOUNT | MS_RDONLY | kept)


def in_thread[T](work: Callable[[], T]) -> T:
    """Run ``work`` in a new thread and propagate its result or exception.

    Namespaces are per thread, so ``work`` can switch them without affecting the caller. Processes
    that it starts inherit them.
    """
    results: list[T] = []
    errors: list[BaseException] = []

    def run() -> None:
        try:
            results.append(work())
        except BaseException as error:  # Re-raised in the calling thread.
            errors.append(error)

    thread = threading.Thread(target=run, name="namespace")
    thread.start()
    thread.join()
    if errors:
        raise errors[0]
    return results[0]


# Functions called by clients.


def start_controller(model_dir: Path, argv: Sequence[str]) -> int:
    """Start ``argv`` as the controller of the model in ``model_dir``; it outlives the caller.

    The controller inherits the environment and working directory, plus ``LAB_MODEL_DIR``. Its
    output goes to ``controller.log`` in the model's directory.

    Returns:
        The PID of the model's init, also recorded with its start time in ``controller.json``.

    Raises:
        SandboxError: the model is already running, or the host does not allow namespaces.
    """
    model_dir = model_dir.resolve()
    model_dir.mkdir(parents=True, exist_ok=True)
    directory = _locked(model_dir)
    try:
        if _members(model_dir):
            raise SandboxError(f"the model in {model_dir} runs already")
        with (model_dir / _LOG).open("ab") as log:
            launcher = subprocess.Popen(
                [sys.executable, "-I", str(Path(__file__).resolve()), str(model_dir), *argv],
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=log,
                env={**os.environ, "LAB_MODEL_DIR": str(model_dir)},
                start_new_session=True,
                text=True,
            )
        assert launcher.stdout is not None
        report = launcher.stdout.read()
        launcher.stdout.close()
        launcher.wait()
        lines = report.splitlines()
        # The PID and "ready" come from different processes and can arrive in either order.
        ids = [int(line) for line in lines if line.isdigit()]
        messages = [line for line in lines if not line.isdigit()]
        if not ids or messages != ["ready"]:
            raise SandboxError(
                messages[-1] if messages else f"init failed, see {model_dir / _LOG}"
            )
        pid = ids[0]
        record = {"pid": pid, "start_ticks": _start_ticks(pid)}
        (model_dir / _RECORD).write_text(json.dumps(record) + "\n")
        return pid
    finally:
        os.close(directory)


def destroy(model_dir: Path) -> None:
    """Kill the model's processes and delete its files. Idempotent.

    Raises:
        SandboxError: a process is still running after 20 s.
    """
    model_dir = model_dir.resolve()
    deadline = time.monotonic() + _DESTROY_TIMEOUT_S
    # Wait for a concurrent start to finish, so that no process appears after the cleanup.
    directory = _locked(model_dir) if model_dir.exists() else None
    try:
        recorded = _recorded_pid(model_dir)
        if recorded is not None:
            _kill_verified(recorded, lambda: _recorded_pid(model_dir) == recorded, deadline)
        # Processes remain only if the client died before recording init's PID.
        for pid in _members(model_dir):
            _kill_verified(pid, lambda pid=pid: pid in _members(model_dir, [pid]), deadline)
        if _members(model_dir):
            raise SandboxError(f"processes of the model in {model_dir} do not end")
        # Imported here because init runs this file as a script, without the lab package.
        from lab import memory

        memory.remove_cgroups(_mark(model_dir))
        if model_dir.exists():
            shutil.rmtree(model_dir)
    finally:
        if directory is not None:
            os.close(directory)


def is_running(model_dir: Path) -> bool:
    """Return whether the model's init is alive, without scanning all processes."""
    return _recorded_pid(model_dir) is not None


def leftovers(model_dir: Path) -> list[str]:
    """Return one line for each process, namespace, mount and directory the model still has."""
    model_dir = model_dir.resolve()
    found: list[str] = []
    namespaces: set[str] = set()
    for pid in _members(model_dir):
        command = _read(f"/proc/{pid}/cmdline").replace("\0", " ").strip()
        found.append(f"process {pid}: {command}")
        for kind in ("pid", "mnt", "net"):
            try:
                name = os.readlink(f"/proc/{pid}/ns/{kind}")
            except OSError:
                continue
            if name != os.readlink(f"/proc/self/ns/{kind}"):
                namespaces.add(f"namespace {name}")
    found += sorted(namespaces)
    for line in _read("/proc/self/mountinfo").splitlines():
        point = line.split()[4]
        if Path(point).is_relative_to(model_dir):
            found.append(f"mount {point}")
    if model_dir.exists():
        found.append(f"directory {model_dir}")
    return found


def _locked(model_dir: Path) -> int:
    """Lock the model's directory; closing the returned descriptor releases the lock."""
    directory = os.open(model_dir, os.O_RDONLY | os.O_DIRECTORY)
    fcntl.flock(directory, fcntl.LOCK_EX)
    return directory


def _mark(model_dir: Path) -> str:
    """Return the mount source that shows in ``mountinfo`` of each process of the model."""
    return "juju-lab-" + hashlib.sha256(os.fsencode(model_dir)).hexdigest()[:20]


def _members(model_dir: Path, pids: Sequence[int] | None = None) -> list[int]:
    """Return the PIDs that belong to the model, among ``pids`` or all host processes."""
    mark = f" {_mark(model_dir)} "
    if pids is None:
        pids = sorted(int(name) for name in os.listdir("/proc") if name.isdigit())
    return [pid for pid in pids if mark in _read(f"/proc/{pid}/mountinfo")]


def _read(path: str) -> str:
    """Read a file, returning an empty string if it is gone or inaccessible."""
    try:
        return Path(path).read_text(errors="replace")
    except OSError:
        return ""


def _start_ticks(pid: int) -> int:
    """Return a process's start time in clock ticks since boot, or 0 if it has exited."""
    # The command name may contain spaces and parentheses, so split at the last ")".
    stat = _read(f"/proc/{pid}/stat").rpartition(")")[2].split()
    return int(stat[19]) if stat and stat[0] != "Z" else 0


def _recorded_pid(model_dir: Path) -> int | None:
    """Return init's recorded PID if that process is still running, else None."""
    try:
        record = json.loads((model_dir / _RECORD).read_text())
    except OSError, ValueError:
        return None
    ticks = _start_ticks(record["pid"])
    return record["pid"] if ticks and ticks == record["start_ticks"] else None


def _kill_verified(pid: int, is_target: Callable[[], bool], deadline: float) -> None:
    """Kill ``pid`` and wait for it to exit, if ``is_target`` confirms its identity."""
    try:
        handle = os.pidfd_open(pid)
    except ProcessLookupError:
        return
    try:
        # Check after opening the pidfd, which protects the signal against PID reuse.
        if not is_target():
            return
        signal.pidfd_send_signal(handle, signal.SIGKILL)
        poll = select.poll()
        poll.register(handle, select.POLLIN)
        if not poll.poll(max(0.0, deadline - time.monotonic()) * 1000):
            raise SandboxError(f"process {pid} does not end")
    except ProcessLookupError:
        return
    finally:
        os.close(handle)


# Functions called by the controller.


def prepare() -> None:
    """Check that this process runs inside a model's sandbox.

    Raises:
        SandboxError: it is not sandboxed, so continuing would modify the host.
    """
    model_dir = os.environ.get("LAB_MODEL_DIR")
    if not model_dir or not _members(Path(model_dir), [os.getpid()]):
        raise SandboxError("not in a sandbox: the controller is started by start_controller")


def mark() -> str:
    """Return an identifier for this model that is unique on the host."""
    return _mark(Path(os.environ["LAB_MODEL_DIR"]))


def in_host_user_namespace() -> bool:
    """Return whether this process is in the host's user namespace."""
    return Path("/proc/self/uid_map").read_text().split() == ["0", "0", "4294967295"]


@dataclasses.dataclass(frozen=True)
class Machine:
    """A snapshot of the host, taken before init unshares its namespaces.

    Attributes:
        mount_points: where file systems are mounted, outermost first.
        service_dirs: path, uid, gid and mode of the directories of host services, recognised by
            their non-root owner. Containers see them empty, so that host configuration and data
            are not mistaken for part of an image.
    """

    mount_points: list[str]
    service_dirs: list[tuple[str, int, int, int]]


def machine() -> Machine:
    """Return the host snapshot that init saved."""
    return Machine(**json.loads((RUN / "machine.json").read_text()))


def _inspect_host() -> Machine:
    points = [line.split()[4] for line in _read("/proc/self/mountinfo").splitlines()]
    # mountinfo escapes spaces and backslashes as octal codes.
    plain = [point.encode().decode("unicode_escape").encode("latin-1") for point in points]
    found: list[tuple[str, int, int, int]] = []
    for path in (path for parent in _STATE_DIRS for path in Path(parent).glob("*")):
        if path.is_symlink() or not path.is_dir():
            continue
        stat = path.stat()
        if stat.st_uid != 0 or stat.st_gid != 0:
            # Fall back to root for IDs that a user namespace does not map.
            uid = stat.st_uid if stat.st_uid < _MAPPED_IDS else 0
            gid = stat.st_gid if stat.st_gid < _MAPPED_IDS else 0
            found.append((str(path), uid, gid, stat.st_mode & 0o7777))
    return Machine([os.fsdecode(point) for point in plain], sorted(found))


# The init process, which runs this file as a script.


def _launch(model_dir: Path, argv: list[str]) -> NoReturn:
    """Fork the model's init in new namespaces, and exit in the parent.

    Prints init's PID and "ready" on success, or an error message as the last line.
    """
    host = _inspect_host()
    try:
        if os.geteuid() != 0:
            _enter_user_namespace()
        unshare(CLONE_NEWPID | CLONE_NEWNS | CLONE_NEWNET | CLONE_NEWUTS | CLONE_NEWIPC)
    except OSError as error:
        raise SandboxError(_namespaces_refused(error)) from error
    pid = os.fork()
    if pid:
        print(pid, flush=True)
        os._exit(0)
    try:
        _set_up(model_dir, host)
    except OSError as error:
        raise SandboxError(_namespaces_refused(error)) from error
    print("ready", flush=True)
    # The client reads the pipe until EOF, so close it by redirecting stdout to the log.
    os.dup2(2, 1)
    controller = os.fork()
    if controller == 0:
        os.execvp(argv[0], argv)
    while True:
        pid, status = os.wait()
        if pid == controller:
            os._exit(os.waitstatus_to_exitcode(status) & 0xFF)


def _namespaces_refused(error: OSError) -> str:
    return (
        f"the kernel refuses the lab's namespaces ({error}): run as root (a container needs"
        " --privileged), or allow them to users: sysctl -w user.max_user_namespaces=10000"
        " kernel.apparmor_restrict_unprivileged_userns=0"
    )


def _set_up(model_dir: Path, host: Machine) -> None:
    """Mount a private /proc, and a tmpfs on /run that also serves as the model's marker."""
    mount("none", "/", flags=MS_REC | MS_PRIVATE)
    held = os.open(model_dir, os.O_PATH | os.O_DIRECTORY)
    flags = MS_NOSUID | MS_NODEV
    mount(_mark(model_dir), "/run", "tmpfs", flags, "mode=0755")
    if model_dir.is_relative_to("/run"):
        model_dir.mkdir(parents=True)
        # The new tmpfs hides the model's directory; restore it from the open descriptor.
        mount(f"/proc/self/fd/{held}", model_dir, flags=MS_BIND)
    os.close(held)
    Path("/run/lock").mkdir(mode=0o1777)
    for name in ("pods", "volumes"):
        (RUN / name).mkdir(parents=True)
    (RUN / "machine.json").write_text(json.dumps(dataclasses.asdict(host)))
    mount("proc", "/proc", "proc", flags | MS_NOEXEC)


def _enter_user_namespace() -> None:
    """Become root in a new user namespace that maps the user's subordinate IDs.

    Raises:
        SandboxError: the user has no subordinate IDs, or newuidmap is missing.
    """
    pid, uid, gid = os.getpid(), os.getuid(), os.getgid()
    user = pwd.getpwuid(uid).pw_name
    maps: list[list[str]] = []
    for program, inside, file in (
        ("newuidmap", uid, "/etc/subuid"),
        ("newgidmap", gid, "/etc/subgid"),
    ):
        if shutil.which(program) is None:
            raise SandboxError(f"{program} is missing: apt-get install uidmap")
        first, count = _sub_ids(file, user, uid)
        command = [program, str(pid), "0", str(inside), "1", "1", str(first), str(count)]
        maps.append(command)
    ready, go = os.pipe()
    helper = os.fork()
    if helper == 0:
        # The ID maps must be written by a process outside the new namespace.
        os.close(go)
        os.read(ready, 1)
        os._exit(max(subprocess.run(command, stdout=2).returncode for command in maps))
    os.close(ready)
    unshare(CLONE_NEWUSER)
    os.write(go, b"x")
    os.close(go)
    _, status = os.waitpid(helper, 0)
    if status != 0:
        raise SandboxError(
            f"newuidmap refuses the sub-ids of {user}: see /etc/subuid, /etc/subgid"
        )
    os.setresgid(0, 0, 0)
    os.setresuid(0, 0, 0)
    os.setgroups([])


def _sub_ids(file: str, user: str, uid: int) -> tuple[int, int]:
    """Return the start and size of the user's subordinate ID range in ``file``."""
    for line in _read(file).splitlines():
        owner, _, rest = line.partition(":")
        if owner in (user, str(uid)) and rest.count(":") == 1:
            first, count = rest.split(":")
            if int(count) >= _MAPPED_IDS - 1:
                return int(first), int(count)
    raise SandboxError(
        f"{user} has no 65536 sub-ids in {file}: usermod --add-subuids 100000-165535"
        f" --add-subgids 100000-165535 {user}"
    )


if __name__ == "__main__":
    try:
        _launch(Path(sys.argv[1]), sys.argv[2:])
    except SandboxError as refused:
        print(refused, flush=True)
        os._exit(1)
