# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What the documents say against what is there."""

import re
import tokenize
from collections.abc import Iterable
from pathlib import Path

import pytest
import yaml

import messages
from tests.unit.support import reference

ROOT = Path(__file__).parents[2]
PAGES = sorted(
    [
        *ROOT.glob("*.md"),
        *ROOT.glob("docs/**/*.md"),
        *ROOT.glob("lab/*.md"),
        *ROOT.glob("trials/*.md"),
    ]
)
TEXTS = {name: text for name, text in vars(messages).items() if name.isupper()}
DOCS = [page for page in PAGES if page.parent == ROOT or ROOT / "docs" in page.parents]
GLOSSARY = ROOT / "docs/explanation/words.md"


def names(pages: Iterable[Path]) -> list[str]:
    return [str(page.relative_to(ROOT)) for page in pages]


def prose(page: Path) -> list[str]:
    """Return the lines of a page that are text: no code, no tables."""
    text = re.sub(r"^ *```.*?^ *```$", "", page.read_text(), flags=re.MULTILINE | re.DOTALL)
    return [line for line in text.splitlines() if not line.startswith("|")]


def rows(page: Path) -> list[list[str]]:
    """Return the cells of each row of the tables of a page."""
    lines = [line for line in page.read_text().splitlines() if line.startswith("| ")]
    return [[cell.strip() for cell in line.strip("|").split("|")] for line in lines]


@pytest.mark.parametrize("page", PAGES, ids=lambda page: str(page.relative_to(ROOT)))
def test_every_link_to_a_file_leads_somewhere(page: Path):
    links = re.findall(r"\]\(([^)#\s]+)[^)]*\)", page.read_text())
    local = [link for link in links if "://" not in link]
    assert [link for link in local if not (page.parent / link).exists()] == []


def anchors(page: Path) -> set[str]:
    """Return what may follow ``#`` in a link to a page."""
    headings = [line.lstrip("# ").lower() for line in prose(page) if line.startswith("#")]
    explicit = re.findall(r'<a id="([^"]+)">', page.read_text())
    return {*explicit, *(re.sub(r"[^\w -]", "", each).replace(" ", "-") for each in headings)}


@pytest.mark.parametrize("page", PAGES, ids=lambda page: str(page.relative_to(ROOT)))
def test_every_link_to_a_section_leads_to_a_heading(page: Path):
    links = re.findall(r"\]\(([\w./-]+\.md)?#([^)]+)\)", page.read_text())
    broken = [
        f"{file}#{anchor}"
        for file, anchor in links
        if anchor not in anchors(page.parent / file if file else page)
    ]
    assert broken == []


def test_the_index_links_every_page():
    index = ROOT / "docs/README.md"
    linked = {index.parent / link for link in re.findall(r"\]\(([^)#]+)", index.read_text())}
    assert names(sorted({*ROOT.glob("docs/**/*.md")} - linked - {index})) == []


@pytest.mark.parametrize("name", TEXTS)
def test_every_text_is_in_the_reference(name: str):
    text = re.sub(r"\{[^}]*\}", "...", TEXTS[name])
    assert text in [row.text for row in reference.rows()]


def test_the_reference_has_no_text_but_those_that_are_shown():
    known = {re.sub(r"\{[^}]*\}", "...", text) for text in TEXTS.values()}
    assert [row.text for row in reference.rows() if row.text not in {*known, ""}] == []


def test_every_text_has_a_meaning_and_what_to_do():
    assert [row for row in reference.rows() if row.text and not (row.meaning and row.do)] == []


def test_no_status_advises_what_juju_cannot_do():
    # It has no way to grow a volume.
    assert "kubectl" in messages.VOLUME_FULL
    assert [text for text in TEXTS.values() if "give it more" in text] == []


def test_what_is_said_of_bases_is_what_is_packed():
    page = (ROOT / "docs/how-to/deploy.md").read_text()
    platforms = yaml.safe_load((ROOT / "charmcraft.yaml").read_text())["platforms"]
    named = set(re.findall(r"`(ubuntu@[0-9.]+)`", page))
    assert named == {name.partition(":")[0] for name in platforms}


@pytest.mark.parametrize("file", ["actions.yaml", "config.yaml"])
def test_every_action_and_option_is_in_the_reference(file: str):
    declared = yaml.safe_load((ROOT / file).read_text())
    names = declared.get("options", declared)
    reference = (ROOT / "docs/reference/interface.md").read_text()
    assert [name for name in names if f"| `{name}`" not in reference] == []


