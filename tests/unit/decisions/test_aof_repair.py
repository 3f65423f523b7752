# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""When a corrupt AOF may be truncated."""

import pytest

from core.values.pod import AofDamage
from decisions.data.recovery import damaged, why_no_repair
from tests.unit.support.states import at_rest

AOF = ("appendonly.aof.1.incr.aof", "Bad file format")
END, WHOLE = AofDamage(512, 4096, *AOF), AofDamage(4096, 4096, *AOF)
OUTRANKED = AofDamage(512, 4096, *AOF, better_copies=(at_rest().planned[1],))


def test_intact_aof_has_no_status():
    assert damaged(at_rest()) is None


@pytest.mark.parametrize(
    ("found", "confirmed", "reason"),
    [
        (None, 512, "Nothing to repair"),
        (END, 511, "confirm with bytes=512"),
        (END, 4096, "confirm with bytes=512"),
        (WHOLE, 512, "confirm with bytes=4096"),
        (AofDamage(4096, 4096, "dump.rdb", "more than 16 databases"), 4096, "databases"),
        (OUTRANKED, 512, "would leave less data than there is on redis-k8s/1"),
    ],
    ids=["sound", "another number", "all", "nothing to save", "intact", "a better copy"],
)
def test_repair_needs_exact_byte_count_and_corrupt_data(
    found: AofDamage | None, confirmed: int, reason: str
):
    assert reason in str(why_no_repair(at_rest().with_volume(damage=found), confirmed))


def test_confirmed_repair_is_allowed():
    assert why_no_repair(at_rest().with_volume(damage=END), 512) is None
    assert why_no_repair(at_rest().with_volume(damage=WHOLE), 4096) is None
