"""Juju's admission webhook, which the pod ``modeloperator`` of a model serves.

The API makes a change of a pod or a Service only when the webhook has answered, or after
``timeoutSeconds: 10`` without an answer (``failurePolicy: Ignore``). It drops the change when its
client hangs up before.

Source: "Dynamic Admission Control" (objectSelector, timeouts, failure policy),
https://kubernetes.io/docs/reference/access-authn-authz/extensible-admission-controllers/
"""

from __future__ import annotations

import time
from collections.abc import Callable

from lab.kubernetes.errors import ApiError
from lab.kubernetes.kinds import Object

EXEMPT_LABEL = "model.juju.is/disable-webhook"
DELAYS_S = {"ok": 0.0, "slow": 3.0, "gone": 10.0}
"""For how long a change is held up, by the state of the model operator."""
_LOOK_S = 0.02


class Webhook:
    """Holds up changes for as long as the model operator takes.

    Args:
        model_operator: gives its state, a key of ``DELAYS_S``.
    """

    def __init__(self, model_operator: Callable[[], str]) -> None:
        self._model_operator = model_operator

    def admit(self, *versions: Object, has_hung_up: Callable[[], bool]) -> None:
        """Return when a change may be made.

        Args:
            versions: the object before and after the change, as far as it exists. One version
                without the label that exempts is enough to ask the webhook.
            has_hung_up: tells whether the client has closed its connection.

        Raises:
            ApiError: the client has hung up first.
        """
        if all(_is_exempt(version) for version in versions):
            return
        asked_s = time.monotonic()
        # Looked up each time: a model operator that comes back answers what has waited for it.
        while time.monotonic() - asked_s < DELAYS_S[self._model_operator()]:
            time.sleep(_LOOK_S)
            if has_hung_up():
                raise ApiError(499, "ClientClosedRequest", "the client has hung up")


def _is_exempt(version: Object) -> bool:
    labels = version.get("metadata", {}).get("labels")
    return isinstance(labels, dict) and labels.get(EXEMPT_LABEL) == "true"
