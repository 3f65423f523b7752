# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""An application can be removed from every state, without ``--force``."""

import secrets
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest

from lab.kubernetes.objects import partition_of
from tests.functional.helpers.restore import KEY
from tests.lab.helpers import quorum
from tests.lab.helpers.backups import create_backup, run_action
from tests.lab.helpers.lab_cluster import APP, LIGHT_PERIOD_S, LIMIT_S, ROOT, Cluster
from tests.lab.helpers.removal import remains, remove, wait_until_removed
from tests.lab.helpers.stub_client import CLIENTS, COS, STUB_CLIENT, TRACING, relate_stub
from tests.lab.security.helpers import certificates
from tests.lab.security.helpers.mutual_tls import CLIENTS_CA, UNITS_CA, write_pem
from trials import object_store, sides

pytestmark = pytest.mark.extended


EVERYTHING = {
    "enable-tls": True,
    "tls-auth-clients": True,
    "continuous-backup": True,
    "expose-external": "loadbalancer",
}
EVERYTHING_LIMIT_S = 300.0
"""Timeout for the hooks of all relations at once, or for a backup that loads for two minutes."""
type Make = Callable[..., Cluster]


@pytest.fixture
def new_cluster(tmp_path: Path) -> Iterator[Make]:
    """Makes a cluster that is not deployed yet, and destroys it after the test."""
    with ExitStack() as stack:
        options: dict[str, Any] = {"period_s": LIGHT_PERIOD_S, "hook_errors_only": True}
        yield lambda *args, **settings: stack.enter_context(
            Cluster("removal", tmp_path, *args, **options, **settings)
        )


def form_with_everything(cluster: Cluster) -> Cluster:
    """Deploy three units of Valkey with every feature on at once, which takes the fewest hooks."""
    model = cluster.model
    model.deploy(certificates.CHARM, app="ca", settings=cluster.settings)
    model.deploy(STUB_CLIENT, app="stub")
    contents = {"tls-client-ca": {"tls-ca": CLIENTS_CA.pem}, "backup-key": {"key": KEY}}
    ids = {option: model.add_secret(content) for option, content in contents.items()}
    config, image = {**cluster.config, **EVERYTHING, **ids}, {"redis-image": "valkey-9"}
    model.deploy(ROOT, APP, 3, config=config, resources=image, trust=True)
    for secret in ids.values():
        model.grant_secret(secret, APP)
    model.integrate(f"{APP}:certificates", "ca:certificates")
    relate_stub(cluster, CLIENTS + COS)
    cluster.servers.enter_context(object_store.related(model, APP, cluster.folder))
    cluster.until(lambda: cluster.not_active(3), EVERYTHING_LIMIT_S)
    client = write_pem(CLIENTS_CA.issue(), cluster.folder / "client.pem")
    cluster.until_formed(3, lambda: {"ca": certificates.ca_bundle(cluster), "certificate": client})
    return cluster


def deploy_with_tls(cluster: Cluster, units: int) -> None:
    """Deploy with TLS from the file resources, without waiting."""
    files = UNITS_CA.issue("any").write(cluster.folder)
    cluster.deploy(units, {**cluster.config, "enable-tls": True}, files)


def form_with_tls(cluster: Cluster, units: int) -> Cluster:
    deploy_with_tls(cluster, units)
    client = write_pem(UNITS_CA.issue(), cluster.folder / "client.pem")
    cluster.until_formed(units, lambda: {"ca": UNITS_CA.pem, "certificate": client})
    return cluster


def test_application_with_everything_on_is_used_and_removed(new_cluster: Make):
    cluster = form_with_everything(new_cluster())
    model, leader = cluster.model, cluster.leader()
    quorum.wait_until_in_effect(cluster)
    assert cluster.ask(cluster.primary(), "redis", "SET order paid", "WAIT 2 0") == ["OK", "2"]
    cluster.until(
        lambda: ["no window"] * ("periods" not in run_action(cluster, leader, "list-backups"))
    )
    cluster.assert_no_loss_or_error()
    before = "\n".join(remains(model))
    for each in ("primary-external", "majority", f"secret of {APP}/2", "pod-agent", "backups."):
        assert each in before

    remove(cluster, EVERYTHING_LIMIT_S)

    assert [each["owner"] for each in model.secrets().values()].count("user") == 2


