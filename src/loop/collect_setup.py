# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Collects the ``modules`` and ``redis-conf`` options."""

import logging

import constants as c
from context.hook import Hook
from core.state import ClusterState
from core.values.base import replace
from core.values.pod import Image
from core.values.server_setup import NEW, Setup, SetupView, module_name
from decisions.settings import server_setup
from errors import WorkloadError

logger = logging.getLogger(__name__)


def setup_view(hook: Hook, persistence: str) -> SetupView:
    text = hook.peers.app_data(c.SETUP_KEY)
    recorded = None if text in ("", NEW) else Setup.decode(text)
    view = SetupView(recorded=recorded, is_marked_new=text == NEW)
    modules, conf = hook.options["modules"], hook.options["redis-conf"]
    if not (modules or conf or view.in_use.settings):
        return view
    # Imported lazily: most applications set neither option.
    from core.parsers import redis_conf

    recorded = recorded and redis_conf.without_reserved_settings(recorded)
    view = replace(view, recorded=recorded, persistence=persistence)
    try:
        request = redis_conf.request(modules, conf, persistence, hook.options.accepted)
        return replace(view, request=request)
    except redis_conf.OptionError as e:
        return replace(view, request=None, problem=str(e))


def with_missing_modules(state: ClusterState, image: Image) -> Image:
    """Add to ``image.missing`` the enabled modules that the image lacks.

    Redis must not start without these modules, since the data may depend on them.
    """
    lacking = missing_modules(state.setup.in_use.modules, image)
    return replace(image, missing=(*image.missing, *(f"module {name}" for name in lacking)))


def missing_modules(modules: tuple[str, ...], image: Image) -> list[str]:
    return sorted({*modules} - {module_name(file) for file in image.modules})


def add_check(hook: Hook, state: ClusterState) -> ClusterState:
    """Add the result of this hook's ``CheckSetup`` step, or mark that step as due."""
    if problem := server_setup.running_server_refusal(state):
        return replace(state, setup=replace(state.setup, request=None, problem=problem))
    if not (state.pod.redis.ready and server_setup.needs_check(state)):
        return state
    if result := hook.setup_checks.get(server_setup.check_step(state)):
        view = replace(state.setup, checked=result.accepted, problem=result.problem)
        return replace(state, setup=view)
    try:
        can_check = c.REDIS in hook.images or hook.redis_agent.is_installed()
    except WorkloadError as e:
        logger.warning("The options modules and redis-conf cannot be checked: %s", e)
        return state
    return replace(state, setup=replace(state.setup, is_check_due=can_check))
