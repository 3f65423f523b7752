# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The test files of one subject: the groups of ``make long GROUP=NAME``, and the stories."""

import re
from collections.abc import Collection
from pathlib import Path

import pytest

_PATHS = {
    "tools": r"selftests/|pack|releasing|integration",
    "clients": r"lab/clients/",
    "monitoring": r"observability/|scrape|alerts",
    "security": r"security/|acl|tls|certificate|vault",
    "standby": r"standby|migration",
    "backups": r"backup|pitr|restore|archiver",
    "upgrades": r"refresh|rollback|versions|image|charmhub|maintenance|drains|stranded|test_base",
    "failover": r"failover|test_failures|stalls|quorum|fault|mixed|agent|scal|dns"
    r"|volume|aof|power|copy|copies|foreign|older_files",
    "operations": r"",
}
"""A file belongs to the first group whose pattern is found in its path."""
GROUPS = tuple(_PATHS)
_STORIES = {
    "long": r"full_memory\.py|full_volumes\.py::.*(replaced|resumes).*\[fast\]",
    "extended": r"full_memory\.py|agent_volume\.py",
    "": r"^tests/(functional|lab)/[^:]*(memory|volume|handover|tls|test_operations)",
}
"""A pattern for the IDs of the stories at each level; few enough for about six minutes."""


def is_story(item: pytest.Item) -> bool:
    """Return whether ``make stories`` runs a test: full memory and volumes, handovers and TLS."""
    level = next((name for name in _STORIES if item.get_closest_marker(name)), "")
    return bool(re.search(_STORIES[level], item.nodeid))


def group_of(file: str) -> str:
    return next(name for name, pattern in _PATHS.items() if re.search(pattern, file))


class GroupPlugin:
    """Collects only the files of some groups. A conftest.py would affect only its own folder."""

    def __init__(self, groups: Collection[str]) -> None:
        self._groups = groups

    def pytest_ignore_collect(self, collection_path: Path, config: pytest.Config) -> bool | None:
        file = str(collection_path.relative_to(config.rootpath))
        return collection_path.match("test_*.py") and group_of(file) not in self._groups or None