@pytest.mark.long
def test_model_with_everything_on_is_destroyed(new_cluster: Make):
    """The units see their application and its relations die before they are dying themselves."""
    cluster = form_with_everything(new_cluster(cleanup_delay_s=20))
    model = cluster.model
    relate_stub(cluster, TRACING)
    model.wait_idle(EVERYTHING_LIMIT_S)
    apps = list(model.status()["applications"])
    for app in apps:
        model.remove_application(app)
    for secret_id, secret in model.secrets().items():
        if secret["owner"] == "user":
            model.remove_secret(secret_id)
    wait_until_removed(cluster, *apps, limit_s=EVERYTHING_LIMIT_S)
    assert model.secrets() == {}


@pytest.mark.long
@pytest.mark.parametrize(
    "settings",
    [{}, {"juju_version": "4.0.18", "departed": "late"}],
    ids=["juju-3.6", "juju-4.0"],
)
def test_application_with_certificate_files_is_removed(
    new_cluster: Make, settings: dict[str, Any]
):
    remove(form_with_tls(new_cluster({"tls-auth-clients": True}, **settings), 2))


@pytest.mark.long
def test_blocked_application_is_removed(new_cluster: Make):
    """Without a certificate, it has never started."""
    cluster = new_cluster()
    cluster.deploy(2, {"enable-tls": True}, {})
    cluster.wait_for_status(f"{APP}/1", "blocked", "Not enough certificates")
    remove(cluster)


@pytest.mark.long
def test_standby_is_removed_and_its_source_keeps_serving(new_cluster: Make):
    cluster = new_cluster()
    deploy_with_tls(cluster, 2)
    source = cluster.servers.enter_context(
        sides.bare_redis(cluster.model, cluster.folder / "source")
    )
    cluster.set_secret("replicate-from", sides.source_secret(source))
    cluster.wait_for_status(APP, "active", "follows ")
    cluster.until(lambda: cluster.not_active(2))
    cluster.until(lambda: ["no link"] * (source.info()["connected_slaves"] != "1"))
    remove(cluster)
    assert source.ask("SET order paid") == ["OK"]
    cluster.until(lambda: ["still linked"] * (source.info()["connected_slaves"] != "0"))


@pytest.mark.long
def test_application_is_removed_while_primary_loads_backup(new_cluster: Make):
    cluster = form_with_tls(new_cluster(), 2)
    cluster.servers.enter_context(object_store.related(cluster.model, APP, cluster.folder))
    cluster.model.wait_idle(LIMIT_S)
    primary, leader = cluster.primary(), cluster.leader()
    writes = (f"SET slow:{n} {secrets.token_hex(600)}" for n in range(1500))
    cluster.ask(primary, "redis", *writes)
    backup = create_backup(cluster, leader)
    # Loading takes two minutes. Redis answers the charm between two keys.
    slow = "key-load-delay 80000 loading-process-events-interval-bytes 1024"
    assert cluster.ask(primary, "redis", f"CONFIG SET {slow}") == ["OK"]
    run_action(cluster, leader, "restore", **{"backup-id": backup})
    cluster.wait_for_status(leader, "maintenance", "verifying and loading")
    remove(cluster, EVERYTHING_LIMIT_S)


@pytest.mark.long
def test_application_is_removed_during_paused_refresh(new_cluster: Make):
    cluster = form_with_tls(new_cluster(), 3)
    model = cluster.model
    model.trust(APP)
    model.config(APP, {"pause-after-unit-refresh": "first"})

    def is_not_held() -> list[str]:
        return ["not held"] * (partition_of(model.objects("statefulsets")[APP]) != 2)

    cluster.until(is_not_held)
    model.refresh(APP, ROOT)
    cluster.wait_for_status(APP, "blocked", "1 of 3")
    remove(cluster)
