# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What those who collect metrics are told, against what the libraries of COS make and read."""

from __future__ import annotations

import json
import re
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest import mock

import pytest
import yaml
from cosl import JujuTopology
from cosl.rules import AlertRules, generic_alert_groups
from ops import testing

import constants as c
from core.access import Material, ServedCertificate, TlsRecord
from core.observability import MetricsView
from core.state import ClusterState
from core.steps import PublishAppData, PublishUnitData, RelationView, SetAppData, SetUnitData
from decisions import metrics, tls_rollout
from loop import collect
from model import certificate_checks
from relations import observability
from tests import prometheus
from tests.unit.support.juju import APP, MODEL, Juju, host
from tests.unit.support.plans import written
from tests.unit.support.states import H0, IMAGE, at_rest
from trials.authority import Authority
from workload import pod_files

UUID = "6f0e5c1a-8a2f-4d1f-9a4b-0f6f0b1f4c55"
ROOT = Path(__file__).parents[3]
COLLECTOR = 21
NEW = RelationView(COLLECTOR)
VIEW = MetricsView((NEW,), observability.read_rules())
WORLD = replace(at_rest(host=H0, is_leader=True), model="de-mo", model_uuid=UUID, metrics=VIEW)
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
"""What a job may say; the other side drops all else."""


def published(state: ClusterState = WORLD) -> ClusterState:
    """Return the same state after what it plans has been published."""
    (step,) = metrics.unit_steps(state)
    assert isinstance(step, PublishUnitData)
    app_data = metrics.application_data(state, NEW)
    each = RelationView(COLLECTOR, unit_data=dict(step.values), app_data=app_data)
    return replace(state, metrics=replace(state.metrics, collectors=(each,)))


def test_every_unit_says_where_it_is_and_the_leader_what_there_is():
    assert list(metrics.unit_steps(WORLD)) == [
        PublishUnitData(c.METRICS_RELATION, COLLECTOR, tuple(sorted(ADDRESS.items())))
    ]
    values = tuple(sorted(metrics.application_data(WORLD, NEW).items()))
    assert list(metrics.leader_steps(WORLD)) == [
        PublishAppData(c.METRICS_RELATION, COLLECTOR, values)
    ]
    assert list(metrics.leader_steps(replace(WORLD, is_leader=False))) == []


def test_nothing_is_said_twice():
    assert [*metrics.unit_steps(published()), *metrics.leader_steps(published())] == []


def test_a_new_leader_says_who_it_is():
    other = replace(published(), host="redis-k8s-1")
    (step,) = metrics.leader_steps(other)
    assert isinstance(step, PublishAppData)
    assert [key for key, _ in step.values] == ["scrape_metadata"]


def test_a_unit_that_leaves_says_nothing_more():
    leaving = replace(WORLD, leaving=frozenset({H0}))
    assert [*metrics.unit_steps(leaving), *metrics.leader_steps(leaving)] == []


def test_the_topology_is_that_of_cosl():
    assert yaml.safe_load((ROOT / "metadata.yaml").read_text())["name"] == c.CHARM
    topology = JujuTopology("de-mo", UUID, APP, f"{APP}/0", c.CHARM)
    assert json.loads(metrics.application_data(WORLD, NEW)["scrape_metadata"]) == dict(
        topology.as_dict()
    )


def test_the_groups_of_rules_are_those_that_cosl_makes(tmp_path: Path):
    topology = JujuTopology("de-mo", UUID, APP, f"{APP}/0", c.CHARM)
    theirs = AlertRules(query_type="promql", topology=topology)
    theirs.add_path(observability.RULES_FOLDER)
    made = {group["name"]: group["rules"] for group in theirs.as_dict()["groups"]}
    ours = {group["name"]: group["rules"] for group in metrics.alert_groups(WORLD)}
    assert {n: [r["labels"] for r in rs] for n, rs in ours.items()} == {
        n: [r["labels"] for r in rs] for n, rs in made.items()
    }
    assert f"de_mo_{UUID[:8]}_redis_k8s_Redis_rules" in ours


def constants(cluster_state: ClusterState) -> dict[tuple[str, str | None], str]:
    """Return what a world has Prometheus record, by name and unit."""
    found = metrics.recorded_facts(cluster_state)["rules"]
    return {(r["record"], r["labels"].get("juju_unit")): r["expr"] for r in found}


def test_what_no_exporter_can_tell_is_recorded(tmp_path: Path):
    assert constants(WORLD) == {("redis_planned_units", None): "vector(3)"}
    cluster_state = with_tls(names_hosts=True)
    record = TlsRecord(redis=ServedCertificate("m1", "a1"), expires=1797786020.5)
    cluster_state = replace(cluster_state, tls=replace(cluster_state.tls, records={H0: record}))
    name = "redis_certificate_expiry_timestamp_seconds"
    assert constants(cluster_state)[name, "redis-k8s/0"] == "vector(1797786020)"
    # Whoever evaluates the rules reads all of them.
    path = tmp_path / "all.rules"
    path.write_text(metrics.application_data(cluster_state, NEW)["alert_rules"])
    assert prometheus.promtool("check", "rules", path) == ""


