# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""An application can be removed from every state, without ``--force``."""

from __future__ import annotations

import secrets
from collections.abc import Iterable, Iterator, Mapping
from contextlib import ExitStack
from pathlib import Path
from typing import Any, TypeVar

import pytest

from lab import Model, network, sandbox
from lab.kubernetes.kinds import KINDS
from lab.kubernetes.objects import partition_of
from tests.functional.helpers.restore import KEY
from tests.lab.helpers import quorum
from tests.lab.helpers.backups import backup_ids, run_action
from tests.lab.helpers.lab_cluster import APP, LIGHT_PERIOD_S, LIMIT_S, ROOT, Cluster
from tests.lab.helpers.stub_client import STUB_CLIENT
from tests.lab.security.helpers import certificates
from tests.lab.security.helpers.tls_cluster import TlsCluster
from trials import object_store, sides
from trials.ca import CertificateAuthority

C = TypeVar("C", bound=Cluster)
UNITS_CA, CLIENTS_CA = CertificateAuthority("unit CA"), CertificateAuthority("client CA")
EVERYTHING = {
    "enable-tls": True,
    "tls-auth-clients": True,
    "failover-quorum": True,
    "continuous-backup": True,
    "expose-external": "loadbalancer",
}
CLIENTS = (("redis", "redis-1"), ("valkey-client", "valkey-1"))
COS = (("metrics-endpoint", "metrics"), ("grafana-dashboard", "dashboards"), ("logging", "logs"))
TRACING = (("charm-tracing", "traces"), ("receive-ca-cert", "authorities"))
"""Only in a long test, because with tracing the charm skips no hook, and each takes longer."""
PROGRAMS = ("redis-server", "valkey-server", "-sentinel ", "pod-agent", "-m backups.")
"""Parts of the command lines of all that the charm starts."""


class FullCluster(TlsCluster):
    """Valkey with every feature on from the start, which takes the fewest hooks."""

    period_s = LIGHT_PERIOD_S

    def __init__(self, folder: Path, servers: ExitStack, **settings: Any):
        super().__init__("everything", folder, EVERYTHING, **settings)
        self._servers = servers

    def deploy(
        self,
        units: int,
        config: Mapping[str, Any],
        resources: Mapping[str, str],
        base: str | None = None,
    ) -> None:
        model = self.model
        model.deploy(certificates.CHARM, app="ca", settings=self._settings)
        model.deploy(STUB_CLIENT, app="stub")
        contents = {"tls-client-ca": {"tls-ca": CLIENTS_CA.pem}, "backup-key": {"key": KEY}}
        ids = {option: model.add_secret(content) for option, content in contents.items()}
        image = {"redis-image": "valkey-9"}
        model.deploy(ROOT, APP, units, config={**config, **ids}, resources=image, trust=True)
        for secret in ids.values():
            model.grant_secret(secret, APP)
        model.integrate(f"{APP}:certificates", "ca:certificates")
        self.relate(CLIENTS + COS)
        self._servers.enter_context(object_store.related(model, APP, self._folder))

    def relate(self, endpoints: Iterable[tuple[str, str]]) -> None:
        for ours, theirs in endpoints:
            self.model.integrate(f"{APP}:{ours}", f"stub:{theirs}")

    def tls_settings(self) -> dict[str, Any]:
        issued, file = CLIENTS_CA.issue(), self._folder / "client.pem"
        file.write_text(issued.cert + issued.key)
        return {"ca": certificates.ca_bundle(self), "certificate": str(file)}


class FilesCluster(TlsCluster):
    """Redis with TLS from the file resources."""

    period_s = LIGHT_PERIOD_S

    def form(self, units: int, resources: Mapping[str, str] | None = None) -> None:
        self._config["enable-tls"] = True
        super().form(units, UNITS_CA.issue("any").write(self._folder))

    def tls_settings(self) -> dict[str, Any]:
        issued, file = UNITS_CA.issue(), self._folder / "client.pem"
        file.write_text(issued.cert + issued.key)
        return {"ca": UNITS_CA.pem, "certificate": str(file)}


@pytest.fixture
def stack() -> Iterator[ExitStack]:
    """Cleans up after the report of a failed test has the cluster's diagnostics."""
    with ExitStack() as stack:
        yield stack


def form(stack: ExitStack, cluster: C, units: int) -> C:
    stack.callback(cluster.destroy)
    cluster.form(units)
    return cluster


def deploy_with_tls(stack: ExitStack, folder: Path, files: Mapping[str, str]) -> Cluster:
    """Deploy two units without waiting, and without writers."""
    cluster = TlsCluster("unformed", folder)
    Cluster.running.append(cluster)
    stack.callback(cluster.destroy)
    cluster.deploy(2, {"enable-tls": True}, files)
    return cluster


def remains(model: Model) -> list[str]:
    """Return the application's Kubernetes objects, Juju secrets and processes."""
    found = [f"{kind}/{name}" for kind in KINDS for name in model.objects(kind) if APP in name]
    owners = (secret["owner"] for secret in model.secrets().values())
    found += [f"secret of {owner}" for owner in owners if owner.startswith(APP)]
    # A standby's source runs at the clients' address.
    running = [line for line in sandbox.leftovers(model.dir) if network.CLIENTS not in line]
    return found + [line for line in running if any(each in line for each in PROGRAMS)]


