# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The charm on a real Juju and Kubernetes, such as MicroK8s: one life of one application.

The tests run in this order, each from where the one before left the application; the first that
fails is the last.
"""

from __future__ import annotations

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
from tests.integration.helpers.partners import AUTHORITY, COUNTER, PARTNER
from tests.integration.helpers.recorder import recording
from trials import object_store
from trials.authority import Authority
from trials.clients import wire

ROOT = Path(__file__).parents[2]
KEY = "integration"
DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def test_three_units_form_a_cluster(
    cluster: Deployment, charm: Path, image: dict[str, str], tls_files: dict[str, str]
):
    cluster.engine.deploy(charm, APP, image | tls_files, 3)
    cluster.wait_until_right(3)


def test_write_to_the_primary_is_read_from_every_unit(cluster: Deployment):
    cluster.write(KEY, "replicated")
    assert cluster.read_everywhere(KEY) == {"replicated"}


def test_a_replica_refuses_writes(cluster: Deployment):
    primary = cluster.primary()
    for unit in cluster.addresses():
        if unit != primary:
            with pytest.raises(redis.ReadOnlyError):
                cluster.client(unit).set(KEY, "no")


def test_every_unit_tells_the_same_passwords(cluster: Deployment):
    for action in ("get-initial-admin-password", "get-sentinel-password"):
        told = [dict(cluster.run(unit, action)) for unit in cluster.addresses()]
        assert told.count(told[0]) == 3


@pytest.mark.parametrize("port", [wire.REDIS_PORT, wire.SENTINEL_PORT])
def test_login_without_the_password_is_refused(cluster: Deployment, port: int):
    for address in cluster.addresses().values():
        with pytest.raises(redis.AuthenticationError):
            wire.connect(address, port, None).ping()
        with pytest.raises(redis.AuthenticationError):
            wire.connect(address, port, "wrong").ping()


def test_check_service_says_that_redis_runs(cluster: Deployment):
    for unit in cluster.addresses():
        assert cluster.run(unit, "check-service")["result"] == "Service is running"


def test_a_deleted_pod_comes_back_as_a_replica(cluster: Deployment):
    cluster.write(KEY, "kept when a pod goes")
    gone = cluster.primary()
    cluster.delete_pod(gone)
    cluster.wait_for_another_primary(gone)
    cluster.wait_until_right(3)
    assert cluster.primary() != gone
    assert cluster.read_everywhere(KEY) == {"kept when a pod goes"}


def test_units_that_come_after_a_failover_follow_the_new_primary(cluster: Deployment):
    primary = cluster.primary()
    cluster.engine.scale(APP, 5)
    cluster.wait_until_right(5)
    assert cluster.primary() == primary
    assert cluster.read_everywhere(KEY) == {"kept when a pod goes"}


def test_removing_the_unit_of_the_primary_keeps_the_data(cluster: Deployment):
    cluster.run(cluster.leader(), "switchover", unit=f"{APP}/4")
    assert cluster.primary() == f"{APP}/4"
    cluster.write(KEY, "kept when the primary's unit goes")
    cluster.engine.scale(APP, 3)
    cluster.wait_until_right(3)
    assert cluster.read_everywhere(KEY) == {"kept when the primary's unit goes"}


def test_a_rotation_gives_other_passwords_and_keeps_the_data(cluster: Deployment):
    before = cluster.access()
    cluster.run(cluster.leader(), "rotate-passwords")

    def missing() -> str:
        cluster.forget_passwords()
        now = cluster.access()
        changed = now.redis_password != before.redis_password
        return "" if changed else "the old password is still the one to use"

    cluster.until(missing)
    cluster.wait_until_right(3)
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
    """Return what the application tells the partner, each value decoded."""
    found = cluster.run(f"{PARTNER}/0", "get-databag", endpoint=endpoint)["databag"]
    return {key: json.loads(value) for key, value in json.loads(found).items()}


def test_client_of_redis_writes(cluster: Deployment, partner_charms: Path):
    _deploy(cluster, partner_charms, COUNTER)
    cluster.integrate("redis", COUNTER)
    assert _count(cluster) == 1
    assert cluster.client(cluster.primary()).get(f"{COUNTER}:count") == "1"


def test_client_of_valkey_client_writes_only_its_prefix(cluster: Deployment, partner_charms: Path):
    _deploy(cluster, partner_charms, PARTNER)
    cluster.integrate("valkey-client", PARTNER)
    login = cluster.run(f"{PARTNER}/0", "get-login")
    assert login["endpoints"].startswith(f"{APP}.{cluster.engine.namespace}.svc")
    # The names of the cluster do not resolve here.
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
            cluster.wait_until_right(3)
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


def test_backups_are_listed_from_google(cluster: Deployment):
    with recording(cluster.own_address(), "<ListBucketResult></ListBucketResult>") as store:
        key_file = {"gcs_base_url": store.url, "disable_oauth": True}
        key_file |= {"private_key": "", "private_key_id": "1", "client_email": ""}
        settings = {"bucket": "backups", "path": "redis", "secret-key": json.dumps(key_file)}
        cluster.engine.config(PARTNER, {"store": json.dumps(settings)})
        with cluster.related("gcs-credentials", PARTNER):
            assert cluster.run(cluster.leader(), "list-backups", output="json")["backups"] == "[]"
    request = store.requests[-1]
    assert request.path.startswith("/backups?") and "prefix=redis/" in request.path


def test_scrape_jobs_lead_to_the_metrics_of_every_unit(cluster: Deployment):
    with cluster.related("metrics-endpoint", PARTNER):
        told = _databag(cluster, "metrics-endpoint")
    assert told["alert_rules"]["groups"]
    assert [job["job_name"] for job in told["scrape_jobs"]] == ["redis", "sentinel"]
    for job in told["scrape_jobs"]:
        (target,) = job["static_configs"][0]["targets"]
        path = f"{job['metrics_path']}?{urlencode(job.get('params', {}), doseq=True)}"
        for address in cluster.addresses().values():
            with DIRECT.open(f"http://{target.replace('*', address)}{path}", timeout=30) as reply:
                assert b"\nredis_up 1\n" in reply.read()


def test_dashboards_arrive_whole(cluster: Deployment):
    with cluster.related("grafana-dashboard", PARTNER):
        templates = _databag(cluster, "grafana-dashboard")["dashboards"]["templates"]
    arrived = {lzma.decompress(base64.b64decode(each["content"])) for each in templates.values()}
    assert arrived == {path.read_bytes() for path in ROOT.glob("src/grafana_dashboards/*.json")}


def test_logs_of_every_unit_arrive(cluster: Deployment):
    with recording(cluster.own_address()) as loki:

        def senders() -> set[str]:
            streams = [each for sent in loki.requests for each in json.loads(sent.body)["streams"]]
            return {each["stream"]["juju_unit"] for each in streams if "DB saved" in str(each)}

        cluster.engine.config(PARTNER, {"logs": f"{loki.url}/loki/api/v1/push"})
        with cluster.related("logging", PARTNER):
            for unit in cluster.addresses():
                cluster.client(unit).bgsave()
            cluster.until(lambda: cluster.addresses().keys() - senders())


def test_traces_arrive_by_tls(cluster: Deployment, authority: Authority, tmp_path: Path):
    host = cluster.own_address()
    with recording(host, tls_files=authority.issue(host).write(tmp_path)) as tempo:
        cluster.engine.config(PARTNER, {"traces": tempo.url, "authority": authority.pem})
        with (
            cluster.related("receive-ca-cert", PARTNER),
            cluster.related("charm-tracing", PARTNER),
        ):
            cluster.run(cluster.leader(), "check-service")
            cluster.until(lambda: not any(b"check_service" in e.body for e in tempo.requests))
    assert {request.path for request in tempo.requests} == {"/v1/traces"}


def test_clients_get_the_authority_of_the_relation(cluster: Deployment, partner_charms: Path):
    _deploy(cluster, partner_charms, AUTHORITY)
    with cluster.related("certificates", AUTHORITY):
        cluster.engine.config(APP, {"enable-tls": True})
        cluster.until(lambda: cluster.without(tls=True), limit_s=300)
        cluster.wait_for(PARTNER)
        cluster.trust(cluster.run(f"{PARTNER}/0", "get-login")["ca"])
        cluster.wait_until_right(3)
        assert _count(cluster) == 2
        cluster.switch_tls(False)


def test_every_endpoint_was_integrated(cluster: Deployment):
    metadata = yaml.safe_load((ROOT / "metadata.yaml").read_text())
    assert cluster.integrated == {*metadata["provides"], *metadata["requires"]}


def test_a_refresh_keeps_the_data(cluster: Deployment, charm: Path, image: dict[str, str]):
    cluster.write(KEY, "kept in a refresh")
    cluster.rolled(lambda: cluster.engine.refresh(APP, charm, image))
    assert cluster.read_everywhere(KEY) == {"kept in a refresh"}
    assert _count(cluster) == 3


def test_tls_goes_on_and_off(cluster: Deployment, authority: Authority):
    cluster.trust(authority.pem)
    for wanted in (True, False):
        cluster.switch_tls(wanted)
        assert cluster.read_everywhere(KEY) == {"kept in a refresh"}


def test_scaling_from_zero_gives_three_serving_units(cluster: Deployment):
    # Juju 4 gives them new volumes. Without data nobody begins who has not been told so.
    cluster.engine.config(APP, {"start-empty": True})
    cluster.engine.scale(APP, 0)
    cluster.wait_for_units(0)
    cluster.engine.scale(APP, 3)
    cluster.wait_until_right(3)
    cluster.write(KEY, "after nothing")
    assert cluster.read_everywhere(KEY) == {"after nothing"}
