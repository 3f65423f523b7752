"""Queries a model's state and waits for changes."""

import json
import time
from collections.abc import Callable, Mapping
from typing import Any

from lab.client.connection import Connection
from lab.client.errors import LabTimeout
from lab.model import HookRecord
from lab.timeouts import scaled

STATUS_EVERY_S = 0.05
PREDICATE_EVERY_S = 0.5
LOG_TAIL = 30


class StatusQueries(Connection):
    """The read-only methods of ``Model``: status, logs, databags and secrets."""

    def status(self) -> dict[str, Any]:
        """Return applications, units and relations with their statuses.

        The mapping has ``model``; ``applications``, by name, each with ``status`` (``current``,
        ``message``), ``charm``, ``base``, ``ports`` (such as ``80/tcp``), ``scale``, ``rolling``,
        ``containers`` and ``units``; and
        ``relations``, each with ``id``, ``endpoints``, ``interface`` and ``life``. A unit, by
        its name, has ``workload`` and ``agent`` (``current``, ``message``), ``leader``,
        ``address``, ``host``, ``life`` (``alive``, ``dying``, ``dead``) and ``version``.
        An agent is ``allocating``, ``idle``, ``executing``, ``error`` or ``lost``.
        """
        return self._request("status", after=-1, timeout_s=0.0)["status"]

    def wait(
        self, predicate: Callable[[dict[str, Any]], bool], timeout_s: float, what: str = ""
    ) -> dict[str, Any]:
        """Wait until a status satisfies ``predicate``, and return it.

        Raises:
            LabTimeout: the predicate was still false after ``timeout_s``.
        """
        timeout_s = scaled(timeout_s)
        deadline = time.monotonic() + timeout_s
        version = -1
        while True:
            left = deadline - time.monotonic()
            # Poll even without status changes: the predicate may check other state.
            wait_s = max(0.0, min(left, PREDICATE_EVERY_S))
            answer = self._request("status", after=version, timeout_s=wait_s)
            version, status = answer["version"], answer["status"]
            if predicate(status):
                return status
            if left <= 0:
                raise LabTimeout(self._timeout_text(what or "condition", timeout_s))
            # Limit the polling rate: running hooks change the status many times a second.
            time.sleep(min(STATUS_EVERY_S, left))

    def wait_idle(self, timeout_s: float = 240, hold_s: float = 1.0) -> dict[str, Any]:
        """Wait until scaling and rollouts are done and all units stay idle for ``hold_s``.

        Raises:
            LabTimeout: the model did not settle in time. A unit in error is never idle.
        """
        since: float | None = None
        timeout_s = scaled(timeout_s)
        deadline = time.monotonic() + timeout_s
        version = -1
        while True:
            wait_s = deadline - time.monotonic()
            if since is not None:
                wait_s = min(wait_s, since + hold_s - time.monotonic())
            answer = self._request("status", after=version, timeout_s=max(0.0, wait_s))
            now = time.monotonic()
            if answer["version"] != version:
                version = answer["version"]
                since = (since or now) if _settled(answer["status"]) else None
            if since is not None and now >= since + hold_s:
                return answer["status"]
            if now >= deadline:
                raise LabTimeout(self._timeout_text("idle units", timeout_s))
            time.sleep(min(STATUS_EVERY_S, max(0.0, deadline - now)))

    def _timeout_text(self, what: str, timeout_s: float) -> str:
        status = json.dumps(self.status(), indent=1)
        tail = "\n".join(self.log()[-LOG_TAIL:])
        return f"{what}: not within {timeout_s:g} s\n{status}\n{tail}"

    def status_log(self, unit: str) -> list[dict[str, str]]:
        """Return the status history of a unit or application, oldest first, even after removal.

        Each entry has the keys ``current`` and ``message``.
        """
        return self._request("status_log", unit=unit)

    def hooks(self, since: int = 0) -> list[HookRecord]:
        """Return hook and action records from index ``since``, in order of completion."""
        return [HookRecord(**record) for record in self._request("hooks", since=since)]

    def log(self, since: int = 0) -> list[str]:
        """Return the lines of the debug log after the first ``since``."""
        return self._request("log", since=since, timeout_s=0.0)["lines"]

    def logged_errors(self, since: int = 0) -> list[str]:
        """Like ``log``, but only the lines of level ERROR. A warning may quote that word."""
        return [line for line in self.log(since) if line.split()[2:3] == ["ERROR"]]

    def follow_log(self, since: int, timeout_s: float) -> tuple[list[str], int]:
        """Wait for log lines after offset ``since``; return them and the next offset."""
        answer = self._request("log", since=since, timeout_s=timeout_s)
        return answer["lines"], answer["end"]

    def databags(self, app: str) -> dict[str, dict[str, dict[str, str]]]:
        """Return ``{"endpoint:id": {unit or app: {key: value}}}``."""
        return self._request("databags", app=app)

    def objects(self, kind: str) -> dict[str, dict[str, Any]]:
        """Return the Kubernetes objects of one kind, keyed by name.

        The kinds are ``pods``, ``services``, ``nodes``, ``statefulsets`` and
        ``poddisruptionbudgets``.
        """
        return self._request("objects", kind=kind)

    def api_requests(self, since: int = 0) -> list[str]:
        """Return the Kubernetes API's access log: method, path, status and client address."""
        return self._request("api_requests", since=since)

    def secrets(self, app: str = "") -> dict[str, dict[str, Any]]:
        """Return the secrets of an application and its units, or of the whole model, by id."""
        return self._request("secrets", app=app)


def _settled(status: Mapping[str, Any]) -> bool:
    for app in status["applications"].values():
        if app["rolling"] or len(app["units"]) != app["scale"]:
            return False
        for unit in app["units"].values():
            if unit["agent"]["current"] != "idle" or unit["life"] != "alive":
                return False
    return True
