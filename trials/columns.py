# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Redis and Sentinel columns for the ``status`` table."""

import json
from collections.abc import Mapping
from typing import Any

from lab import LabError, Model
from trials.clients import topology, wire

OPERATOR = "operator"


class RedisColumns:
    """Adds columns for applications that have ``redis`` and ``sentinel`` containers.

    It reads the charm's credentials from a pod's cluster.json, so that no action has to run.
    """

    def __init__(self, model: Model) -> None:
        self._model = model
        self._probes: dict[str, tuple[wire.Access, topology.Probe]] = {}

    def of(self, status: Mapping[str, Any]) -> dict[str, dict[str, str]]:
        """Return the columns by unit, omitting applications that are not up yet."""
        found: dict[str, dict[str, str]] = {}
        for name, app in status["applications"].items():
            if {"redis", "sentinel"} <= set(app["containers"]) and app["units"]:
                try:
                    views, _, _ = self._probe(name, app["units"]).query()
                    found.update(topology.as_columns(views))
                except RuntimeError, LabError:
                    # The units are still starting.
                    self._close(name)
        return found

    def _probe(self, name: str, units: Mapping[str, Any]) -> topology.Probe:
        access = self._access(name, units)
        if name not in self._probes or self._probes[name][0] != access:
            self._close(name)
            self._probes[name] = access, topology.Probe(self._model, name, access)
        return self._probes[name][1]

    def _access(self, name: str, units: Mapping[str, Any]) -> wire.Access:
        """Read the charm's current credentials; raise ``RuntimeError`` if no pod has them yet."""
        for unit in units:
            try:
                known = json.loads(self._read(unit, "/etc/redis-k8s/cluster.json") or "{}")
            except LabError:
                # The unit has no pod at the moment.
                continue
            if password := known.get("password"):
                return wire.Access(
                    name,
                    tuple(each["host"] for each in units.values()),
                    redis_password=password,
                    sentinel_password=password,
                    ca=self._read(unit, known["caFile"]),
                    either=True,
                    redis_user=OPERATOR,
                    sentinel_user=OPERATOR,
                )
        raise RuntimeError(f"{name} is still starting")

    def _read(self, unit: str, path: str) -> str:
        return self._model.exec(unit, "redis", ["cat", path]).stdout if path else ""

    def _close(self, name: str) -> None:
        if name in self._probes:
            self._probes.pop(name)[1].close()

    def close(self) -> None:
        """Stop all probes."""
        for name in list(self._probes):
            self._close(name)