def test_the_latest_failover_of_all_units_is_recorded():
    first, last = "1797786020 2400", "1797786900 610"
    view = replace(published().metrics, led=last, failovers=(first,), last_failover=first)
    # The unit whose Sentinel has led it says so, once.
    assert list(metrics.unit_steps(replace(WORLD, metrics=view))) == [
        SetUnitData(c.FAILOVER_KEY, last)
    ]
    view = replace(view, failovers=(first, last))
    assert list(metrics.unit_steps(replace(WORLD, metrics=view))) == []
    assert SetAppData(c.FAILOVER_KEY, last) in metrics.leader_steps(replace(WORLD, metrics=view))
    view = replace(view, last_failover=last)
    assert (
        constants(replace(WORLD, metrics=view))["redis_last_failover_seconds", None]
        == "vector(0.61)"
    )
    # Where the databags of the others were not read, what is recorded stays.
    view = replace(view, failovers=(first,))
    assert not written(metrics.leader_steps(replace(WORLD, metrics=view)), c.FAILOVER_KEY)


def test_a_failover_is_noted_for_prometheus_alone():
    """Without one, the databags are not read, so each hook would write the same again."""
    agent = SimpleNamespace(led_failover=lambda: "1797786020 2400")
    hook: Any = SimpleNamespace(sentinel_agent=agent)
    alone = replace(WORLD, metrics=MetricsView(), redis={})
    assert not list(metrics.unit_steps(collect._with_reports(hook, alone)))
    related = replace(alone, metrics=VIEW)
    noted = SetUnitData(c.FAILOVER_KEY, "1797786020 2400")
    assert noted in metrics.unit_steps(collect._with_reports(hook, related))


def test_the_alert_on_many_clients_goes_by_the_option():
    def condition(cluster_state: ClusterState) -> str:
        (found,) = [
            rule["expr"]
            for group in metrics.alert_groups(cluster_state)
            for rule in group["rules"]
            if rule.get("alert") == "RedisConnectionsNearlyFull"
        ]
        return found.partition(" or ")[0]

    fewer = replace(WORLD, config=replace(WORLD.config, settings=(("maxclients", "1500"),)))
    assert condition(WORLD) == 'redis_connected_clients{kind="redis"} > 9000'
    assert condition(fewer) == 'redis_connected_clients{kind="redis"} > 450'


@pytest.mark.parametrize(("policy", "warned"), [("allkeys-lru", False), ("volatile-lru", True)])
def test_a_cache_that_is_full_is_no_alert(policy: str, warned: bool):
    settings = (("maxmemory-policy", policy),)
    cluster_state = replace(WORLD, config=replace(WORLD.config, settings=settings))
    ours, all_ = (
        {rule["alert"] for group in metrics.alert_groups(each) for rule in group["rules"]}
        for each in (cluster_state, WORLD)
    )
    assert all_ - ours == (set() if warned else {"RedisMemoryNearlyFull", "RedisEvictsKeys"})


def test_the_rules_on_hosts_are_those_that_every_charm_has():
    ours = {rule["alert"]: rule for group in observability.read_rules() for rule in group["rules"]}
    generic: Any = generic_alert_groups.application_rules
    for group in generic["groups"]:
        for rule in group["rules"]:
            found = ours[rule["alert"]]
            assert (found["expr"], found["for"]) == (rule["expr"], rule["for"])


def test_one_exporter_serves_two_jobs():
    redis, sentinel = metrics.jobs(WORLD, NEW)
    assert redis["static_configs"] == [{"targets": ["*:9121"], "labels": {"kind": "redis"}}]
    assert redis["metrics_path"] == "/metrics"
    assert sentinel["metrics_path"] == "/scrape"
    assert sentinel["params"] == {"target": ["redis://127.0.0.1:26379"]}
    assert "scheme" not in redis
    assert {*redis, *sentinel} <= ALLOWED


def with_tls(names_hosts: bool) -> ClusterState:
    """Return a world whose nodes all serve TLS."""
    material = Material("cert", "key", "ca", "m1", 0.0, names_hosts, "redis.test")
    serves = ServedCertificate("m1", "a1")
    view = replace(WORLD.tls, wanted=True, active=True, material=material)
    return replace(WORLD, tls=replace(view, redis=serves, sentinel=serves))


