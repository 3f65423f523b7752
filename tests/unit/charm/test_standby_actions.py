# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The ``replicate-from`` option and the ``follow`` and ``promote-to-primary`` actions."""

import json
import time
from dataclasses import dataclass, field
from typing import Any

import pytest
from ops import testing

import constants as c
import messages
from core.values.standby import Order, SourceFence, SourceReport, StandbyPromotion
from errors import RefusedError
from tests.unit.support.juju import Juju, host
from workload.agent import PodAgent

SECRET_ID = "secret:d0gq3nvmp25c77uv4k7g"
URL = {"url": "redis://:of-the-source@old:6379"}


@dataclass
class Agent:
    """A fake pod agent of the leader that reports on the source in its ``cluster.json``."""

    juju: Juju
    found: dict[str, Any] = field(default_factory=dict)
    promotion: StandbyPromotion | None = None

    @property
    def source(self) -> dict[str, Any] | None:
        return json.loads(self.juju.file(0, c.REDIS, c.CLUSTER_JSON)).get("source")

    def report(self) -> SourceReport | None:
        source = self.source
        return source and SourceReport(
            source["id"], source["standbyEpoch"], run_id="run", **self.found
        )

    def promote(self, _: bool) -> StandbyPromotion:
        if self.promotion is None:
            raise RefusedError("the link to the source is down")
        return self.promotion


@pytest.fixture
def agent(juju: Juju, monkeypatch: pytest.MonkeyPatch) -> Agent:
    agent = Agent(juju)
    monkeypatch.setattr(PodAgent, "source_report", agent.report)
    monkeypatch.setattr(PodAgent, "promote_standby", agent.promote)
    juju.config["replicate-from"] = SECRET_ID
    juju.client_secrets = (testing.Secret(URL, id=SECRET_ID),)
    return agent


def make_standby(juju: Juju) -> None:
    order = Order(1, SECRET_ID, "run", is_ready=True)
    juju.app_data |= {c.STANDBY_EPOCH_KEY: "1", c.ORDER_KEY: order.encode()}


def test_replacing_data_needs_source_check_and_confirmation(juju: Juju, agent: Agent):
    juju.cluster.write(host(0), "precious")
    agent.found = {"problem": "it refuses"}
    with pytest.raises(testing.ActionFailed, match="Cannot replicate from old:6379: it refuses"):
        juju.action(0, "follow", **{"replace-data": True})
    agent.found = {}
    with pytest.raises(testing.ActionFailed, match=messages.NEEDS_CONSENT):
        juju.action(0, "follow")
    assert c.STANDBY_EPOCH_KEY not in juju.app_data
    results = juju.action(0, "follow", **{"replace-data": True})
    assert results == {"source": "old:6379", "saves-first": "no"}
    assert Order.decode(juju.app_data[c.ORDER_KEY]) == Order(1, SECRET_ID, "run", True)
    assert "of-the-source" not in repr(juju.app_data)


def test_follow_without_backup_ends_wait_for_removed_store(juju: Juju, agent: Agent):
    juju.cluster.write(host(0), "precious")
    order = Order(1, SECRET_ID, "run", replaces_data=True, saves=True, fenced_s=1.0)
    juju.app_data |= {c.STANDBY_EPOCH_KEY: "1", c.ORDER_KEY: order.encode()}
    blocked = testing.BlockedStatus(messages.CANNOT_SAVE.format(reason=messages.NO_STORE))
    assert juju.update_status(0).app_status == blocked
    juju.action(0, "follow", **{"replace-data": True})
    assert Order.decode(juju.app_data[c.ORDER_KEY]) == Order(3, SECRET_ID, "run", True)


def test_rejected_follow_keeps_monitoring_former_source(juju: Juju, agent: Agent):
    make_standby(juju)
    juju.app_data[c.STANDBY_EPOCH_KEY] = "2"
    juju.cluster.write(host(0), "precious")
    with pytest.raises(testing.ActionFailed, match=messages.NEEDS_CONSENT):
        juju.action(0, "follow")
    assert juju.update_status(0).app_status.name == "active"
    assert agent.source["isFormer"]


