# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The manual's juju commands must pass Juju's parsing and the charm's validation."""

import re
import shlex
from collections.abc import Iterator
from itertools import pairwise
from pathlib import Path

import pytest

from core.parsers import options, redis_conf
from core.values.guarantees import violated
from lab import values
from lab.model.checks import checked_config, checked_params
from lab.packing import read_meta
from tests.unit.support import manual

ROOT = Path(__file__).parents[2]
META = read_meta(ROOT)
DEFAULTS = {name: option.get("default") for name, option in META.config.items()}
OURS = re.compile(r"(\./)?redis-k8s.*|(APP|cache|main|standby|copy)(/.*)?")
"""The names that the manual uses for this charm, its applications and their units."""


def commands(*verbs: str) -> Iterator[list[str]]:
    """Yield the arguments of each documented ``juju VERB`` command with a ``key=value``."""
    for page in manual.PAGES:
        text = page.replace("\\\n", " ")
        pattern = rf"(?:^ *|`)juju (?:{'|'.join(verbs)}) ((?:'[^'`]*'|[^`\n])+)"
        for command in re.findall(pattern, text, re.MULTILINE):
            if "=" in command and "OPTION=VALUE" not in command:
                yield shlex.split(command, comments=True)


def test_documented_options_are_valid(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.chdir(tmp_path)
    Path("extra.conf").write_text("hz 20\n")
    found = [(app, values.config_arguments(rest)) for app, *rest in commands("config")]
    for app, *rest in commands("deploy", "refresh"):
        flags = [word for flag, word in pairwise(rest) if flag == "--config"]
        found.append((app, values.config_flags(flags)))
    ours = [given for app, given in found if OURS.fullmatch(app)]
    assert {"backup-schedule", "redis-conf"} < {name for given in ours for name in given}
    for given in ours:
        accepted, problem = options.accept(DEFAULTS | checked_config(META, given), DEFAULTS)
        assert problem is None
        # An example must not suggest a setting that can lose writes.
        strictest = "durable"
        lines = redis_conf.request(accepted["modules"], accepted["redis-conf"], strictest).lines
        assert not any(violated(strictest, *each) for each in lines)


def test_documented_commands_name_no_unit_by_number():
    """Juju 4.1 removes the lowest units, and never reuses their numbers."""
    text = "\n".join(manual.PAGES).replace("\\\n", " ")
    found = re.findall(r"(?:^ *|[`({] ?)((?:juju|kubectl) [^`\n]+)", text, re.MULTILINE)
    assert any("/leader" in each for each in found) and any("-N" in each for each in found)
    numbered = re.compile(
        r"\b(redis-k8s|APP|cache|main|standby|copy)-\d+\b|[\s=][a-z][\w-]*/\d+\b"
    )
    assert [each for each in found if numbered.search(each)] == []


def test_documented_action_parameters_are_valid():
    ours = [rest for unit, *rest in commands("run") if OURS.fullmatch(unit)]
    assert ours
    for action, *words in ours:
        params = values.action_params([w for w in words if "=" in w and not w.startswith("-")])
        checked_params(action, META.actions[action], params)
