# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A cache lowers its ``maxmemory`` when the pod agent is ready to apply less ``memory``."""

import json
from pathlib import Path

import constants as c
from tests.unit.support.juju import Juju

GIB = 1 << 30


def test_report_of_the_agent_alone_changes_maxmemory(juju: Juju):
    config = {"memory": "1G", "maxmemory": "50%", "maxmemory-policy": "allkeys-lru"}
    juju.config_changed(0, config=config)
    status = Path(juju.container(0, c.SENTINEL).mounts["etc"].source, Path(c.HELPERS_STATUS).name)
    for cause, size in (("below-data", 0), ("evicting", GIB // 2), ("only-copy", 0)):
        report = {"isForbidden": False, "memory": {"wanted": GIB, "cause": cause}}
        status.write_text(json.dumps({"maintenance": report}))
        juju.update_status(0, config=config)
        assert juju.agent_config(0, c.REDIS)["maxMemory"] == {"bytes": size, "percent": 50}
