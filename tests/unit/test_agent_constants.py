# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Constants shared with the pod agent, whose tests read the same contract file."""

import json
from pathlib import Path

import constants as c
from workload.redis_node import BACKUP_PORT

SHARED = json.loads((Path(__file__).parents[1] / "contract/constants.json").read_text())


def test_constants_match_pod_agent():
    own = {**vars(c), "BACKUP_PORT": BACKUP_PORT}
    assert {name: str(own[name]) for name in SHARED} == SHARED
