# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""TLS to replication sources and log endpoints whose certificates come from a public CA.

The workload containers have no CA bundle of their own.
"""

import dataclasses
import sys
from pathlib import Path

import pytest
from msgspec.structs import replace

import constants as c
from decisions.monitoring.logs_and_dashboards import SendLogs
from tests.functional.helpers.addresses import EXTERNAL_HOST
from tests.functional.helpers.container import container
from tests.functional.helpers.pod_agent import ClusterFactory, start_single
from tests.functional.helpers.real_cluster import wait_until
from tests.functional.helpers.source import (
    SOURCE,
    assert_replicates,
    set_epoch,
    start_source,
    wait_for_report,
)
from tests.lab.observability.helpers import receiver
from tests.unit.support.states import at_rest
from trials.ca import CertificateAuthority, IssuedCertificate
from trials.redis_server import RedisServer
from workload import agent, pod_files
from workload.container import Workload

pytestmark = pytest.mark.extended

ROOT = CertificateAuthority("public root")
INTERMEDIATE = CertificateAuthority("public intermediate", ROOT)
PRIVATE = CertificateAuthority("private")
OTHER_HOST = INTERMEDIATE.issue("other.test")


def with_chain(issued: IssuedCertificate) -> IssuedCertificate:
    return dataclasses.replace(issued, cert=issued.cert + issued.ca)


def serve(source_server: RedisServer, issued: IssuedCertificate, folder: Path) -> None:
    files = [word for key, path in issued.write(folder).items() for word in (f"tls-{key}", path)]
    source_server.client.config_set(*files, "tls-auth-clients", "no", "tls-port", 6390)


def test_public_certificate_of_source_must_match_host_name(
    make_cluster: ClusterFactory, tmp_path: Path
):
    cluster = make_cluster(1)
    (node,) = cluster.nodes.values()
    public = node.directory / Path(c.PUBLIC_CAS).relative_to("/etc")
    public.parent.mkdir(parents=True)
    public.write_text(ROOT.pem)
    # A custom image may add a company CA to its trust store. It must not count as a public CA.
    public.with_name("company.pem").write_text(PRIVATE.pem)
    start_single(cluster)
    source = replace(SOURCE, address=f"{EXTERNAL_HOST}:6390", tls=True)

    def problem(tls_ca: str) -> str:
        wanted = set_epoch(cluster, 0, replace(source, authorities=tls_ca))
        return wait_for_report(node, lambda report: report.id == wanted).problem

    mismatch = f"cannot validate certificate for {EXTERNAL_HOST}"
    with start_source() as source_server:
        serve(source_server, with_chain(OTHER_HOST), tmp_path / "other")
        source_server.client.config_resetstat()
        cross_signed = CertificateAuthority("retired root").cross_sign(ROOT)
        for tls_ca in ("", ROOT.pem, PRIVATE.pem + ROOT.pem, cross_signed):
            assert mismatch in problem(tls_ca)
        serve(source_server, OTHER_HOST, tmp_path / "without-chain")
        assert mismatch in problem(INTERMEDIATE.pem)
        assert not {"cmdstat_auth", "cmdstat_hello"} & set(
            source_server.client.info("commandstats")
        )
        assert problem(OTHER_HOST.cert) == ""
        assert problem(ROOT.pem + INTERMEDIATE.pem + OTHER_HOST.cert) == ""

        serve(source_server, PRIVATE.issue("other.test"), tmp_path / "private")
        assert problem(ROOT.pem + PRIVATE.pem) == ""

        serve(source_server, with_chain(INTERMEDIATE.issue(EXTERNAL_HOST)), tmp_path / "named")
        assert "unknown authority" in problem(PRIVATE.pem)
        assert problem(ROOT.pem) == ""
        set_epoch(cluster, 1, source)
        assert_replicates(cluster, source_server, "copied")


def test_log_forwarding_verifies_host_name_of_public_certificate(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
):
    files = ROOT.issue("127.0.0.1").write(tmp_path)
    monkeypatch.setattr(agent, "_CA_BUNDLE", Path(files["ca-cert-file"]))
    targets = (
        ("named", "https://127.0.0.1:3100/named"),
        ("other", "https://127.0.0.2:3100/other"),
    )
    argv = [sys.executable, receiver.__file__, "", "3100", files["cert-file"], files["key-file"]]
    talker = {"override": "replace", "command": "sh -c 'while echo hello; do sleep 0.02; done'"}
    received = tmp_path / "received"
    with container(layer={"services": {"talker": talker}}) as pod, received.open("w") as output:
        agent.PodAgent(pod.ops).install()
        assert pod.as_user(f"cat {c.PUBLIC_CAS}") == ROOT.pem
        workload = Workload(pod.ops)
        workload.add_layer(pod_files.log_layer(at_rest(), SendLogs(c.REDIS, targets)))
        with pod.spawn(argv, stdout=output) as server:
            try:
                workload.start("talker")
                wait_until(lambda: "/named" in received.read_text(), "logs arrive")
                log = pod.path("log")
                wait_until(lambda: "not 127.0.0.2" in log.read_text(), "Pebble refuses the name")
            finally:
                server.terminate()
    assert "/other" not in received.read_text()


def test_agent_installs_with_read_only_trust_store(
    caplog: pytest.LogCaptureFixture,
):
    with container() as pod:
        pod.path("/etc/ssl").touch()
        pod_agent = agent.PodAgent(pod.ops)
        pod_agent.install()
        assert pod_agent.is_installed()
    assert "Cannot add the public CAs" in caplog.text
