"""Simulates when each node applies the changes of EndpointSlices.

The EndpointSlice controller does not batch: each change of a pod or a selector is one write for
each Service whose endpoints differ. A new selector with the same endpoints is no write; a new
condition of an endpoint is. What follows depends on the setting ``proxy``:

- An idle kube-proxy syncs at the first write. All later ones, of any Service, wait until
  ``minSyncPeriod`` after the end of that sync.
- Up to Kubernetes 1.33 it has a token bucket instead, with two tokens and one more for each
  ``minSyncPeriod``. A write that finds no token waits as above.
- Cilium buffers the writes, and applies them at each node's own tick.
- In a MicroK8s of several nodes, an API server finds the writes of the others by polling. A change
  waits for the poll of the controller's node, the first here, and its EndpointSlice for the poll
  of each other node. Then kube-proxy applies it.

Source: Kubernetes, pkg/controller/endpointslice/endpointslice_controller.go, and in pkg/proxy
runner/bounded_frequency_runner.go (pkg/util/async up to 1.33), servicechangetracker.go and
endpointslicecache.go; Cilium, pkg/loadbalancer/reflectors/k8s.go and ``Buffer`` of cilium/stream;
k8s-dqlite, pkg/backend/internal/backend/watcher.go.
"""

import math
import random
import sched
import threading
import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass

from lab.kubernetes.netfilter import Endpoint
from lab.model.settings import Settings

CILIUM_TICK_S = 0.5
DQLITE_POLL_S = 1.0
_BURST = 2
_IDLE_TICKS = 4

type Routes = dict[Endpoint, list[Endpoint]]


@dataclass(frozen=True)
class Slice:
    """A proxy's view of one Service.

    Attributes:
        conditions: whatever else causes a sync when it changes, such as the pods' readiness.
    """

    routes: Routes
    conditions: object = None


type Slices = Mapping[str, Slice]
type Receiver = Callable[[Slices], None]


class Clock:
    """Runs functions one at a time, in a thread of its own."""

    def __init__(self) -> None:
        self._events = sched.scheduler(self.now)
        self._added = threading.Event()
        threading.Thread(target=self._run, name="proxy", daemon=True).start()

    def now(self) -> float:
        return time.monotonic()

    def at(self, time_s: float, work: Callable[[], None]) -> None:
        self._events.enterabs(time_s, 0, work)
        self._added.set()

    def _run(self) -> None:
        while True:
            self._added.clear()
            self._added.wait(self._events.run(blocking=False))


class _Ticker:
    """Passes the writes on at its next tick: one by one, or as one if it ``merges``.

    The phase is drawn anew after a rest, so that one model meets all offsets between nodes.
    """

    def __init__(
        self, clock: Clock, period_s: float, then: Receiver, merges: bool = False
    ) -> None:
        self._clock = clock
        self._period_s = period_s
        self._then = then
        self._merges = merges
        self._buffer: list[Slices] = []
        self._tick_s = -math.inf

    def receive(self, slices: Slices) -> None:
        now_s = self._clock.now()
        if now_s > self._tick_s + _IDLE_TICKS * self._period_s:
            self._tick_s = now_s + random.uniform(0, self._period_s)
        while self._tick_s < now_s:
            self._tick_s += self._period_s
        self._buffer.append(slices)
        self._clock.at(self._tick_s, self._tick)

    def _tick(self) -> None:
        buffer, self._buffer = self._buffer, []
        for slices in buffer[-1:] if self._merges else buffer:
            self._then(slices)


class _Syncer:
    """Applies the latest write that it has received, as often as its rate limit allows."""

    def __init__(self, clock: Clock, settings: Callable[[], Settings], then: Receiver) -> None:
        self._clock = clock
        self._settings = settings
        self._then = then
        self._latest: Slices = {}
        self._synced: Slices = {}
        self._is_syncing = False
        self._ended_s = -math.inf
        self._bucket_full_s = -math.inf

    def receive(self, slices: Slices) -> None:
        self._latest = slices
        self._try_sync()

    def _try_sync(self) -> None:
        if self._is_syncing or self._latest == self._synced:
            return
        settings, now_s = self._settings(), self._clock.now()
        pause_s = _pause_s(settings)
        has_token = self._bucket_full_s - now_s <= (_BURST - 1) * pause_s
        if now_s >= self._ended_s + pause_s or (settings.proxy == "kube-proxy-1.33" and has_token):
            self._bucket_full_s = max(self._bucket_full_s, now_s) + pause_s
            self._is_syncing, self._synced = True, self._latest
            self._clock.at(now_s + settings.service_delay_s, self._end_sync)
        else:
            self._clock.at(self._ended_s + pause_s, self._try_sync)

    def _end_sync(self) -> None:
        self._then(self._synced)
        self._is_syncing, self._ended_s = False, self._clock.now()
        self._try_sync()


def _pause_s(settings: Settings) -> float:
    return 0.0 if settings.proxy == "cilium" else settings.service_pause_s


class Proxy:
    """Passes the routes of each node to ``apply``; those of one if all nodes are in step."""

    def __init__(
        self,
        settings: Callable[[], Settings],
        apply: Callable[[list[Routes]], None],
        clock: Clock | None = None,
    ) -> None:
        self._settings = settings
        self._apply = apply
        self._clock = clock or Clock()
        self._written: Slices = {}
        self._layout: tuple[str, int] | None = None
        self._receive: Receiver = lambda _: None
        self._routes: list[Routes] = []

    def update(self, slices: Slices) -> None:
        """Take the current state of all Services, by name. Does not block."""
        self._clock.at(self._clock.now(), lambda: self._write(slices))

    def _write(self, slices: Slices) -> None:
        settings, before = self._settings(), self._written
        if self._layout != (settings.proxy, settings.nodes):
            self._layout = (settings.proxy, settings.nodes)
            self._receive, before = self._connect(settings), {}
        self._written = slices
        changed = [name for name in slices if slices[name] != before.get(name)]
        if before and changed and _pause_s(settings):
            self._receive({**before, changed[0]: slices[changed[0]]})
        if slices != before:
            self._receive(slices)

    def _connect(self, settings: Settings) -> Receiver:
        """Start the proxies of all nodes anew, and return what takes the controller's writes."""
        clock = self._clock
        count = settings.nodes if settings.proxy in ("cilium", "microk8s") else 1
        routes = self._routes = (self._routes[:1] or [{}]) * count

        def syncer(node: int) -> Receiver:
            def apply(slices: Slices) -> None:
                routes[node] = {
                    at: to for each in slices.values() for at, to in each.routes.items()
                }
                self._apply(list(self._routes))

            return _Syncer(clock, self._settings, apply).receive

        nodes = [syncer(node) for node in range(count)]

        def broadcast(slices: Slices) -> None:
            for receive in nodes:
                receive(slices)

        if settings.proxy == "cilium":
            nodes[:] = [_Ticker(clock, CILIUM_TICK_S, each, merges=True).receive for each in nodes]
        elif settings.proxy == "microk8s":
            nodes[1:] = [_Ticker(clock, DQLITE_POLL_S, each).receive for each in nodes[1:]]
            return _Ticker(clock, DQLITE_POLL_S, broadcast).receive
        return broadcast
