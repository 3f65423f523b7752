# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The fields of Kubernetes objects that decisions read, and the steps that change objects."""

from collections.abc import Mapping
from datetime import datetime
from typing import Any

from core.steps import Step
from core.values.base import Value

NAME_LABEL, ROLE_LABEL = "app.kubernetes.io/name", "role"
type Fields = Mapping[str, Any]
"""JSON for a request. In a patch, None removes a field."""


class Failure(Value):
    """A failed request."""

    code: int
    """The HTTP status; 0 without a response."""
    message: str

    @property
    def lacks_trust(self) -> bool:
        """Whether RBAC denies the request. A quota or an admission policy also returns 403."""
        return self.code == 403 and '" cannot ' in self.message

    @property
    def is_refusal(self) -> bool:
        """Whether permissions, validation or a policy reject it, so that a retry cannot help."""
        return self.code in (400, 401, 403, 422)


NO_ACCOUNT = Failure(401, "no service account")


class Bytes(int):
    """A quantity such as ``8Gi``."""


class _Part(Value, rename="camel"):
    pass


class Object(_Part):
    """An object, with the fields of its metadata, spec and status side by side."""

    name: str
    uid: str = ""
    resource_version: str = ""
    labels: Mapping[str, str] = {}
    annotations: Mapping[str, str] = {}
    owner_references: tuple[Fields, ...] = ()
    creation_timestamp: datetime | None = None
    deletion_timestamp: datetime | None = None


class StatefulSet(Object):
    pass


class Pod(Object):
    node_name: str = ""
    hostIP: str = ""
    volumes: tuple[Fields, ...] = ()


class Node(Object):
    addresses: tuple[Mapping[str, str], ...] = ()


class Port(_Part):
    port: int
    node_port: int = 0
    target_port: int | str = 0


class Service(Object):
    type: str = "ClusterIP"
    selector: Mapping[str, str] = {}
    publish_not_ready_addresses: bool = False
    ports: tuple[Port, ...] = ()
    externalIPs: tuple[str, ...] = ()
    load_balancer: Fields = {}


class Requirement(_Part, omit_defaults=True):
    key: str
    operator: str
    values: tuple[str, ...] = ()

    def holds(self, labels: Mapping[str, str]) -> bool:
        is_found = labels.get(self.key) in self.values if self.values else self.key in labels
        return is_found == (self.operator in ("In", "Exists"))


class Selector(_Part):
    match_labels: Mapping[str, str] = {}
    match_expressions: tuple[Requirement, ...] = ()

    def matches(self, pod: Pod) -> bool:
        has_labels = self.match_labels.items() <= pod.labels.items()
        return has_labels and all(each.holds(pod.labels) for each in self.match_expressions)


class Budget(Object):
    max_unavailable: int | str | None = None
    selector: Selector | None = None
    """None selects no pod."""


class Condition(_Part):
    type: str
    status: str
    message: str = ""
    last_transition_time: datetime | None = None


class Claim(Object):
    resources: Mapping[str, Mapping[str, Bytes]] = {}
    phase: str = ""
    capacity: Mapping[str, Bytes] = {}
    """Raised only once the file system has grown."""
    conditions: tuple[Condition, ...] = ()


class Change(Step):
    kind: type[Object]
    name: str


class Create(Change):
    fields: Fields


class Patch(Change):
    fields: Fields


class Delete(Change):
    pass


class Objects(Value):
    """One look at Kubernetes. A kind is empty if it is not needed, or is in ``unread``."""

    stateful_set: StatefulSet | None = None
    pods: tuple[Pod, ...] = ()
    """Those of the application. The other kinds are of the whole namespace."""
    services: tuple[Service, ...] = ()
    budgets: tuple[Budget, ...] = ()
    claims: tuple[Claim, ...] = ()
    nodes: tuple[Node, ...] = ()
    """Those of the pods for a NodePort Service, and any two if the pods share one node."""
    unread: Mapping[type[Object], Failure] = {}
    failed: Mapping[Change, Failure] = {}
    """The changes that have failed in this hook."""

    def why_unread(self, *kinds: type[Object]) -> Failure | None:
        return next((self.unread[kind] for kind in kinds if kind in self.unread), None)
