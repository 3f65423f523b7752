# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Executes ``CheckSetup``: validates modules and settings against the image and the data."""

import logging

import constants as c
import messages
from context.hook import Hook
from core.state import ClusterState
from core.values.base import replace
from core.values.guarantees import UNKNOWN_VERSION
from core.values.pod import Image
from core.values.server_setup import (
    CheckResult,
    Setting,
    Setup,
    SetupRequest,
    module_files,
    module_name,
)
from decisions.health import primary_of
from decisions.settings import server_setup
from errors import RefusedError, WorkloadError
from loop.collect_setup import missing_modules

logger = logging.getLogger(__name__)


def run(step: server_setup.CheckSetup, hook: Hook, state: ClusterState) -> None:
    """Check the ``modules`` and ``redis-conf`` options, and store the result for the next pass.

    A result is stored even if the check fails, because a missing result blocks all other steps.
    """
    assert state.setup.request
    try:
        if c.REDIS not in hook.images:
            hook.images[c.REDIS] = hook.redis_agent.image()
        result = CheckResult(_check(hook, state, state.setup.request, hook.images[c.REDIS]))
    except RefusedError as e:
        result = CheckResult(problem=state.with_unit_names(str(e)))
    except WorkloadError as e:
        logger.warning("The options modules and redis-conf cannot be checked: %s", e)
        result = CheckResult()
    hook.setup_checks[step] = result


def server_version(hook: Hook, state: ClusterState, image: Image) -> str:
    """Return the version of the image's server, if the settings to write depend on it.

    It comes from the running Redis, as in ``pending_restart``, or else from a temporary one. If
    that fails, Redis starts with the safe defaults, and a rolling restart applies the settings.
    """
    if not state.setup.depends_on_version:
        return UNKNOWN_VERSION
    if state.own_redis:
        return state.own_redis.version
    try:
        return hook.redis_agent.check_settings(image, (), ()).version
    except WorkloadError as e:
        logger.warning("The server's version is unknown, so it starts with safe defaults: %s", e)
        return UNKNOWN_VERSION


def _check(hook: Hook, state: ClusterState, request: SetupRequest, image: Image) -> Setup | None:
    """Return the validated modules and settings, or None if they cannot be checked yet.

    Raises RefusedError if they are invalid.
    """
    if image.missing:
        return None
    modules = server_setup.chosen_modules(state, request, image.modules)
    if lacking := missing_modules(modules, image):
        shipped = ", ".join(sorted(map(module_name, image.modules))) or "no modules"
        raise _refusal("modules", f"the image lacks {', '.join(lacking)}; it has {shipped}")
    files = module_files(modules, image.modules)
    settings = _check_settings(hook, state, request, image, files)
    primary = primary_of(state)
    if primary is None:
        may_have_data = state.initialised and {*state.setup.in_use.modules} - {*modules}
        return None if may_have_data else Setup(request, modules, settings)
    loaded = state.redis[primary].modules
    if dropped := loaded - {*modules}:
        before = module_files(loaded, image.modules)
        if reason := hook.redis_agent.check_modules_off(image, primary, before, files):
            raise _refusal(
                "modules", f"{', '.join(sorted(dropped))} cannot be unloaded, since {reason}"
            )
    return Setup(request, modules, settings)


def _check_settings(
    hook: Hook, state: ClusterState, request: SetupRequest, image: Image, files: tuple[str, ...]
) -> tuple[Setting, ...]:
    asked = [Setting(name, value) for name, value in request.lines]
    names = {each.name for each in asked}
    before = (each for each in state.setup.in_use.settings if each.name not in names)
    removed = [replace(each, is_removed=True) for each in before]
    verdict = hook.redis_agent.check_settings(image, files, (*asked, *removed))
    if verdict.module_fault:
        raise _refusal("modules", verdict.module_fault)
    if verdict.faults:
        raise _refusal("redis-conf", "; ".join(verdict.faults))
    if problem := server_setup.server_refusal(state, verdict.version):
        raise RefusedError(problem)
    return verdict.settings


def _refusal(option: str, reasons: str) -> RefusedError:
    return RefusedError(messages.NOT_APPLIED.format(option=option, reasons=reasons))
