# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The pod agent keeps labels and Services, by a real Sentinel and an API over real HTTPS."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import threading
from collections.abc import Callable, Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

import constants as c
from core.exposure import ExposureRecord, ExposureView, ExternalReport
from decisions import external_access
from lab.kubernetes.api import Api
from lab.kubernetes.authority import make_authority, write_account
from lab.kubernetes.objects import NAME_LABEL, Objects
from lab.kubernetes.webhook import Webhook
from tests.functional.helpers.addresses import BLOCK
from tests.functional.helpers.pod_agent import NOTICE
from tests.functional.helpers.real_cluster import (
    ACCESS,
    PATIENCE_S,
    Node,
    patiently,
    until_it_listens,
)
from workload import agent_reports
from workload.redis_node import connect

APP, NAMESPACE, ADDRESS = "redis-k8s", "demo", "127.0.0.1"
HOSTS = tuple(f"{APP}-{number}.{APP}-endpoints.demo" for number in range(3))
ADDRESSES = {host: f"{BLOCK}.{31 + number}" for number, host in enumerate(HOSTS)}
OWNER = {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": APP, "uid": "1-2"}
PRIMARY, REPLICAS = f"{APP}-primary-external", f"{APP}-replicas-external"
MARK = {"redis-k8s/annotations": ""}


class Server:
    """An API with two pods and the Service of one application, and the first of these pods."""

    def __init__(self, folder: Path):
        self.token = "secret"
        self.trusted: bool | None = False
        self.objects = Objects(threading.RLock(), lambda: "10.152.183.99")
        authority = make_authority(ADDRESS, ())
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
                "clusterIP": "10.152.183.10",
                "selector": {NAME_LABEL: APP},
                "ports": [{"port": 6379}],
            },
        )

    def pod(self, number: int, app: str) -> None:
        name, labels = f"{app}-{number}", {NAME_LABEL: app}
        self.objects.make("pods", NAMESPACE, name, labels, OWNER, spec={}, status={})

    def start(self) -> None:
        """Start a Sentinel that names the first pod, and the agent's loop."""
        self.node.write_sentinel_conf(HOSTS[0])
        self._spawn("redis-server", c.SENTINEL_CONF, "--sentinel", log="sentinel")
        until_it_listens(ADDRESSES[HOSTS[0]], c.SENTINEL_PORT)
        env = f"KUBERNETES_SERVICE_HOST={ADDRESS} KUBERNETES_SERVICE_PORT={self.api.port}"
        self._spawn("env", *env.split(), c.AGENT, "keep-service", log="service")

    def _spawn(self, *argv: str, log: str) -> None:
        names = "".join(f"{address} {host} # redis-k8s\n" for host, address in ADDRESSES.items())
        with_names = 'printf "%s" "$0" >>/etc/hosts; exec "$@"'
        self._processes.append(self.node.spawn("sh", "-c", with_names, names, *argv, log=log))

    def stop(self) -> None:
        for process in self._processes:
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)
                process.wait()

    def end_loop(self) -> int:
        self._processes[-1].terminate()
        return self._processes[-1].wait(timeout=PATIENCE_S)

    def name_primary(self, number: int) -> None:
        with connect(ADDRESSES[HOSTS[0]], c.SENTINEL_PORT, ACCESS) as client:
            client.execute_command("SENTINEL", "REMOVE", APP)
            client.execute_command("SENTINEL", "MONITOR", APP, HOSTS[number], c.REDIS_PORT, 1)

    @property
    def report(self) -> dict:
        path = self.node.inside(c.SERVICE_REPORT)
        return json.loads(path.read_text()) if path.exists() else {}

    def until_it_leads_to(self, number: int) -> None:
        wanted = {"leadsTo": HOSTS[number], "error": "", "forbidden": False}
        patiently(lambda: self.report == wanted, f"it leads to pod {number}")

    def until_it_fails(self) -> dict:
        patiently(lambda: bool(self.report.get("error")), "it reports a failure")
        return self.report

    def expose(self, kind: str, **fields: Any) -> None:
        """Write what the leader writes for Services of a type; empty: for their end."""
        exposure = ExposureView(ExposureRecord(kind, is_closing=not kind, **fields))
        self.node.write_files(is_leader=True, exposure=exposure)
        self.wanted = external_access.services(
            replace(self.node.state, is_leader=True, exposure=exposure)
        )

    def until_external(self, holds: Callable[[ExternalReport], object]) -> ExternalReport:
        """Wait for an answer to the last ``expose``, as the charm reads it."""
        found: list[ExternalReport | None] = [None]

        def is_reported() -> bool:
            text = json.dumps(self.report) if self.report else ""
            found[0] = report = agent_reports.service(text).external
            return bool(report and self.wanted and report.id == self.wanted.id and holds(report))

        patiently(is_reported, "the report on external Services is as expected")
        assert found[0]
        return found[0]

    def schedule(self, number: int, internal: str, external: str = "") -> None:
        """Put a pod on a node of its own."""
        addresses = [{"type": "InternalIP", "address": internal}]
        addresses += [{"type": "ExternalIP", "address": external}] if external else []
        self.objects.make("nodes", "", f"n{number}", {}, spec={}, status={"addresses": addresses})
        self.objects.set_part("pods", f"{APP}-{number}", "spec", {"nodeName": f"n{number}"})
        self.objects.set_part("pods", f"{APP}-{number}", "status", {"hostIP": internal})

    def give_address(self, name: str, **ingress: str) -> None:
        self.objects.set_part("services", name, "status", {"loadBalancer": {"ingress": [ingress]}})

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


