# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Makes the StatefulSet the owner of the charm's objects, so that they go with the application.

They lose their owner when ``juju application-storage`` recreates the StatefulSet. A pod's owner
reference may then name the deleted one, so it is never copied: Kubernetes would delete the object.
"""

from collections.abc import Iterable, Iterator

from core.values.kubernetes import NAME_LABEL, Create, Fields, Object, Objects, Patch

_NO_WEBHOOK_LABEL = "model.juju.is/disable-webhook"
"""While Juju's model operator is down, its webhook delays each change of other objects by 10 s."""


def _references(objects: Objects) -> list[Fields]:
    owner = objects.stateful_set
    if owner is None or owner.deletion_timestamp:
        return []
    names = {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": owner.name}
    return [{**names, "uid": owner.uid, "controller": True, "blockOwnerDeletion": True}]


def create_steps(
    objects: Objects, kind: type[Object], name: str, fields: Fields
) -> Iterator[Create]:
    """Create an object of the application, unless its owner is unknown, as it is without trust."""
    if references := _references(objects):
        labels = {NAME_LABEL: references[0]["name"], _NO_WEBHOOK_LABEL: "true"}
        metadata = {"name": name, "labels": labels, "ownerReferences": references}
        yield Create(kind, name, {**fields, "metadata": fields.get("metadata", {}) | metadata})


def adopt_steps(objects: Objects, own: Iterable[Object]) -> Iterator[Patch]:
    references = _references(objects)
    for each in own:
        if references and not (each.owner_references or each.deletion_timestamp):
            change = {"resourceVersion": each.resource_version, "ownerReferences": references}
            yield Patch(type(each), each.name, {"metadata": change})
