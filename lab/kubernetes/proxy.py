"""Simulates when kube-proxy applies the changes of EndpointSlices.

The EndpointSlice controller does not batch: each change of a pod or a selector is one write for
each Service whose endpoints differ. An idle kube-proxy syncs at the first write. All later ones,
of any Service, wait until ``minSyncPeriod`` after the end of that sync. A new selector with the
same endpoints causes no sync; a new condition of an endpoint does.

Source: Kubernetes, pkg/controller/endpointslice/endpointslice_controller.go, and in pkg/proxy
runner/bounded_frequency_runner.go, servicechangetracker.go and endpointslicecache.go.
"""

from __future__ import annotations

import threading
import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass

from lab.kubernetes.netfilter import Endpoint
from lab.model.settings import Settings

Routes = dict[Endpoint, list[Endpoint]]


@dataclass(frozen=True)
class Slice:
    """kube-proxy's view of one Service.

    Attributes:
        conditions: whatever else causes a sync when it changes, such as the pods' readiness.
    """

    routes: Routes
    conditions: object = None


class Proxy:
    """Passes the routes of all Services to ``apply``, from a thread of its own."""

    def __init__(self, settings: Callable[[], Settings], apply: Callable[[Routes], None]) -> None:
        self._settings = settings
        self._apply = apply
        self._changed = threading.Condition()
        self._latest: Mapping[str, Slice] = {}
        self._syncing: Mapping[str, Slice] | None = None
        threading.Thread(target=self._run, name="kube-proxy", daemon=True).start()

    def update(self, slices: Mapping[str, Slice]) -> None:
        """Take the current state of all Services, by name. Does not block."""
        with self._changed:
            before, self._latest = self._latest, slices
            if self._syncing is not None or slices == before:
                return
            self._syncing = slices
            written = [name for name in slices if slices[name] != before.get(name)]
            if written and self._settings().service_pause_s:
                self._syncing = {**before, written[0]: slices[written[0]]}
            self._changed.notify()

    def _run(self) -> None:
        while True:
            with self._changed:
                while (slices := self._syncing) is None:
                    self._changed.wait()
            time.sleep(self._settings().service_delay_s)
            self._apply({at: ends for each in slices.values() for at, ends in each.routes.items()})
            time.sleep(self._settings().service_pause_s)
            with self._changed:
                self._syncing = None if self._latest == slices else self._latest
