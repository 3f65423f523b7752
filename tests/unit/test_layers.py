# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Import rules for ``src/``, direct and transitive."""

import ast
from functools import cache
from pathlib import Path

import pytest

SRC = Path(__file__).parents[2] / "src"
MODULES = {
    ".".join(path.relative_to(SRC).with_suffix("").parts).removesuffix(".__init__"): path
    for path in sorted(SRC.rglob("*.py"))
}

LAYERS = (
    {"constants", "errors", "messages", "sitecustomize", "tls_context"},
    {"core"},
    {"decisions"},
    {"redis_client"},
    {"sentinel"},
    {"workload"},
    {"backups"},
    {"context"},
    {"relations"},
    {"loop"},
    {"actions"},
    {"charm"},
)
"""The layers, lowest first. A module may import only from its own layer and lower ones."""

PURE = sorted(name for name in MODULES if name.partition(".")[0] in ("core", "decisions"))
PURE_IMPORTS = {
    *("collections", "dataclasses", "enum", "functools", "itertools", "typing"),
    *("cronsim", "datetime", "hashlib", "hmac", "ipaddress", "json", "re", "unicodedata"),
    *("base64", "bisect", "contextlib", "math", "msgspec", "urllib.parse"),
}
"""The only external imports allowed in pure modules; none does I/O."""
IMPURE_CALLS = {"open", "now", "utcnow", "today"}

OWNERS = {
    "redis": {"redis_client", "workload.redis_node", "workload.node_users", "sentinel"},
    "jinja2": {"workload.pod_files"},
    "cryptography": {"context.certificate_checks", "context.client_certificates"},
    "charmlibs": {"context.certificate_request"},
    "yaml": {"relations.observability"},
    "boto3": {"backups.store.s3_client"},
    "botocore": {"backups.store.s3_client"},
    "urllib3": {"backups.store.s3_client"},
    "lightkube": {"workload.kubernetes"},
    "httpx2": {"workload.kubernetes"},
    "obstore": {"backups.store.azure_gcs"},
    "object_storage": {"relations.object_stores"},
    "dataclasses": {"core.values.base"},  # Only for the type checker; too slow for hooks.
}
"""The modules allowed to import each third-party package."""


@cache
def nodes(name: str) -> list[ast.AST]:
    return list(ast.walk(ast.parse(MODULES[name].read_text())))


@cache
def imports(name: str) -> set[str]:
    """Return a module's imports: project modules by full name, others by package."""
    found = set()
    for node in nodes(name):
        if isinstance(node, ast.Import):
            found |= {alias.name for alias in node.names}
        elif isinstance(node, ast.ImportFrom):
            for alias in node.names:
                full_name = f"{node.module}.{alias.name}"
                found.add(full_name if full_name in MODULES else str(node.module))
    whole = MODULES.keys() | PURE_IMPORTS
    return {each if each in whole else each.partition(".")[0] for each in found}


def transitive_imports(name: str) -> set[str]:
    """Return a module's transitive imports."""
    found: set[str] = set()
    waiting = [name]
    while waiting:
        new = imports(waiting.pop()) - found
        found |= new
        waiting += new & MODULES.keys()
    return found


def layer(name: str) -> int:
    (number,) = [n for n, names in enumerate(LAYERS) if name.partition(".")[0] in names]
    return number


@pytest.mark.parametrize("name", MODULES)
def test_module_imports_no_higher_layer(name: str):
    assert [each for each in imports(name) & MODULES.keys() if layer(each) > layer(name)] == []


@pytest.mark.parametrize("name", PURE)
def test_pure_module_does_no_io(name: str):
    # Password generation needs randomness; no other pure module imports it.
    allowed = PURE_IMPORTS | {"secrets"} if name == "core.acl_policy.passwords" else PURE_IMPORTS
    assert transitive_imports(name) - MODULES.keys() <= allowed
    called = {ast.unparse(node.func) for node in nodes(name) if isinstance(node, ast.Call)}
    assert {each.rpartition(".")[2] for each in called}.isdisjoint(IMPURE_CALLS)


def test_background_processes_do_not_import_ops():
    background = [name for name in MODULES if name.partition(".")[0] == "backups"]
    assert [name for name in background if "ops" in imports(name)] == []


def test_imports_are_followed_transitively():
    assert "redis" in transitive_imports("charm") - imports("charm")


@pytest.mark.parametrize("package", OWNERS)
def test_third_party_package_is_imported_only_by_allowed_modules(package: str):
    assert {name for name in MODULES if package in imports(name)} == OWNERS[package]
