# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Scrape jobs and alert rules, checked against the COS libraries."""

import dataclasses
import json
import re
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest import mock

import pytest
import yaml
from cosl import JujuTopology
from cosl.rules import AlertRules, generic_alert_groups
from msgspec.structs import replace
from ops import testing

import constants as c
from context import certificate_checks
from core.state import ClusterState
from core.steps import PublishAppData, PublishUnitData, RelationView, SetAppData, SetUnitData
from core.values.access import Material, ServedCertificate, TlsRecord
from core.values.observability import MetricsView
from decisions.monitoring import metrics
from decisions.security import tls_rollout
from loop import collect
from relations import observability
from tests import prometheus
from tests.unit.support.juju import APP, MODEL, Juju, host
from tests.unit.support.plans import written
from tests.unit.support.states import H0, IMAGE, at_rest
from trials.ca import CertificateAuthority
from workload import pod_files
from workload.agent_reports import SentinelStatus

UUID = "6f0e5c1a-8a2f-4d1f-9a4b-0f6f0b1f4c55"
ROOT = Path(__file__).parents[3]
COLLECTOR = 21
NEW = RelationView(COLLECTOR)
VIEW = MetricsView((NEW,), observability.read_rules())
STATE = replace(at_rest(host=H0, is_leader=True), model="de-mo", model_uuid=UUID, metrics=VIEW)
ADDRESS = {
    "prometheus_scrape_unit_address": H0,
    "prometheus_scrape_unit_name": "redis-k8s/0",
    "prometheus_scrape_unit_fqdn": H0,
}
ALLOWED = {
    "job_name",
    "metrics_path",
    "static_configs",
    "scrape_interval",
    "scrape_timeout",
    "proxy_url",
    "relabel_configs",
    "metric_relabel_configs",
    "sample_limit",
    "params",
    "scheme",
    "basic_auth",
    "tls_config",
    "authorization",
}
"""The scrape job keys that the prometheus_scrape library keeps."""


def published(state: ClusterState = STATE) -> ClusterState:
    """Return the state after its planned relation data has been published."""
    (step,) = metrics.unit_steps(state)
    assert isinstance(step, PublishUnitData)
    app_data = metrics.application_data(state, NEW)
    each = RelationView(COLLECTOR, unit_data=dict(step.values), app_data=app_data)
    return replace(state, metrics=replace(state.metrics, collectors=(each,)))


def test_units_publish_address_and_leader_publishes_jobs():
    assert list(metrics.unit_steps(STATE)) == [
        PublishUnitData(c.METRICS_RELATION, COLLECTOR, tuple(sorted(ADDRESS.items())))
    ]
    values = tuple(sorted(metrics.application_data(STATE, NEW).items()))
    assert list(metrics.leader_steps(STATE)) == [
        PublishAppData(c.METRICS_RELATION, COLLECTOR, values)
    ]
    assert list(metrics.leader_steps(replace(STATE, is_leader=False))) == []


def test_published_data_is_not_rewritten():
    assert [*metrics.unit_steps(published()), *metrics.leader_steps(published())] == []


def test_new_leader_updates_scrape_metadata():
    other = replace(published(), host="redis-k8s-1")
    (step,) = metrics.leader_steps(other)
    assert isinstance(step, PublishAppData)
    assert [key for key, _ in step.values] == ["scrape_metadata"]


def test_departing_unit_publishes_nothing():
    leaving = replace(STATE, leaving=frozenset({H0}))
    assert [*metrics.unit_steps(leaving), *metrics.leader_steps(leaving)] == []


def test_topology_matches_cosl():
    assert yaml.safe_load((ROOT / "metadata.yaml").read_text())["name"] == c.CHARM
    topology = JujuTopology("de-mo", UUID, APP, f"{APP}/0", c.CHARM)
    assert json.loads(metrics.application_data(STATE, NEW)["scrape_metadata"]) == dict(
        topology.as_dict()
    )