def test_label_and_service_follow_the_primary_without_a_hook(server: Server):
    server.start()
    server.until_it_leads_to(0)
    assert server.roles == ["primary", None, None]
    assert server.selector() == {NAME_LABEL: APP, "role": "primary"}
    server.name_primary(1)
    server.until_it_leads_to(1)
    assert server.roles == ["replica", "primary", None]
    assert server.node.notices == []
    assert server.end_loop() == 0


def test_old_primary_keeps_its_label_until_the_new_one_has_it(server: Server):
    server.start()
    server.until_it_leads_to(0)
    # The webhook delays only the first label of a pod, here that of the new primary.
    server.model_operator = "slow"
    server.name_primary(1)
    patiently(lambda: server.roles[0] == "replica", "the old primary is relabelled")
    assert server.roles[1] == "primary"


def test_primary_pod_is_labelled_once_it_exists(server: Server):
    server.start()
    server.until_it_leads_to(0)
    server.name_primary(2)
    patiently(lambda: server.roles[0] == "replica", "the old primary gets no more clients")
    server.pod(2, APP)
    server.until_it_leads_to(2)
    assert server.objects.get("pods", f"{APP}-2")["metadata"]["labels"]["role"] == "primary"


def test_a_label_that_somebody_removes_comes_back(server: Server):
    server.start()
    server.until_it_leads_to(0)
    changes = [each for each in server.api.requests if each.startswith("PATCH")]
    del server.objects.of_kind("pods")[f"{APP}-0"]["metadata"]["labels"]["role"]
    patiently(lambda: server.roles[0] == "primary", "the label is back")
    patiently(lambda: "services" in server.api.requests[-1], "the comparison is over")
    assert sum(each.startswith("PATCH") for each in server.api.requests) == len(changes) + 1


def test_a_slow_webhook_is_waited_for_and_then_skipped(server: Server):
    server.model_operator = "slow"
    server.start()
    server.until_it_leads_to(0)
    labels = server.objects.get("pods", f"{APP}-0")["metadata"]["labels"]
    assert labels["model.juju.is/disable-webhook"] == "true"
    assert "cannot be routed" not in server.node.log("service")


def test_services_are_made_with_trust(server: Server):
    server.trusted = True
    server.start()
    patiently(lambda: len(server.objects.of_kind("services")) == 3, "there are two more")
    made = server.objects.get("services", f"{APP}-replicas")
    assert made["metadata"]["ownerReferences"] == [OWNER]
    assert made["spec"]["ports"][0]["port"] == 6379
    assert server.selector(f"{APP}-replicas") == {NAME_LABEL: APP, "role": "replica"}
    assert server.selector(f"{APP}-primary") == {NAME_LABEL: APP, "role": "primary"}


