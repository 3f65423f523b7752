# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The rules that keep the source readable: who may import what, and how long a thing may be.

1. Decisions are pure: values in, values out. They know no ops, no redis, no clock and no file.
2. One module speaks to each foreign package that is more than a helper.
"""

from __future__ import annotations

import ast
from collections.abc import Iterator
from functools import cache
from pathlib import Path

import pytest

import plan

SRC = Path(plan.__file__).parent
MODULES = {str(path.relative_to(SRC)): path for path in sorted(SRC.rglob("*.py"))}
PURE = {"plan.py", "state.py", "steps.py", "migration.py", "acl.py"} | {
    name for name in MODULES if name.startswith("decisions/")
}
IMPURE = {"ops", "redis", "logging", "os", "pathlib", "random", "socket", "subprocess", "time"}

OWNERS = {
    "redis": {"redis_node.py", "sentinel.py", "passwords.py"},
    "jinja2": {"pod_files.py"},
    "cryptography": {"relations/certificates.py"},
    "charmlibs": {"relations/certificates.py"},
    "yaml": {"relations/metrics.py"},
    "obstore": {"backup_store/azure_gcs.py"},
    "object_storage": {"relations/backup_storage.py"},
}
"""By package: who speaks to it."""

MOST_LINES = {"module": 600, "class": 300, "function": 60}


@cache
def _nodes(name: str) -> list[ast.AST]:
    return list(ast.walk(ast.parse(MODULES[name].read_text())))


def imports(name: str) -> set[str]:
    """Return the modules that one imports, by their full names; not those for types alone."""
    types = {
        id(inner)
        for node in _nodes(name)
        if isinstance(node, ast.If) and ast.unparse(node.test) == "TYPE_CHECKING"
        for statement in node.body
        for inner in ast.walk(statement)
    }
    return {each for node in _nodes(name) if id(node) not in types for each in _named(node)}


def _named(node: ast.AST) -> Iterator[str]:
    if isinstance(node, ast.Import):
        yield from (alias.name for alias in node.names)
    elif isinstance(node, ast.ImportFrom):
        names = [f"{node.module}.{alias.name}" for alias in node.names]
        modules = [each for each in names if f"{each.replace('.', '/')}.py" in MODULES]
        yield from modules or [str(node.module)]


@pytest.mark.parametrize("name", sorted(PURE))
def test_a_decision_is_pure(name: str):
    assert not imports(name) & IMPURE


def test_one_module_speaks_to_each_package():
    for package, owners in OWNERS.items():
        users = {n for n in MODULES if package in {each.partition(".")[0] for each in imports(n)}}
        assert users == owners, package


def _lines(node: ast.ClassDef | ast.FunctionDef) -> int:
    return (node.end_lineno or node.lineno) - node.lineno + 1


@pytest.mark.parametrize("name", MODULES)
def test_nothing_is_too_long_to_read(name: str):
    assert len(MODULES[name].read_text().splitlines()) <= MOST_LINES["module"]
    for kind, word in ((ast.ClassDef, "class"), (ast.FunctionDef, "function")):
        found = {n.name: _lines(n) for n in _nodes(name) if isinstance(n, kind)}
        assert {n: lines for n, lines in found.items() if lines > MOST_LINES[word]} == {}
