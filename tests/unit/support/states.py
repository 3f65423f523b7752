# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Builders of ``ClusterState`` values; tests start from a stable state and change it."""

from collections.abc import Iterable, Mapping
from typing import Any

from msgspec.structs import replace

from core.acl_policy.acl import Credentials
from core.parsers.options import Config
from core.state import ClusterState
from core.values.nodes import KnownReplica, RedisView, SentinelView
from core.values.pod import ContainerView, Image, PodView, VolumeView
from decisions.settings.redis_config import SENTINEL_OPTIONS, max_lag_s
from tests.fakes import write_guard_of

CREDENTIALS = Credentials(
    passwords={
        "default": "admin-pw",
        "sentinel-default": "sentinel-admin-pw",
        "operator": "operator-pw",
        "replication": "replication-pw",
        "sentinel": "watcher-pw",
        "peers": "peers-pw",
        "exporter": "exporter-pw",
    }
)
IMAGE = Image(server="redis-server", user="redis", group="redis")
APP = "redis-k8s"
H0, H1, H2, H3, H4 = (f"redis-k8s-{number}" for number in range(5))
OPTIONS = SENTINEL_OPTIONS
SETTINGS = {
    "min-replicas-to-write": "1",
    "min-replicas-max-lag": str(max_lag_s(ClusterState(app=APP, host=H0))),
    "replica-priority": "100",
    "repl-ping-replica-period": "1",
}


def primary(**changes: Any) -> RedisView:
    """Return the view of a healthy primary with ``min-replicas-to-write`` set."""
    view = RedisView(
        role="primary",
        offset_bytes=100,
        priority=-1,
        connected_replicas=2,
        version="7.2.5",
        settings=SETTINGS,
    )
    return replace(view, **changes)


def replica(of: str, **changes: Any) -> RedisView:
    """Return the view of an in-sync replica."""
    view = RedisView(
        role="replica",
        primary_host=of,
        link_up=True,
        offset_bytes=100,
        priority=100,
        version="7.2.5",
        settings=SETTINGS,
    )
    return replace(view, **changes)


def sentinel(host: str, hosts: Iterable[str], of: str = H0, **changes: Any) -> SentinelView:
    """Return the view of a healthy Sentinel that has discovered all hosts."""
    hosts = tuple(hosts)
    view = SentinelView(
        primary_host=of,
        config_epoch=1,
        quorum=len(hosts) // 2 + 1,
        has_majority=True,
        replicas=tuple(
            KnownReplica(h, priority=100, link_up=True, down=False) for h in hosts if h != of
        ),
        others=frozenset(hosts) - {host},
        options=OPTIONS,
    )
    return replace(view, **changes)


def running(service: str) -> ContainerView:
    """Return the view of an up-to-date container that runs its service."""
    services = frozenset({service})
    return ContainerView(ready=True, current=True, running=services, services=services)


def at_rest(size: int = 3, host: str = H0, is_leader: bool = True, of: str = H0) -> ClusterState:
    """Return one unit's view of a stable application whose primary is ``of``."""
    hosts = (H0, H1, H2, H3, H4)[:size]
    write_guard = {"min-replicas-to-write": write_guard_of(size)}
    served = primary(replicas=frozenset(hosts) - {of})

    def with_guard(view: RedisView) -> RedisView:
        return replace(view, settings={**view.settings, **write_guard})

    return ClusterState(
        app=APP,
        host=host,
        is_leader=is_leader,
        planned=hosts,
        recorded_primary=of,
        recorded_units=hosts,
        initialised=True,
        credentials=CREDENTIALS,
        config=Config(),
        redis={h: with_guard(served if h == of else replica(of)) for h in hosts},
        sentinels={h: sentinel(h, hosts, of) for h in hosts},
        queried_all=True,
        pod=PodView(redis=running("redis"), sentinel=running("sentinel")),
        volume=VolumeView(has_sentinel_conf=True),
    )


def with_redis(state: ClusterState, **views: RedisView | None) -> ClusterState:
    """Replace Redis views in a state; ``h1=None`` makes unit 1 unreachable."""
    return replace(state, redis=_merged(state.redis, views))


def with_sentinels(state: ClusterState, **views: SentinelView | None) -> ClusterState:
    """Replace Sentinel views in a state; ``h1=None`` makes unit 1 unreachable."""
    return replace(state, sentinels=_merged(state.sentinels, views))


def all_sentinels(state: ClusterState, **changes: Any) -> ClusterState:
    """Apply the same changes to every Sentinel view in a state."""
    views = {h: replace(view, **changes) for h, view in state.sentinels.items()}
    return replace(state, sentinels=views)


def _merged(views: Mapping[str, Any], changes: Mapping[str, Any]) -> dict[str, Any]:
    merged = {**views, **{f"redis-k8s-{name[1:]}": view for name, view in changes.items()}}
    return {host: view for host, view in merged.items() if view is not None}


def lost_all(state: ClusterState) -> ClusterState:
    """Return the state with all volumes empty and no Redis reachable."""
    return replace(state, empty=frozenset(state.planned), redis={}).with_volume(is_empty=True)