def test_only_the_service_of_the_replicas_waits_for_ready_pods(server: Server):
    flag = "publishNotReadyAddresses"
    wanted = {APP: True, f"{APP}-primary": True, f"{APP}-replicas": False}

    def flags() -> dict[str, bool]:
        services = dict(server.objects.of_kind("services"))
        return {name: each["spec"].get(flag, False) for name, each in services.items()}

    server.trusted = True
    # The second time they are there, as an earlier revision has left them.
    for _ in range(2):
        server.node.inside(c.SERVICE_REPORT).unlink(missing_ok=True)
        server.start()
        server.until_it_leads_to(0)
        patiently(lambda: flags() == wanted, "all three are as wanted")
        server.stop()
        assert flags() == wanted
        for each in server.objects.of_kind("services").values():
            each["spec"].pop(flag, None)


def test_a_refusal_is_logged_once_and_tried_until_it_ends(server: Server):
    server.start()
    server.until_it_leads_to(0)
    server.trusted = None
    server.name_primary(1)
    found = server.until_it_fails()
    assert found["forbidden"] and "403" in found["error"] and found["leadsTo"] == HOSTS[0]
    before = len(server.api.requests)
    patiently(lambda: len(server.api.requests) > before + 1, "it tries again")
    assert server.node.log("service").count("cannot be routed") == 1
    server.trusted = False
    server.until_it_leads_to(1)
    patiently(lambda: server.node.notices == [NOTICE, NOTICE], "the charm hears of both")


def test_a_refused_token_is_not_shown(server: Server):
    server.token = "another"
    server.start()
    found = server.until_it_fails()
    assert found["forbidden"] and "401" in found["error"]
    assert "secret" not in found["error"] + server.node.log("service")


def test_token_is_not_sent_to_a_server_without_the_cluster_certificate(server: Server):
    write_account(server.account, "secret", NAMESPACE, make_authority(ADDRESS, ()))
    server.start()
    found = server.until_it_fails()
    assert "certificate" in found["error"] and not found["forbidden"]
    assert server.api.requests == []


@pytest.mark.parametrize("missing", ["token", "namespace", "ca.crt"])
def test_api_is_not_used_without_a_service_account(server: Server, missing: str):
    (server.account / missing).unlink()
    server.start()
    found = server.until_it_fails()
    assert found["forbidden"] and "no service account" in found["error"]


# Services for clients outside the cluster


def test_load_balancers_are_made_reported_changed_and_deleted(server: Server):
    server.trusted = True
    both = {"example.com/kept": "1", "example.com/dropped": "2"}
    server.expose("LoadBalancer", annotations={"primary": both, "replicas": both})
    server.start()
    assert server.until_external(lambda report: report.pending == PRIMARY).primary == ()
    for name, role in ((PRIMARY, "primary"), (REPLICAS, "replica")):
        made = server.objects.get("services", name)
        assert made["metadata"]["ownerReferences"] == [OWNER]
        assert made["metadata"]["annotations"]["example.com/dropped"] == "2"
        assert [port["targetPort"] for port in made["spec"]["ports"]] == [6379]
        assert made["spec"]["selector"] == {NAME_LABEL: APP, "role": role}
    server.give_address(PRIMARY, ip="2001:db8::1")
    server.give_address(REPLICAS, hostname="lb.example.com")
    found = server.until_external(lambda report: not report.pending)
    assert (found.primary, found.replicas) == (("[2001:db8::1]:6379",), ("lb.example.com:6379",))
    patiently(lambda: NOTICE in server.node.notices, "the charm is told")

    live = server.objects.of_kind("services")[PRIMARY]
    live["metadata"]["annotations"]["cloud.example.com/id"] = "7"
    live["spec"]["ports"].append({"name": "sentinel", "port": 26379, "targetPort": 26379})
    live["spec"]["selector"]["zone"] = "a"
    server.expose("LoadBalancer", annotations={"primary": {"example.com/kept": "3"}})
    server.until_external(lambda report: report.primary)
    mended = server.objects.get("services", PRIMARY)
    assert mended["metadata"]["annotations"] == {
        "example.com/kept": "3",
        "cloud.example.com/id": "7",
        "redis-k8s/annotations": "example.com/kept",
    }
    assert [port["port"] for port in mended["spec"]["ports"]] == [6379]
    assert server.selector(PRIMARY) == {NAME_LABEL: APP, "role": "primary"}

    server.expose("")
    server.until_external(lambda report: report.is_closed)
    assert not {PRIMARY, REPLICAS} & server.objects.of_kind("services").keys()


