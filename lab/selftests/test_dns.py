"""Cluster DNS caching, search domains, upstream behaviour and address reuse."""

import socket

import pytest

from lab.model import Model, ModelError, Settings
from lab.network import Network
from lab.selftests.helpers.pods import ENV, make_pod, shell, started_pods
from lab.selftests.helpers.sandboxed import sandboxed
from lab.waiting import wait_until


def _addresses(host: str) -> list[str]:
    """Resolve a host name; return an empty list for NXDOMAIN."""
    try:
        # gethostbyname_ex sends two queries, and the record may change between them.
        found = socket.getaddrinfo(f"{host}.", None, socket.AF_INET, socket.SOCK_STREAM)
        return [each[4][0] for each in found]
    except socket.gaierror:
        return []


@sandboxed
def test_dns_responses_are_cached_until_expiry() -> None:
    network = Network("m")
    network.dns_cache_s = 4.0
    host = "app-0.app-endpoints.m.svc.cluster.local"
    assert _addresses(host) == []
    network.set_name(host, "10.1.0.11")
    assert _addresses(host) == []
    # A name that is not cached resolves immediately.
    other = "app-1.app-endpoints.m.svc.cluster.local"
    network.set_name(other, "10.1.0.12")
    assert _addresses(other) == ["10.1.0.12"]
    wait_until(lambda: _addresses(host) == ["10.1.0.11"], "cached NXDOMAIN expires")
    network.drop_name(host)
    assert _addresses(host) == ["10.1.0.11"]
    wait_until(lambda: _addresses(host) == [], "cached address expires")


@sandboxed
def test_pod_search_path_includes_node_domain() -> None:
    network = Network("m", "k8s.example")
    network.namespace, network.node_domain = "ns", "node.example"
    pod = make_pod(network)
    pod.start()
    assert shell(pod, "one", "head -n 1 /etc/resolv.conf") == (
        "search ns.svc.k8s.example svc.k8s.example k8s.example node.example"
    )
    absent = "app-9.app-endpoints.ns.svc.k8s.example"
    lookup = ["timeout", "1", "getent", "hosts"]
    assert pod.run("one", [*lookup, absent], env=ENV).returncode == 2
    network.upstream = "silent"
    assert pod.run("one", [*lookup, absent], env=ENV).returncode == 124
    assert pod.run("one", [*lookup, "example.com."], env=ENV).returncode == 124
    # Absolute cluster names are never forwarded upstream.
    assert pod.run("one", [*lookup, f"{absent}."], env=ENV).returncode == 2
    network.upstream = "wildcard"
    assert shell(pod, "one", f"getent hosts {absent}").split()[0] == network.address
    assert pod.run("one", [*lookup, f"{absent}."], env=ENV).returncode == 2
    assert pod.run("one", [*lookup, "example.com."], env=ENV).returncode == 2
    # The controller and its clients do not search the node domain.
    with pytest.raises(socket.gaierror):
        socket.gethostbyname(absent)


@sandboxed
def test_released_address_is_reused_only_by_other_pods() -> None:
    network = Network("m")
    first, second = started_pods(network, 2)
    released = [first.ip, second.ip]
    first.kill()
    again = make_pod(network, 0)
    again.start()
    assert again.ip not in released
    network.reuse_addresses = True
    second.kill()
    again.kill()
    # Addresses are reused oldest first, but pod 0 skips its own former address.
    last = again.ip
    third, fourth, fifth = (make_pod(network, number) for number in (0, 5, 6))
    for pod in (third, fourth, fifth):
        pod.start()
    assert [third.ip, fourth.ip, fifth.ip] == [released[1], released[0], last]


def test_service_fqdn_uses_configured_namespace_and_domain() -> None:
    assert Model("m").service("app") == "app.m.svc.cluster.local"
    settings = Settings(namespace="controller-m", cluster_domain="k8s.example")
    assert Model("m", settings).service("app") == "app.controller-m.svc.k8s.example"


def test_boolean_settings_accept_strings() -> None:
    settings = Settings()
    settings.update({"reuse_addresses": "true"})
    assert settings.reuse_addresses is True
    settings.update({"reuse_addresses": False})
    assert settings.reuse_addresses is False
    with pytest.raises(ModelError, match="does not take"):
        settings.update({"reuse_addresses": "now and then"})
