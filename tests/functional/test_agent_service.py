# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The pod agent maintains pod labels and Services, with a real Sentinel and a fake API server."""

import json
import subprocess
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

import constants as c
from core.values.pod import ServiceView
from lab.kubernetes.api import Api
from lab.kubernetes.ca import make_ca, write_account
from lab.kubernetes.objects import NAME_LABEL, Objects
from lab.kubernetes.webhook import EXEMPT_LABEL, Webhook
from redis_client import connect
from tests.functional.helpers.addresses import BLOCK
from tests.functional.helpers.pod_agent import NOTICE
from tests.functional.helpers.real_cluster import (
    ACCESS,
    TIMEOUT_S,
    Node,
    login,
    wait_for_port,
    wait_until,
)
from tests.unit.support.states import CREDENTIALS
from workload import agent_reports

APP, NAMESPACE, ADDRESS = "redis-k8s", "demo", "127.0.0.1"
HOSTS = tuple(f"{APP}-{number}.{APP}-endpoints.demo" for number in range(3))
ADDRESSES = {host: f"{BLOCK}.{31 + number}" for number, host in enumerate(HOSTS)}
OWNER = {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": APP, "uid": "1-2"}
PRIMARY = f"{APP}-primary-external"
POD_NAME = "statefulset.kubernetes.io/pod-name"
AT_REST = {NAME_LABEL: APP, "role": "primary"}
NARROWED = {NAME_LABEL: APP, POD_NAME: f"{APP}-0"}
READY = {"conditions": [{"type": "Ready", "status": "True"}]}
SERVICES_CHANNEL, STUCK_CHANNEL = "redis-k8s:services", "redis-k8s:services-stuck"
PROMOTION_CHANNEL = "redis-k8s:promotion"
PAUSE_CHANNEL, MOVING_CHANNEL = "redis-k8s:pause", "redis-k8s:services-moving"
MARK = {"redis-k8s/annotations": ""}


class Server:
    """A fake Kubernetes API with two pods and a Service, and the agent of the first pod."""

    def __init__(self, folder: Path):
        self.token = "secret"
        self.trusted: bool | None = False
        self.objects = Objects(threading.RLock(), lambda: "10.152.183.99")
        authority = make_ca(ADDRESS, ())
        self.account = folder / "run/secrets/kubernetes.io/serviceaccount"
        self.node = Node(folder, HOSTS[0], HOSTS[:1])
        self.model_operator = "ok"
        self._processes: list[subprocess.Popen[bytes]] = []
        write_account(self.account, "secret", NAMESPACE, authority)
        certificate = folder / "api.pem"
        certificate.write_text(authority.api)
        self.api = Api(
            self.objects,
            ADDRESS,
            certificate,
            namespace=lambda: NAMESPACE,
            account=lambda token: APP if token == self.token else None,
            is_trusted=lambda _: self.trusted,
            changed=lambda: None,
            webhook=Webhook(lambda: self.model_operator),
            port=0,
        )
        for number in range(2):
            self.pod(number, APP)
        self.pod(0, "other")
        self.objects.make(
            "services",
            NAMESPACE,
            APP,
            {NAME_LABEL: APP},
            spec={
                "type": "ClusterIP",
                "clusterIP": "10.152.183.10",
                "selector": {NAME_LABEL: APP},
                "ports": [{"port": 6379}],
            },
        )

    def pod(self, number: int, app: str) -> None:
        name = f"{app}-{number}"
        labels = {NAME_LABEL: app, POD_NAME: name}
        self.objects.make("pods", NAMESPACE, name, labels, OWNER, spec={}, status={})

    def start(self) -> None:
        """Start a Sentinel that monitors the first pod, and the agent's keep-service loop."""
        self.node.write_sentinel_conf(HOSTS[0])
        self._spawn("redis-server", c.SENTINEL_CONF, "--sentinel", log="sentinel")
        wait_for_port(ADDRESSES[HOSTS[0]], c.SENTINEL_PORT)
        self.start_agent()

    def start_agent(self) -> None:
        env = f"KUBERNETES_SERVICE_HOST={ADDRESS} KUBERNETES_SERVICE_PORT={self.api.port}"
        self._spawn("env", *env.split(), c.AGENT, "keep-service", log="service")

    def start_and_route(self) -> None:
        self.start()
        self.wait_for_route(0)

    def _spawn(self, *argv: str, log: str) -> None:
        names = "".join(f"{address} {host} # redis-k8s\n" for host, address in ADDRESSES.items())
        with_names = 'printf "%s" "$0" >>/etc/hosts; exec "$@"'
        self._processes.append(self.node.spawn("sh", "-c", with_names, names, *argv, log=log))

    def stop(self) -> None:
        self.node.close()

    def stop_agent(self) -> int:
        self._processes[-1].terminate()
        return self._processes[-1].wait(timeout=TIMEOUT_S)

    def kill_agent(self) -> None:
        self._processes[-1].kill()
        self._processes[-1].wait(timeout=TIMEOUT_S)

    @contextmanager
    def handing_over(
        self, is_locked: bool = True, narrowing_limit_s: float = TIMEOUT_S
    ) -> Iterator[None]:
        """Route to a Redis in the first pod, and hold its handover lock during the block."""
        address = ADDRESSES[HOSTS[0]]
        self.node.set(replyTimeout=3 * narrowing_limit_s)
        self._spawn("redis-server", c.REDIS_CONF, log="redis")
        wait_for_port(address, c.REDIS_PORT)
        pods = self.objects.of_kind("pods")
        joined = {"redis-k8s/stage": "joined", EXEMPT_LABEL: "true"}
        for number in range(2):
            pods[f"{APP}-{number}"]["metadata"]["labels"] |= {"role": "replica", **joined}
        self.start_and_route()
        with login(address, "operator", CREDENTIALS["operator"]).pubsub() as lock:
            if is_locked:
                lock.subscribe(c.HANDOVER_CHANNEL)
                assert lock.get_message(timeout=TIMEOUT_S)
            yield

    def set_primary(self, number: int) -> None:
        with connect(ADDRESSES[HOSTS[0]], c.SENTINEL_PORT, ACCESS) as client:
            client.execute_command("SENTINEL", "REMOVE", APP)
            client.execute_command("SENTINEL", "MONITOR", APP, HOSTS[number], c.REDIS_PORT, 1)

    @property
    def report(self) -> dict:
        return json.loads(self.node.status_text(c.HELPERS_STATUS)).get("service", {})

    @property
    def view(self) -> ServiceView:
        return agent_reports.helpers_status(self.node.status_text(c.HELPERS_STATUS)).service

    def wait_for_route(self, number: int) -> None:
        wanted = {"leadsTo": HOSTS[number], "error": "", "forbidden": False}
        wait_until(lambda: self._routing() == wanted, f"the Service routes to pod {number}")

    def _routing(self) -> dict:
        return {key: value for key, value in self.report.items() if key != "hasReplicas"}

    def wait_for_error(self) -> dict:
        wait_until(lambda: bool(self.report.get("error")), "an error is reported")
        return self.report

    @property
    def roles(self) -> list[str | None]:
        names = (f"{APP}-0", f"{APP}-1", "other-0")
        return [self.objects.get("pods", n)["metadata"]["labels"].get("role") for n in names]

    def selector(self, name: str = APP) -> dict[str, str]:
        return self.objects.get("services", name)["spec"]["selector"]


@pytest.fixture
def server(tmp_path: Path) -> Iterator[Server]:
    made = Server(tmp_path)
    yield made
    made.stop()


def test_label_and_service_follow_primary_without_hook(server: Server):
    server.start_and_route()
    assert server.roles == ["primary", None, None]
    assert server.selector() == {NAME_LABEL: APP, "role": "primary"}
    server.set_primary(1)
    server.wait_for_route(1)
    # The first pod runs no Redis, so it must get no reads either.
    assert server.roles == [None, "primary", None]
    assert server.node.notices == []
    assert server.stop_agent() == 0


@pytest.mark.parametrize(
    "last_step", [1, *(pytest.param(step, marks=pytest.mark.extended) for step in (2, 3, 4))]
)
def test_service_moves_in_one_change_although_agent_is_killed(server: Server, last_step: int):
    selectors, endpoints, killed = [], [], threading.Event()

    def after_write() -> None:
        selectors.append(server.selector())
        endpoints.append(server.objects.selected(server.selector()))
        if len(selectors) == last_step:
            server.kill_agent()
            killed.set()

    with as_target(server, has_trust=False):
        server.api.changed = after_write
        promote_when_prepared(server)
        assert killed.wait(TIMEOUT_S)
    assert selectors == [NARROWED, NARROWED, NARROWED, AT_REST][:last_step]
    server.node.set(host=HOSTS[1])
    server.start_agent()
    wait_until(lambda: selectors[-1] == AT_REST, "the other pod's agent restores the selector")
    assert server.roles == ["primary", "replica", None]
    assert all(each == [f"{APP}-0"] for each in endpoints)


@pytest.mark.extended
@pytest.mark.parametrize(
    "reason", ["no handover", "no label with its name", "primary too", "deadline"]
)
def test_only_labels_move_where_narrowing_is_unsafe(server: Server, reason: str):
    selectors = []
    limit_s = 1 if reason == "deadline" else TIMEOUT_S
    with as_target(server, reason != "no handover", has_trust=False, narrowing_limit_s=limit_s):
        if reason == "no label with its name":
            del server.objects.of_kind("pods")[f"{APP}-0"]["metadata"]["labels"][POD_NAME]
        elif reason == "primary too":
            spec = {"type": "NodePort", "selector": AT_REST, "ports": [{"port": 6379}]}
            server.objects.create("services", NAMESPACE, {"metadata": {"name": "x"}, "spec": spec})
        elif reason == "deadline":
            server.model_operator = "gone"
        server.api.changed = lambda: selectors.append(server.selector())
        promote_when_prepared(server)
        server.wait_for_route(0)
    assert selectors == [AT_REST, AT_REST]
    assert server.roles == ["primary", "replica", None]
    assert reason in server.node.log("service")


def announce_promotion(server: Server, channel: str = SERVICES_CHANNEL) -> None:
    """Tell the agent of the first pod that it is the target, as a handover does."""
    with login(ADDRESSES[HOSTS[0]], "operator", CREDENTIALS["operator"]) as client:
        wait_until(lambda: client.publish(channel, 100), "the agent listens")


def promote_when_prepared(server: Server) -> None:
    """Promote the first pod once its agent has reacted to the announcement, as in a handover."""

    def has_reacted() -> bool:
        has_listed = any("/pods?" in each for each in server.api.requests)
        return has_listed or "later reason=" in server.node.log("service")

    server.api.requests.clear()
    announce_promotion(server, PROMOTION_CHANNEL)
    wait_until(has_reacted, "the agent prepares for the promotion, or gives that up")
    server.set_primary(0)


@contextmanager
def as_target(
    server: Server,
    is_locked: bool = True,
    has_trust: bool = True,
    narrowing_limit_s: float = TIMEOUT_S,
) -> Iterator[None]:
    """Make the first pod one of two replicas, by default with the Services that trust brings."""
    server.pod(2, APP)
    server.objects.set_part("pods", f"{APP}-2", "status", READY)
    labels = {"role": "replica", "redis-k8s/stage": "joined", EXEMPT_LABEL: "true"}
    server.objects.of_kind("pods")[f"{APP}-2"]["metadata"]["labels"] |= labels
    for name, role in (("primary", "primary"), ("replicas", "replica")) if has_trust else ():
        spec = {"selector": AT_REST | {"role": role}, "ports": [{"port": 6379}]}
        metadata = {"name": f"{APP}-{name}", "labels": {NAME_LABEL: APP}}
        server.objects.create("services", NAMESPACE, {"metadata": metadata, "spec": spec})
    with server.handing_over(is_locked, narrowing_limit_s):
        server.set_primary(1)
        server.wait_for_route(1)
        yield


def test_new_primary_is_labelled_while_pods_cannot_be_listed(server: Server):
    may_list = threading.Event()
    with as_target(server, is_locked=False):
        server.api.before_list = lambda: may_list.wait(2 * TIMEOUT_S)
        server.set_primary(0)
        wait_until(lambda: server.roles[0] == "primary", "the new primary is labelled")
        may_list.set()
        server.wait_for_route(0)
    assert server.roles[:2] == ["primary", "replica"]


@pytest.mark.parametrize(
    "last_step", [3, *(pytest.param(step, marks=pytest.mark.extended) for step in (1, 2))]
)
def test_target_leaves_reads_before_labels_move_although_agent_is_killed(
    server: Server, last_step: int
):
    steps, killed = [], threading.Event()

    def after_write() -> None:
        names = (APP, f"{APP}-primary", f"{APP}-replicas")
        selected = (server.objects.selected(server.selector(name)) for name in names)
        steps.append(["".join(sorted(pod[-1] for pod in pods)) for pods in selected])
        if len(steps) == last_step:
            server.kill_agent()
            killed.set()

    with as_target(server):
        server.api.changed = after_write
        announce_promotion(server)
        wait_until(lambda: steps, "the target leaves the Service for reads")
        server.set_primary(0)
        assert killed.wait(TIMEOUT_S)
    server.start_agent()
    wait_until(lambda: len(steps) >= 3, "the next agent completes the move")
    assert steps[:3] == [["1", "1", "2"], ["01", "01", "2"], ["0", "0", "12"]]


@pytest.mark.extended
@pytest.mark.parametrize("is_killed", [False, True])
def test_target_returns_to_reads_if_it_is_not_promoted(server: Server, is_killed: bool):
    with as_target(server):
        announce_promotion(server)
        wait_until(lambda: server.roles[0] == "target", "the target leaves the Service for reads")
    if is_killed:
        server.kill_agent()
        server.start_agent()
    wait_until(lambda: server.roles[:2] == ["replica", "primary"], "it is back")


@pytest.mark.extended
@pytest.mark.parametrize("is_target", [True, False])
def test_only_a_target_moves_labels_before_most_sentinels_agree(server: Server, is_target: bool):
    with as_target(server):
        # The other two Sentinels do not run.
        server.node.write_files(planned=HOSTS)
        if is_target:
            announce_promotion(server)
            wait_until(lambda: server.roles[0] == "target", "it leaves the Service for reads")
        server.set_primary(0)
        if is_target:
            server.wait_for_route(0)
        else:
            wait_until(lambda: "no majority" in server.node.log("service"), "the agent has looked")
            time.sleep(1)
    assert server.roles[:2] == (["primary", "replica"] if is_target else ["replica", "primary"])


@pytest.mark.extended
@pytest.mark.parametrize(("delay_s", "held_s"), [(0, 0.6), (1, 1.2)], ids=["tick", "next sync"])
def test_target_holds_the_handover_until_every_node_has_the_labels(
    server: Server, delay_s: int, held_s: float
):
    client, changed_s = login(ADDRESSES[HOSTS[0]], "operator", CREDENTIALS["operator"]), []
    with as_target(server):
        server.api.changed = lambda: changed_s.append(time.monotonic())
        announce_promotion(server)
        wait_until(lambda: client.pubsub_numsub(MOVING_CHANNEL)[0][1], "the target subscribes")
        time.sleep(delay_s)  # After a second, the sync has passed.
        server.set_primary(0)
        wait_until(lambda: not client.pubsub_numsub(MOVING_CHANNEL)[0][1], "that ends")
        assert time.monotonic() - changed_s[2] >= held_s
    assert "time_to_sync=" + "-" * delay_s in server.node.log("service")


@contextmanager
def pause_announced() -> Iterator[None]:
    with login(ADDRESSES[HOSTS[0]], "operator", CREDENTIALS["operator"]).pubsub() as pause:
        pause.subscribe(PAUSE_CHANNEL)
        assert pause.get_message(timeout=TIMEOUT_S)
        yield


@pytest.mark.extended
def test_other_agent_moves_labels_after_the_head_start_of_the_target(server: Server):
    changed_s = []
    with server.handing_over(), pause_announced():
        client = login(ADDRESSES[HOSTS[0]], "operator", CREDENTIALS["operator"])
        server.api.changed = lambda: changed_s.append(time.time())
        with client.monitor() as commands:
            server.set_primary(1)
            asked = next(each for each in commands.listen() if PAUSE_CHANNEL in each["command"])
        server.wait_for_route(1)
    assert changed_s[0] - asked["time"] >= 0.45


@pytest.mark.extended
def test_periodic_reconcile_waits_for_the_end_of_a_pause(server: Server):
    with as_target(server), pause_announced():
        announce_promotion(server)
        wait_until(lambda: server.roles[0] == "target", "the target leaves the Service for reads")
        time.sleep(4.5)  # That reconcile is due after 3 s.
        assert server.roles[0] == "target"
    wait_until(lambda: server.roles[0] == "replica", "it is back")


@pytest.mark.extended
@pytest.mark.parametrize("reason", ["no handover", "no other replica"])
def test_target_stays_in_reads(server: Server, reason: str):
    with as_target(server, is_locked=reason != "no handover"):
        if reason == "no other replica":
            server.objects.mark_terminating(f"{APP}-2")
        announce_promotion(server)
        wait_until(lambda: f'later reason="{reason}' in server.node.log("service"), reason)
    assert server.roles[0] == "replica"


@pytest.mark.extended
def test_handover_can_see_that_service_is_stuck(server: Server):
    client = login(ADDRESSES[HOSTS[0]], "operator", CREDENTIALS["operator"])
    with server.handing_over():
        server.token = "another"
        server.set_primary(1)
        wait_until(lambda: client.pubsub_numsub(STUCK_CHANNEL)[0][1], "the agent shows it")
        server.token = "secret"
        wait_until(lambda: not client.pubsub_numsub(STUCK_CHANNEL)[0][1], "it has recovered")
    assert server.roles[1] == "primary"


@pytest.mark.extended
def test_primary_whose_agent_is_silent_gets_the_role_only_once_it_accepts_writes(server: Server):
    server.node.set(failoverQuorum="1")
    unelected = ("--masteruser", "none", "--min-replicas-to-write", "1")
    server._spawn("redis-server", c.REDIS_CONF, *unelected, log="redis")
    wait_for_port(ADDRESSES[HOSTS[0]], c.REDIS_PORT)
    server.start()
    wait_until(lambda: "routes to no pod" in server.node.log("service"), "the role is withheld")
    assert server.roles[0] != "primary"
    with login(ADDRESSES[HOSTS[0]], "operator", CREDENTIALS["operator"]) as client:
        client.config_set("min-replicas-to-write", 0)
    server.wait_for_route(0)


@pytest.mark.extended
def test_narrowed_selector_is_restored_while_no_primary_is_known(server: Server):
    server.objects.of_kind("services")[APP]["spec"]["selector"] = dict(NARROWED)
    server.start_agent()
    wait_until(lambda: server.selector() == AT_REST, "the selector is restored")


@pytest.mark.extended
def test_selector_that_names_another_pod_is_restored_before_route_is_reported(server: Server):
    spec = {"selector": AT_REST | {POD_NAME: f"{APP}-1"}, "publishNotReadyAddresses": True}
    server.objects.of_kind("services")[APP]["spec"] |= spec
    server.start_and_route()
    assert server.selector() == AT_REST


@pytest.mark.extended
def test_label_changes_leave_time_for_the_endpoint_slice_controller(server: Server):
    times_s = []
    with server.handing_over(is_locked=False):
        server.api.changed = lambda: times_s.append(time.monotonic())
        server.set_primary(1)
        server.wait_for_route(1)
    new_s, old_s = times_s
    assert old_s - new_s >= 0.25


@pytest.mark.extended
def test_old_primary_keeps_its_label_until_new_one_has_it(server: Server):
    server.start_and_route()
    # The webhook delays only the first label of a pod, here that of the new primary.
    server.model_operator = "slow"
    server.set_primary(1)
    wait_until(lambda: server.roles[0] is None, "the old primary is relabelled")
    assert server.roles[1] == "primary"


@pytest.mark.extended
def test_primary_pod_is_labelled_once_it_exists(server: Server):
    server.start_and_route()
    server.set_primary(2)
    wait_until(lambda: server.roles[0] is None, "the old primary gets no more clients")
    server.pod(2, APP)
    server.wait_for_route(2)
    assert server.objects.get("pods", f"{APP}-2")["metadata"]["labels"]["role"] == "primary"


@pytest.mark.extended
def test_removed_role_label_is_restored(server: Server):
    server.start_and_route()
    changes = [each for each in server.api.requests if each.startswith("PATCH")]
    del server.objects.of_kind("pods")[f"{APP}-0"]["metadata"]["labels"]["role"]
    wait_until(lambda: server.roles[0] == "primary", "the label is back")
    wait_until(lambda: "services" in server.api.requests[-1], "the reconciliation ends")
    assert sum(each.startswith("PATCH") for each in server.api.requests) == len(changes) + 1


@pytest.mark.extended
def test_slow_webhook_is_waited_for_and_then_skipped(server: Server):
    server.model_operator = "slow"
    server.start_and_route()
    labels = server.objects.get("pods", f"{APP}-0")["metadata"]["labels"]
    assert labels["model.juju.is/disable-webhook"] == "true"
    assert "cannot be routed" not in server.node.log("service")


def test_role_services_are_created_with_trust(server: Server):
    server.trusted = True
    server.start_and_route()
    # Clients get their addresses with the first report.
    assert server.view.has_replicas and len(server.objects.of_kind("services")) == 3
    made = server.objects.get("services", f"{APP}-replicas")
    assert made["metadata"]["ownerReferences"] == [OWNER]
    assert made["spec"]["ports"][0]["port"] == 6379
    assert server.selector(f"{APP}-replicas") == {NAME_LABEL: APP, "role": "replica"}
    assert server.selector(f"{APP}-primary") == {NAME_LABEL: APP, "role": "primary"}


def test_replicas_service_of_another_application_is_not_reported(server: Server):
    spec = {"selector": {NAME_LABEL: f"{APP}-replicas"}, "ports": [{"port": 6379}]}
    server.objects.make("services", NAMESPACE, f"{APP}-replicas", {}, spec=spec)
    server.trusted = True
    server.start_and_route()
    assert not server.view.has_replicas


@pytest.mark.extended
def test_only_replicas_service_requires_ready_pods(server: Server):
    flag = "publishNotReadyAddresses"
    wanted = {APP: True, f"{APP}-primary": True, f"{APP}-replicas": False}

    def flags() -> dict[str, bool]:
        services = dict(server.objects.of_kind("services"))
        return {name: each["spec"].get(flag, False) for name, each in services.items()}

    server.trusted = True
    # In the second round the Services exist without the flag.
    for _ in range(2):
        server.node.host_path(c.HELPERS_STATUS).unlink(missing_ok=True)
        server.start_and_route()
        wait_until(lambda: flags() == wanted, "all Services are updated")
        server.stop()
        assert flags() == wanted
        for each in server.objects.of_kind("services").values():
            each["spec"].pop(flag, None)


@pytest.mark.extended
def test_forbidden_request_is_logged_once_and_retried(server: Server):
    server.start_and_route()
    server.trusted = None
    server.set_primary(1)
    found = server.wait_for_error()
    assert found["forbidden"] and "403" in found["error"] and found["leadsTo"] == HOSTS[0]
    before = len(server.api.requests)
    wait_until(lambda: len(server.api.requests) > before + 1, "the request is retried")
    # A reconciliation that was under way may have failed at a later request, with its own line.
    logged = [line for line in server.node.log("service").splitlines() if "be routed" in line]
    assert sum("GET pods" in line for line in logged) == 1
    assert len(logged) == len(set(logged))
    server.trusted = False
    server.wait_for_route(1)
    wait_until(lambda: server.node.notices == [NOTICE, NOTICE], "the charm is notified twice")


def test_rejected_token_is_not_logged(server: Server):
    server.token = "another"
    server.start()
    found = server.wait_for_error()
    assert found["forbidden"] and "401" in found["error"]
    assert "secret" not in found["error"] + server.node.log("service")


@pytest.mark.extended
def test_token_is_not_sent_to_server_without_cluster_certificate(server: Server):
    write_account(server.account, "secret", NAMESPACE, make_ca(ADDRESS, ()))
    server.start()
    found = server.wait_for_error()
    assert "certificate" in found["error"] and not found["forbidden"]
    assert server.api.requests == []


@pytest.mark.parametrize("missing", ["token", "namespace", "ca.crt"])
def test_api_is_not_used_without_service_account(server: Server, missing: str):
    (server.account / missing).unlink()
    server.start()
    found = server.wait_for_error()
    assert found["forbidden"] and "no service account" in found["error"]


@pytest.mark.parametrize(
    ("name", "annotations", "wanted"),
    [
        (PRIMARY, MARK, (True, False)),
        (PRIMARY, {}, (False, False)),
        (APP + c.PLAIN_SUFFIX, {}, (False, True)),
    ],
)
def test_exposed_service_is_reported_without_trust(
    server: Server, name: str, annotations: dict[str, str], wanted: tuple[bool, bool]
):
    spec = {"type": "LoadBalancer", "selector": AT_REST, "ports": [{"port": 6379}]}
    metadata = {"name": name, "labels": {NAME_LABEL: APP}, "annotations": annotations}
    server.objects.create("services", NAMESPACE, {"metadata": metadata, "spec": spec})
    server.start()
    wait_until(lambda: server.report.get("leadsTo"), "the Service routes")
    assert (server.view.has_external, server.view.is_public) == wanted
    if any(wanted):
        wait_until(lambda: NOTICE in server.node.notices, "the charm is notified")
