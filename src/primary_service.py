# Copyright 2026 Canonical Ltd.
# See LICENSE file for licensing details.

"""The Service that leads clients to the primary, by the label ``role`` of its pod.

The new primary gets its label before the old one loses it, so the Service always leads to some
pod. Meanwhile a client may reach a replica or a primary that was cut off; both refuse writes.
"""

from __future__ import annotations

import http.client
import json
import logging
import os
import pathlib
import ssl
import urllib.parse
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Any

import messages
from constants import REDIS_PORT
from errors import AdapterError
from state import PRIMARY, REPLICA, ClusterState, ServiceView
from steps import Requeue, Step

if TYPE_CHECKING:
    from hook import Hook

logger = logging.getLogger(__name__)

ACCOUNT = pathlib.Path("/var/run/secrets/kubernetes.io/serviceaccount")
NAME_LABEL = "app.kubernetes.io/name"
ROLE_LABEL = "role"
TIMEOUT_S = 1.0
"""For each part of a request."""
MAX_WAKES = 8
"""After so many failed hooks in a row, the charm waits for an event."""


@dataclass(frozen=True)
class Label(Step):
    """Label pods with their roles, in this order."""

    roles: tuple[tuple[str, str], ...]
    """Pod and role."""


@dataclass(frozen=True)
class SelectPrimary(Step):
    """Have the Service of the application select the label of the primary."""

    leader_only = True


def pod_of(host: str) -> str:
    return host.partition(".")[0]


def primary_of(state: ClusterState) -> str | None:
    """Return the host that a majority names as primary and that confirms it; None: unknown."""
    own = state.own_sentinel
    if state.asked_all:
        host = state.agreed_primary
    else:
        host = own.primary_host if own is not None and own.has_majority else None
    redis = state.redis.get(host) if host else None
    return host if redis is not None and redis.is_primary else None


def steps(state: ClusterState) -> Iterator[Step]:
    primary, view = primary_of(state), state.service
    if view.roles is None or primary is None:
        return
    changes = tuple(_changes(view.roles, pod_of(primary), pod_of(state.host)))
    if changes:
        yield Label(changes)
    # After the label: a Service without a matching pod leads nowhere.
    if view.to_select and {**view.roles, **dict(changes)}.get(pod_of(primary)) == PRIMARY:
        yield SelectPrimary()


def _changes(roles: Mapping[str, str], primary: str, own: str) -> Iterator[tuple[str, str]]:
    """Yield the labels to write. Other replicas label their own pods."""
    wanted = {primary: PRIMARY}
    for name, role in sorted(roles.items()):
        if name != primary and (role == PRIMARY or name == own):
            wanted[name] = REPLICA
    yield from ((name, role) for name, role in wanted.items() if roles.get(name, role) != role)


def waiting_steps(state: ClusterState) -> Iterator[Step]:
    if state.service.waits:
        yield Requeue(messages.WHY_NO_KUBERNETES)


class KubeError(AdapterError):
    """Kubernetes gave no answer, or an unexpected one."""


class KubeForbiddenError(KubeError):
    """There is no API of Kubernetes, or it does not allow the request."""


@dataclass(frozen=True)
class Pod:
    role: str
    """Its label; empty: none."""
    owners: tuple[Mapping[str, Any], ...] = ()
    """Its ``ownerReferences``."""


class Kube:
    """The API of Kubernetes, with the service account of the pod.

    Without ``juju trust`` the account may get, list and patch pods and Services of its namespace.
    Methods raise KubeError.
    """

    def __init__(self, env: Mapping[str, str], account: pathlib.Path = ACCOUNT):
        try:
            token = (account / "token").read_text().strip()
            self._namespace = (account / "namespace").read_text().strip()
            self._connection = http.client.HTTPSConnection(
                env["KUBERNETES_SERVICE_HOST"],
                int(env.get("KUBERNETES_SERVICE_PORT") or 443),
                timeout=TIMEOUT_S,
                context=ssl.create_default_context(cafile=str(account / "ca.crt")),
            )
        except (KeyError, ValueError, OSError) as e:
            raise KubeForbiddenError(f"no service account of Kubernetes: {e!r}") from e
        self._headers = {"Authorization": f"Bearer {token}", "Accept": "application/json"}

    def close(self) -> None:
        self._connection.close()

    def pods(self, app: str) -> dict[str, Pod]:
        """Return the pods by name, without those that are being deleted."""
        return {
            each["metadata"]["name"]: Pod(
                (each["metadata"].get("labels") or {}).get(ROLE_LABEL, ""),
                tuple(each["metadata"].get("ownerReferences") or ()),
            )
            for each in self._list("pods", app)
            if "deletionTimestamp" not in each["metadata"]
        }

    def services(self, app: str) -> dict[str, str]:
        """Return by name the role that each Service selects; empty: none."""
        return {
            each["metadata"]["name"]: (each["spec"].get("selector") or {}).get(ROLE_LABEL, "")
            for each in self._list("services", app)
        }

    def label(self, pod: str, role: str) -> None:
        self._ask("PATCH", f"pods/{pod}", {"metadata": {"labels": {ROLE_LABEL: role}}})

    def select(self, service: str, role: str) -> None:
        self._ask("PATCH", f"services/{service}", {"spec": {"selector": {ROLE_LABEL: role}}})

    def create_service(self, app: str, name: str, role: str, owners: tuple[Any, ...]) -> None:
        """Create a Service for the pods with a role, unless it exists."""
        labels = {NAME_LABEL: app}
        body = {
            "apiVersion": "v1",
            "kind": "Service",
            "metadata": {"name": name, "labels": labels, "ownerReferences": list(owners)},
            "spec": {
                "selector": {**labels, ROLE_LABEL: role},
                "ports": [{"name": "redis", "port": REDIS_PORT}],
            },
        }
        self._ask("POST", "services", body, accepted=409)

    def _list(self, kind: str, app: str) -> list[dict[str, Any]]:
        selector = urllib.parse.quote(f"{NAME_LABEL}={app}")
        return self._ask("GET", f"{kind}?labelSelector={selector}").get("items") or []

    def _ask(
        self, method: str, path: str, body: object = None, accepted: int = 200
    ) -> dict[str, Any]:
        """Return the answer to a request. ``accepted`` is a code that is no error."""
        kind = "merge-patch+json" if method == "PATCH" else "json"
        headers = {**self._headers, "Content-Type": f"application/{kind}"}
        text = None if body is None else json.dumps(body)
        try:
            target = f"/api/v1/namespaces/{self._namespace}/{path}"
            self._connection.request(method, target, text, headers)
            response = self._connection.getresponse()
            answer = dict(json.loads(response.read()))
        except (OSError, http.client.HTTPException, ValueError, TypeError) as e:
            self._connection.close()
            raise KubeError(f"Kubernetes gave no answer to {method} {path}: {e!r}") from e
        if response.status >= 300 and response.status != accepted:
            error = KubeForbiddenError if response.status in (401, 403) else KubeError
            why = answer.get("message", "")
            raise error(f"Kubernetes refused {method} {path}: {response.status} {why}")
        return answer


