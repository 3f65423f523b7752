# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

from pathlib import Path

import pytest

from scripts import lint_docs

PROJECT = {
    "README.md": "[Terms](docs/terms.md#glossary), `make bench-all`, `ubuntu@24.04`, `master`\n"
    "| `save` |\n## Options\n`tls`\n",
    "docs/terms.md": "# Glossary\n| term | meaning |\n| fence | x |\n",
    "src/alerts.rules": "runbook: docs/terms.md#glossary\n",
    "Makefile": "bench bench-all: setup\n",
    "actions.yaml": "save: {}\n",
    "config.yaml": "options:\n  tls: {type: boolean, default: false}\n",
    "charmcraft.yaml": "platforms:\n  ubuntu@24.04:amd64:\n",
}


@pytest.mark.parametrize(
    ("file", "addition", "problem"),
    [
        ("README.md", "[x](gone.md)", "broken link gone.md"),
        ("README.md", "[x](#gone)", "broken link #gone"),
        ("README.md", "`src/gone.py`", "no such path"),
        ("README.md", "```\nmake bench-gone\n```", "no such make target bench-gone"),
        ("README.md", "x" * 131, "line longer"),
        ("README.md", "The master", "write primary"),
        ("README.md", "`ubuntu@20.04`", "base ubuntu@20.04"),
        ("docs/terms.md", "| AOF | x |", "alphabetical order"),
        ("docs/orphan.md", "# Orphan", "not reachable"),
        ("src/alerts.rules", "docs/terms.md#gone", "src/alerts.rules: broken link"),
        ("actions.yaml", "restore: {}", "| `restore`"),
        ("config.yaml", "  hz: {type: int, default: 10}", "Options lacks `hz`"),
    ],
)
def test_each_mistake_is_reported_once(tmp_path: Path, file: str, addition: str, problem: str):
    for name, text in {**PROJECT, file: PROJECT.get(file, "") + addition}.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(text)
    (found,) = lint_docs.find_problems(tmp_path)
    assert problem in found