def test_rule_groups_match_cosl(tmp_path: Path):
    topology = JujuTopology("de-mo", UUID, APP, f"{APP}/0", c.CHARM)
    theirs = AlertRules(query_type="promql", topology=topology)
    theirs.add_path(observability.RULES_FOLDER)
    made = {group["name"]: group["rules"] for group in theirs.as_dict()["groups"]}
    ours = {group["name"]: group["rules"] for group in metrics.alert_groups(STATE)}
    assert {n: [r["labels"] for r in rs] for n, rs in ours.items()} == {
        n: [r["labels"] for r in rs] for n, rs in made.items()
    }
    assert f"de_mo_{UUID[:8]}_redis_k8s_Redis_rules" in ours


def constants(cluster_state: ClusterState) -> dict[tuple[str, str | None], str]:
    """Return the expressions of the recording rules, by metric and unit."""
    found = metrics.recorded_facts(cluster_state)["rules"]
    return {(r["record"], r["labels"].get("juju_unit")): r["expr"] for r in found}


def test_planned_units_and_certificate_expiry_are_recorded(tmp_path: Path):
    assert constants(STATE) == {("redis_planned_units", None): "vector(3)"}
    cluster_state = with_tls(covers_hostnames=True)
    record = TlsRecord(redis=ServedCertificate("m1", "a1"), expires=1797786020.5)
    cluster_state = replace(cluster_state, tls=replace(cluster_state.tls, records={H0: record}))
    name = "redis_certificate_expiry_timestamp_seconds"
    assert constants(cluster_state)[name, "redis-k8s/0"] == "vector(1797786020)"
    # Alert and recording rules must be valid together.
    path = tmp_path / "all.rules"
    path.write_text(metrics.application_data(cluster_state, NEW)["alert_rules"])
    assert prometheus.promtool("check", "rules", path) == ""


def test_latest_failover_across_units_is_recorded():
    first, last = "1797786020 2400", "1797786900 610"
    view = replace(published().metrics, led=last, failovers=(first,), last_failover=first)
    # The unit whose Sentinel led the failover publishes it once.
    assert list(metrics.unit_steps(replace(STATE, metrics=view))) == [
        SetUnitData(c.FAILOVER_KEY, last)
    ]
    view = replace(view, failovers=(first, last))
    assert list(metrics.unit_steps(replace(STATE, metrics=view))) == []
    assert SetAppData(c.FAILOVER_KEY, last) in metrics.leader_steps(replace(STATE, metrics=view))
    view = replace(view, last_failover=last)
    assert (
        constants(replace(STATE, metrics=view))["redis_last_failover_seconds", None]
        == "vector(0.61)"
    )
    # An older failover does not replace the recorded one.
    view = replace(view, failovers=(first,))
    assert not written(metrics.leader_steps(replace(STATE, metrics=view)), c.FAILOVER_KEY)


def test_failover_is_published_only_with_metrics_relation():
    """Without the relation, the charm does not read past failovers from the peer databags.

    It would therefore publish the same failover again in every hook.
    """
    agent = SimpleNamespace(sentinel_status=lambda: SentinelStatus(led_failover="1797786020 2400"))
    hook: Any = SimpleNamespace(sentinel_agent=agent)
    alone = replace(STATE, metrics=MetricsView(), redis={})
    assert not list(metrics.unit_steps(collect._with_reports(hook, alone)))
    related = replace(alone, metrics=VIEW)
    noted = SetUnitData(c.FAILOVER_KEY, "1797786020 2400")
    assert noted in metrics.unit_steps(collect._with_reports(hook, related))


def test_connection_alert_follows_maxclients():
    def condition(cluster_state: ClusterState) -> str:
        (found,) = [
            rule["expr"]
            for group in metrics.alert_groups(cluster_state)
            for rule in group["rules"]
            if rule.get("alert") == "RedisConnectionsNearlyFull"
        ]
        return found.partition(" or ")[0]

    fewer = replace(STATE, config=replace(STATE.config, settings=(("maxclients", "1500"),)))
    assert condition(STATE) == 'redis_connected_clients{kind="redis"} > 9000'
    assert condition(fewer) == 'redis_connected_clients{kind="redis"} > 450'


