# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Hostnames of units."""

import pytest

from context import peers


@pytest.mark.parametrize(
    ("resolv_conf", "domain"),
    [
        ("search demo.svc.cluster.local svc.cluster.local cluster.local\n", None),
        ("nameserver 10.0.0.1\nsearch demo.svc.k8s.example.com\n", "demo.svc.k8s.example.com"),
        ("search  demo.svc.trailing.dot.\n", "demo.svc.trailing.dot"),
        ("search controller-demo.svc.cluster.net\n", "controller-demo.svc.cluster.net"),
        ("search ns.svc.k8s svc.k8s k8s a.svc.node.example node.example\n", "ns.svc.k8s"),
        ("search svc.cluster.local cluster.local node.example\n", None),
        ("search a.svc. b.svc\n", None),
        ("nameserver 10.0.0.1\n", None),
        ("search\n", None),
        ("", None),
    ],
)
def test_domain_comes_from_dns_search_list(resolv_conf, domain):
    assert peers.services_domain(resolv_conf, "demo") == (domain or "demo.svc.cluster.local")


def test_hosts_are_statefulset_pod_names(monkeypatch, tmp_path):
    (tmp_path / "resolv.conf").write_text("search space.svc.k8s.example svc.k8s.example\n")
    monkeypatch.setattr(peers, "_RESOLV_CONF", tmp_path / "resolv.conf")
    found = peers.Hosts("redis-k8s", "demo")
    assert found.of("redis-k8s/10") == "redis-k8s-10.redis-k8s-endpoints.space.svc.k8s.example"
    assert found.unit(found.of("redis-k8s/10")) == "redis-k8s/10"


def test_default_domain_is_used_without_resolv_conf(monkeypatch, tmp_path):
    monkeypatch.setattr(peers, "_RESOLV_CONF", tmp_path / "missing")
    assert peers.Hosts("redis-k8s", "demo").of("redis-k8s/0").endswith(".svc.cluster.local")


@pytest.mark.parametrize("app", ["redis-k8s", "cache", "my-redis-2"])
def test_host_maps_back_to_unit(app):
    found = peers.Hosts(app, "demo")
    assert found.unit(found.of(f"{app}/7")) == f"{app}/7"
