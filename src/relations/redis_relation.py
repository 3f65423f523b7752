# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Reads the databags of the relation ``redis``."""

import ops

from core.values.redis_interface import (
    PROTOCOL_VERSION,
    ROTATION_REQUEST,
    SUPPORTS_SECRETS,
    USER_VERSION,
    Client,
)


def read(relation: ops.Relation, unit: ops.Unit, app: ops.Application | None) -> Client:
    """Read a client relation. Non-leaders pass no ``app`` and read only their own databag."""
    if app is None:
        return Client(relation.id, relation.app.name, unit_data=dict(relation.data[unit]))
    bags = {each.name: relation.data[each] for each in relation.units}
    return Client(
        relation.id,
        relation.app.name,
        supports_secrets={
            name: bag.get(SUPPORTS_SECRETS) == PROTOCOL_VERSION for name, bag in bags.items()
        },
        taken={name: bag[USER_VERSION] for name, bag in bags.items() if USER_VERSION in bag},
        unwanted=frozenset(
            bag[ROTATION_REQUEST] for bag in bags.values() if ROTATION_REQUEST in bag
        ),
        unit_data=dict(relation.data[unit]),
        app_data=dict(relation.data[app]),
    )