def test_with_certificates_of_the_units_their_names_are_compared():
    cluster_state = with_tls(names_hosts=True)
    redis, sentinel = metrics.jobs(cluster_state, NEW)
    assert redis["scheme"] == sentinel["scheme"] == "https"
    assert redis["tls_config"] == {"ca": tls_rollout.bundle(cluster_state)}
    assert "params" not in sentinel
    assert sentinel["relabel_configs"][0]["replacement"] == "rediss://$1:26379"
    assert {*redis, *sentinel} <= ALLOWED


def test_certificate_from_files_can_be_verified_by_a_collector_that_insists():
    state = with_tls(names_hosts=False)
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
def test_server_name_is_one_that_the_certificate_is_valid_for(names: tuple[str], expected: str):
    issued = Authority("ca").issue(*names)
    material = certificate_checks.check(issued.cert, issued.key, issued.ca, ("a", "b", "c"), False)
    assert material.server_name == expected


@pytest.mark.parametrize("names_hosts", [True, False])
def test_collector_that_rejects_the_ca_key_gets_and_keeps_jobs_without_it(names_hosts: bool):
    state = with_tls(names_hosts)
    rejected = replace(state, metrics=replace(VIEW, rejected_by=frozenset({COLLECTOR})))
    jobs = metrics.jobs(rejected, NEW)
    old = {"ca_file": tls_rollout.bundle(state)} if names_hosts else {"insecure_skip_verify": True}
    assert [job["tls_config"] for job in jobs] == [old, old]
    assert metrics.jobs(state, replace(NEW, app_data={"scrape_jobs": json.dumps(jobs)})) == jobs
    assert "ca" in metrics.jobs(rejected, RelationView(COLLECTOR + 1))[0]["tls_config"]


@pytest.mark.parametrize("before", [WORLD, with_tls(True), with_tls(False)])
def test_collector_that_accepts_the_jobs_gets_the_ca_key(before: ClusterState):
    collector = replace(NEW, app_data=metrics.application_data(before, NEW))
    assert "ca" in metrics.jobs(with_tls(True), collector)[0]["tls_config"]


@pytest.mark.parametrize("state", [WORLD, with_tls(True), with_tls(False)])
def test_databag_has_nothing_that_the_opentelemetry_collector_expands(state: ClusterState):
    assert not re.search(r"\$[{$]", "".join(metrics.application_data(state, NEW).values()))


def test_the_exporter_has_the_password_for_what_the_jobs_name():
    for names_hosts, host_ in ((True, H0), (False, "127.0.0.1")):
        files = pod_files.redis_files(with_tls(names_hosts), IMAGE)
        (text,) = [file.text for file in files if file.path == c.CLUSTER_JSON]
        targets = {f"rediss://{host_}:26379", "redis://127.0.0.1:26379", f"rediss://{host_}:6379"}
        given = json.loads(text)["metrics"]
        assert targets == {given["address"], *given["sentinels"]}


def test_no_rule_mixes_the_two_jobs():
    # redis_up, for one, is of both.
    for group in observability.read_rules():
        for rule in group["rules"]:
            if group["name"] != "HostHealth":
                names = len(re.findall(r"\b(?:redis_\w+|up)\b", rule["expr"]))
                assert rule["expr"].count("{kind=") == names, rule["alert"]


# With the whole charm


@pytest.fixture
def collected(juju: Juju) -> Juju:
    juju.remembers = True
    return juju


def hook(juju: Juju, number: int, relation: testing.Relation, event: Any) -> testing.Relation:
    """Run a hook on a unit that is related; return the relation as it is then."""
    relations = {*juju.state(number).relations, relation}
    after = juju.run(number, event, relations=relations)
    (found,) = after.get_relations(c.METRICS_RELATION)
    assert isinstance(found, testing.Relation)
    return found


def created(on: Any, state: testing.State) -> Any:
    (relation,) = state.get_relations(c.METRICS_RELATION)
    return on.relation_created(relation)


RELATION = testing.Relation(c.METRICS_RELATION, id=COLLECTOR, remote_app_name="prometheus")


def test_the_databags_have_what_the_interface_asks_for(collected: Juju):
    for number in range(3):
        found = hook(collected, number, RELATION, created)
        unit = found.local_unit_data
        assert unit["prometheus_scrape_unit_name"] == f"{APP}/{number}"
        assert unit["prometheus_scrape_unit_fqdn"] == host(number)
        # Juju may know an address that the pod had before, and nothing tells of the new one.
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
def test_leader_reads_whether_a_collector_rejected_the_jobs(
    collected: Juju, event: str, is_rejected: bool
):
    with mock.patch.object(metrics, "jobs", wraps=metrics.jobs) as jobs:
        hook(collected, 0, replace(RELATION, remote_app_data={"event": event}), created)
    state, _ = jobs.call_args.args
    assert (COLLECTOR in state.metrics.rejected_by) is is_rejected