@pytest.mark.parametrize(("policy", "warned"), [("allkeys-lru", False), ("volatile-lru", True)])
def test_allkeys_eviction_drops_memory_alerts(policy: str, warned: bool):
    settings = (("maxmemory-policy", policy),)
    cluster_state = replace(STATE, config=replace(STATE.config, settings=settings))
    ours, all_ = (
        {rule["alert"] for group in metrics.alert_groups(each) for rule in group["rules"]}
        for each in (cluster_state, STATE)
    )
    assert all_ - ours == (set() if warned else {"RedisMemoryNearlyFull", "RedisEvictsKeys"})


def test_host_rules_match_generic_cos_rules():
    ours = {rule["alert"]: rule for group in observability.read_rules() for rule in group["rules"]}
    generic: Any = generic_alert_groups.application_rules
    for group in generic["groups"]:
        for rule in group["rules"]:
            found = ours[rule["alert"]]
            assert (found["expr"], found["for"]) == (rule["expr"], rule["for"])


def test_one_exporter_serves_two_jobs():
    redis, sentinel = metrics.jobs(STATE, NEW)
    assert redis["static_configs"] == [{"targets": ["*:9121"], "labels": {"kind": "redis"}}]
    assert redis["metrics_path"] == "/metrics"
    assert sentinel["metrics_path"] == "/scrape"
    assert sentinel["params"] == {"target": ["redis://127.0.0.1:26379"]}
    assert "scheme" not in redis
    assert {*redis, *sentinel} <= ALLOWED


def with_tls(covers_hostnames: bool) -> ClusterState:
    """Return a state in which all nodes serve TLS."""
    material = Material("cert", "key", "ca", "m1", 0.0, covers_hostnames, "redis.test")
    serves = ServedCertificate("m1", "a1")
    view = replace(STATE.tls, wanted=True, active=True, material=material)
    return replace(STATE, tls=replace(view, redis=serves, sentinel=serves))


def test_per_unit_certificates_are_verified_by_hostname():
    cluster_state = with_tls(covers_hostnames=True)
    redis, sentinel = metrics.jobs(cluster_state, NEW)
    assert redis["scheme"] == sentinel["scheme"] == "https"
    assert redis["tls_config"] == {"ca": tls_rollout.bundle(cluster_state)}
    assert "params" not in sentinel
    assert sentinel["relabel_configs"][0]["replacement"] == "rediss://$1:26379"
    assert {*redis, *sentinel} <= ALLOWED


def test_attached_certificate_job_includes_ca_and_server_name():
    state = with_tls(covers_hostnames=False)
    redis, sentinel = metrics.jobs(state, NEW)
    assert redis["tls_config"] == {
        "insecure_skip_verify": True,
        "ca": tls_rollout.bundle(state),
        "server_name": "redis.test",
    }
    assert sentinel["params"] == {"target": ["rediss://127.0.0.1:26379"]}


@pytest.mark.parametrize(
    ("names", "expected"),
    [
        (("10.0.0.1", "db.test"), "db.test"),
        (("*.db.test",), "redis.db.test"),
        (("${HOST}", "10.0.0.1"), "10.0.0.1"),
        ((), ""),
    ],
)
def test_server_name_matches_certificate(names: tuple[str], expected: str):
    issued = CertificateAuthority("ca").issue(*names)
    material = certificate_checks.check(issued.cert, issued.key, issued.ca, ("a", "b", "c"), False)
    assert material.server_name == expected


@pytest.mark.parametrize("covers_hostnames", [True, False])
def test_collector_that_rejects_ca_key_keeps_jobs_without_it(covers_hostnames: bool):
    state = with_tls(covers_hostnames)
    rejected = replace(state, metrics=replace(VIEW, rejected_by=frozenset({COLLECTOR})))
    jobs = metrics.jobs(rejected, NEW)
    old = (
        {"ca_file": tls_rollout.bundle(state)}
        if covers_hostnames
        else {"insecure_skip_verify": True}
    )
    assert [job["tls_config"] for job in jobs] == [old, old]
    assert metrics.jobs(state, replace(NEW, app_data={"scrape_jobs": json.dumps(jobs)})) == jobs
    assert "ca" in metrics.jobs(rejected, RelationView(COLLECTOR + 1))[0]["tls_config"]


