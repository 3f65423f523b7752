# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The files for `charmcraft test`, as charmcraft converts them for Spread, with stub programs."""

import re
import shlex
import subprocess
import sys
from pathlib import Path
from typing import Any
from unittest import mock

import pytest
import yaml
from charmcraft.application.main import APP_METADATA
from craft_application.models import PackedArtifact, PackState
from craft_application.services.testing import TestingService

pytestmark = pytest.mark.hooks

ROOT = Path(__file__).parents[2]
SUITE = "spread/integration/"
STUB = """#!/bin/sh
echo "${0##*/} $*" >>"$HOME/calls"
case "$*" in
    *"$FAILING"*) exit 1 ;;
    *chpasswd) cat >>"$HOME/calls" ;;
    *tee*) cat ;;
    *"hostname -I") echo "192.0.2.7 2001:db8::7" ;;
    list*=192.0.2.7) echo found ;;
    launch*) echo Launching ;;
esac
"""


class Machine:
    """Runs scripts as Spread does, with a stub for each program that changes a machine."""

    def __init__(self, folder: Path):
        self._folder = folder
        for name in ("lxc", "sudo", "snap", "chown", "apt-get", "make"):
            (folder / name).write_text(STUB)
            (folder / name).chmod(0o755)
        (folder / "calls").touch()

    @property
    def calls(self) -> list[str]:
        return (self._folder / "calls").read_text().splitlines()

    def run(self, script: str, **variables: str) -> subprocess.CompletedProcess[str]:
        env = {
            "PATH": f"{self._folder}:/usr/bin:/bin",
            "HOME": str(self._folder),
            "FAILING": "nothing fails",
            "PROJECT_PATH": str(ROOT),
            "SPREAD_SYSTEM": "ubuntu-26.04",
            "SPREAD_PASSWORD": "chosen",
            **variables,
        }
        command = ["bash", "-euc", f'ADDRESS() {{ echo "$*"; }}\n{script}']
        return subprocess.run(command, cwd=ROOT, env=env, input="", capture_output=True, text=True)


@pytest.fixture
def machine(tmp_path: Path) -> Machine:
    return Machine(tmp_path)


def spread_yaml(folder: Path, is_ci: bool = False) -> dict[str, Any]:
    """Return the file that charmcraft gives to Spread."""
    packed = PackState(artifacts=[PackedArtifact(name=None, path=Path("packed.charm"))])
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(ROOT)
        patch.setattr("craft_application.services.testing.emit", mock.Mock())
        patch.setenv("CI", "true" if is_ci else "")
        TestingService(APP_METADATA, mock.Mock()).process_spread_yaml(folder / "out", packed)
    return yaml.safe_load((folder / "out").read_text())


def test_task_runs_make_integration_on_the_packed_charm(machine: Machine, tmp_path: Path):
    spread = spread_yaml(tmp_path)
    suite = spread["suites"][SUITE]
    (task,) = (ROOT / SUITE).glob("*/task.yaml")
    exports = {"CRAFT_ARTIFACT": spread["environment"]["CRAFT_ARTIFACT"], **suite["environment"]}
    script = [f'{name}="{text.replace("$(HOST:", "$(")}"' for name, text in exports.items()]
    script += [suite["prepare"], yaml.safe_load(task.read_text())["execute"]]
    done = machine.run("\n".join(script), JUJU="4.0/stable", ARGS="--trust")
    assert done.returncode == 0, done.stderr
    arguments = f"--charm {ROOT}/packed.charm --trust"
    assert machine.calls[-2:] == [
        "make controller JUJU=4.0/stable",
        f"make integration ARGS={arguments}",
    ]

    make = ["make", "--dry-run", f"BIN={Path(sys.executable).parent}", "controller", "integration"]
    make += ["JUJU=4.0/stable", f"ARGS={arguments}"]
    printed = subprocess.check_output(make, cwd=ROOT, text=True)
    assert "--juju-channel 4.0/stable" in printed
    assert re.search(rf"tests/integration +{re.escape(arguments)}", printed)
    options = (ROOT / "tests/integration/conftest.py").read_text()
    assert all(f'"{each}"' in options for each in shlex.split(arguments) if each.startswith("--"))


def test_system_is_the_runner_of_the_workflow(tmp_path: Path):
    """In CI, charmcraft selects only the jobs for the system that it runs on."""
    jobs = yaml.safe_load((ROOT / ".github/workflows/test.yaml").read_text())["jobs"]
    systems = spread_yaml(tmp_path)["backends"]["craft"]["systems"]
    assert systems == [jobs["charmcraft"]["runs-on"]]


@pytest.mark.parametrize(("is_ci", "address"), [(False, "192.0.2.7"), (True, "localhost")])
def test_every_step_of_the_backend_succeeds(
    machine: Machine, tmp_path: Path, is_ci: bool, address: str
):
    backend = spread_yaml(tmp_path, is_ci)["backends"]["craft"]
    allocated = machine.run(backend["allocate"], RUNNER_ENVIRONMENT="github-hosted")
    assert allocated.stdout == f"{address}\n"
    assert "root:chosen" in machine.calls
    assert not any("delete" in call for call in machine.calls)
    for step in ("prepare", "prepare-each", "restore-each", "restore", "discard"):
        assert machine.run(backend[step], SPREAD_SYSTEM_ADDRESS=address).returncode == 0, step
    assert ("lxc delete --force found" in machine.calls) != is_ci


def test_virtual_machine_is_deleted_if_its_setup_fails(machine: Machine):
    done = machine.run("spread/.extension allocate lxd-vm", FAILING="chpasswd")
    assert (done.returncode, done.stdout) == (1, "")
    assert machine.calls[-1].startswith("lxc delete --force spread-redis-")


def test_ci_backend_leaves_other_machines_unchanged(machine: Machine):
    done = machine.run("spread/.extension allocate ci")
    assert (done.returncode, machine.calls) == (1, [])
    assert "unset CI" in done.stderr
