# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The judge of a restore to a time, with plain values."""

import pytest

from trials.clients.writer import Write
from trials.points_in_time import Verdict, judge

WRITES = [Write(number, number, number, "host") for number in range(1, 10)]
ALL = list(range(1, 10))


@pytest.mark.parametrize(
    ("survivors", "restored", "verdict"),
    [
        (ALL, [1, 2, 3, 4, 5], Verdict(0, 0, 0.0)),
        (ALL, [1, 2, 3, 4], Verdict(0, 0, 0.5)),
        (ALL, [1, 3, 4, 5], Verdict(1, 0, 3.5)),
        ([1, *ALL[2:]], [1, 3, 4, 5], Verdict(0, 0, 0.0)),
        (ALL, ALL[:7], Verdict(0, 1, 1.5)),
        (ALL, [1, 2, 3, 4, 5, 5], Verdict(0, 1, 0.0)),
    ],
)
def test_only_writes_within_a_second_may_be_on_the_wrong_side(survivors, restored, verdict):
    assert judge(WRITES, survivors, restored, 5.5) == verdict
