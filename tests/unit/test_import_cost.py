# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Bounds on what every hook imports, which takes most of its CPU time."""

import json
import subprocess
import sys
import zipfile
from pathlib import Path

import pytest

pytestmark = pytest.mark.hooks

SRC = Path(__file__).parents[2] / "src"
MAX_MODULES = 118
MAX_GENERATED_METHODS = 720
"""Bytecode does not cache a dataclass's methods, so each hook compiles them again."""
LAZY = {"actions", "core.backup_format", "core.parsers.source", "workload.backup_agent"}
_PROBE = """
import json, sys
from dataclasses import is_dataclass
import ops, redis
before = set(sys.modules)
import charm
print(json.dumps({
    name: sum(
        method in vars(each)
        for each in vars(sys.modules[name]).values()
        if isinstance(each, type) and each.__module__ == name and is_dataclass(each)
        for method in ("__init__", "__repr__", "__eq__", "__hash__", "__setattr__", "__delattr__")
    )
    for name in sys.modules.keys() - before
    if name.partition(".")[0] not in sys.stdlib_module_names
}))
"""


def test_charm_imports_little_besides_ops_and_redis():
    methods = json.loads(subprocess.check_output([sys.executable, "-c", _PROBE], cwd=SRC))
    packages = {path.stem for path in SRC.iterdir()}
    own = {name for name in methods if name.partition(".")[0] in packages}
    assert methods.keys() == own
    assert own.isdisjoint(LAZY)
    assert len(own) <= MAX_MODULES
    assert sum(methods.values()) <= MAX_GENERATED_METHODS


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
