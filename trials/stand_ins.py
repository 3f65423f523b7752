# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The ``juju`` and ``kubectl`` of ``trials/bin``, which run the manual's commands in the lab.

Commands that the lab's own CLI understands go to it unchanged.
"""

import argparse
import json
import os
import re
import signal
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import lab.juju
from lab import LabError, Model, cli, sandbox
from lab.client.paths import ROOT, home
from lab.network import CLIENTS
from lab.waiting import wait_until
from trials import object_store, servers

STORE = "s3-integrator"
_WATCHER = ROOT / "tests/lab/observability/watcher-charm"
CHARMS = {
    STORE: object_store.CHARM,
    "self-signed-certificates": ROOT / "tests/lab/security/ca-charm",
    "prometheus-k8s": _WATCHER,
    "grafana-k8s": _WATCHER,
    "loki-k8s": _WATCHER,
}
"""The stand-in for each charm of Charmhub."""
NODES = 3
_ADDED = "added"
"""A file in a model's folder. As in Juju, the model that was added last is the current one."""


def _current() -> Model:
    marks = sorted(home().glob(f"*/{_ADDED}"), key=lambda mark: mark.stat().st_mtime)
    if not marks:
        raise LabError("there is no model: run juju add-model NAME")
    return Model(marks[-1].parent.name)


def _lab(model: Model, *words: str) -> int:
    return cli.main(["-m", model.name, *words], "juju")


def _split(words: list[str], *flags: str) -> tuple[argparse.Namespace, list[str]]:
    """Return the values of ``flags``, and the other words."""
    parser = argparse.ArgumentParser(allow_abbrev=False, add_help=False)
    for flag in flags:
        parser.add_argument(flag)
    return parser.parse_known_args(words)


def _operand(words: list[str]) -> str:
    if not words or words[0].startswith("-"):
        raise LabError("the lab needs a name directly after the command")
    return words[0]


def _add_model(words: list[str]) -> int:
    model = Model(_operand(words))
    if model.name in Model.list():
        raise LabError(f'model "{model.name}" already exists')
    model.start({"nodes": NODES})
    (model.dir / _ADDED).touch()
    return 0


def _destroy_model(words: list[str]) -> int:
    model = Model(_operand(words))
    try:
        _stop_store(model)
    finally:
        _lab(model, "destroy")
    return 0


def _deploy(words: list[str]) -> int:
    """Deploy this source tree for its charm file, and a stand-in for a charm of Charmhub."""
    model, charm = _current(), _operand(words)
    flags, rest = _split(words[1:], "--storage", "--constraints", "--channel")
    if flags.storage:
        size = re.fullmatch(r"[\w-]+=(\d+)([MG])", flags.storage)
        if not size:
            raise LabError("the lab takes only a size as --storage, such as database=4G")
        rest += ["--set", f"storage_mb={int(size[1]) * (1024 if size[2] == 'G' else 1)}"]
    if charm == STORE:
        rest += ["--config", f"info={_start_store(model)}"]
    if charm in CHARMS:
        named = rest[:1] and not rest[0].startswith("-")
        return _lab(model, "deploy", str(CHARMS[charm]), *([] if named else [charm]), *rest)
    if Path(charm).match("redis-k8s_*.charm"):
        charm = str(ROOT)
    elif not Path(charm).exists():
        raise LabError(f"the lab has no charm {charm}, only stand-ins for {', '.join(CHARMS)}")
    return _lab(model, "deploy", charm, *rest)


def _start_store(model: Model) -> str:
    """Start an S3 server that lives as long as the model, and return its settings as JSON."""
    folder = model.dir / "store"
    info = folder / "info.json"
    if not info.exists():
        folder.mkdir(exist_ok=True)
        # The shell exits at once, so the model's init adopts the server.
        script = 'cd "$1" && "$0" -m trials.stand_ins store "$2" </dev/null >"$2/log" 2>&1 &'
        command = ["sh", "-c", script, sys.executable, str(ROOT), str(folder)]
        model.spawn(command, start_new_session=True).wait()
        wait_until(info.exists, f"the S3 server, see {folder}/log", 2 * servers.START_LIMIT_S)
    return info.read_text()