def test_invalid_secret_revision_blocks_and_keeps_replicating(juju: Juju, agent: Agent):
    make_standby(juju)
    juju.client_secrets = (testing.Secret(URL, latest_content={"uri": "x"}, id=SECRET_ID),)
    assert "unknown key uri" in juju.update_status(0).app_status.message
    assert (agent.source["address"], agent.source["standbyEpoch"]) == ("old:6379", 1)


def test_standby_without_valid_secret_blocks_and_stays_read_only(juju: Juju, agent: Agent):
    content = {"url": "export REDIS_URL=redis://:of/the#source@old:6379/0?ssl=true"}
    juju.client_secrets = (testing.Secret(content, id=SECRET_ID),)
    assert juju.update_status(0).app_status.name == "blocked" and agent.source is None
    make_standby(juju)
    status = juju.update_status(0).app_status
    assert status == testing.BlockedStatus(messages.SOURCE_NOT_ONE_URL.format(key="url"))
    assert agent.source is None and juju.agent_config(0, c.REDIS)["standbyEpoch"] == 1


def test_rejected_promotion_changes_nothing(juju: Juju, agent: Agent):
    make_standby(juju)
    with pytest.raises(testing.ActionFailed, match="Not promoted: the link to the source is down"):
        juju.action(0, "promote-to-primary")
    assert (juju.app_data[c.STANDBY_EPOCH_KEY], agent.source["standbyEpoch"]) == ("1", 1)


def test_forced_promotion_reports_age_of_last_write(juju: Juju, agent: Agent):
    make_standby(juju)
    agent.found = {"in_sync_s": int(time.time()) - 3600}
    agent.promotion = StandbyPromotion(
        2, SourceFence.NONE, "it does not answer", accepts_writes=True
    )
    results = juju.action(0, "promote-to-primary", force=True)
    assert 3600 <= int(results["last-write-age-seconds"]) < 7200
    assert (juju.app_data[c.STANDBY_EPOCH_KEY], agent.source["isFormer"]) == ("2", True)
    with pytest.raises(testing.ActionFailed, match=messages.SERVES_ALREADY):
        juju.action(0, "promote-to-primary", force=True)


@pytest.mark.parametrize(
    ("hold", "skipped", "found", "lost"),
    [
        (SourceFence.GUARDED, "", {}, "nothing"),
        (SourceFence.QUIET, "", {}, "what the source takes after 1970-01-01 00:01:00 UTC"),
        (SourceFence.PARTLY_GUARDED, "", {}, "what the source takes after"),
        (
            SourceFence.GUARDED,
            "no link",
            {"in_sync_s": 9, "failure": "select"},
            "not known, since a rep",
        ),
    ],
)
def test_promotion_is_lossless_only_if_fenced_and_caught_up(
    juju: Juju, agent: Agent, hold: SourceFence, skipped: str, found: dict, lost: str
):
    make_standby(juju)
    agent.found, agent.promotion = found, StandbyPromotion(2, hold, skipped, True, checked_s=60)
    assert juju.action(0, "promote-to-primary", force=True)["lost"].startswith(lost)


def test_fenced_application_needs_force_and_rejects_restore(juju: Juju):
    juju.app_data[c.STANDBY_EPOCH_KEY] = "1"
    with pytest.raises(testing.ActionFailed, match="add force=true"):
        juju.action(0, "promote-to-primary")
    with pytest.raises(testing.ActionFailed, match=messages.NO_SOURCE):
        juju.action(0, "follow")
    with pytest.raises(testing.ActionFailed, match=messages.NOT_WHILE_READ_ONLY):
        juju.action(0, "restore", **{"backup-id": "any"})
