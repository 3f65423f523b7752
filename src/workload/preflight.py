# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""JSON requests and responses of the pod agent's ``preflight`` checks."""

import json
from collections.abc import Sequence

import constants as c
from core.acl_policy.commands import Module, Server
from core.values.base import Value, replace
from core.values.guarantees import UNKNOWN_VERSION
from core.values.server_setup import Setting
from errors import WorkloadError
from workload.redis_node import value_of_class, version_in


class Verdict(Value):
    """The result of starting a temporary Redis server to validate modules and settings."""

    settings: tuple[Setting, ...] = ()
    """The checked settings, with their values as Redis normalised them.

    Settings that the operator has removed from ``redis-conf`` are included only if this Redis
    version supports them.
    """
    faults: tuple[str, ...] = ()
    module_fault: str = ""
    version: str = UNKNOWN_VERSION
    """The server's version, as in ``RedisView.version``. It is unknown if there is a fault."""


def settings_request(modules: Sequence[str], settings: Sequence[Setting]) -> str:
    def described(each: Setting) -> dict[str, str]:
        name, _, kind = each.name.partition(" ")
        if each.is_removed:
            return {"name": name}
        value = f"{kind} {each.value}" if kind else each.value
        return {"name": name, "value": value, "line": each.line}

    return json.dumps({"modules": modules, "settings": [described(each) for each in settings]})


def modules_request(primary: str, before: Sequence[str], after: Sequence[str]) -> str:
    limit_s = int(c.MODULE_OFF_LIMIT_S)
    return json.dumps({"primary": primary, "before": before, "after": after, "limitS": limit_s})


def start_request(modules: Sequence[str], settings: Sequence[Setting], *more_lines: str) -> str:
    lines = [each.line for each in settings if not each.is_removed]
    return json.dumps({"modules": modules, "lines": [*lines, *more_lines]})


def server(text: str) -> Server:
    try:
        answer = json.loads(text)
        modules = [Module.of(m["name"], m["version"], m["commands"]) for m in answer["modules"]]
        return Server.of(answer["commands"], answer["categories"], modules)
    except (ValueError, KeyError) as e:
        raise WorkloadError(f"The pod agent's list of commands cannot be read: {e}") from e


def verdict(text: str, asked: Sequence[Setting]) -> Verdict:
    try:
        answer = json.loads(text)
        # After a fault, no server has started with the settings, so they have no values.
        accepted = {} if "faults" in answer else answer.get("accepted", {})
        settings = []
        for each in asked:
            name, _, kind = each.name.partition(" ")
            if name in accepted:
                value = value_of_class(accepted[name]["value"], kind)
                settings.append(replace(each, value=value, is_live=accepted[name]["isLive"]))
        version = version_in(answer["info"]) if "info" in answer else UNKNOWN_VERSION
    except (ValueError, KeyError) as e:
        raise WorkloadError(f"The pod agent's check of the settings cannot be read: {e}") from e
    faults = tuple(answer.get("faults", ()))
    return Verdict(tuple(settings), faults, answer.get("moduleFault", ""), version)
