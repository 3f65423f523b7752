"""Simulates Juju's admission webhook, which is served by the ``modeloperator`` pod.

A write to a pod or Service is applied when the webhook responds, or after 10 s without a response
(``failurePolicy: Ignore``). It is dropped if the client disconnects first.

Source: "Dynamic Admission Control" (objectSelector, timeouts, failure policy),
https://kubernetes.io/docs/reference/access-authn-authz/extensible-admission-controllers/
"""

import time
from collections.abc import Callable

from lab.kubernetes.errors import ApiError
from lab.kubernetes.kinds import Object

EXEMPT_LABEL = "model.juju.is/disable-webhook"
DELAYS_S = {"ok": 0.0, "slow": 3.0, "gone": 10.0}
"""Admission delay for each state of the model operator."""
_POLL_S = 0.02


class Webhook:
    """Delays API writes by the model operator's response time.

    Args:
        model_operator: returns the operator's state, a key of ``DELAYS_S``.
    """

    def __init__(self, model_operator: Callable[[], str]) -> None:
        self._model_operator = model_operator

    def admit(self, *versions: Object, is_disconnected: Callable[[], bool]) -> None:
        """Block until a write is admitted.

        Args:
            versions: the old and the new object, where they exist. The webhook is skipped only if
                all of them have the exemption label.
            is_disconnected: returns whether the client has disconnected.

        Raises:
            ApiError: the client disconnected while waiting.
        """
        if all(_is_exempt(version) for version in versions):
            return
        started_s = time.monotonic()
        # Reread the state each time: a recovered model operator admits pending requests.
        while time.monotonic() - started_s < DELAYS_S[self._model_operator()]:
            time.sleep(_POLL_S)
            if is_disconnected():
                raise ApiError(499, "ClientClosedRequest", "the client has hung up")


def _is_exempt(version: Object) -> bool:
    labels = version.get("metadata", {}).get("labels")
    return isinstance(labels, dict) and labels.get(EXEMPT_LABEL) == "true"
