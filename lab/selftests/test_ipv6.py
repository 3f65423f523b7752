"""DNS, Services, the Kubernetes API and partitions with IPv6 and dual stack."""

import json
from collections.abc import Iterator

import pytest

from lab import LabError, Model
from lab.families import CHOICES, family_of, in_family
from lab.kubernetes.patches import MERGE
from lab.selftests.helpers.kubernetes_api import ACCOUNT, CALL, api, label, select
from lab.selftests.helpers.probe import IDLE_S, PROBE, RESOURCES, sh, temporary_model

SERVICE = "probe.families.svc.cluster.local"
LISTEN = """
import os, socket
listener = socket.create_server(("", 7000), family=socket.AF_INET6, dualstack_ipv6=True)
while True:
    connection, _ = listener.accept()
    connection.sendall(os.uname().nodename.encode())
    connection.close()
"""
ASK = """
import socket, sys
try:
    print(socket.create_connection((sys.argv[1], 7000), float(sys.argv[2])).recv(64).decode())
except OSError as e:
    print(type(e).__name__)
"""
RESOLVE = """
import socket, sys
print(*(found[4][0] for found in socket.getaddrinfo(sys.argv[1], 1, type=socket.SOCK_STREAM)))
"""
SILENT = "TimeoutError"


@pytest.fixture(
    scope="module",
    params=[
        "ipv6,ipv4",
        pytest.param("ipv4,ipv6", marks=pytest.mark.long),
        pytest.param("ipv6", marks=pytest.mark.long),
    ],
)
def families(request: pytest.FixtureRequest) -> str:
    return request.param


@pytest.fixture(scope="module")
def model(families: str) -> Iterator[Model]:
    """Two units that serve their host name on an open port, over IPv4 and IPv6."""
    with temporary_model("families") as model:
        model.deploy(PROBE, units=2, resources=RESOURCES, settings={"ip_families": families})
        model.wait_idle(IDLE_S)
        for number, unit in enumerate(("probe/0", "probe/1")):
            model.exec(
                unit, "one", ["sh", "-c", f"setsid python3 -c '{LISTEN}' >/dev/null 2>&1 &"]
            )
            sh(model, unit, "open-port 7000")
            wait_for_reply(model, unit_of(model, unit)["address"], f"probe-{number}")
        yield model


def unit_of(model: Model, unit: str) -> dict:
    return model.status()["applications"]["probe"]["units"][unit]


def addresses_of(model: Model, pod: str) -> list[str]:
    return [each["ip"] for each in model.objects("pods")[pod]["status"]["podIPs"]]


def run(model: Model, unit: str | None, script: str, *arguments: str) -> str:
    """Run a script in a unit's pod, or on the client network for None; return its output."""
    argv = ["python3", "-c", script, *arguments]
    if unit is not None:
        return model.exec(unit, "one", argv).stdout.strip()
    return model.spawn(argv, stdout=-1, text=True).communicate(timeout=120)[0].strip()


def answer(model: Model, host: str, unit: str | None = None, limit_s: float = 60.0) -> str:
    return run(model, unit, ASK, host, str(limit_s))


def wait_for_reply(model: Model, host: str, expected: str) -> None:
    model.wait(lambda _: answer(model, host, limit_s=1) == expected, 60, f"{host}: {expected}")


def test_pod_has_address_per_family_and_dns_returns_primary(model: Model, families: str):
    addresses, unit = addresses_of(model, "probe-0"), unit_of(model, "probe/0")
    assert tuple(map(family_of, addresses)) == CHOICES[families]
    assert unit["address"] == addresses[0]
    hosts = model.exec("probe/0", "one", ["cat", "/etc/hosts"]).stdout.splitlines()
    assert [line.split()[0] for line in hosts if unit["host"] in line] == addresses
    for client in (None, "probe/1"):
        assert run(model, client, RESOLVE, unit["host"]) == addresses[0]
        assert [answer(model, at, client) for at in addresses] == ["probe-0"] * len(addresses)
    named = model.exec("probe/1", "one", ["getent", "hosts", addresses[0]]).stdout
    assert named.split() == [addresses[0], unit["host"]]


def test_services_and_api_use_primary_family(model: Model, families: str):
    first = CHOICES[families][0]
    address = model.objects("services")["probe"]["spec"]["clusterIP"]
    assert family_of(address) == first
    assert run(model, None, RESOLVE, SERVICE) == address
    found = json.loads(sh(model, "probe/0", "network-get peers --format json"))
    assert found["egress-subnets"] == [address + ("/128" if first == "ipv6" else "/32")]
    assert family_of(sh(model, "probe/0", "printenv KUBERNETES_SERVICE_HOST").strip()) == first
    select(model, role="primary")
    wait_for_reply(model, SERVICE, "ConnectionRefusedError")
    label(model, 1, role="primary")
    wait_for_reply(model, SERVICE, "probe-1")
    assert [answer(model, SERVICE, unit) for unit in ("probe/0", "probe/1")] == ["probe-1"] * 2


def test_partition_applies_to_each_address_family(model: Model):
    addresses = addresses_of(model, "probe-0")
    model.cut("probe/0", ["probe/1"])
    assert {answer(model, at, "probe/1", 0.3) for at in addresses} == {SILENT}
    assert {answer(model, at) for at in addresses} == {"probe-0"}
    model.cut("probe/0")
    assert {answer(model, at, limit_s=0.3) for at in addresses} == {SILENT}
    model.heal("probe/0")
    assert {answer(model, at, "probe/1") for at in addresses} == {"probe-0"}


@pytest.mark.long
def test_api_outage_modes_refuse_or_time_out(model: Model):
    code = CALL.format(
        account=ACCOUNT, method="GET", path="/pods", body="", kind=MERGE, headers={}
    )

    def failure() -> str:
        return model.run("probe/0", "python", {"code": code}).results.get("stderr", "")

    for mode, error in (("off", "ConnectionRefusedError"), ("silent", SILENT)):
        model.settings({"kube_api": mode})
        model.wait(lambda _, error=error: error in failure(), 60, mode)
    model.settings({"kube_api": "ok"})
    assert api(model, "GET", "/pods")[0] == 200


def test_address_families_cannot_change_after_deploy(model: Model, families: str):
    model.settings({"ip_families": families})
    with pytest.raises(LabError, match="ip_families.*cannot change"):
        model.settings({"ip_families": "ipv4"})


def test_ipv4_and_ipv6_addresses_map_to_each_other():
    assert (
        in_family("10.1.0.11", "ipv6") == in_family("fd00:10::a01:b", "ipv6") == "fd00:10::a01:b"
    )
    assert in_family("fd00:10::a01:b", "ipv4") == in_family("10.1.0.11", "ipv4") == "10.1.0.11"
