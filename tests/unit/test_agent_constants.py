# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The names, numbers and paths that the pod agent knows too; the same file tests the agent."""

import json
from pathlib import Path

import constants as c
from workload.redis_node import BACKUP_PORT

SHARED = json.loads((Path(__file__).parents[1] / "contract/constants.json").read_text())


def test_constants_are_those_of_the_pod_agent():
    own = {**vars(c), "BACKUP_PORT": BACKUP_PORT}
    assert {name: str(own[name]) for name in SHARED} == SHARED