class PrimaryService:
    """Kubernetes as one hook sees it; after the first failure the hook asks nothing more.

    ``memory.service`` outlives the hook: ``selects`` is whether the Service selected the label
    when this unit last saw it as leader, ``failures`` how many hooks in a row have failed.
    """

    def __init__(self, app: str, memory: Any, connect: Callable[[], Kube]):
        self._app = app
        self._memory = memory
        self._connect = connect
        self._kube: Kube | None = None
        self._error: KubeError | None = None
        self._missing: dict[str, str] = {}
        """The role that each Service selects which an application with trust lacks."""
        self._owners: tuple[Mapping[str, Any], ...] = ()

    def view(self, state: ClusterState) -> ServiceView:
        primary = primary_of(state)
        if primary is None or (state.stopping and primary == state.host):
            return ServiceView()
        if self._error is None:
            try:
                return self._view(state, pod_of(primary))
            except KubeError as e:
                self._note_failure(e)
        selects = bool(self._memory.service.get("selects"))
        is_forbidden = isinstance(self._error, KubeForbiddenError)
        return ServiceView(
            waits=not is_forbidden and self._memory.service["failures"] <= MAX_WAKES,
            leads=False if selects or is_forbidden else None,
            stale=selects,
        )

    def _view(self, state: ClusterState, primary: str) -> ServiceView:
        if self._kube is None:
            self._kube = self._connect()
        pods = self._kube.pods(self._app)
        roles = {name: pod.role for name, pod in pods.items()}
        selects = bool(self._memory.service.get("selects"))
        view = ServiceView(roles)
        if state.is_leader:
            services = self._kube.services(self._app)
            selects = services.get(self._app) == PRIMARY
            view = ServiceView(
                roles,
                to_select=not selects,
                leads=selects and roles.get(primary) == PRIMARY or None,
            )
            if own := pods.get(pod_of(state.host)):
                wanted = {f"{self._app}-{PRIMARY}": PRIMARY, f"{self._app}-replicas": REPLICA}
                self._missing = {n: role for n, role in wanted.items() if n not in services}
                self._owners = own.owners
        failures = self._memory.service.get("failures", 0)
        if failures and not any(steps(replace(state, service=view))):
            logger.info("The Service %s follows the primary again", self._app)
            failures = 0
        self._memory.service = {"selects": selects, "failures": failures}
        return view

    def execute(self, step: Step, state: ClusterState) -> None:
        if self._kube is None or self._error:
            return
        try:
            if isinstance(step, Label):
                for name, role in step.roles:
                    self._kube.label(name, role)
            else:
                self._kube.select(self._app, PRIMARY)
        except KubeError as e:
            self._note_failure(e)

    def end(self) -> None:
        """Create the missing Services, if the application is trusted, and close the connection.

        This is no step: no decision depends on it, and each step leads to another look.
        """
        try:
            if self._kube is not None:
                for name, role in self._missing.items():
                    self._kube.create_service(self._app, name, role, self._owners)
        except KubeForbiddenError:
            # The application is not trusted.
            pass
        except KubeError as e:
            logger.warning("%s", e)
        self.close()

    def _note_failure(self, error: KubeError) -> None:
        self._error = error
        self.close()
        service = self._memory.service
        failures = service.get("failures", 0) + 1
        self._memory.service = {"selects": bool(service.get("selects")), "failures": failures}
        if failures == 1:
            is_expected = isinstance(error, KubeForbiddenError) and not service.get("selects")
            level = logging.INFO if is_expected else logging.WARNING
            logger.log(level, "The Service %s does not follow the primary: %s", self._app, error)

    def close(self) -> None:
        if self._kube is not None:
            self._kube.close()
        self._kube = None


def _of(hook: Hook) -> PrimaryService:
    def make() -> PrimaryService:
        return PrimaryService(hook.model.app.name, hook.memory, lambda: Kube(os.environ))

    return hook.note(PrimaryService, make)


def collect(hook: Hook, state: ClusterState) -> ClusterState:
    return replace(state, service=_of(hook).view(state))


def end(hook: Hook) -> None:
    _of(hook).end()


EXECUTORS = dict.fromkeys(
    (Label, SelectPrimary),
    lambda step, hook, state: _of(hook).execute(step, state),
)
