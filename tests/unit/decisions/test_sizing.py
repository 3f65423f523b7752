# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The options ``memory``, ``cpu`` and ``volume-size``, their statuses, and the advice."""

import json
import re
from pathlib import Path

import pytest
from msgspec.structs import replace

from core.parsers.options import OPTIONS, Config
from core.state import ClusterState
from core.values.maintenance import MaintenanceView, ObjectsRecord
from decisions import advice
from decisions.clients import redis_clients
from decisions.cluster import placement
from decisions.sizes import sizing
from tests.unit.support.states import H0, at_rest, with_redis
from workload import agent_reports, pod_files

GIB = 1 << 30
AGENT = Path(__file__).parents[3] / "agent/internal/k8s/sizing/sizing.go"


def reported(**report: object) -> ClusterState:
    view = agent_reports.maintenance(json.dumps({"isForbidden": False, **report}))
    return replace(at_rest(), config=Config(memory_bytes=GIB, volume_bytes=GIB), maintenance=view)


@pytest.mark.parametrize("name", ["memory", "volume-size"])
def test_sizes_are_read_as_people_type_them(name: str):
    read = OPTIONS[name].read
    typed = ("8G", "8Gi", "8GiB", "8192M", " 8 gb ", 8 * GIB)
    assert set(map(read, typed)) == {str(8 * GIB)}
    assert (read(""), read("1.1G")) == ("", str(1127 << 20))
    assert set(map(read, ("8", "0", "127M", "60%", "-1G", "1,500M", "9999T", "big"))) == {None}


def test_cpu_is_read_as_people_type_it():
    read = OPTIONS["cpu"].read
    for wanted, typed in {
        "1000m": ("1", 1, "1.0", "1000m", "1 core", "1vCPU"),
        "500m": ("0.5", ".5", "0,5", "500m", "500M", " 500 millicores ", "0.500"),
        "1500m": ("1.5", "1,5", "1.5 CPUs"),
        "1001m": ("1.001",),
        "": ("",),
        None: ("0", "9m", "500", "-1", "1,500", "0.5m", "0.0001", "50%", "1G", "1e3", "nan", "."),
    }.items():
        assert {read(each) for each in typed} == {wanted}
        assert wanted is None or read(wanted) == wanted


@pytest.mark.parametrize(
    ("wanted", "cause", "amount", "text"),
    [
        (8000, "no-room", 4100, "cpu=8 is not applied: 4100m too much for the emptiest node"),
        (500, "constraint", 2000, "cpu=500m is not applied: the constraint cpu-power=2000 sets"),
        (0, "only-copy", 0, "Add a unit to apply cpu: "),
    ],
)
def test_cpu_is_refused_in_its_own_units(wanted: int, cause: str, amount: int, text: str):
    report = {"wanted": wanted, "cause": cause, "amount": amount, "detail": "the emptiest node"}
    state = replace(reported(cpu=report), config=Config(millicores=wanted))
    assert str(sizing.blocked_status(state)).startswith(text)


def test_cpu_is_advised_only_without_any_request():
    def is_advised(state: ClusterState) -> bool:
        return "juju config redis-k8s cpu=1" in advice.action_results(state, True)["advice"]

    assert is_advised(reported(lacksCpu=True))
    assert not is_advised(reported())
    assert not is_advised(replace(reported(lacksCpu=True), config=Config(millicores=500)))


def test_every_cause_of_the_agent_has_one_status():
    causes = re.findall(r'Cause = "(.+?)"', AGENT.read_text())
    causes.remove("accepted")  # The rollout has its own status.
    assert causes
    for cause in causes:
        state = reported(memory={"wanted": GIB, "cause": cause})
        assert bool(sizing.blocked_status(state)) != bool(sizing.progress_status(state)), cause


