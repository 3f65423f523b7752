# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Images that lack required programs or bring conflicting services."""

from typing import Any

import ops
import pytest
from msgspec.structs import replace
from ops import pebble, testing

import constants as c
from core.state import ClusterState
from core.steps import InstallAgent, StartService, StopService, WriteFiles
from core.values.pod import ContainerView, Image
from decisions.plan import next_steps
from decisions.security.password_rotation import RestoreUsers
from errors import ErrorKind
from tests.unit.support.juju import Juju, image_of
from tests.unit.support.plans import of_kind
from tests.unit.support.states import H0, at_rest, with_redis
from tests.unit.support.whole_charm import Deploy
from workload.agent import PodAgent

NEW = ContainerView(ready=True)


def fresh_pod() -> ClusterState:
    """Return the state of a unit whose containers have just started."""
    return replace(at_rest(), redis={}, sentinels={}).with_pod(redis=NEW, sentinel=NEW)


# Images and ports


def with_container(state: ClusterState, name: str, **changes: Any) -> ClusterState:
    return state.with_pod(**{name: replace(state.containers[name], **changes)})


@pytest.mark.parametrize("container", ["redis", "sentinel"])
def test_unsuitable_image_gets_no_files_or_services(container: str):
    image = Image(missing=("redis-cli or valkey-cli",))
    state = with_container(fresh_pod(), container, current=False, running=frozenset(), image=image)
    steps = of_kind(next_steps(state), StartService, WriteFiles)
    assert container not in [step.container for step in steps]
    other = "sentinel" if container == "redis" else "redis"
    assert StartService(other, other) in next_steps(state)


@pytest.mark.parametrize("container", ["redis", "sentinel"])
def test_agent_is_installed_before_other_steps(container: str):
    state = with_container(fresh_pod(), container, lacks_agent=True)
    steps = [step for step in next_steps(state) if getattr(step, "container", "") == container]
    assert steps == [InstallAgent(container)]


@pytest.mark.parametrize("container", ["redis", "sentinel"])
def test_image_services_are_stopped_first(container: str):
    for state in (at_rest(), fresh_pod()):
        state = with_container(state, container, foreign=frozenset({"redis", "agent"}))
        stops = (StopService(container, "agent"), StopService(container, "redis"))
        assert next_steps(state)[:2] == stops


def test_foreign_server_on_redis_port_gets_no_passwords():
    state = replace(with_redis(at_rest(), h0=None), redis_refusals={H0: ErrorKind.LOGIN})
    assert RestoreUsers("redis") in next_steps(state)
    ended = with_container(state, "redis", running=frozenset())
    assert RestoreUsers("redis") not in next_steps(ended)


# The whole charm


def run(juju: Juju, hooks: int = 4) -> testing.State:
    for _ in range(hooks - 1):
        juju.update_status(0)
    return juju.update_status(0)


def with_image(juju: Juju, **image: Any) -> Juju:
    for name in (c.REDIS, c.SENTINEL):
        juju.set_container(0, name, execs=image_of(**image))
    return juju


def test_image_without_server_blocks_until_replaced(deploy: Deploy):
    juju = with_image(deploy(1), server="", missing=("redis-server or valkey-server",))
    after = run(juju)
    assert after.unit_status == ops.BlockedStatus(
        "Attach a different redis-image: the image of container redis has no redis-server or "
        "valkey-server"
    )
    assert juju.services(0, c.REDIS) == juju.services(0, c.SENTINEL) == set()
    after = run(with_image(juju))
    assert after.unit_status == ops.ActiveStatus()


def test_valkey_image_uses_valkey_binary_and_user(deploy: Deploy):
    juju = with_image(deploy(1), server="valkey-server", user="valkey")
    after = run(juju)
    assert after.unit_status == ops.ActiveStatus()
    for name in (c.REDIS, c.SENTINEL):
        assert juju.agent_config(0, name)["server"] == "valkey-server"
        services = after.get_container(name).plan.services
        by_root = {c.HELPERS_SERVICE}
        users = {n: (s.user, s.group) for n, s in services.items() if n not in by_root}
        assert set(users.values()) == {("valkey", "valkey")}


def test_image_is_inspected_only_when_writing_files(
    deploy: Deploy, monkeypatch: pytest.MonkeyPatch
):
    juju = deploy(1)
    inspected: list[str] = []
    inspect = PodAgent.image

    def counted(container: PodAgent) -> Image:
        inspected.append(container.name)
        return inspect(container)

    monkeypatch.setattr(PodAgent, "image", counted)
    before = run(juju)
    assert {c.REDIS, c.SENTINEL} == set(inspected)
    inspected.clear()
    juju.update_status(0, stored_states=before.stored_states)
    assert inspected == []


def test_image_service_with_same_name_is_replaced(deploy: Deploy):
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
