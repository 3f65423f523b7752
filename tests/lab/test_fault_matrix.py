"""A subset of ``make chaos-matrix``: each fault runs once, and must lose no write."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from lab.waiting import wait_until_clear
from trials import preload
from trials.chaos import trial
from trials.chaos.faults import FAULTS
from trials.chaos.injector import Injector
from trials.chaos.results import Trial
from trials.clients import wire
from trials.cluster import APP, CONTAINERS, Cluster
from trials.logs import LogMarks

pytestmark = pytest.mark.real_timing

SIZE_MB = 5
MAX_PRIMARY_CHANGES = {"refresh": 2, "slow-refresh": 2 + 3}
"""Maximum primary changes per fault: a refresh can replace the new primary's pod too. The second
refresh of slow-refresh begins before unit 0 is eligible again, so unit 2 hands over to unit 1."""
MAX_GAP_S = 60.0
"""A loose bound, because timings on a busy machine are unreliable."""
RECORD_LIMIT_S = 60.0
FAILOVERS = ("lose-pod", "cut")
"""The faults that outlast down-after, so that another unit must take over."""
RESTARTED = {"kill-process": 1, "kill-pod": 1, "delete-pod": 1, "lose-pod": 1, "all-pods": 4}
"""The least number of servers that a fault restarts."""
CONFIG = {"primary-name": "primary"}
"""A non-default primary-name, to check that the pod agent uses it too."""


@pytest.fixture(scope="module")
def cluster() -> Iterator[Cluster]:
    cluster = Cluster("test-faults", config=CONFIG)
    try:
        cluster.form(3)
        yield cluster
    finally:
        cluster.destroy()


def run(cluster: Cluster, name: str, units: int, folder: Path) -> Trial:
    preload.fill_mb(cluster, SIZE_MB)
    FAULTS[name].prepare(cluster)
    return trial.Measured(cluster).run(FAULTS[name].round(units, 1), folder / f"{name}-{units}")


def primary_changes(logs: LogMarks) -> str:
    """Return what the containers have logged about handovers and failovers."""
    return "\n".join(
        f"{path.parent.name}: {line}"
        for path, text in logs.printed()
        for line in text.decode(errors="replace").splitlines()
        if any(word in line for word in ("handover:", "eligible", "sdown", "tilt", "+switch"))
    )


def recorded_primary_mismatch(cluster: Cluster) -> list[str]:
    """Return a problem unless the peer databag names the primary."""
    bags = cluster.model.databags(APP)
    (peers,) = [each for name, each in bags.items() if name.startswith("redis-peers")]
    recorded, primary = peers[APP].get("leader-host"), cluster.primary()
    is_right = primary is not None and recorded == cluster.host(primary)
    return [] if is_right else [f"the record is {recorded}, the primary is {primary}"]


@pytest.mark.extended
def test_trial_detects_lost_writes_and_keeps_its_logs(cluster: Cluster, tmp_path: Path):
    cluster.restore(3)

    def lose_a_write(injector: Injector) -> None:
        unit = injector.primary()
        password = cluster.access.redis_password
        output = cluster.model.exec(
            unit,
            "redis",
            ["sh", "-c", f"exec {wire.CLI}"],
            stdin=f"AUTH {password}\nLREM control-follow 1 7\nLREM control-hold 1 8\n",
        )
        assert output.stdout.split() == ["OK", "1", "1"]

    result = trial.run(
        cluster, lose_a_write, name="control", number=1, units_after=3, folder=tmp_path / "control"
    )
    assert (result.lost, result.lost_hold) == (1, 1)
    assert len(result.wrong) == 2
    kept = {path.name for path in Path(result.kept).iterdir()}
    assert {"follow", "hold", "reader", "debug.log", "status.json", "trial.json"} <= kept
    assert {f"redis-k8s-{n}-{name}.log" for n in range(3) for name in CONTAINERS} <= kept
    texts = "".join(path.read_text() for path in Path(result.kept).iterdir())
    assert str(cluster.access.redis_password) not in texts


@pytest.mark.parametrize(
    ("name", "units"),
    [
        pytest.param("switchover", 3, marks=pytest.mark.long),
        pytest.param("delete-pod", 3, marks=pytest.mark.long),
        pytest.param("kill-process", 3, marks=pytest.mark.long),
        pytest.param("kill-pod", 3, marks=pytest.mark.extended),
        pytest.param("lose-pod", 3, marks=pytest.mark.long),
        pytest.param("cut", 3, marks=pytest.mark.long),
        pytest.param("remove-primary", 3, marks=pytest.mark.long),
        pytest.param("refresh", 3, marks=pytest.mark.long),
        pytest.param("long-command", 3, marks=pytest.mark.extended),
        pytest.param("drain", 3, marks=pytest.mark.long),
        pytest.param("slow-load", 3, marks=pytest.mark.long),
        pytest.param("slow-refresh", 3, marks=pytest.mark.long),
        pytest.param("bad-revision", 3, marks=pytest.mark.long),
        pytest.param("damaged-log", 3, marks=pytest.mark.long),
        pytest.param("still-pod", 3, marks=pytest.mark.long),
        pytest.param("kill-pod", 2, marks=pytest.mark.long),
        pytest.param("all-pods", 2, marks=pytest.mark.extended),
    ],
)
def test_fault_loses_no_write_and_cluster_recovers(
    cluster: Cluster, name: str, units: int, tmp_path: Path
):
    cluster.restore(units)
    logs = LogMarks.now(cluster.model)
    result = run(cluster, name, units, tmp_path)
    # The trial checks the Sentinels, unit statuses, split brain and phantom reads.
    assert result.wrong == [], f"{result.line()}; its logs: {result.kept}"
    assert result.lost + result.lost_hold == (result.unreplicated if FAULTS[name].silent else 0)
    assert result.settled_s is not None
    assert result.gap_s < MAX_GAP_S
    assert result.reads > 0
    most = MAX_PRIMARY_CHANGES.get(name, result.moves)
    assert (name in FAILOVERS) <= result.moves <= most, primary_changes(logs)
    assert not list(tmp_path.iterdir())
    wait_until_clear(lambda: recorded_primary_mismatch(cluster), RECORD_LIMIT_S)
    if name in (*RESTARTED, *FAILOVERS):
        assert sum(map(bool, logs.starts().values())) >= RESTARTED.get(name, 0)
        assert cluster.model.logged_errors(logs.lines) == []


@pytest.mark.long
def test_one_retry_is_enough_while_service_routes_to_old_and_new_primary(tmp_path: Path):
    """The Service sees the first pod's new role label at once, and the second's 2.2 s later."""
    cluster = Cluster("test-labels", settings={"service_delay_s": 0, "service_pause_s": 2.2})
    try:
        cluster.form(3)
        # With a second Service of the primary, the agents move only the labels.
        spec = {"selector": {"role": "primary"}, "ports": [{"port": 6379}]}
        cluster.model.create_object("services", {"metadata": {"name": "own"}, "spec": spec})
        cluster.restore(3)
        result = run(cluster, "switchover", 3, tmp_path)
    finally:
        cluster.destroy()
    assert result.wrong == [], f"{result.line()}; its logs: {result.kept}"
    assert result.retry_s > 2.2


@pytest.mark.long
def test_only_one_side_of_five_partitioned_units_takes_writes(cluster: Cluster, tmp_path: Path):
    """The primary and one replica are in the minority, and must stop accepting writes."""
    cluster.restore(5)
    result = run(cluster, "cut-pair", 5, tmp_path)
    assert result.wrong == [], f"{result.line()}; its logs: {result.kept}"
    assert result.inside_s is not None


@pytest.mark.long
def test_trial_detects_error_replies_in_planned_change(cluster: Cluster, tmp_path: Path):
    cluster.restore(3)

    def refuse_writes(injector: Injector) -> None:
        # No undo is needed: the pod agent resets min-replicas-to-write.
        cluster.ask(injector.primary(), "redis", "CONFIG SET min-replicas-to-write 1000")

    folder = tmp_path / "refusing"
    result = trial.run(
        cluster,
        refuse_writes,
        name="control",
        number=1,
        units_after=3,
        folder=folder,
        planned=True,
    )
    assert set(result.error_replies) == {"NOREPLICAS", "EXECABORT"}
    assert [text.split()[0] for text in result.wrong] == ["EXECABORT", "NOREPLICAS"]
