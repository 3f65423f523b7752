# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Runs tests/integration with the lab standing in for Juju."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from lab import Model, packing, sandbox
from lab.client import cache
from tests.integration.helpers import partners
from tests.lab.helpers.lab_cluster import ROOT

LIMIT_S = 2400
PLUGINS = ("pytest_asyncio.plugin", "pytest_operator.plugin")
JUJU = f"""#!/bin/sh
case $1 in
    # jubilant puts the model option after the command; the lab expects it before.
    integrate | remove-relation) exec {sys.executable} -m lab "$2" "$3" "$1" "$4" "$5" ;;
    *) exec {sys.executable} -m lab.juju "$@" ;;
esac
"""


@pytest.mark.long
@pytest.mark.real_processes
@pytest.mark.very_long
@pytest.mark.timeout(LIMIT_S + 60)
def test_integration_tests_pass_with_jubilant_on_lab(tmp_path: Path):
    juju = tmp_path / "juju"
    juju.write_text(JUJU)
    juju.chmod(0o755)
    # Pack in advance, because the model's network cannot reach a package index.
    charm = tmp_path / "charm"
    packing.pack(ROOT, charm, cache())
    partners.pack_all(tmp_path)
    model = Model(f"integration-{os.getpid()}")
    model.start()
    try:
        command = [sys.executable, "-m", "pytest", "-x", "tests/integration"]
        command += [word for plugin in PLUGINS for word in ("-p", plugin)]
        command += [f"--model={model.name}", f"--juju={juju}", f"--kubectl={juju} kubectl"]
        command += [f"--charm={charm}", f"--basetemp={tmp_path / 'inner'}", "--timeout=600"]
        command += [f"--partners={tmp_path}", "--trust"]
        process = model.spawn(
            command,
            cwd=ROOT,
            env={**os.environ, "PYTHONPATH": str(ROOT)},
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )
        output, _ = process.communicate(timeout=LIMIT_S)
        assert process.returncode == 0, output[-20000:]
        assert " passed" in output and "skipped" not in output, output
        assert model.logged_errors() == []
    finally:
        model.destroy()
    assert sandbox.leftovers(model.dir) == []
