"""The lab must stay independent of the charm and the trials."""

import ast
from collections.abc import Iterator
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
LAB = ROOT / "lab"
CODE = sorted(
    path
    for ending in ("py", "go")
    for path in LAB.rglob(f"*.{ending}")
    if "selftests" not in path.relative_to(LAB).parts
)


def name(path: Path) -> str:
    return str(path.relative_to(ROOT))


def imported(path: Path) -> Iterator[str]:
    """Yield the top-level package of every import in a file, including nested imports."""
    for node in ast.walk(ast.parse(path.read_text())):
        if isinstance(node, ast.Import):
            yield from (alias.name.partition(".")[0] for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            assert node.level == 0, f"{name(path)} uses a relative import"
            yield (node.module or "").partition(".")[0]


def test_lab_imports_no_other_project_package():
    packages = {
        entry.stem
        for folder in (ROOT, ROOT / "src")
        for entry in folder.iterdir()
        if entry.suffix == ".py" or (entry.is_dir() and any(entry.glob("*.py")))
    } | {"src", "trials", "tests"}
    assert {"charm", "decisions"} <= packages
    forbidden = packages - {"lab"}
    modules = [path for path in CODE if path.suffix == ".py"]
    assert modules
    assert [name(path) for path in modules if forbidden & set(imported(path))] == []


@pytest.mark.parametrize("word", ["redis", "sentinel", "valkey", "trials"])
def test_lab_does_not_mention_workload_or_trials(word: str):
    assert [name(path) for path in CODE if word in path.read_text().lower()] == []