def test_each_service_has_its_own_annotations_and_the_replicas_are_optional(server: Server):
    def names() -> dict[str, str]:
        found = server.objects.list("services")["items"]
        external = [each["metadata"] for each in found if each["spec"].get("type") == "NodePort"]
        return {each["name"]: each["annotations"]["name"] for each in external}

    annotations = {"primary": {"name": "write"}, "replicas": {"name": "read"}}
    server.trusted = True
    server.schedule(0, "10.2.0.1")
    server.expose("NodePort", annotations=annotations, is_primary_only=True)
    server.start()
    first = server.until_external(lambda report: report.primary)
    assert names() == {PRIMARY: "write"} and not first.replicas

    # Without trust the Service cannot be deleted, and is closed.
    for is_trusted in (True, False):
        server.trusted = True
        server.expose("NodePort", annotations=annotations)
        server.until_external(lambda report: report.replicas)
        assert names() == {PRIMARY: "write", REPLICAS: "read"}
        server.trusted = is_trusted
        server.expose("NodePort", annotations=annotations, is_primary_only=True)
        assert server.until_external(lambda report: report.primary) == first
        assert names() == {PRIMARY: "write"}


def leave_service(server: Server, name: str, **metadata: Any) -> None:
    """Create a load balancer for the primary that has no owner."""
    selector = {NAME_LABEL: APP, "role": "primary"}
    spec = {"type": "LoadBalancer", "selector": selector, "ports": [{"port": 6379}]}
    metadata = {"name": name, "labels": {NAME_LABEL: APP}, **metadata}
    server.objects.create("services", NAMESPACE, {"metadata": metadata, "spec": spec})


def test_a_service_of_an_earlier_application_is_reported_and_closed_on_request(server: Server):
    leave_service(server, PRIMARY, annotations=MARK)
    server.start()
    patiently(lambda: NOTICE in server.node.notices, "the charm is told")
    assert agent_reports.service(json.dumps(server.report)).has_external
    assert server.objects.get("services", PRIMARY)["spec"]["type"] == "LoadBalancer"
    server.expose("")
    server.until_external(lambda report: report.is_closed)
    assert not agent_reports.service(json.dumps(server.report)).has_external
    assert server.objects.get("services", PRIMARY)["spec"]["type"] == "ClusterIP"


def test_orphans_get_the_new_statefulset_as_owner_and_never_the_old_one(server: Server):
    def owners() -> dict[str, list[str]]:
        kinds = ("services", "poddisruptionbudgets")
        found = [each["metadata"] for kind in kinds for each in server.objects.list(kind)["items"]]
        return {e["name"]: [owner["uid"] for owner in e.get("ownerReferences", [])] for e in found}

    def make_statefulset() -> dict:
        spec = {"replicas": 2, "updateStrategy": {"rollingUpdate": {"partition": 0}}}
        return server.objects.make("statefulsets", NAMESPACE, APP, {}, spec=spec, status={})

    def requests(part: str) -> int:
        return sum(part in each for each in server.api.requests)

    server.trusted = True
    own = (PRIMARY, f"{APP}-primary", f"{APP}-replicas", f"{APP}-majority")
    leave_service(server, PRIMARY, annotations=MARK)
    for name in (*own[1:3], REPLICAS, "mine"):
        leave_service(server, name)
    budget = {"metadata": {"name": own[3]}, "spec": {"maxUnavailable": 1}}
    server.objects.create("poddisruptionbudgets", NAMESPACE, budget)

    # The old one is being deleted, and the pods still name it.
    make_statefulset()["metadata"] |= {"uid": OWNER["uid"], "deletionTimestamp": "2026-01-01"}
    server.start()
    patiently(lambda: requests("/poddisruptionbudgets") >= 2, "it has looked for orphans")
    before = requests("/statefulsets")
    patiently(lambda: requests("/statefulsets") >= before + 2, "that pass is over")
    assert not any(owners().values())

    server.stop()
    uid = make_statefulset()["metadata"]["uid"]
    server.start()
    wanted = {APP: [], REPLICAS: [], "mine": []} | {name: [uid] for name in own}
    patiently(lambda: owners() == wanted, "only what the charm has made has the owner")


