"""Service routing and its effect on established connections."""

import os
import socket
import subprocess
import sys

import pytest

from lab.network import Network
from lab.pods import Pod
from lab.selftests.helpers.pods import ENV, connects, make_pod, shell, started_pods, times_out
from lab.selftests.helpers.sandboxed import sandboxed
from lab.waiting import wait_until

SERVICE = "10.152.183.20"
PORT = 5000
ANSWER = """
import os, socket, threading
def serve(connection):
    while line := connection.recv(64):
        said = os.uname().nodename + " " + connection.getpeername()[0] + "\\n"
        connection.sendall(said.encode())
listener = socket.create_server(("", 5000))
while True:
    threading.Thread(target=serve, args=listener.accept()[:1], daemon=True).start()
"""


def start_server(pod: Pod) -> subprocess.Popen[bytes]:
    """Start a server on PORT that replies with the pod's name and the client's address."""
    process = pod.popen("one", [os.path.realpath(sys.executable), "-c", ANSWER], env=ENV)
    wait_until(lambda: connects(pod, "127.0.0.1", PORT), "server listens")
    assert process.poll() is None
    return process


def query(connection: socket.socket) -> list[str]:
    connection.sendall(b"?\n")
    return connection.recv(64).decode().split()


def call(address: str = SERVICE, port: int = PORT) -> list[str]:
    with socket.create_connection((address, port), 5) as connection:
        return query(connection)


@sandboxed
def test_established_connection_survives_route_change() -> None:
    network = Network("m")
    first, second = pods = started_pods(network, 2)
    for pod in pods:
        start_server(pod)
    network.route({(SERVICE, 80): [(first.ip, PORT)]})
    with socket.create_connection((SERVICE, 80), 5) as connection:
        assert query(connection) == ["app-0", network.address]
        network.route({(SERVICE, 80): [(second.ip, PORT)]})
        assert call(port=80) == ["app-1", network.address]
        network.route({(SERVICE, 80): []})
        assert query(connection) == ["app-0", network.address]
    with pytest.raises(ConnectionRefusedError):
        call(port=80)
    network.route({(SERVICE, 80): [(first.ip, PORT), (second.ip, PORT)]})
    assert {call(port=80)[0] for _ in range(40)} == {"app-0", "app-1"}
    # Packets to an unknown port or a deleted Service are dropped.
    assert times_out(first, SERVICE, 81)
    network.route({})
    assert times_out(first, SERVICE, 80)


@sandboxed
def test_pod_can_have_routes_of_its_own() -> None:
    network = Network("m")
    first, second = started_pods(network, 2)
    start_server(first)
    served, refused = {(SERVICE, PORT): [(first.ip, PORT)]}, {(SERVICE, PORT): []}
    network.route(served, {second.ip: refused})
    assert call()[0] == "app-0" and not connects(second, SERVICE, PORT)
    network.route(served, {second.ip: {}})
    assert times_out(second, SERVICE, PORT)
    network.route(refused, {second.ip: served})
    assert connects(second, SERVICE, PORT)
    with pytest.raises(ConnectionRefusedError):
        call()


@sandboxed
def test_service_supports_hairpin_and_respects_partitions() -> None:
    network = Network("m")
    first, second = started_pods(network, 2)
    start_server(first)
    network.route({(SERVICE, PORT): [(first.ip, PORT)]})
    command = f"exec 3<>/dev/tcp/{SERVICE}/{PORT}; echo ? >&3; head -n 1 <&3"
    assert shell(second, "one", f"bash -c '{command}'") == f"app-0 {second.ip}"
    # Hairpin traffic is masqueraded, so it appears to come from the router.
    assert shell(first, "one", f"bash -c '{command}'") == "app-0 10.1.0.1"
    second.cut(from_pods=[first])
    assert times_out(second, SERVICE, PORT)
    assert call()[0] == "app-0"
    second.heal()
    assert connects(second, SERVICE, PORT)


@sandboxed
def test_service_refuses_connection_if_pod_is_not_listening() -> None:
    network = Network("m")
    pod = make_pod(network)
    pod.start()
    network.route({(SERVICE, PORT): [(pod.ip, PORT)]})
    with pytest.raises(ConnectionRefusedError):
        call()