def _serve_store(folder: Path) -> None:
    (folder / "pid").write_text(str(os.getpid()))
    with object_store.running(folder, subprocess.Popen, CLIENTS) as info:
        signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
        (folder / "info.new").write_text(json.dumps(info))
        (folder / "info.new").rename(folder / "info.json")
        signal.sigwait([signal.SIGTERM])
    (folder / "info.json").unlink()


def _stop_store(model: Model) -> None:
    """Let the S3 server remove its sockets, which are outside the model's folder."""
    folder = model.dir / "store"
    if (folder / "info.json").exists() and sandbox.is_running(model.dir):
        model.spawn(["sh", "-c", 'kill $(cat "$0")', str(folder / "pid")]).wait()
        wait_until(lambda: not (folder / "info.json").exists(), "the end of the S3 server")


def _config(words: list[str]) -> int:
    if words[:1] == [STORE]:
        print(f"The lab's {STORE} keeps the settings of its own S3 server.", file=sys.stderr)
        return 0
    return _lab(_current(), "config", *words)


def _add_secret(words: list[str]) -> int:
    def content(word: str) -> str:
        file = re.fullmatch(r"([\w-]+)#file=(.*)", word)
        return f"{file[1]}={Path(file[2]).read_text()}" if file else word

    return _lab(_current(), "add-secret", *map(content, words))


def _show_secret(words: list[str]) -> int:
    """Print the secrets with a label, in Juju's form."""
    if words[1:] != ["--reveal", "--format", "json"]:
        raise LabError("the lab has only juju show-secret LABEL --reveal --format json")
    found = {
        secret_id: {
            "revision": secret["latest"],
            "owner": secret["owner"],
            "label": secret["label"],
            "content": {"Data": secret["revisions"][str(secret["latest"])]},
        }
        for secret_id, secret in _current().secrets().items()
        if secret["label"] == words[0]
    }
    if not found:
        raise LabError(f'secret "{words[0]}" not found')
    print(json.dumps(found))
    return 0


def _trust(words: list[str]) -> int:
    return _lab(_current(), "trust", *_split(words, "--scope")[1])


def _status(words: list[str]) -> int:
    return _lab(_current(), "status", *(word for word in words if word != "--relations"))


_TRANSLATED: dict[str, Callable[[list[str]], int]] = {
    "add-model": _add_model,
    "destroy-model": _destroy_model,
    "deploy": _deploy,
    "config": _config,
    "add-secret": _add_secret,
    "show-secret": _show_secret,
    "trust": _trust,
    "status": _status,
}


def _juju(words: list[str]) -> int:
    if words and words[0] in _TRANSLATED:
        return _TRANSLATED[words[0]](words[1:])
    return _lab(_current(), *words)


def _kubectl(words: list[str]) -> int:
    match words:
        case ["-n", model, "exec", "-i", pod, "-c", container, "--", *command]:
            flags = ["-i"]
        case ["-n", model, "exec", pod, "-c", container, "--", *command]:
            flags = []
        case ["-n", _, "delete", "pod", _]:
            return lab.juju.main(["kubectl", *words])
        case _:
            raise LabError(
                "the lab has only kubectl -n MODEL exec [-i] POD -c CONTAINER -- COMMAND, "
                "and kubectl -n MODEL delete pod POD"
            )
    unit = "/".join(pod.rsplit("-", 1))
    if pod.startswith("statefulset/"):
        # kubectl takes any running pod.
        unit = f"{pod.removeprefix('statefulset/')}/leader"
    return _lab(Model(model), "exec", *flags, unit, container, *command)


def main(program: str, *words: str) -> int:
    """Run one command and return its exit code."""
    if program == "store":
        _serve_store(Path(words[0]))
        return 0
    try:
        return (_juju if program == "juju" else _kubectl)(list(words))
    except (LabError, OSError) as e:
        print(f"ERROR {e}", file=sys.stderr)
        return 1


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