def test_node_ports_are_reported_and_closed_even_after_the_trust_is_gone(server: Server):
    server.trusted = True
    server.schedule(0, "10.2.0.1", external="203.0.113.1")
    server.schedule(1, "10.2.0.2")
    server.expose("NodePort")
    server.start()
    found = server.until_external(lambda report: report.primary)
    port = server.objects.get("services", PRIMARY)["spec"]["ports"][0]["nodePort"]
    assert found.primary == (f"10.2.0.2:{port}", f"203.0.113.1:{port}")
    server.trusted = False
    server.expose("")
    server.until_external(lambda report: report.is_closed)
    for name in (PRIMARY, REPLICAS):
        assert server.objects.get("services", name)["spec"]["type"] == "ClusterIP"


def test_without_trust_a_service_of_the_operator_is_found_and_left_alone(server: Server):
    server.schedule(0, "10.2.0.1", external="203.0.113.1")
    server.expose("LoadBalancer")
    server.start()
    assert server.until_external(lambda report: report.needs_trust).error == ""
    for name, app, port in (("a-stranger", "other", 30001), ("mine", APP, 30002)):
        spec = {
            "type": "NodePort",
            "selector": {NAME_LABEL: app, "role": "primary"},
            "ports": [{"port": 7000, "targetPort": 6379, "nodePort": port}],
        }
        server.objects.create("services", NAMESPACE, {"metadata": {"name": name}, "spec": spec})
    before = server.objects.get("services", "mine")
    server.expose("NodePort")
    found = server.until_external(lambda report: report.primary)
    assert found == ExternalReport(found.id, primary=("10.2.0.1:30002",))
    server.expose("")
    server.until_external(lambda report: report.is_closed)
    assert server.objects.get("services", "mine") == before


def test_a_foreign_service_of_the_same_name_is_named_and_not_taken_over(server: Server):
    server.trusted = True
    spec = {"selector": {"app": "web"}, "ports": [{"port": 80}]}
    server.objects.create("services", NAMESPACE, {"metadata": {"name": PRIMARY}, "spec": spec})
    server.expose("LoadBalancer")
    server.start()
    found = server.until_external(lambda report: report.is_refused)
    assert found.error == f'services "{PRIMARY}" already exists'
    server.expose("")
    server.until_external(lambda report: report.is_closed)
    assert server.selector(PRIMARY) == {"app": "web"}


def test_a_failover_does_not_wait_for_an_external_service(
    server: Server, monkeypatch: pytest.MonkeyPatch
):
    is_held, may_go_on = threading.Event(), threading.Event()

    def admit(_: Webhook, new: dict, *__: object, **___: object) -> None:
        if new["metadata"]["name"] == PRIMARY:
            is_held.set()
            may_go_on.wait(PATIENCE_S)

    monkeypatch.setattr(Webhook, "admit", admit)
    server.trusted = True
    server.expose("LoadBalancer")
    server.start()
    assert is_held.wait(PATIENCE_S)
    server.name_primary(1)
    server.until_it_leads_to(1)
    assert PRIMARY not in server.objects.of_kind("services")
    may_go_on.set()
    server.until_external(lambda report: report.pending == PRIMARY)


def test_without_a_service_account_there_is_nothing_to_close(server: Server):
    (server.account / "token").unlink()
    server.expose("NodePort")
    server.start()
    assert "no service account" in server.until_external(lambda report: report.is_refused).error
    server.expose("")
    assert server.until_external(lambda report: report.is_closed).error == ""
