"""Pods for tests that run inside a sandbox."""

import os
from pathlib import Path

from lab.network import Network
from lab.pods import PATH, ContainerSpec, Mount, Pod, PodSpec

ENV = {"PATH": PATH}
DOMAIN = "app-endpoints.m.svc.cluster.local"
SERVICE = """
services:
  ticker:
    override: replace
    startup: enabled
    command: |
      sh -c 'trap "echo bye > /charm/container/bye; exit 0" TERM; while :; do sleep 0.05; done'
"""


def make_pod(
    network: Network, number: int = 0, *, mounts: tuple[Mount, ...] = (), tools: str = ""
) -> Pod:
    charm = Path(os.environ["LAB_MODEL_DIR"], "charm")
    charm.mkdir(exist_ok=True)
    (charm / "metadata.yaml").write_text("name: app\n")
    spec = PodSpec(
        name=f"app-{number}",
        app="app",
        model="m",
        hosts=(f"app-{number}.{DOMAIN}",),
        containers=(ContainerSpec("one", mounts, {}, 0), ContainerSpec("two", (), {}, 1)),
        charm_dir=charm,
        tools=tuple(tools.split()),
        mounts=mounts,
    )
    return Pod(spec, network)


def started_pods(network: Network, count: int) -> list[Pod]:
    pods = [make_pod(network, number) for number in range(count)]
    for pod in pods:
        pod.start()
        network.set_name(pod.spec.hosts[0], pod.ip)
    return pods


def shell(pod: Pod, container: str, command: str, **options: str) -> str:
    done = pod.run(container, ["sh", "-c", command], env=ENV, timeout_s=120, **options)
    assert done.returncode == 0, f"{command}: {done}"
    return done.stdout.strip()


def connects(pod: Pod, address: str, port: int = 38813) -> bool:
    """Return whether the pod can connect. The default port is the first Pebble's."""
    return _connect(pod, address, port, 60.0) == 0


def times_out(pod: Pod, address: str, port: int = 38813) -> bool:
    """Return whether a connection attempt times out, as opposed to being refused."""
    # timeout(1) exits with 124 when the limit expires.
    return _connect(pod, address, port, 0.4) == 124


def _connect(pod: Pod, address: str, port: int, limit_s: float) -> int:
    command = ["timeout", str(limit_s), "bash", "-c", f"exec 3<>/dev/tcp/{address}/{port}"]
    return pod.run("charm", command, env=ENV, timeout_s=120).returncode


def count_datagrams(pod: Pod) -> int:
    """Return the number of UDP datagrams that the pod received on closed ports."""
    lines = shell(pod, "one", "grep ^Udp: /proc/net/snmp").splitlines()
    return int(dict(zip(lines[0].split(), lines[1].split(), strict=True))["NoPorts"])


def send_datagram(pod: Pod, address: str) -> None:
    pod.run("one", ["bash", "-c", f"echo x > /dev/udp/{address}/9"], env=ENV, timeout_s=5)


def network_namespaces() -> set[str]:
    paths = (f"/proc/{name}/ns/net" for name in os.listdir("/proc") if name.isdigit())
    return {os.readlink(path) for path in paths if os.access(path, os.R_OK)}
