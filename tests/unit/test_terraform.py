# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The Terraform module and example, checked against the CC008 standard and charm metadata."""

import functools
import json
import os
import re
import shutil
import subprocess
from pathlib import Path
from typing import Any

import hcl2
import pytest
import yaml

ROOT = Path(__file__).parents[2]
MODULE = ROOT / "terraform"
EXAMPLE = MODULE / "example"
METADATA = yaml.safe_load((ROOT / "metadata.yaml").read_text())
OPTIONS = yaml.safe_load((ROOT / "config.yaml").read_text())["options"]
PLAIN = hcl2.SerializationOptions(
    strip_string_quotes=True, explicit_blocks=False, with_comments=False
)
VALUES = {"boolean": "true|false", "int": r"-?\d+", "secret": "secret:.+", "string": ".*"}
"""Valid values for each Juju option type."""


@functools.cache
def parse_files(folder: Path) -> list[dict[str, Any]]:
    return [hcl2.loads(p.read_text(), serialization_options=PLAIN) for p in folder.glob("*.tf")]


def blocks(folder: Path, kind: str) -> list[dict[str, Any]]:
    return [block for file in parse_files(folder) for block in file.get(kind, [])]


def named(folder: Path, kind: str) -> dict[str, Any]:
    """Return the blocks of a kind by their first label, in file order."""
    return {name: body for block in blocks(folder, kind) for name, body in block.items()}


def resources(folder: Path, kind: str) -> list[dict[str, Any]]:
    return [body for block in blocks(folder, "resource") for body in block.get(kind, {}).values()]


@pytest.fixture(scope="module")
def call() -> dict[str, Any]:
    """The arguments that the example passes to the module."""
    return named(EXAMPLE, "module")["redis"]


def test_module_has_standard_files():
    wanted = {"README.md", "terraform.tf", "main.tf", "variables.tf", "outputs.tf"}
    assert wanted <= {path.name for path in MODULE.iterdir()}


def test_variables_have_standard_defaults():
    variables = named(MODULE, "variable")
    wanted = {"app_name": METADATA["name"], "config": {}, "units": 1}
    wanted |= dict.fromkeys(("base", "constraints", "revision"))
    assert {name: variables[name]["default"] for name in wanted} == wanted
    assert re.fullmatch(r"[\w.]+/(edge|beta|candidate|stable)", variables["channel"]["default"])
    assert "default" not in variables["model_uuid"]
    assert variables["model_uuid"]["nullable"] is False


@pytest.mark.parametrize("kind", ["variable", "output"])
def test_variables_and_outputs_are_sorted_and_described(kind: str):
    found = named(MODULE, kind)
    assert list(found) == sorted(found)
    assert [name for name, body in found.items() if not body.get("description")] == []


@pytest.mark.parametrize("folder", [MODULE, EXAMPLE], ids=["module", "example"])
def test_declared_variables_match_used_ones(folder: Path):
    users = str([blocks(folder, kind) for kind in ("resource", "module", "output")])
    assert set(re.findall(r"\bvar\.(\w+)", users)) == set(named(folder, "variable"))


@pytest.mark.parametrize("folder", [MODULE, EXAMPLE], ids=["module", "example"])
def test_provider_for_juju_4_is_allowed(folder: Path):
    (providers,) = named(folder, "terraform")["required_providers"]
    assert providers == {"juju": {"source": "juju/juju", "version": ">= 1.0.0"}}


def test_module_deploys_this_charm():
    (application,) = resources(MODULE, "juju_application")
    assert application["charm"][0]["name"] == "${var.charm_name}"
    assert named(MODULE, "variable")["charm_name"]["default"] == METADATA["name"]
    assert named(MODULE, "output")["application"]["value"] == "${juju_application.redis}"


@pytest.mark.parametrize("name", ["constraints", "storage_directives"])
def test_destructive_change_is_ignored_with_warning(name: str):
    (application,) = resources(MODULE, "juju_application")
    assert application[name] == f"${{var.{name}}}"
    assert name in application["lifecycle"][0]["ignore_changes"]
    (warning,) = named(MODULE, "check")[name]["assert"]
    assert f"juju_application.redis.{name}" in warning["condition"]
    assert f"var.{name}" in warning["condition"]


@pytest.mark.skipif(not shutil.which("terraform"), reason="needs terraform")
@pytest.mark.hooks
def test_only_short_image_names_get_the_slash_that_the_provider_needs(tmp_path: Path):
    short = ["redis", "redis:7.2.16", "redis@sha256:0a"]
    others = ["12", "-1", "valkey/valkey:9", "localhost:32000/redis"]
    (application,) = resources(MODULE, "juju_application")
    expression = application["resources"].removeprefix("${").removesuffix("}")
    given = [None, {"unset": None}, {each: each for each in short + others}]
    calls = ", ".join(expression.replace("var.resources", json.dumps(each)) for each in given)
    printed = subprocess.check_output(
        ["terraform", "console"],
        input=f"jsonencode([{calls}])",
        cwd=tmp_path,
        env=os.environ | {"CHECKPOINT_DISABLE": "1"},
        text=True,
    )
    wanted = {each: f"library/{each}" for each in short} | {each: each for each in others}
    assert json.loads(json.loads(printed)) == [None, {"unset": None}, wanted]


@pytest.mark.parametrize("role", ["provides", "requires"])
def test_outputs_have_every_endpoint(role: str):
    assert named(MODULE, "locals")[role] == sorted(METADATA[role])
    assert f"for endpoint in local.{role} " in named(MODULE, "output")[role]["value"]


def test_example_sets_only_declared_variables(call: dict[str, Any]):
    assert (EXAMPLE / call["source"]).resolve() == MODULE.resolve()
    assert call.keys() - {"source"} <= named(MODULE, "variable").keys()


def test_example_sets_valid_options(call: dict[str, Any]):
    assert call["config"].keys() <= OPTIONS.keys()
    for name, value in call["config"].items():
        assert re.fullmatch(VALUES[OPTIONS[name]["type"]], value), name


def test_example_matches_charm_image_and_storage(call: dict[str, Any]):
    image = METADATA["resources"]["redis-image"]["upstream-source"]
    assert call["resources"] == {"redis-image": image}
    assert call["storage_directives"].keys() == METADATA["storage"].keys()


def test_example_integrates_existing_endpoints():
    ends = [end for each in resources(EXAMPLE, "juju_integration") for end in each["application"]]
    used = set(re.findall(r'module\.redis\.(\w+)\["([\w-]+)"\]', str(ends)))
    assert [name for role, name in used if name not in METADATA[role]] == []
    assert {name for _, name in used} == {"valkey-client", "certificates", "s3-credentials"}