@pytest.mark.parametrize(
    ("policy", "wanted", "cause", "is_lowered"),
    [
        ("allkeys-lru", GIB, "evicting", True),
        ("volatile-lru", GIB, "accepted", True),
        ("noeviction", GIB, "accepted", False),
        ("volatile-lru", GIB, "below-data", False),
        ("allkeys-lru", GIB, "only-copy", False),
        ("allkeys-lru", GIB, "waiting", True),
        ("allkeys-lru", 2 * GIB, "evicting", False),
    ],
)
def test_cache_evicts_only_for_memory_that_will_be_applied(policy, wanted, cause, is_lowered):
    state = reported(memory={"wanted": wanted, "cause": cause, "amount": wanted})
    config = replace(state.config, memory_percent=50, settings=(("maxmemory-policy", policy),))
    state = replace(state, config=config)
    assert sizing.maxmemory_bytes(state, 4 * GIB) == GIB // 2 * is_lowered
    assert sizing.maxmemory_bytes(state, GIB // 2) == GIB // 4 * is_lowered
    unreported = replace(state, maintenance=MaintenanceView())
    assert (pod_files.fingerprint(state) != pod_files.fingerprint(unreported)) == is_lowered


def test_refusal_has_the_figures_until_the_option_changes():
    report = {"wanted": GIB, "cause": "below-data", "pod": "redis-k8s-1", "amount": 1344 << 20}
    state = reported(memory=report)
    text = "memory=1G is not applied: the data of redis-k8s/1 needs 1344M"
    assert sizing.blocked_status(state) == text
    assert sizing.blocked_status(replace(state, config=Config(memory_bytes=2 * GIB))) is None


def test_rejected_pod_explains_other_faults():
    report = {"wanted": GIB, "cause": "rejected", "pod": "redis-k8s-2", "detail": "why"}
    text = "Kubernetes rejects the pod of redis-k8s/2 with memory=1G: why"
    assert sizing.pod_down_status(reported(memory=report)) == text


def test_trust_is_needed_only_with_an_option():
    state = reported(isForbidden=True)
    assert "juju trust redis-k8s --scope=cluster" in str(sizing.blocked_status(state))
    assert sizing.blocked_status(replace(state, config=Config())) is None
    only_cpu = replace(state, config=Config(millicores=500))
    assert str(sizing.blocked_status(only_cpu)).startswith("cpu needs trust")


def test_unit_goes_by_the_file_system_when_its_claim_has_grown():
    note = sizing.unit_note(reported().with_volume(size_bytes=GIB // 2))
    assert note == "The file system has 512M, less than volume-size=1G"
    assert sizing.unit_note(reported().with_volume(size_bytes=974 << 20)) is None


def test_application_that_meets_the_checklist_gets_no_advice():
    schedules = dict.fromkeys(("backup-schedule", "backup-verify-schedule"), "0 0 * * *")
    state = replace(at_rest(), config=Config(accepted=schedules))
    state = state.with_pod(redis=replace(state.pod.redis, memory_bytes=GIB))
    assert advice.action_results(state, has_store=True) == {}


def test_each_unmet_item_has_its_command(monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setattr(redis_clients, "anonymous_apps", lambda _: ("shop",))
    state = at_rest().with_volume(size_bytes=GIB)
    state = with_redis(state, h0=replace(state.redis[H0], settings={"maxmemory": str(3 * GIB)}))
    nodes = {"redis-k8s-0": "node-0", "redis-k8s-1": "node-0"}
    view = MaintenanceView(is_forbidden=True, nodes=nodes, is_model_spread=True)
    state = replace(state, planned=state.planned[:2], maintenance=view)
    lines = advice.action_results(state, has_store=False)["advice"].splitlines()
    assert [line.partition(": juju ")[2].partition(" $")[0] for line in lines] == [
        "scale-application redis-k8s 3",
        "set-constraints redis-k8s",
        "trust redis-k8s --scope=cluster",
        "config redis-k8s memory=8G",
        "config redis-k8s volume-size=15G",
        "integrate redis-k8s s3-integrator",
        "config redis-k8s backup-schedule=daily",
        "config redis-k8s backup-verify-schedule=daily",
        "config redis-k8s applications-without-password=none",
    ]


def test_advice_names_a_budget_that_replaces_the_charms():
    state = replace(at_rest(), objects=ObjectsRecord(other_budget="team"))
    first = advice.action_results(state, has_store=True)["advice"].splitlines()[0]
    assert "PodDisruptionBudget team" in first and "delete it" in first


@pytest.mark.parametrize(
    ("nodes", "is_shared"),
    [("a", False), ("aa", True), ("ab", False), ("aba", True), ("a-b", False), ("aabb", False)],
)
def test_node_is_shared_if_it_has_a_majority_of_several_units(nodes: str, is_shared: bool):
    planned = tuple(f"redis-k8s-{number}.endpoints" for number in range(len(nodes)))
    pods = {f"redis-k8s-{number}": node for number, node in enumerate(nodes) if node != "-"}
    state = replace(reported(nodes=pods | {"redis-k8s-9": "a"}), planned=planned)
    assert bool(placement.note(state)) == is_shared and placement.warning(state) is None
    larger = replace(state, objects=ObjectsRecord(has_other_nodes=True))
    assert bool(placement.warning(larger)) == is_shared