def wait_until_removed(cluster: Cluster, *apps: str) -> None:
    """Wait until the applications are gone; assert that no hook failed and nothing is left."""
    model = cluster.model

    def problems() -> list[str]:
        assert [(hook.unit, hook.name) for hook in model.hooks() if hook.rc > 0] == []
        return sorted(model.status()["applications"].keys() & apps)

    cluster.until(problems)
    assert cluster.errors() == []
    assert remains(model) == []


def remove(cluster: Cluster) -> None:
    cluster.model.remove_application(APP)
    wait_until_removed(cluster, APP)


def test_application_with_everything_on_is_used_and_removed(stack: ExitStack, tmp_path: Path):
    cluster = form(stack, FullCluster(tmp_path, stack), 3)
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

    remove(cluster)

    assert [each["owner"] for each in model.secrets().values()].count("user") == 2


@pytest.mark.long
def test_model_with_everything_on_is_destroyed(stack: ExitStack, tmp_path: Path):
    """The units see their application and its relations die before they are dying themselves."""
    cluster = form(stack, FullCluster(tmp_path, stack, cleanup_delay_s=20), 3)
    model = cluster.model
    cluster.relate(TRACING)
    model.wait_idle(LIMIT_S)
    apps = list(model.status()["applications"])
    for app in apps:
        model.remove_application(app)
    for secret_id, secret in model.secrets().items():
        if secret["owner"] == "user":
            model.remove_secret(secret_id)
    wait_until_removed(cluster, *apps)
    assert model.secrets() == {}


@pytest.mark.long
@pytest.mark.parametrize(
    "settings",
    [{}, {"juju_version": "4.0.15", "departed": "late"}],
    ids=["juju-3.6", "juju-4.0"],
)
def test_application_with_certificate_files_is_removed(
    stack: ExitStack, tmp_path: Path, settings: dict[str, Any]
):
    remove(form(stack, FilesCluster("files", tmp_path, {"tls-auth-clients": True}, **settings), 2))


@pytest.mark.long
def test_blocked_application_is_removed(stack: ExitStack, tmp_path: Path):
    """Without a certificate, it has never started."""
    cluster = deploy_with_tls(stack, tmp_path, {})
    cluster.wait_for_status(f"{APP}/1", "blocked", "Not enough certificates")
    remove(cluster)


@pytest.mark.long
def test_standby_is_removed_and_its_source_keeps_serving(stack: ExitStack, tmp_path: Path):
    cluster = deploy_with_tls(stack, tmp_path, UNITS_CA.issue("any").write(tmp_path))
    source = stack.enter_context(sides.bare_redis(cluster.model, tmp_path / "source"))
    sides.Application(cluster.model, APP).set_source(sides.source_secret(source))
    cluster.wait_for_status(APP, "active", "follows ")
    cluster.until(lambda: cluster.not_active(2))
    cluster.until(lambda: ["no link"] * (source.info()["connected_slaves"] != "1"))
    remove(cluster)
    assert source.ask("SET order paid") == ["OK"]
    cluster.until(lambda: ["still linked"] * (source.info()["connected_slaves"] != "0"))


@pytest.mark.long
def test_application_is_removed_while_primary_loads_backup(stack: ExitStack, tmp_path: Path):
    cluster = form(stack, FilesCluster("restore", tmp_path), 2)
    stack.enter_context(object_store.related(cluster.model, APP, tmp_path))
    cluster.model.wait_idle(LIMIT_S)
    primary, leader = cluster.primary(), cluster.leader()
    writes = (f"SET slow:{n} {secrets.token_hex(600)}" for n in range(1500))
    cluster.ask(primary, "redis", *writes)
    backup = run_action(cluster, leader, "create-backup")["backup-id"]
    cluster.until(lambda: [] if backup in backup_ids(cluster) else ["the backup is not listed"])
    # Loading takes two minutes. Redis answers the charm between two keys.
    slow = "key-load-delay 80000 loading-process-events-interval-bytes 1024"
    assert cluster.ask(primary, "redis", f"CONFIG SET {slow}") == ["OK"]
    run_action(cluster, leader, "restore", **{"backup-id": backup})
    cluster.wait_for_status(leader, "maintenance", "verifying and loading")
    remove(cluster)


@pytest.mark.long
def test_application_is_removed_during_paused_refresh(stack: ExitStack, tmp_path: Path):
    cluster = form(stack, FilesCluster("paused", tmp_path), 3)
    model = cluster.model
    model.trust(APP)
    model.config(APP, {"pause-after-unit-refresh": "first"})

    def is_not_held() -> list[str]:
        return ["not held"] * (partition_of(model.objects("statefulsets")[APP]) != 2)

    cluster.until(is_not_held)
    model.refresh(APP, ROOT)
    cluster.wait_for_status(APP, "blocked", "1 of 3")
    remove(cluster)
