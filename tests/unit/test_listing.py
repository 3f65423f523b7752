# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Requirements of Charmhub's review for a public listing."""

import re
import tomllib
from collections.abc import Iterable
from pathlib import Path
from typing import Any

import pytest
import yaml
from packaging.requirements import Requirement

ROOT = Path(__file__).parents[2]
PYPROJECT = tomllib.loads((ROOT / "pyproject.toml").read_text())
WORKFLOWS = sorted((ROOT / ".github/workflows").iterdir())
STALE = "run `make lock`"


def read(name: str | Path) -> dict[Any, Any]:
    return yaml.safe_load((ROOT / name).read_text())


@pytest.fixture(scope="module")
def lock() -> dict[str, Any]:
    return tomllib.loads((ROOT / "uv.lock").read_text())


@pytest.fixture(scope="module")
def project(lock: dict[str, Any]) -> dict[str, Any]:
    """The project's own entry in the lock file."""
    return next(each for each in lock["package"] if each["name"] == PYPROJECT["project"]["name"])


def pins(lock: dict[str, Any], dependencies: Iterable[dict[str, Any]]) -> set[str]:
    """Return ``NAME==VERSION`` for the dependencies and their transitive dependencies."""
    found: set[str] = set()
    seen: list[dict[str, Any]] = []
    waiting = list(dependencies)
    while waiting:
        wanted = waiting.pop()
        if wanted in seen:
            continue
        seen.append(wanted)
        # uv gives a dependency's version only if several versions are locked.
        (package,) = [
            each
            for each in lock["package"]
            if each["name"] == wanted["name"] and wanted.get("version") in (None, each["version"])
        ]
        found.add(f"{package['name']}=={package['version']}")
        waiting += package.get("dependencies", [])
        for extra in wanted.get("extra", []):
            waiting += package["optional-dependencies"][extra]
    return found


def listed(file: str) -> set[str]:
    return set(re.findall(r"^[\w-]+==\S+", (ROOT / file).read_text(), re.MULTILINE))


def test_lock_file_matches_pyproject(lock: dict[str, Any], project: dict[str, Any]):
    def declared(lines: list[str]) -> set[Requirement]:
        # Ignore markers, which uv rewrites.
        return {Requirement(line.partition(";")[0]) for line in lines}

    def locked(entries: list[dict[str, Any]]) -> set[Requirement]:
        return {
            Requirement(f"{e['name']}[{','.join(e.get('extras', []))}]{e.get('specifier', '')}")
            for e in entries
        }

    asked = project["metadata"]
    assert lock["requires-python"] == PYPROJECT["project"]["requires-python"], STALE
    assert locked(asked["requires-dist"]) == declared(PYPROJECT["project"]["dependencies"]), STALE
    development = declared(PYPROJECT["dependency-groups"]["dev"])
    assert locked(asked["requires-dev"]["dev"]) == development, STALE


def test_requirements_match_lock_file(lock: dict[str, Any], project: dict[str, Any]):
    runtime, development = project["dependencies"], project["dev-dependencies"]["dev"]
    assert listed("requirements.txt") == pins(lock, runtime), STALE
    assert listed("requirements-dev.txt") == pins(lock, runtime + development), STALE


def test_lock_file_names_no_mirror():
    """Uv records the index it ran against, and others may not reach a private mirror."""
    hosts = set(re.findall(r'"\w+://([^/"]*)', (ROOT / "uv.lock").read_text()))
    assert hosts == {"pypi.org", "files.pythonhosted.org"}


@pytest.mark.parametrize("workflow", WORKFLOWS, ids=lambda path: path.name)
def test_workflow_runs_only_make_targets(workflow: Path):
    rules = re.findall(r"^([a-z][a-z -]*):(?!=)", (ROOT / "Makefile").read_text(), re.MULTILINE)
    targets = " ".join(rules).split()
    steps = [step for job in read(workflow)["jobs"].values() for step in job.get("steps", [])]
    commands = [re.sub(r"\$\{\{.*?\}\}", "", step["run"]) for step in steps if "run" in step]
    only_make = rf"(sudo \S+ )?make( ({'|'.join(targets)}))+( [A-Z_]+=[\w@/.-]*)*"
    assert commands
    assert [command for command in commands if not re.fullmatch(only_make, command)] == []


@pytest.mark.parametrize("workflow", WORKFLOWS, ids=lambda path: path.name)
def test_workflow_pins_each_action_to_the_commit_of_a_release(workflow: Path):
    actions = re.findall(r"uses: ([^.].*)", workflow.read_text())
    assert actions
    assert [each for each in actions if not re.fullmatch(r"\S+@\w{40} # v[\d.]+", each)] == []


def test_integration_tests_run_for_every_change_of_main():
    workflow = read(".github/workflows/test.yaml")
    # YAML reads the key "on" as true.
    assert workflow[True]["push"] == {"branches": ["main"]}
    assert workflow["jobs"]["integration"]["strategy"]["matrix"]["juju"] == [
        "3.6/stable",
        "4.0/stable",
    ]


def test_dependabot_covers_all_go_modules():
    (go,) = [e for e in read(".github/dependabot.yml")["updates"] if "directories" in e]
    assert set(go["directories"]) == {f"/{path.parent.name}" for path in ROOT.glob("*/go.mod")}


def test_every_endpoint_declares_optional():
    metadata = read("metadata.yaml")
    endpoints = metadata["provides"] | metadata["requires"]
    assert [name for name, endpoint in endpoints.items() if "optional" not in endpoint] == []


def test_names_are_lower_case_with_hyphens():
    actions = read("actions.yaml")
    parameters = [name for action in actions.values() for name in action.get("params", {})]
    names = [*read("config.yaml")["options"], *actions, *parameters]
    assert [name for name in names if not re.fullmatch("[a-z0-9]+(-[a-z0-9]+)*", name)] == []
