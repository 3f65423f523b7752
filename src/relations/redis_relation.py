# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Reads the databags of the relation ``redis``."""

import ops

from core.redis_interface import CAN, FORM, TAKEN, UNWANTED, Client


def read(relation: ops.Relation, unit: ops.Unit, app: ops.Application | None) -> Client:
    """Read a client relation. Non-leaders pass no ``app`` and read only their own databag."""
    if app is None:
        return Client(relation.id, relation.app.name, unit_data=dict(relation.data[unit]))
    bags = {each.name: relation.data[each] for each in relation.units}
    return Client(
        relation.id,
        relation.app.name,
        can={name: bag.get(CAN) == FORM for name, bag in bags.items()},
        taken={name: bag[TAKEN] for name, bag in bags.items() if TAKEN in bag},
        unwanted=frozenset(bag[UNWANTED] for bag in bags.values() if UNWANTED in bag),
        unit_data=dict(relation.data[unit]),
        app_data=dict(relation.data[app]),
    )
