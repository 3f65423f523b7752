# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Bounds on what every hook imports, which takes most of its CPU time."""

import subprocess
import sys
import zipfile
from pathlib import Path

import pytest

pytestmark = pytest.mark.hooks

SRC = Path(__file__).parents[2] / "src"
MODULE_BYTES = 3_000
"""The amount of source that costs as much to import as an empty module.

By callgrind, a module of ``src.zip`` takes 240,000 instructions, and 80 more for each source byte.
"""
MAX_BYTES = 1_300_000
"""About 100 million instructions. Starting Python with the three libraries takes 1,100 million."""
LAZY = {
    "decisions.kubernetes.plan",
    "core.values.kubernetes",
    "actions",
    "core.backup_format",
    "core.parsers.source",
    "workload.backup_agent",
}
_PROBE = """
import sys
import msgspec, ops, redis
before = set(sys.modules)
import charm
for name in sys.modules.keys() - before:
    if name.partition(".")[0] not in sys.stdlib_module_names:
        print(name, sys.modules[name].__file__)
"""


def test_charm_imports_little_besides_its_three_libraries():
    output = subprocess.check_output([sys.executable, "-c", _PROBE], cwd=SRC, text=True)
    added = dict(line.split(" ", 1) for line in output.splitlines())
    assert {name.partition(".")[0] for name in added} <= {path.stem for path in SRC.iterdir()}
    assert LAZY.isdisjoint(added)
    assert sum(MODULE_BYTES + Path(file).stat().st_size for file in added.values()) <= MAX_BYTES


def test_hook_loads_zipped_modules_once(tmp_path: Path):
    (tmp_path / "package").mkdir()
    for name in ("__init__", "module"):
        (tmp_path / f"package/{name}.py").write_text("print(__file__)")
    path = tmp_path / "src.zip"
    with zipfile.PyZipFile(path, "w") as archive:
        archive.writepy(str(tmp_path / "package"))
    code = """
import sys
sys.addaudithook(lambda event, _: event == "marshal.loads" and print("load"))
import package.module
"""
    env = {"PYTHONPATH": f"{SRC}:{path}", "JUJU_DISPATCH_PATH": "hooks/update-status"}
    lines = subprocess.check_output([sys.executable, "-c", code], env=env, text=True).splitlines()
    assert lines == ["load", f"{path}/package/__init__.pyc", "load", f"{path}/package/module.pyc"]
