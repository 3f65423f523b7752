# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Bounds on what every hook imports, which takes most of its CPU time."""

import json
import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = pytest.mark.hooks

SRC = Path(__file__).parents[2] / "src"
MAX_MODULES = 122
MAX_GENERATED_METHODS = 800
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
