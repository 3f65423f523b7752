# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Prometheus scrapes a pod over TLS with the jobs that the charm publishes."""

from collections.abc import Iterator
from pathlib import Path

import pytest
from msgspec.structs import replace

import constants as c
from context import certificate_checks
from core.state import ClusterState
from core.steps import RelationView
from core.values.access import ServedCertificate, TlsView, digest
from core.values.observability import MetricsView
from decisions.monitoring import metrics
from decisions.security import tls_rollout
from tests import prometheus
from tests.functional.helpers.container import Container, container
from tests.functional.helpers.real_cluster import wait_until
from tests.lab.observability.helpers import collector
from tests.unit.support.states import at_rest
from trials.ca import CertificateAuthority
from workload import pod_files
from workload.agent import PodAgent
from workload.container import Workload

pytestmark = pytest.mark.extended

HOST = "127.0.0.2"
RELATION = RelationView(1)
type Pod = tuple[Container, ClusterState]


@pytest.fixture(scope="module", params=[HOST, "*.db.test"], ids=["issued", "from-files"])
def pod(request: pytest.FixtureRequest) -> Iterator[Pod]:
    """Yield a container that runs Redis, Sentinel and the exporter with TLS."""
    issued = CertificateAuthority("ca").issue(request.param)
    names = ("cert", "key", "ca")
    material = certificate_checks.check(
        issued.cert, issued.key, issued.ca, names, request.param == HOST
    )
    tls = TlsView(wanted=True, active=True, material=material)
    state = replace(at_rest(1), host=HOST, planned=(HOST,), tls=tls)
    served = ServedCertificate(material.name, digest(tls_rollout.bundle(state)))
    state = replace(state, tls=replace(tls, redis=served, sentinel=served))
    with container() as sandbox:
        workload, agent = Workload(sandbox.ops), PodAgent(sandbox.ops)
        agent.install()
        image = agent.image()
        agent.chown_storage(image.user, image.group)
        files = (*pod_files.sentinel_files(state, image), *pod_files.redis_files(state, image))
        workload.write(files, image.user, image.group)
        workload.add_layer(pod_files.redis_layer(state, image))
        workload.add_layer(pod_files.sentinel_layer(state, image))
        conf = pod_files.sentinel_conf(state, HOST)
        agent.write_sentinel_conf(conf, pod_files.owner_mark(state))
        sandbox.as_user(f"redis-server {c.REDIS_CONF} --daemonize yes >/dev/null")
        workload.start(c.SENTINEL)
        workload.start(c.EXPORTER_SERVICE)
        yield sandbox, state


@pytest.mark.parametrize(
    "recipe", ["prometheus", pytest.param("prometheus-2.53", marks=pytest.mark.long)]
)
def test_redis_and_sentinel_are_scraped_over_tls(pod: Pod, recipe: str, tmp_path: Path):
    sandbox, state = pod
    takes_ca = recipe == "prometheus-2.53"
    if not takes_ca:
        state = replace(state, metrics=MetricsView(rejected_by=frozenset({RELATION.id})))
    bags = {
        state.app: metrics.application_data(state, RELATION),
        f"{state.app}/0": {"prometheus_scrape_unit_address": HOST},
    }
    config = collector.config(bags, tmp_path, interval_s=3)
    if takes_ca:
        for job in config["scrape_configs"]:
            # opentelemetry-collector-k8s verifies certificates by default.
            job["tls_config"]["insecure_skip_verify"] = False
    with prometheus.running(tmp_path, sandbox.spawn, collector.PORT, config, [], recipe) as server:
        wait_until(lambda: not collector.not_up(server, 1), "both jobs are up")
        assert server.query('redis_sentinel_masters{kind="sentinel"} == 1')
