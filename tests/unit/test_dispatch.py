# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The ``dispatch`` script: skipped events, PYTHONPATH and the Python version check."""

import shutil
import subprocess
import sys
from pathlib import Path
from types import ModuleType

import pytest

import constants as c

pytestmark = pytest.mark.hooks

ROOT = Path(__file__).parents[2]
TAG = sys.implementation.cache_tag
PATH = "src:src.zip:venv:venv/packages.zip"
TRACED_PATH = f"{PATH}:venv/tracing.zip"
BASE_FLAGS = "--base ubuntu@26.04 --force-base"
WRONG_BASE = (
    f"Wrong base: juju refresh cache --path ./redis-k8s_ubuntu@26.04-amd64.charm {BASE_FLAGS}"
)


@pytest.fixture
def packed(tmp_path: Path) -> Path:
    """A stub charm that prints its PYTHONPATH, with hook tools that log their calls."""
    (tmp_path / "src").mkdir()
    for name in ("dispatch", "metadata.yaml"):
        shutil.copy2(ROOT / name, tmp_path)
    for name in ("wrong-python", "wrong-python.yaml"):
        shutil.copy2(ROOT / "src" / name, tmp_path / "src")
    (tmp_path / "venv").mkdir()
    (tmp_path / "tools").mkdir()
    (tmp_path / "tools/python3").symlink_to(sys.executable)
    calls = f'echo "${{0##*/}}" "$@" >>{tmp_path}/calls'
    for path, text in (
        ("src/charm.py", 'echo "$PYTHONPATH"'),
        ("tools/status-set", calls),
        ("tools/action-fail", calls),
        ("tools/uname", "echo x86_64"),
        ("tools/is-leader", 'echo "$LEADER"'),
        ("tools/relation-ids", 'case "$TRACED" in yes) echo charm-tracing:7 ;; esac'),
    ):
        (tmp_path / path).write_text(f"#!/bin/sh\n{text}\n")
        (tmp_path / path).chmod(0o755)
    return tmp_path


def dispatch(packed: Path, path: str, **env: str) -> str:
    """Dispatch an event; return the charm's PYTHONPATH, or "" if it was not started."""
    tools = f"{packed}/tools:/usr/bin:/bin"
    done = subprocess.run(
        ["./dispatch"],
        cwd=packed,
        env={"PATH": tools, "JUJU_UNIT_NAME": "cache/0", "JUJU_DISPATCH_PATH": path, **env},
        capture_output=True,
        text=True,
        check=True,
    )
    assert done.stderr == ""
    return done.stdout.strip()


def calls(packed: Path) -> list[str]:
    file = packed / "calls"
    return file.read_text().splitlines() if file.exists() else []


def test_redundant_events_are_skipped(packed: Path):
    for name in ("start", "remove", "redis-peers-relation-joined"):
        assert dispatch(packed, f"hooks/{name}") == ""
    assert dispatch(packed, "hooks/database-storage-attached") == ""
    for name in ("stop", "config-changed", "redis-peers-relation-changed", "redis-pebble-ready"):
        assert dispatch(packed, f"hooks/{name}") == PATH
    assert dispatch(packed, "actions/status") == PATH


def test_unobserved_events_are_skipped(packed: Path):
    cos = (c.METRICS_RELATION, c.DASHBOARDS_RELATION, c.LOGS_RELATION)
    endpoints = (c.CLIENT_RELATION, c.VALKEY_RELATION, c.CERTIFICATES_RELATION, *cos)
    joined = (f"{name}-relation-joined" for name in endpoints)
    checks = (f"{c.REDIS}-pebble-check-{word}" for word in ("failed", "recovered"))
    for name in (*joined, *checks, "leader-settings-changed"):
        assert dispatch(packed, f"hooks/{name}") == ""


@pytest.mark.parametrize(
    "name",
    [
        *(f"{c.CLIENT_RELATION}-relation-{kind}" for kind in ("changed", "departed", "broken")),
        *(f"{c.VALKEY_RELATION}-relation-{kind}" for kind in ("changed", "broken")),
    ],
)
def test_only_leader_handles_requests_of_clients(packed: Path, name: str):
    assert dispatch(packed, f"hooks/{name}", LEADER="False") == ""
    assert dispatch(packed, f"hooks/{name}", LEADER="True") == PATH
    # A failure of is-leader must not lose the event.
    assert dispatch(packed, f"hooks/{name}", LEADER="") == PATH


