# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A sample of ``make soak-mixed``: operator commands during faults."""

from collections.abc import Iterator

import pytest

from lab import server_image
from trials.chaos.mixed import checks, plans
from trials.chaos.mixed.configurations import Configuration
from trials.chaos.mixed.deployment import Deployment
from trials.chaos.mixed.profile import Mixed
from trials.chaos.rounds import Event

SINGLE = Configuration(server_image.selected(), 1, "fast", "off", False, False, False, "3.6")


@pytest.fixture(scope="module")
def mixed(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Mixed]:
    deployment = Deployment("test-mixed", SINGLE, tmp_path_factory.mktemp("mixed") / "run")
    try:
        with deployment.running():
            checks.until_recovered(deployment)
            yield Mixed(deployment)
    finally:
        deployment.destroy()


def rotation_during(verb: str) -> plans.Operation:
    return plans.Operation(SINGLE, SINGLE, "rotate", 1.0, None, (Event(0.0, verb, "any", 0, 3.0),))


@pytest.mark.extended
def test_password_rotation_completes_despite_full_volume(mixed: Mixed):
    deployment = mixed.deployment
    before = deployment.access.redis_password
    assert mixed.play(rotation_during("full-volume"), "1") == []
    assert deployment.access.redis_password != before


@pytest.mark.long
@pytest.mark.real_processes
def test_round_detects_lost_write_and_unapplied_option(mixed: Mixed):
    deployment = mixed.deployment
    (unit,) = deployment.alive()
    with deployment.configured_transport():
        deployment.ask(unit, "redis", f"LPOP {deployment.writers.keys['follow']}")
    deployment.model.config("redis-k8s", {"persistence": "durable"})
    lost, option = mixed.play(rotation_during("kill-sentinel"), "2")
    assert lost.startswith("follow: lost 1 writes")
    assert option == f"{unit} has appendfsync always, not no"
