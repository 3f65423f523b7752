# Copyright 2026 Canonical Ltd.
# See LICENSE file for licensing details.

"""What the process beside the hooks decides; tests/functional/test_backups.py has a store."""

from __future__ import annotations

import itertools

import pytest

import backups
import messages

DAYS = [f"2026-07-{day:02}T02:00:00Z" for day in range(9, 0, -1)]


def test_progress_is_shown_in_per_cent(monkeypatch: pytest.MonkeyPatch):
    shown: list[str] = []
    times = itertools.count(step=40.0)
    monkeypatch.setattr(backups.time, "monotonic", lambda: next(times))
    monkeypatch.setattr(backups.job, "report", lambda _, text: shown.append(text))
    blocks = [b"x" * 80_000_000] * 2
    list(
        backups.Counted(
            blocks, messages.RESTORE_RUNS, lambda: None, lambda done: done // 3_200_000
        )
    )
    list(backups.Counted(blocks, messages.BACKUP_RUNS, lambda: None, lambda _: 7))
    assert shown == [
        "Restoring a backup: 25%, 2 MB/s",
        "Restoring a backup: 50%, 2 MB/s",
        "Creating database backup: 7%, 2 MB/s",
        "Creating database backup: 7%, 2 MB/s",
    ]


@pytest.mark.parametrize("made", range(len(DAYS) + 1))
def test_retention_keeps_the_newest_within_both_limits(made: int):
    names = DAYS[:made]
    for number, since in itertools.product((None, 1, 3, 9, 10), (None, *DAYS, "2026-08")):
        limits = {"number": number, "since": since}
        gone = backups.outdated(names, {k: v for k, v in limits.items() if v is not None})
        kept = [name for name in names if name not in gone]
        assert kept == names[: len(kept)]
        assert bool(kept) == bool(names)
        assert len(kept) <= (number or made)
        assert all(name >= (since or "") for name in kept[1:])
        # And no more goes than has to.
        assert all(names.index(n) >= (number or made) or n < (since or "") for n in gone)
