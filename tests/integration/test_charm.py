# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The lifecycle of one application on real Juju and Kubernetes, such as MicroK8s.

The tests run in order and build on each other, so the run stops at the first failure.
"""

import base64
import json
import lzma
import subprocess
import urllib.request
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

import pytest
import redis
import yaml

from tests.integration.helpers.deployment import APP, Deployment
from tests.integration.helpers.partners import CA_APP, COUNTER, PARTNER
from tests.integration.helpers.recorder import recording
from trials import object_store
from trials.ca import CertificateAuthority
from trials.clients import wire

ROOT = Path(__file__).parents[2]
KEY = "integration"
DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def test_three_units_form_cluster(
    cluster: Deployment,
    charm: Path,
    image: dict[str, str],
    tls_files: dict[str, str],
    partner_charms: Path,
    is_trusted: bool,
):
    _deploy(cluster, partner_charms, PARTNER)
    cluster.engine.deploy(charm, APP, image | tls_files, 3, is_trusted)
    cluster.relate("valkey-client", PARTNER)
    cluster.wait_until_healthy(3)


def _assert_first_address_serves(cluster: Deployment, count: int) -> None:
    cluster.wait_for(PARTNER)
    written = cluster.run(f"{PARTNER}/0", "count")
    assert written["address"].startswith(f"{APP}.{cluster.engine.namespace}.svc")
    assert written["reply"] == f"+OK :{count}"


def test_client_that_is_related_during_deployment_keeps_its_first_address(cluster: Deployment):
    """The later tests write there again after a failover, scaling and a refresh."""
    _assert_first_address_serves(cluster, 1)
    cluster.run(cluster.leader(), "switchover")
    cluster.wait_until_healthy(3)
    _assert_first_address_serves(cluster, 2)


def test_write_replicates_to_every_unit(cluster: Deployment):
    cluster.write(KEY, "replicated")
    assert cluster.read_everywhere(KEY) == {"replicated"}


def test_replica_rejects_writes(cluster: Deployment):
    primary = cluster.primary()
    for unit in cluster.addresses():
        if unit != primary:
            with pytest.raises(redis.ReadOnlyError):
                cluster.client(unit).set(KEY, "no")


def test_all_units_return_same_passwords(cluster: Deployment):
    for action in ("get-initial-admin-password", "get-sentinel-password"):
        received = [dict(cluster.run(unit, action)) for unit in cluster.addresses()]
        assert received.count(received[0]) == 3


@pytest.mark.parametrize("port", [wire.REDIS_PORT, wire.SENTINEL_PORT])
def test_missing_or_wrong_password_is_rejected(cluster: Deployment, port: int):
    for address in cluster.addresses().values():
        with pytest.raises(redis.AuthenticationError):
            wire.connect(address, port, None).ping()
        with pytest.raises(redis.AuthenticationError):
            wire.connect(address, port, "wrong").ping()


def test_check_service_reports_running(cluster: Deployment):
    for unit in cluster.addresses():
        assert cluster.run(unit, "check-service")["result"] == "Service is running"


def test_deleted_primary_pod_rejoins_as_replica(cluster: Deployment):
    cluster.write(KEY, "kept when a pod goes")
    gone = cluster.primary()
    cluster.delete_pod(gone)
    cluster.wait_for_another_primary(gone)
    cluster.wait_until_healthy(3)
    assert cluster.primary() != gone
    _assert_first_address_serves(cluster, 3)
    assert cluster.read_everywhere(KEY) == {"kept when a pod goes"}


def test_units_added_after_failover_replicate_from_new_primary(cluster: Deployment):
    primary = cluster.primary()
    cluster.engine.scale(APP, 5)
    cluster.wait_until_healthy(5)
    assert cluster.primary() == primary
    assert cluster.read_everywhere(KEY) == {"kept when a pod goes"}


def test_removing_primary_unit_keeps_data(cluster: Deployment):
    cluster.run(cluster.leader(), "switchover", unit=f"{APP}/4")
    assert cluster.primary() == f"{APP}/4"
    cluster.write(KEY, "kept when the primary's unit goes")
    cluster.engine.scale(APP, 3)
    cluster.wait_until_healthy(3)
    _assert_first_address_serves(cluster, 4)
    assert cluster.read_everywhere(KEY) == {"kept when the primary's unit goes"}


def test_rotation_changes_passwords_and_keeps_data(cluster: Deployment):
    before = cluster.access()
    cluster.run(cluster.leader(), "rotate-passwords")

    def not_rotated() -> str:
        cluster.forget_passwords()
        now = cluster.access()
        changed = now.redis_password != before.redis_password
        return "" if changed else "the old password is still the one to use"

    cluster.until(not_rotated)
    cluster.wait_until_healthy(3)
    assert cluster.read_everywhere(KEY) == {"kept when the primary's unit goes"}

    def accepted() -> list[str]:
        return [unit for unit in cluster.addresses() if _accepts(cluster, unit, before)]

    cluster.until(accepted)


def _accepts(cluster: Deployment, unit: str, access: wire.Access) -> bool:
    address = cluster.addresses()[unit]
    try:
        wire.connect(address, wire.REDIS_PORT, access.redis_password).ping()
    except redis.AuthenticationError:
        return False
    return True


def _deploy(cluster: Deployment, charms: Path, app: str) -> None:
    cluster.engine.deploy(charms / f"{app}.charm", app, {}, 1)


def _count(cluster: Deployment) -> int:
    return int(cluster.run(f"{COUNTER}/0", "count")["count"])


def _databag(cluster: Deployment, endpoint: str) -> dict[str, Any]:
    """Return the application databag as the partner sees it, with JSON values decoded."""
    found = cluster.run(f"{PARTNER}/0", "get-databag", endpoint=endpoint)["databag"]
    return {key: json.loads(value) for key, value in json.loads(found).items()}


def test_redis_relation_client_can_write(cluster: Deployment, partner_charms: Path):
    _deploy(cluster, partner_charms, COUNTER)
    cluster.integrate("redis", COUNTER)
    assert _count(cluster) == 1
    assert cluster.client(cluster.primary()).get(f"{COUNTER}:count") == "1"


def test_valkey_client_is_limited_to_its_key_prefix(cluster: Deployment):
    login = cluster.run(f"{PARTNER}/0", "get-login")
    assert login["endpoints"].startswith(f"{APP}.{cluster.engine.namespace}.svc")
    # Cluster DNS names do not resolve on the test host.
    primary = cluster.addresses()[cluster.primary()]
    with redis.Redis(primary, username=login["username"], password=login["password"]) as client:
        assert client.set(f"{PARTNER}:{KEY}", "mine")
        with pytest.raises(redis.exceptions.NoPermissionError):
            client.get(KEY)


def test_backup_to_s3_is_restored(cluster: Deployment, tmp_path: Path):
    def backups() -> list[dict[str, str]]:
        return json.loads(cluster.run(cluster.leader(), "list-backups", output="json")["backups"])

    with object_store.running(tmp_path, subprocess.Popen, cluster.own_address()) as settings:
        cluster.engine.config(PARTNER, {"store": json.dumps(settings)})
        with cluster.related("s3-credentials", PARTNER):
            cluster.write(KEY, "in the backup")
            cluster.run(cluster.leader(), "create-backup")
            cluster.until(lambda: [each["backup-status"] for each in backups()] != ["finished"])
            cluster.write(KEY, "after the backup")
            cluster.run(cluster.leader(), "restore", **{"backup-id": backups()[0]["backup-id"]})
            cluster.wait_until_healthy(3)
            assert cluster.read_everywhere(KEY) == {"in the backup"}


def test_backups_are_listed_from_azure(cluster: Deployment):
    empty = "<EnumerationResults><Blobs></Blobs></EnumerationResults>"
    with recording(cluster.own_address(), empty) as store:
        settings = {"endpoint": store.url, "storage-account": "shop", "container": "backups"}
        settings |= {"secret-key": base64.b64encode(b"of the test").decode(), "path": "redis"}
        cluster.engine.config(PARTNER, {"store": json.dumps(settings)})
        with cluster.related("azure-credentials", PARTNER):
            assert cluster.run(cluster.leader(), "list-backups", output="json")["backups"] == "[]"
    request = store.requests[-1]
    assert request.path.startswith("/backups?") and "prefix=redis/" in request.path
    assert request.authorization.startswith("SharedKey shop:")


def test_backups_are_listed_from_gcs(cluster: Deployment):
    with recording(cluster.own_address(), "<ListBucketResult></ListBucketResult>") as store:
        key_file = {"gcs_base_url": store.url, "disable_oauth": True}
        key_file |= {"private_key": "", "private_key_id": "1", "client_email": ""}
        settings = {"bucket": "backups", "path": "redis", "secret-key": json.dumps(key_file)}
        cluster.engine.config(PARTNER, {"store": json.dumps(settings)})
        with cluster.related("gcs-credentials", PARTNER):
            assert cluster.run(cluster.leader(), "list-backups", output="json")["backups"] == "[]"
    request = store.requests[-1]
    assert request.path.startswith("/backups?") and "prefix=redis/" in request.path


def test_scrape_jobs_reach_metrics_of_every_unit(cluster: Deployment):
    with cluster.related("metrics-endpoint", PARTNER):
        received = _databag(cluster, "metrics-endpoint")
    assert received["alert_rules"]["groups"]
    assert [job["job_name"] for job in received["scrape_jobs"]] == ["redis", "sentinel"]
    for job in received["scrape_jobs"]:
        (target,) = job["static_configs"][0]["targets"]
        path = f"{job['metrics_path']}?{urlencode(job.get('params', {}), doseq=True)}"
        for address in cluster.addresses().values():
            with DIRECT.open(f"http://{target.replace('*', address)}{path}", timeout=30) as reply:
                assert b"\nredis_up 1\n" in reply.read()


def test_dashboards_are_published_unchanged(cluster: Deployment):
    with cluster.related("grafana-dashboard", PARTNER):
        templates = _databag(cluster, "grafana-dashboard")["dashboards"]["templates"]
    arrived = {lzma.decompress(base64.b64decode(each["content"])) for each in templates.values()}
    assert arrived == {path.read_bytes() for path in ROOT.glob("src/grafana_dashboards/*.json")}


def test_logs_of_every_unit_are_forwarded(cluster: Deployment):
    with recording(cluster.own_address()) as loki:

        def senders() -> set[str]:
            streams = [each for sent in loki.requests for each in json.loads(sent.body)["streams"]]
            return {each["stream"]["juju_unit"] for each in streams if "DB saved" in str(each)}

        cluster.engine.config(PARTNER, {"logs": f"{loki.url}/loki/api/v1/push"})
        with cluster.related("logging", PARTNER):
            for unit in cluster.addresses():
                cluster.client(unit).bgsave()
            cluster.until(lambda: cluster.addresses().keys() - senders())


def test_traces_are_sent_over_tls(cluster: Deployment, ca: CertificateAuthority, tmp_path: Path):
    host = cluster.own_address()
    with recording(host, tls_files=ca.issue(host).write(tmp_path)) as tempo:
        cluster.engine.config(PARTNER, {"traces": tempo.url, "authority": ca.pem})
        with (
            cluster.related("receive-ca-cert", PARTNER),
            cluster.related("charm-tracing", PARTNER),
        ):
            cluster.run(cluster.leader(), "check-service")
            cluster.until(lambda: not any(b"check_service" in e.body for e in tempo.requests))
    assert {request.path for request in tempo.requests} == {"/v1/traces"}


def test_clients_receive_ca_of_certificates_relation(cluster: Deployment, partner_charms: Path):
    _deploy(cluster, partner_charms, CA_APP)
    with cluster.related("certificates", CA_APP):
        cluster.engine.config(APP, {"enable-tls": True})
        cluster.until(lambda: cluster.ports_not_using(tls=True), limit_s=300)
        cluster.wait_for(PARTNER)
        cluster.trust(cluster.run(f"{PARTNER}/0", "get-login")["ca"])
        cluster.wait_until_healthy(3)
        assert _count(cluster) == 2
        cluster.switch_tls(False)


def test_every_endpoint_was_integrated(cluster: Deployment):
    metadata = yaml.safe_load((ROOT / "metadata.yaml").read_text())
    assert cluster.integrated == {*metadata["provides"], *metadata["requires"]}


def test_refresh_keeps_data(cluster: Deployment, charm: Path, image: dict[str, str]):
    cluster.write(KEY, "kept in a refresh")
    cluster.roll_out(lambda: cluster.engine.refresh(APP, charm, image))
    assert cluster.read_everywhere(KEY) == {"kept in a refresh"}
    assert _count(cluster) == 3
    _assert_first_address_serves(cluster, 5)


def test_memory_option_sets_the_limit_of_every_unit(cluster: Deployment, is_trusted: bool):
    if not is_trusted:
        pytest.skip("The option needs --trust")
    cluster.roll_out(lambda: cluster.engine.config(APP, {"memory": "500M"}))
    limits = {cluster.client(unit).info("memory")["maxmemory"] for unit in cluster.addresses()}
    assert len(limits) == 1 and 200 << 20 < limits.pop() < 500 << 20
    assert cluster.read_everywhere(KEY) == {"kept in a refresh"}


def test_toggling_tls_keeps_data(cluster: Deployment, ca: CertificateAuthority):
    cluster.trust(ca.pem)
    for wanted in (True, False):
        cluster.switch_tls(wanted)
        assert cluster.read_everywhere(KEY) == {"kept in a refresh"}


def test_scaling_from_zero_gives_three_serving_units(cluster: Deployment):
    # Juju 4 gives the new units empty volumes, on which they start only with start-empty.
    cluster.engine.config(APP, {"start-empty": True})
    cluster.engine.scale(APP, 0)
    cluster.wait_for_units(0)
    cluster.engine.scale(APP, 3)
    cluster.wait_until_healthy(3)
    cluster.write(KEY, "after nothing")
    assert cluster.read_everywhere(KEY) == {"after nothing"}


def test_application_with_tls_is_removed_without_force(cluster: Deployment):
    cluster.integrate("certificates", CA_APP)
    cluster.engine.config(APP, {"enable-tls": True})
    cluster.until(lambda: cluster.ports_not_using(tls=True), limit_s=300)
    cluster.engine.remove(APP)
    cluster.until(lambda: APP in cluster.engine.applications(), limit_s=600)
