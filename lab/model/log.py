"""The model's equivalent of ``juju debug-log``."""

import threading
import time
from collections import deque

LOG_LINES = 50_000


class DebugLog:
    """Ring buffer of log lines from all agents and charms.

    Args:
        lock: the model's lock.
        seen: notified when lines are added.

    Attributes:
        end: total number of lines ever written.
    """

    def __init__(self, lock: threading.RLock, seen: threading.Condition) -> None:
        self.end = 0
        self._lock = lock
        self._seen = seen
        self._lines: deque[str] = deque(maxlen=LOG_LINES)

    def write(self, entity: str, level: str, source: str, text: str) -> None:
        """Append a message in the format of ``juju debug-log``."""
        stamp = time.strftime("%H:%M:%S")
        with self._lock:
            for line in text.splitlines() or [""]:
                self._lines.append(f"{entity}: {stamp} {level} {source} {line}")
                self.end += 1
            self._seen.notify_all()

    def since(self, since: int) -> tuple[list[str], int]:
        """Return the lines after offset ``since``, and the next offset."""
        with self._lock:
            first = self.end - len(self._lines)
            skip = max(0, since - first)
            return list(self._lines)[skip:], self.end
