# Copyright 2026 Canonical Ltd.
# See LICENSE file for licensing details.

"""The pod agent mends labels and Services, by an API over real HTTPS."""

from __future__ import annotations

import json
import socket
import threading
from collections.abc import Iterator
from pathlib import Path

import pytest

import constants as c
from lab.kubernetes.api import Api
from lab.kubernetes.authority import make_authority, write_account
from lab.kubernetes.objects import NAME_LABEL, Objects
from tests.functional.real import Node

APP, NAMESPACE, ADDRESS = "redis-k8s", "demo", "127.0.0.1"
HOSTS = tuple(f"{APP}-{number}.{APP}-endpoints" for number in range(3))
LEADS = {"selects": True, "leads": True, "error": "", "forbidden": False}
OWNER = {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": APP, "uid": "1-2"}


class Server:
    """An API with the pods and the Service of one application."""

    def __init__(self, folder: Path):
        self.token = "secret"
        self.trusted: bool | None = False
        self.objects = Objects(threading.RLock(), lambda: "10.152.183.99")
        authority = make_authority(ADDRESS, ())
        self.account = folder / "run/secrets/kubernetes.io/serviceaccount"
        self.node = Node(folder, HOSTS[0], HOSTS)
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

    def follow(self, primary: int, *words: str, port: int = 0) -> dict:
        """Run the command in the first pod."""
        env = f"KUBERNETES_SERVICE_HOST={ADDRESS} KUBERNETES_SERVICE_PORT={port or self.api.port}"
        command = (c.AGENT, "follow-primary", HOSTS[primary], *words)
        assert self.node.run("env", *env.split(), *command) == 0
        return json.loads(self.node.log("run").splitlines()[-1])

    @property
    def roles(self) -> list[str | None]:
        names = (f"{APP}-0", f"{APP}-1", "other-0")
        return [self.objects.get("pods", n)["metadata"]["labels"].get("role") for n in names]

    def selector(self, name: str = APP) -> dict[str, str]:
        return self.objects.get("services", name)["spec"]["selector"]


@pytest.fixture
def server(tmp_path: Path) -> Server:
    return Server(tmp_path)


@pytest.fixture
def silent() -> Iterator[int]:
    """A port at which somebody takes connections and says nothing."""
    with socket.create_server((ADDRESS, 0)) as listener:
        yield listener.getsockname()[1]


def test_any_unit_moves_the_label_and_leaves_the_service_alone(server: Server):
    assert server.follow(0)["error"] == ""
    assert server.roles == ["primary", None, None]
    server.follow(1)
    assert server.roles == ["replica", "primary", None]
    assert server.selector() == {NAME_LABEL: APP}


def test_the_leader_has_the_service_select_a_primary_whose_pod_is_there(server: Server):
    assert server.follow(2, "leader") == {**LEADS, "selects": False, "leads": False}
    assert server.selector() == {NAME_LABEL: APP}
    assert server.follow(1, "leader") == LEADS
    assert server.selector() == {NAME_LABEL: APP, "role": "primary"}
    assert server.follow(2, "leader") == {**LEADS, "leads": False}


def test_services_are_made_with_trust_and_nothing_is_changed_twice(server: Server):
    server.trusted = True
    assert server.follow(0, "leader") == LEADS
    made = server.objects.get("services", f"{APP}-replicas")
    assert made["metadata"]["ownerReferences"] == [OWNER]
    assert made["spec"]["ports"][0]["port"] == 6379
    assert server.selector(f"{APP}-replicas") == {NAME_LABEL: APP, "role": "replica"}
    assert server.selector(f"{APP}-primary") == {NAME_LABEL: APP, "role": "primary"}
    server.api.requests.clear()
    assert server.follow(0, "leader") == LEADS
    assert ["GET" in str(each) for each in server.api.requests] == [True, True]


def test_only_the_service_of_the_replicas_waits_for_ready_pods(server: Server):
    server.trusted = True
    # The second time they are there, as an earlier revision has left them.
    for _ in range(2):
        assert server.follow(0, "leader") == LEADS
        services = server.objects.of_kind("services")
        flags = {
            n: each["spec"].pop("publishNotReadyAddresses", False) for n, each in services.items()
        }
        assert flags == {APP: True, f"{APP}-primary": True, f"{APP}-replicas": False}
        assert "publishNotReadyAddresses" not in server.objects.get("services", APP)["spec"]


def test_a_refusal_is_reported_as_such_without_the_token(server: Server):
    server.trusted = None
    found = server.follow(0)
    assert found["forbidden"] and "403" in found["error"]
    server.token = "another"
    found = server.follow(0)
    assert found["forbidden"] and "401" in found["error"] and "secret" not in found["error"]


def test_what_has_not_the_clusters_certificate_gets_no_token(server: Server):
    write_account(server.account, "secret", NAMESPACE, make_authority(ADDRESS, ()))
    assert "failed to verify certificate" in server.follow(0)["error"]
    assert server.api.requests == []


def test_no_answer_is_an_error_that_may_pass(server: Server, silent: int):
    found = server.follow(0, "leader", port=silent)
    assert "exceeded" in found["error"] and not found["forbidden"]


@pytest.mark.parametrize("missing", ["token", "namespace", "ca.crt"])
def test_without_an_account_there_is_no_api(server: Server, missing: str):
    (server.account / missing).unlink()
    found = server.follow(0)
    assert found["forbidden"] and "no service account" in found["error"]