def test_every_unit_publishes_its_address_to_a_new_redis_client(packed: Path):
    """The client sees a unit after this hook, and old libraries expect an address in each."""
    assert dispatch(packed, f"hooks/{c.CLIENT_RELATION}-relation-created", LEADER="False") == PATH


def test_units_of_a_valkey_client_cause_no_work(packed: Path):
    for kind in ("created", "changed", "departed"):
        hook = f"hooks/{c.VALKEY_RELATION}-relation-{kind}"
        assert dispatch(packed, hook, LEADER="True", JUJU_REMOTE_UNIT="shop/0") == ""


def test_secret_changed_is_skipped_for_own_credentials(packed: Path):
    assert dispatch(packed, "hooks/secret-changed", JUJU_SECRET_LABEL=c.SECRET_LABEL) == ""
    assert dispatch(packed, "hooks/secret-changed", JUJU_SECRET_LABEL="") == PATH
    assert dispatch(packed, "hooks/secret-remove", JUJU_SECRET_LABEL=c.SECRET_LABEL) == PATH


def test_tracing_packages_are_loaded_with_tracing_relation(packed: Path):
    # A new pod reads the tracing endpoint in the start hook.
    assert dispatch(packed, "hooks/start", TRACED="yes") == TRACED_PATH
    for relation in ("charm-tracing", "receive-ca-cert"):
        hook = f"hooks/{relation}-relation-broken"
        assert dispatch(packed, hook, JUJU_RELATION=relation) == TRACED_PATH


def pretend_python(packed: Path, running: str) -> None:
    """Give the charm packages for Python 3.99, and the pod another version."""
    (packed / "venv/_m.cpython-399-x86_64-linux-gnu.so").touch()
    python = packed / "tools/python3"
    python.unlink()
    python.write_text(f"#!/bin/sh\necho Python {running}.1\n")
    python.chmod(0o755)


@pytest.mark.parametrize("running", ["3.10", "3.12"])
def test_wrong_python_blocks_unit_with_remedy(packed: Path, running: str):
    pretend_python(packed, running)
    (packed / ".juju-charm").write_text("local:amd64/redis-k8s-3\n")
    assert dispatch(packed, "hooks/upgrade-charm") == ""
    assert calls(packed) == [f"status-set blocked -- {WRONG_BASE}"]
    assert len(WRONG_BASE.replace("cache", "a-name-of-18-chars")) <= c.STATUS_WIDTH


def test_wrong_python_names_the_revision_of_charmhub(packed: Path):
    pretend_python(packed, "3.12")
    (packed / ".juju-charm").write_text("ch:amd64/redis-k8s-57\n")
    dispatch(packed, "hooks/upgrade-charm")
    text = f"Wrong base: undo the refresh, then juju refresh cache --revision 57 {BASE_FLAGS}"
    assert calls(packed) == [f"status-set blocked -- {text}"]


def test_wrong_python_names_the_file_of_a_renamed_charm(packed: Path, packer: ModuleType):
    packer.rename(packed / "metadata.yaml", "acme-redis")
    pretend_python(packed, "3.12")
    dispatch(packed, "hooks/upgrade-charm")
    assert " ./acme-redis_ubuntu@26.04-amd64.charm " in calls(packed)[0]


def test_wrong_python_fails_action(packed: Path):
    pretend_python(packed, "3.12")
    assert dispatch(packed, "actions/switchover", JUJU_ACTION_NAME="switchover") == ""
    assert calls(packed) == [f"action-fail -- {WRONG_BASE}"]


def test_matching_python_starts_charm(packed: Path):
    (packed / f"venv/_m.{TAG}-x86_64-linux-gnu.so").touch()
    assert dispatch(packed, "hooks/config-changed") == PATH
    assert calls(packed) == []


def test_remedy_names_arm64_charm_on_arm64(packed: Path):
    pretend_python(packed, "3.12")
    (packed / "tools/uname").write_text("#!/bin/sh\necho aarch64\n")
    dispatch(packed, "hooks/upgrade-charm")
    assert " ./redis-k8s_ubuntu@26.04-arm64.charm " in calls(packed)[0]


@pytest.mark.parametrize("in_hook", [True, False])
def test_gc_threshold_is_raised_only_in_hooks(in_hook: bool):
    env = {"PYTHONPATH": str(ROOT / "src")}
    if in_hook:
        env["JUJU_DISPATCH_PATH"] = "hooks/stop"
    code = "import gc; print(gc.isenabled(), gc.get_threshold()[0] > 100_000)"
    output = subprocess.check_output([sys.executable, "-c", code], env=env, text=True)
    assert output == f"True {in_hook}\n"
