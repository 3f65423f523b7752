# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Check the Markdown pages, and the references to them in code and alert rules."""

import os
import re
import sys
from collections.abc import Iterator
from pathlib import Path

import yaml

MAX_LINE_LENGTH = 130
SOURCE_FOLDERS = ("agent", "lab", "lib", "scripts", "src", "templates", "tests", "trials")
SOURCE_SUFFIXES = {".py", ".go", ".rules", ".json", ".j2", ".yaml"}

CODE_BLOCK = re.compile(r"^ *```.*?^ *```$", re.MULTILINE | re.DOTALL)
CODE_SPAN = re.compile(r"`[^`\n]+`")
LINK = re.compile(r"\]\(([^)\s]+)[^)]*\)")
PROJECT_PATH = re.compile(rf"`((?:docs|{'|'.join(SOURCE_FOLDERS)})/[\w./-]*)`")
PAGE_REFERENCE = re.compile(r"(?<![\w/])docs/[\w/-]+\.md(?:#[\w-]+)?")
OLD_ROLE = re.compile(r"\b(?:master|slave)\b", re.IGNORECASE)


def manual_pages(root: Path) -> list[Path]:
    return sorted([*root.glob("*.md"), *root.glob("docs/**/*.md")])


def _without_code_blocks(page: Path) -> str:
    return CODE_BLOCK.sub("", page.read_text())


def _local_links(page: Path) -> list[str]:
    return [link for link in LINK.findall(_without_code_blocks(page)) if ":" not in link]


def _anchors(page: Path) -> set[str]:
    """Return the explicit anchors of a page, and those that GitHub derives from its headings."""
    text = _without_code_blocks(page)
    headings = re.findall(r"^#+ (.*)", text.lower(), re.MULTILINE)
    slugs = (re.sub(r"[^\w -]", "", heading).replace(" ", "-") for heading in headings)
    return {*slugs, *re.findall(r'<a id="([^"]+)">', text)}


def _target_exists(folder: Path, link: str) -> bool:
    path, _, anchor = link.partition("#")
    target = folder / path
    return target.exists() and (not anchor or target.suffix != ".md" or anchor in _anchors(target))


def _check_references(root: Path, page: Path) -> Iterator[str]:
    for link in _local_links(page):
        if not _target_exists(page.parent, page.name + link if link.startswith("#") else link):
            yield f"broken link {link}"
    text = page.read_text()
    for path in PROJECT_PATH.findall(text):
        if not (root / path).exists() and not (page.parent / path).exists():
            yield f"no such path {path}"
    rules = re.findall(r"^([a-z][a-z -]*):(?!=)", (root / "Makefile").read_text(), re.MULTILINE)
    code = "\n".join([*CODE_BLOCK.findall(text), *CODE_SPAN.findall(text)])
    for target in re.findall(r"^[ `]*make ([a-z-]+)(?![\w*-])", code, re.MULTILINE):
        if target not in " ".join(rules).split():
            yield f"no such make target {target}"


def _check_style(page: Path) -> Iterator[str]:
    text = _without_code_blocks(page)
    for line in text.splitlines():
        if len(line) > MAX_LINE_LENGTH and not line.startswith("|"):
            yield f"line longer than {MAX_LINE_LENGTH} characters: {line[:40]}"
    for word in OLD_ROLE.findall(CODE_SPAN.sub("", text)):
        yield f"write primary or replica, not {word}"
    if text.startswith("# Glossary"):
        terms = re.findall(r"^\| (.+?) \|", re.sub("[,`*]", "", text.lower()), re.MULTILINE)[1:]
        if terms != sorted(set(terms)):
            yield "terms are repeated or not in alphabetical order"


def _check_reachable(root: Path) -> Iterator[str]:
    reached: set[Path] = set()
    pending = [*root.glob("*.md")]
    while pending:
        page = Path(os.path.normpath(pending.pop()))
        if page not in reached and page.suffix == ".md" and page.exists():
            reached.add(page)
            pending += [page.parent / link.partition("#")[0] for link in _local_links(page)]
    for page in manual_pages(root):
        if page not in reached:
            yield f"{page.relative_to(root)}: not reachable from a top-level page"


def _check_sources(root: Path) -> Iterator[str]:
    # Tests are skipped because their data may contain made-up page names.
    folders = [root / name for name in SOURCE_FOLDERS if name != "tests"]
    files = [f for folder in folders for f in folder.rglob("*") if f.suffix in SOURCE_SUFFIXES]
    for file in sorted([root / "Makefile", *root.glob("*.yaml"), *files]):
        for link in PAGE_REFERENCE.findall(file.read_text()):
            if not _target_exists(root, link):
                yield f"{file.relative_to(root)}: broken link {link}"


def _check_interface(root: Path) -> Iterator[str]:
    """Check that the manual lists every action, option and base of the charm."""
    manual = "\n".join(page.read_text() for page in manual_pages(root))
    rows = [f"| `{name}`" for name in yaml.safe_load((root / "actions.yaml").read_text())]
    yield from (f"docs: missing table row {row}" for row in rows if row not in manual)
    section = manual.partition("\n## Options\n")[2].partition("\n#")[0]
    for name in yaml.safe_load((root / "config.yaml").read_text())["options"]:
        if f"`{name}`" not in section:
            yield f"docs: the section Options lacks `{name}`"
    platforms = yaml.safe_load((root / "charmcraft.yaml").read_text())["platforms"]
    bases = {name.partition(":")[0] for name in platforms}
    for base in sorted(bases ^ set(re.findall(r"`(ubuntu@[0-9.]+)`", manual))):
        yield f"docs: base {base} is in only one of the manual and charmcraft.yaml"


def find_problems(root: Path) -> Iterator[str]:
    manual = manual_pages(root)
    for page in sorted({*manual, *root.glob("[a-z]*/README.md")}):
        problems = [
            *_check_references(root, page),
            *(_check_style(page) if page in manual else ()),
        ]
        yield from (f"{page.relative_to(root)}: {problem}" for problem in problems)
    yield from _check_reachable(root)
    yield from _check_sources(root)
    yield from _check_interface(root)


if __name__ == "__main__":
    sys.exit("\n".join(find_problems(Path(__file__).parents[1])) or None)
