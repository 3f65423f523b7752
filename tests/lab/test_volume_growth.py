# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Without options, clients that have filled the volume get out by deleting or popping."""

import itertools
import json
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

from lab.timeouts import scaled
from tests.lab.helpers import filling_client
from tests.lab.helpers.filling_client import VALUE_BYTES
from tests.lab.helpers.lab_cluster import APP, Cluster
from trials.cluster import ROOT

pytestmark = pytest.mark.long

VOLUME_MB = 64


def run_client(cluster: Cluster, *args: object) -> Any:
    argv = [sys.executable, "-m", filling_client.__name__, *map(str, args)]
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with cluster.model.spawn(argv, cwd=ROOT, text=True, **pipes) as client:
        try:
            output, _ = client.communicate(cluster.access.to_json() + "\n", timeout=scaled(120))
        finally:
            client.kill()
    assert client.returncode == 0
    return json.loads(output)


def refused_write(cluster: Cluster) -> list[str]:
    return [line for line in cluster.ask(cluster.primary(), "redis", "SET key 1") if line != "OK"]


@pytest.mark.parametrize("units", [1, 2, 3])
def test_clients_get_out_of_a_volume_that_they_have_filled(tmp_path: Path, units: int):
    with Cluster("growth", tmp_path, period_s=None, storage_mb=VOLUME_MB) as cluster:
        cluster.form(units)
        for shape, compression in itertools.product(("queue", "store"), (1, 4)):
            count = run_client(cluster, "fill", shape, VALUE_BYTES // compression - 8)
            share = count * VALUE_BYTES / (VOLUME_MB << 20)
            print(f"{shape}, compression {compression}: the data is {share:.0%} of the volume")
            assert share > (0.7 if compression == 1 else 1.2)
            cluster.wait_for_status(APP, "blocked", "Redis rejects new data, the volume of")
            # A former primary may have run out of space before its turn to replace its file.
            cluster.until(lambda: cluster.problems(units))
            if (shape, compression) == ("store", 1):
                # No replica has room for a full sync beside its own file.
                with cluster.restarting("redis", *cluster.alive()):
                    for unit in cluster.alive():
                        cluster.model.kill_pod(unit)
                cluster.until(lambda: cluster.problems(units))
            assert run_client(cluster, "empty", shape, count) == []
            cluster.until(lambda: cluster.not_active(units) or cluster.problems(units))
            cluster.until(lambda: refused_write(cluster))


def test_three_units_keep_serving_overwrites_of_45_percent_of_the_volume(tmp_path: Path):
    """No rewrite fits, so the primary hands over again and again, also while growth is stopped."""
    with Cluster("overwrites", tmp_path, period_s=None, storage_mb=VOLUME_MB) as cluster:
        cluster.form(3)
        count = (VOLUME_MB << 20) * 45 // 100 // VALUE_BYTES
        print("refusals:", run_client(cluster, "overwrite", "store", count))
        cluster.until(lambda: cluster.not_active(3) or cluster.problems(3))
        assert run_client(cluster, "empty", "store", count) == []