def test_the_reference_has_the_defaults_of_the_options():
    options = yaml.safe_load((ROOT / "config.yaml").read_text())["options"]
    reference = (ROOT / "docs/reference/interface.md").read_text()
    for name, option in options.items():
        default = str(option.get("default", "–"))
        default = default.lower() if option["type"] == "boolean" else default
        assert f"| `{name}` | {default} |" in reference


def test_every_make_target_in_the_documents_exists():
    targets = set(re.findall(r"^([a-z]+):", (ROOT / "Makefile").read_text(), re.MULTILINE))
    named = {
        name for page in PAGES for name in re.findall(r"(?:^|`)make ([a-z]+)", page.read_text())
    }
    assert {"demo", "test"} <= named <= targets


def test_every_path_that_a_document_names_is_there():
    folders = "src|agent|tests|templates|lab|trials|docs|scripts"
    found = {
        (name, path)
        for page, name in zip(PAGES, names(PAGES), strict=True)
        for path in re.findall(rf"`((?:{folders})/[\w./-]*)`", page.read_text())
    }
    assert [(page, path) for page, path in sorted(found) if not (ROOT / path).exists()] == []


def test_every_document_that_the_code_names_is_there():
    found = {
        path
        for file in ROOT.glob("src/**/*.py")
        for path in re.findall(r"docs/[\w/-]+\.md", file.read_text())
    }
    assert [path for path in sorted(found) if not (ROOT / path).exists()] == []


def drawn(box: int) -> set[str]:
    """Return the names in the left (0) or the right (1) box of the drawing of the architecture."""
    drawing = (ROOT / "docs/contribute/how-it-works.md").read_text().split("```")[1]
    lines = [line for line in drawing.splitlines() if line.startswith((" │", " ├"))]
    if box == 0:
        cells = [line.split("│")[1] for line in lines if line.startswith(" │")]
        return {cell.split()[0] for cell in cells} | {*re.findall(r"\w+\.py", drawing)}
    # Two spaces part the names from what they are for.
    return {name for line in lines for name in line.split("│")[-2].split("  ")[0].split()}


def packages(folder: Path, pattern: str) -> set[str]:
    return {file.parent.name for file in folder.glob(f"*/{pattern}")}


def test_the_drawing_has_the_packages_of_the_charm():
    modules = {file.name for file in ROOT.glob("src/*.py")} - {"sitecustomize.py"}
    assert drawn(0) == packages(ROOT / "src", "*.py") | modules


def test_the_drawing_has_the_packages_of_the_pod_agent():
    assert "supervisor" in drawn(1)
    assert drawn(1) == packages(ROOT / "agent/internal", "*.go")


def test_the_glossary_defines_each_term_once_in_alphabetical_order():
    entries = rows(GLOSSARY)[1:]
    terms = [term.lower().replace(",", "") for term, _ in entries]
    assert terms == sorted(set(terms))
    assert [term for term, meaning in entries if not meaning] == []


@pytest.mark.parametrize(
    "term", ["high availability", "point-in-time recovery", "disaster recovery", "redis cluster"]
)
def test_the_readme_has_the_terms_that_people_search_for(term: str):
    introduction = (ROOT / "README.md").read_text().split("\n## ")[0]
    assert term in " ".join(introduction.lower().split())


OLD_ROLES = re.compile(r"\b(?:master|slave)\b", re.IGNORECASE)
"""Redis' former names for primary and replica, which belong only in its commands and replies."""


@pytest.mark.parametrize("page", DOCS, ids=lambda page: str(page.relative_to(ROOT)))
def test_documents_say_primary_and_replica(page: Path):
    text = re.sub(r"^ *```.*?^ *```$", "", page.read_text(), flags=re.MULTILINE | re.DOTALL)
    text = re.sub(r"`[^`\n]+`", "", text)
    assert OLD_ROLES.findall(text) == []


ADAPTERS = {"redis_node.py", "sentinel.py"}
"""They speak to Redis and Sentinel in their own words."""


@pytest.mark.parametrize(
    "file", sorted({*ROOT.glob("src/**/*.py")}), ids=lambda file: str(file.relative_to(ROOT))
)
def test_comments_say_primary_and_replica(file: Path):
    if file.name in ADAPTERS:
        return
    with file.open("rb") as source:
        tokens = [*tokenize.tokenize(source.readline)]
    texts = [t.string for t in tokens if t.type == tokenize.COMMENT or t.string[:3] == '"""']
    assert [
        word for text in texts for word in OLD_ROLES.findall(re.sub("``.*?``", "", text))
    ] == []


@pytest.mark.parametrize("page", DOCS, ids=lambda page: str(page.relative_to(ROOT)))
def test_no_line_of_a_document_is_too_long_to_compare(page: Path):
    assert [line for line in prose(page) if len(line) > 130] == []
