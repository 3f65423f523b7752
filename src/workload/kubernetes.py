# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Reads and changes Kubernetes objects with lightkube, as the pod's service account."""

import itertools
import os
import time
from collections.abc import Callable, Mapping
from concurrent import futures
from typing import Any

import httpx2
import lightkube
import msgspec
from lightkube.resources import apps_v1, core_v1, policy_v1
from lightkube.types import PatchType
from lightkube.utils.quantity import parse_quantity

import constants as c
from core.values import kubernetes as k8s
from errors import AdapterError
from tls_context import client_context
from workload.parallel import in_background

_RESOURCES: Mapping[type[k8s.Object], Any] = {
    k8s.StatefulSet: apps_v1.StatefulSet,
    k8s.Pod: core_v1.Pod,
    k8s.Service: core_v1.Service,
    k8s.Budget: policy_v1.PodDisruptionBudget,
    k8s.Claim: core_v1.PersistentVolumeClaim,
    k8s.Node: core_v1.Node,
}


class KubernetesError(AdapterError):
    def __init__(self, failure: k8s.Failure):
        super().__init__(failure.message)
        self.failure = failure


def _decode[K: k8s.Object](found: Any, kind: type[K]) -> K:
    parts = found.to_dict()
    fields = parts.get("status", {}) | parts.get("spec", {}) | parts["metadata"]
    return msgspec.convert(
        fields, kind, dec_hook=lambda _, text: k8s.Bytes(parse_quantity(text) or 0)
    )


class Kubernetes:
    """A client for one hook. Methods raise KubernetesError.

    A request is abandoned as soon as ``is_interrupted`` returns True. After that, or any other
    request without a response, no more are sent.
    """

    def __init__(self, is_interrupted: Callable[[], bool]):
        self._is_interrupted = is_interrupted
        self._client: lightkube.Client | None = None
        self._silence: k8s.Failure | None = None

    def read[K: k8s.Object](
        self, kind: type[K], name: str = "", labels: Any = None, limit: int | None = None
    ) -> tuple[K, ...]:
        def request(client: lightkube.Client) -> tuple[K, ...]:
            if name:
                return (_decode(client.get(_RESOURCES[kind], name), kind),)
            found = client.list(_RESOURCES[kind], labels=labels, chunk_size=limit)
            return tuple(_decode(each, kind) for each in itertools.islice(found, limit))

        return self._call(request)

    def apply(self, step: k8s.Change) -> None:
        def request(client: lightkube.Client) -> None:
            resource = _RESOURCES[step.kind]
            if isinstance(step, k8s.Create):
                client.create(resource.from_dict(dict(step.fields)))
            elif isinstance(step, k8s.Patch):
                client.patch(resource, step.name, dict(step.fields), patch_type=PatchType.MERGE)
            else:
                client.delete(resource, step.name)

        self._call(request, c.KUBERNETES_WRITE_LIMIT_S)

    def _connect(self) -> lightkube.Client:
        if self._client is None:
            if "KUBERNETES_SERVICE_HOST" not in os.environ:
                raise lightkube.ConfigError()
            config = lightkube.KubeConfig.from_service_account(c.SERVICE_ACCOUNT)
            # lightkube would verify with Python's default context.
            context = client_context()
            context.load_verify_locations(f"{c.SERVICE_ACCOUNT}/ca.crt")
            transport = httpx2.HTTPTransport(verify=context)
            # ``_call`` limits the time. The model's proxy settings are not for the cluster's API.
            self._client = lightkube.Client(
                config, timeout=httpx2.Timeout(None), trust_env=False, transport=transport
            )
        return self._client

    def _call[T](
        self, request: Callable[[lightkube.Client], T], limit_s: float = c.KUBERNETES_READ_LIMIT_S
    ) -> T:
        if self._silence:
            raise KubernetesError(self._silence)
        answer = in_background(lambda: request(self._connect()))
        deadline_s = time.monotonic() + limit_s
        while futures.wait([answer], c.KUBERNETES_POLL_S).not_done:
            if time.monotonic() > deadline_s or self._is_interrupted():
                self._silence = k8s.Failure(0, "its API does not answer in time")
                raise KubernetesError(self._silence)
        try:
            return answer.result()
        except lightkube.ApiError as e:
            raise KubernetesError(k8s.Failure(e.response.status_code, str(e))) from e
        except lightkube.ConfigError as e:
            raise KubernetesError(k8s.NO_ACCOUNT) from e
        except (httpx2.HTTPError, OSError, msgspec.DecodeError) as e:
            self._silence = k8s.Failure(0, str(e) or type(e).__name__)
            raise KubernetesError(self._silence) from e
