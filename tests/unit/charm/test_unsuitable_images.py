# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Images that lack something, and whatever else of an image is in the way."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import Any

import ops
import pytest
from ops import pebble, testing

import constants as c
from core.pod import ContainerView, Image
from core.state import ClusterState
from core.steps import InstallAgent, StartService, StopService, WriteFiles
from decisions.password_rotation import RestoreUsers
from decisions.plan import next_steps
from errors import ErrorKind
from loop import status
from tests.unit.support.juju import Juju, image_of
from tests.unit.support.states import H0, at_rest, with_redis
from workload.agent import PodAgent

NEW = ContainerView(ready=True)


def newborn() -> ClusterState:
    """Return what a unit sees whose containers have just come up."""
    return replace(at_rest(), redis={}, sentinels={}).with_pod(redis=NEW, sentinel=NEW)


def of_unit(state: ClusterState) -> ops.StatusBase:
    return ops.StatusBase._get_highest_priority(list(status.unit_statuses(state)))


# Images and ports


def with_container(state: ClusterState, name: str, **changes: Any) -> ClusterState:
    return state.with_pod(**{name: replace(state.containers[name], **changes)})


@pytest.mark.parametrize("container", ["redis", "sentinel"])
def test_nothing_is_written_or_started_from_an_image_that_lacks_something(container: str):
    image = Image(missing=("redis-cli or valkey-cli",))
    state = with_container(newborn(), container, current=False, running=frozenset(), image=image)
    of_container = [
        step
        for step in next_steps(state)
        if (isinstance(step, StartService | WriteFiles) and step.container == container)
    ]
    assert of_container == []
    other = "sentinel" if container == "redis" else "redis"
    assert StartService(other, other) in next_steps(state)


@pytest.mark.parametrize("container", ["redis", "sentinel"])
def test_a_container_without_the_pod_agent_gets_nothing_but_that(container: str):
    state = with_container(newborn(), container, lacks_agent=True)
    steps = [step for step in next_steps(state) if getattr(step, "container", "") == container]
    assert steps == [InstallAgent(container)]


@pytest.mark.parametrize("container", ["redis", "sentinel"])
def test_services_of_the_image_are_stopped_first(container: str):
    for state in (at_rest(), newborn()):
        state = with_container(state, container, foreign=frozenset({"redis", "agent"}))
        stops = (StopService(container, "agent"), StopService(container, "redis"))
        assert next_steps(state)[:2] == stops


def test_who_answers_while_our_redis_does_not_run_gets_no_password():
    state = replace(with_redis(at_rest(), h0=None), redis_refusals={H0: ErrorKind.LOGIN})
    assert RestoreUsers("redis") in next_steps(state)
    ended = with_container(state, "redis", running=frozenset())
    assert RestoreUsers("redis") not in next_steps(ended)


# Statuses


def test_what_an_image_lacks_is_told_with_its_container():
    lacking = ContainerView(ready=True, image=Image(missing=("awk", "redis-cli or valkey-cli")))
    shown = of_unit(at_rest().with_pod(redis=lacking))
    assert shown == ops.BlockedStatus(
        "The image of container redis has no awk; no redis-cli or valkey-cli:"
        " attach a different redis-image"
    )


# The charm


Deploy = Callable[..., Juju]


def run(juju: Juju, hooks: int = 4) -> testing.State:
    for _ in range(hooks - 1):
        juju.update_status(0)
    return juju.update_status(0)


def with_image(juju: Juju, **image: Any) -> Juju:
    for name in (c.REDIS, c.SENTINEL):
        juju.set_container(0, name, execs=image_of(**image))
    return juju


def test_an_image_without_a_server_blocks_the_unit_until_another_is_there(deploy: Deploy):
    juju = with_image(deploy(1), server="", missing=("redis-server or valkey-server",))
    after = run(juju)
    assert after.unit_status == ops.BlockedStatus(
        "The image of container redis has no redis-server or valkey-server:"
        " attach a different redis-image"
    )
    assert juju.services(0, c.REDIS) == juju.services(0, c.SENTINEL) == set()
    after = run(with_image(juju))
    assert after.unit_status == ops.ActiveStatus()


def test_an_image_of_valkey_is_used_by_its_own_names(deploy: Deploy):
    juju = with_image(deploy(1), server="valkey-server", user="valkey")
    after = run(juju)
    assert after.unit_status == ops.ActiveStatus()
    for name in (c.REDIS, c.SENTINEL):
        assert juju.known(0, name)["server"] == "valkey-server"
        services = after.get_container(name).plan.services
        by_root = {c.NAMES_SERVICE, c.SERVICE_KEEPER, c.WAKE_SERVICE, c.LINGER_SERVICE}
        users = {n: (s.user, s.group) for n, s in services.items() if n not in by_root}
        assert set(users.values()) == {("valkey", "valkey")}


def test_an_image_is_looked_at_when_files_are_written_and_no_more(
    deploy: Deploy, monkeypatch: pytest.MonkeyPatch
):
    juju = deploy(1)
    looks: list[str] = []
    look = PodAgent.image

    def counted(container: PodAgent) -> Image:
        looks.append(container.name)
        return look(container)

    monkeypatch.setattr(PodAgent, "image", counted)
    before = run(juju)
    assert {c.REDIS, c.SENTINEL} == set(looks)
    looks.clear()
    juju.run(0, lambda on, _: on.update_status(), stored_states=before.stored_states)
    assert looks == []


def test_a_service_of_the_image_that_runs_under_our_name_gives_way(deploy: Deploy):
    juju = deploy(1)
    layer = pebble.Layer(
        {"services": {"redis": {"override": "replace", "command": "redis-server"}}}
    )
    for name in (c.REDIS, c.SENTINEL):
        juju.set_container(
            0,
            name,
            layers={"image": layer},
            service_statuses={"redis": pebble.ServiceStatus.ACTIVE},
        )
    after = run(juju)
    assert after.unit_status == ops.ActiveStatus()
    assert "redis" not in juju.services(0, c.SENTINEL)
    assert "redis" in juju.services(0, c.REDIS)
    assert after.get_container(c.REDIS).plan.services["redis"].command == f"{c.AGENT} run-redis"
