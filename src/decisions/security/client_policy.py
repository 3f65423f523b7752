# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Stores the mutual TLS options in the peer databag.

A change that lets more clients connect is delayed until every charm option is valid and the
external Kubernetes Services are up to date.
"""

from collections.abc import Iterator

import constants as c
from core.state import ClusterState
from core.steps import SetAppData, Step
from decisions.clients import exposure_gate, external_access


def leader_steps(state: ClusterState) -> Iterator[Step]:
    view = state.tls.clients
    if not state.is_leader or view.chosen == view.recorded:
        return
    are_options_valid = not exposure_gate.has_invalid_option(state)
    may_widen = are_options_valid and external_access.matches_options(state)
    if may_widen or not view.chosen.admits_more_than(view.recorded):
        yield SetAppData(c.CLIENT_AUTH_KEY, view.chosen.encode())