@pytest.mark.parametrize("before", [STATE, with_tls(True), with_tls(False)])
def test_collector_that_accepts_ca_key_receives_it(before: ClusterState):
    collector = replace(NEW, app_data=metrics.application_data(before, NEW))
    assert "ca" in metrics.jobs(with_tls(True), collector)[0]["tls_config"]


@pytest.mark.parametrize("state", [STATE, with_tls(True), with_tls(False)])
def test_databag_has_no_opentelemetry_variable_syntax(state: ClusterState):
    assert not re.search(r"\$[{$]", "".join(metrics.application_data(state, NEW).values()))


def test_exporter_config_covers_scrape_targets():
    for covers_hostnames, host_ in ((True, H0), (False, "127.0.0.1")):
        files = pod_files.redis_files(with_tls(covers_hostnames), IMAGE)
        (text,) = [file.text for file in files if file.path == c.CLUSTER_JSON]
        targets = {f"rediss://{host_}:26379", "redis://127.0.0.1:26379", f"rediss://{host_}:6379"}
        given = json.loads(text)["metrics"]
        assert targets == {given["address"], *given["sentinels"]}


def test_every_rule_selects_redis_or_sentinel_job():
    # Both jobs export metrics such as redis_up.
    for group in observability.read_rules():
        for rule in group["rules"]:
            if group["name"] != "HostHealth":
                names = len(re.findall(r"\b(?:redis_\w+|up)\b", rule["expr"]))
                assert rule["expr"].count("{kind=") == names, rule["alert"]


# The whole charm


@pytest.fixture
def collected(juju: Juju) -> Juju:
    juju.keeps_stored_state = True
    return juju


def hook(juju: Juju, number: int, relation: testing.Relation) -> testing.Relation:
    """Run relation-created for the metrics relation, and return the updated relation."""
    relations = {*juju.state(number).relations, relation}
    after = juju.run(number, lambda on, _: on.relation_created(relation), relations=relations)
    (found,) = after.get_relations(c.METRICS_RELATION)
    assert isinstance(found, testing.Relation)
    return found


RELATION = testing.Relation(c.METRICS_RELATION, id=COLLECTOR, remote_app_name="prometheus")


def test_databags_follow_prometheus_scrape_interface(collected: Juju):
    for number in range(3):
        found = hook(collected, number, RELATION)
        unit = found.local_unit_data
        assert unit["prometheus_scrape_unit_name"] == f"{APP}/{number}"
        assert unit["prometheus_scrape_unit_fqdn"] == host(number)
        # Use the hostname: Juju's IP address may be stale, and no event reports a change.
        assert unit["prometheus_scrape_unit_address"] == host(number)
        keys = {"scrape_metadata", "scrape_jobs", "alert_rules"} if number == 0 else set()
        assert set(found.local_app_data) == keys
        if number == 0:
            metadata = json.loads(found.local_app_data["scrape_metadata"])
            assert (metadata["model"], metadata["application"]) == (MODEL, APP)
            assert json.loads(found.local_app_data["alert_rules"])["groups"]


@pytest.mark.parametrize(
    ("event", "is_rejected"),
    [
        ('{"scrape_job_errors": "exit status 1"}', True),
        ('{"errors": "an invalid rule"}', False),
        ("[]", False),
        ("no JSON", False),
    ],
)
def test_leader_detects_rejected_jobs(collected: Juju, event: str, is_rejected: bool):
    with mock.patch.object(metrics, "jobs", wraps=metrics.jobs) as jobs:
        hook(collected, 0, dataclasses.replace(RELATION, remote_app_data={"event": event}))
    state, _ = jobs.call_args.args
    assert (COLLECTOR in state.metrics.rejected_by) is is_rejected
