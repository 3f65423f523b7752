# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Names the options that wait for units with the old charm, as during a paused refresh.

Such a unit lacks the new charm's options. On Juju 3.6 it also keeps the values that all others had
when the refresh began.
"""

from collections.abc import Iterator

import messages
from core.parsers.options import OPTIONS
from core.state import ClusterState
from core.values.access import TlsRecord
from decisions.security import tls_rollout
from decisions.sizes import sizing
from decisions.upgrades import upgrade


def unit_note(state: ClusterState) -> tuple[str, ...]:
    """Return the status parts of the highest-numbered unit, which is refreshed first.

    The application's status cannot have them: an old leader does not know of the changes, and a
    new one shows the pause.
    """
    old = upgrade.hosts_not_refreshed(state)
    if not old or state.host != state.planned[-1]:
        return ()
    size = sizing.blocked_status(state) or sizing.progress_status(state)
    names = ", ".join(sorted({*_unknown_to_leader(state), *_not_applied(state, old)}))
    awaited = names and messages.OPTIONS_AWAIT_REFRESH.format(units=state.units(old), names=names)
    return tuple(filter(None, (size, awaited)))


def _unknown_to_leader(state: ClusterState) -> Iterator[str]:
    """Yield the options whose values differ from those that the leader has recorded."""
    recorded = state.config.recorded
    for name, value in state.config.accepted.items():
        if OPTIONS[name].is_recorded and value != recorded.get(name, value):
            yield name
    asked, in_use = state.setup.request, state.setup.in_use.request
    if asked and asked.modules != in_use.modules:
        yield "modules"
    if asked and asked.lines != in_use.lines:
        yield "redis-conf"


def _not_applied(state: ClusterState, old: tuple[str, ...]) -> Iterator[str]:
    """Yield the options that take effect only once every unit has confirmed them."""
    records = (state.tls.records.get(host, TlsRecord()) for host in (*old, state.host))
    if state.tls.active and any(each.wants is not tls_rollout.wants(state) for each in records):
        yield "enable-tls"
    if state.clients.has_plain_port and not state.clients.plain_listeners.issuperset(old):
        yield "applications-without-tls"
