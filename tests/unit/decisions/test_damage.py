# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""When the end of an append-only file may be cut off."""

from __future__ import annotations

import pytest

from core.pod import AofDamage
from decisions.recovery import damaged, why_no_repair
from tests.unit.support.states import at_rest

LOG = ("appendonly.aof.1.incr.aof", "Bad file format")
END, WHOLE = AofDamage(512, 4096, *LOG), AofDamage(4096, 4096, *LOG)


def test_nothing_is_said_of_a_sound_file():
    assert damaged(at_rest()) is None


@pytest.mark.parametrize(
    ("found", "confirmed", "reason"),
    [
        (None, 512, "Nothing to repair"),
        (END, 511, "confirm with bytes=512"),
        (END, 4096, "confirm with bytes=512"),
        (WHOLE, 4096, "restore a backup"),
    ],
    ids=["sound", "another number", "all", "nothing to save"],
)
def test_no_other_bytes_go_than_the_operator_has_confirmed(
    found: AofDamage | None, confirmed: int, reason: str
):
    assert reason in str(why_no_repair(at_rest().with_volume(damage=found), confirmed))


def test_what_is_confirmed_is_cut_off():
    assert why_no_repair(at_rest().with_volume(damage=END), 512) is None
