# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""An application with a given configuration, an object store and continuous writers."""

import dataclasses
import threading
import time
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

from trials import object_store
from trials.ca import CertificateAuthority
from trials.chaos.guarantees import without_wait
from trials.chaos.mixed.configurations import JUJU_SETTINGS, PLAIN_CLIENT, Configuration
from trials.clients.checker import acknowledged
from trials.cluster import APP, ROOT, Cluster
from trials.writers import Writers

DOWN_AFTER_MS = 4000
"""Twice the default, so that five busy units on two cores cause no needless failover."""
SETTINGS = {
    "profile": "field",
    "memory_mb": 384,
    "storage_mb": 128,
    "nodes": 5,
    # The application has to recover without update-status.
    "update_status_s": 86_400,
}
PERIOD_S = 0.05
"""The interval between writes. It must be shorter than the pause by which a restore is found."""
REFUSED_S = 3.0
"""A writer counts as refused after this long without an accepted write."""


class Deployment(Cluster):
    """A cluster whose clients follow changes of TLS and passwords, as related charms would.

    Args:
        folder: receives the certificates, the store's data and the writers' records.
    """

    writers: Writers

    def __init__(self, name: str, configuration: Configuration, folder: Path):
        settings = {**SETTINGS, **JUJU_SETTINGS[configuration.juju]}
        config = {**configuration.options, "down-after": DOWN_AFTER_MS}
        super().__init__(name, settings=settings, config=config, image=configuration.image)
        self.configuration, self.folder = configuration, folder
        self._ca = CertificateAuthority("Trials CA")
        self._stack = ExitStack()
        self._lock = threading.Lock()

    @contextmanager
    def running(self) -> Iterator[None]:
        """Deploy and start the writers. The caller destroys the model afterwards."""
        self.folder.mkdir(parents=True)
        client = self._ca.issue()
        (self.folder / "client.pem").write_text(client.cert + client.key)
        with self._stack:
            self.form(self.configuration.units, self._ca.issue("redis").write(self.folder))
            self.writers = Writers(
                self.model, self.access, self.folder, period_s=PERIOD_S, one_name=True
            )
            self._stack.callback(self.writers.stop)
            self.confirm_for(self.configuration.units)
            yield

    def deploy(
        self,
        units: int,
        config: Mapping[str, Any],
        resources: Mapping[str, str],
        base: str | None = None,
    ) -> None:
        super().deploy(units, config, resources, base)
        self.model.trust(APP, self.configuration.trust)
        self._stack.enter_context(object_store.related(self.model, APP, self.folder))
        if self.configuration.tls == "partial":
            self.model.deploy(ROOT / "trials/counter-charm", PLAIN_CLIENT)
            self.model.integrate(f"{APP}:redis", PLAIN_CLIENT)

    def tls_settings(self) -> dict[str, Any]:
        return {"ca": self._ca.pem, "certificate": str(self.folder / "client.pem"), "either": True}

    def learn(self, **changes: Any) -> None:
        with self._lock:
            super().learn(**changes)
            self.writers.reconfigure(**dataclasses.asdict(self.access))

    def confirm_for(self, units: int) -> None:
        """Make the writers wait for a majority of ``units``, if ``failover-quorum`` applies."""
        with self._lock:
            self.writers.reconfigure(replicas=units // 2 if self.configuration.has_quorum else 0)

    def credentials(self) -> dict[str, str]:
        """Return the secret. Unlike an action, this runs no hook that could hide a stall."""
        secrets = self.model.secrets(APP).values()
        (revisions,) = (each["revisions"] for each in secrets if each["label"] == "credentials")
        return revisions[max(revisions, key=int)]

    def follow_passwords(self) -> None:
        """Give the clients the current passwords."""
        secret = self.credentials()
        redis, sentinel = secret["redis-password"], secret["sentinel-password"]
        if (redis, sentinel) != (self.access.redis_password, self.access.sentinel_password):
            self.learn(redis_password=redis, sentinel_password=sentinel)

    @contextmanager
    def configured_transport(self) -> Iterator[None]:
        """Connect only with the configured transport during the block, instead of detecting it."""
        self.learn(ca=self._ca.pem if self.configuration.tls != "off" else "", either=False)
        try:
            yield
        finally:
            self.learn(**self.tls_settings())

    def refusals(self, needs_confirmation: bool = False) -> dict[str, str]:
        """Return the last error of each writer without a recently accepted or confirmed write."""
        self.follow_passwords()
        found = {}
        for client, writes in self.writers.written().items():
            since_s = time.monotonic() - REFUSED_S
            recent = [each for each in writes[-100:] if each.end_s > since_s]
            if not acknowledged(recent if needs_confirmation else map(without_wait, recent)):
                found[client] = str(recent[-1].error) if recent else "no answer"
        return found

    def app_status(self) -> dict[str, str]:
        return self.model.status()["applications"][APP]["status"]

    def not_rolled_out(self) -> list[str]:
        """Return a problem until all pods have the latest revision, even if a refresh pauses."""
        status = self.model.objects("statefulsets")[APP]["status"]
        is_held = status["currentRevision"] != status["updateRevision"]
        return self.rolling() or ["the refresh is incomplete"] * is_held
