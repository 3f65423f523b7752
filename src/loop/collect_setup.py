# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Collects and validates the ``modules`` and ``redis-conf`` options."""

import logging
from dataclasses import replace

import constants as c
import messages
from core.pod import Image
from core.server_setup import NEW, Request, Setting, Setup, SetupView, module_files, module_name
from core.state import ClusterState
from decisions import server_setup
from decisions.health import primary_of
from errors import RefusedError, WorkloadError
from model.hook import Hook

logger = logging.getLogger(__name__)


def setup_view(hook: Hook, persistence: str) -> SetupView:
    text = hook.peers.app_data(c.SETUP_KEY)
    recorded = None if text in ("", NEW) else Setup.decode(text)
    view = SetupView(recorded=recorded, is_marked_new=text == NEW)
    modules, conf = hook.options["modules"], hook.options["redis-conf"]
    if not (modules or conf or view.in_use.settings):
        return view
    # Imported lazily: most applications set neither option.
    from core import redis_conf

    guarantees = redis_conf.Guarantees(persistence, hook.options.is_on("failover-quorum"))
    view = replace(view, recorded=recorded and redis_conf.without_harm(recorded, guarantees))
    try:
        return replace(view, request=redis_conf.request(modules, conf, guarantees))
    except redis_conf.OptionError as e:
        return replace(view, request=None, problem=str(e))


def with_missing_modules(state: ClusterState, image: Image) -> Image:
    """Mark modules that are in use but not in the image as missing: the data may need them."""
    lacking = _lacking(state.setup.in_use.modules, image)
    return replace(image, missing=(*image.missing, *(f"module {name}" for name in lacking)))


def _lacking(modules: tuple[str, ...], image: Image) -> list[str]:
    return sorted({*modules} - {module_name(file) for file in image.modules})


def add_check(hook: Hook, state: ClusterState) -> ClusterState:
    """Add what the server of the leader's image says to the request, where that is needed."""
    container, request = state.pod.redis, state.setup.request
    if not (request and container.ready and server_setup.needs_check(state)):
        return state
    try:
        if c.REDIS not in hook.images:
            if not hook.redis_agent.is_installed():
                return state
            hook.images[c.REDIS] = hook.redis_agent.image()
        view = replace(state.setup, checked=_check(hook, state, request, hook.images[c.REDIS]))
    except RefusedError as e:
        view = replace(state.setup, problem=state.in_units(str(e)))
    except WorkloadError as e:
        logger.warning("The options modules and redis-conf cannot be checked: %s", e)
        return state
    return replace(state, setup=view)


def _check(hook: Hook, state: ClusterState, request: Request, image: Image) -> Setup | None:
    """Return the setup to record, or None if undecidable now. Raises RefusedError if invalid."""
    if image.missing:
        return None
    modules = server_setup.chosen_modules(state, request, image.modules)
    if lacking := _lacking(modules, image):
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
    hook: Hook, state: ClusterState, request: Request, image: Image, files: tuple[str, ...]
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
    return verdict.settings


def _refusal(option: str, reasons: str) -> RefusedError:
    return RefusedError(messages.NOT_APPLIED.format(option=option, reasons=reasons))
