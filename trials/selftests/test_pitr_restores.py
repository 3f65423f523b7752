# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The checks of point-in-time restores and archive lag, on synthetic records."""

import pytest

from trials.chaos.archive_lag import Sample, longest_stall
from trials.chaos.pitr_restores import Verdict, check, is_stream_lost
from trials.clients.writer import Write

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
def test_restore_check_tolerates_one_second_around_target(survivors, restored, verdict):
    assert check(WRITES, survivors, restored, 5.5) == verdict


@pytest.mark.parametrize(
    ("archived_s", "served_s", "length_s"),
    [
        pytest.param([0, 18, 38, 58], range(61), 2, id="no stall"),
        pytest.param([0, 5, 5, 58], range(61), 35, id="a stall that ends"),
        pytest.param([0, 18, 0, 58], range(61), 22, id="a new leader"),
        pytest.param([0, None, 5, 58], range(61), 20, id="no leader"),
        pytest.param([0, 5, 5, 58], [*range(5), *range(45, 61)], 2, id="no writes"),
    ],
)
def test_lag_counts_only_while_redis_and_leader_are_up(archived_s, served_s, length_s):
    samples = [Sample(20 * number, each) for number, each in enumerate(archived_s)]
    writes = [Write(each, each, each, "host") for each in served_s]

    assert longest_stall(samples, writes).length_s == length_s


CREATED = "Replication backlog created, my new replication IDs are 'cc' and '00'"
PROMOTED = (
    "Setting secondary replication ID to aa, valid up to offset: 9. New replication ID is bb"
)
REFUSED = (
    "Partial resynchronization not accepted: Replication ID mismatch (Replica asked for '{}',"
)


@pytest.mark.parametrize(
    ("lines", "is_lost"),
    [
        pytest.param([PROMOTED], False, id="a failover"),
        pytest.param([CREATED], True, id="all servers restarted"),
        pytest.param([CREATED, REFUSED.format("aa")], False, id="a replica has the stream"),
        pytest.param([PROMOTED, CREATED, REFUSED.format("bb")], False, id="under a later ID"),
        pytest.param([CREATED, REFUSED.format("dd")], True, id="a replica has another stream"),
    ],
)
def test_gap_is_excused_only_if_no_unit_kept_the_stream(lines, is_lost):
    assert is_stream_lost("aa", "\n".join(lines)) == is_lost
