# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Collects the model and container logs written after a given point."""

import json
import sys
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Self

from lab import LabError, Model
from trials.cluster import CONTAINERS


@dataclass(frozen=True)
class LogMarks:
    """Positions in all logs of a model; by default, their beginnings.

    Attributes:
        lines: line offset in the debug log.
        sizes: byte offset in each container log.
    """

    model: Model
    lines: int = 0
    sizes: Mapping[Path, int] = field(default_factory=dict)

    @classmethod
    def now(cls, model: Model) -> Self:
        """Return the current end position of each log."""
        _, lines = model.follow_log(sys.maxsize, 0.0)
        return cls(model, lines, {path: path.stat().st_size for path in _container_logs(model)})

    def printed(self) -> Iterator[tuple[Path, bytes]]:
        """Yield each container log's path and its output since the saved position."""
        for path in _container_logs(self.model):
            with path.open("rb") as file:
                file.seek(self.sizes.get(path, 0))
                yield path, file.read()

    def starts(self) -> dict[Path, int]:
        """Return how often each container's server has started since the saved position."""
        return {path: text.count(b" is starting oO0") for path, text in self.printed()}

    def keep(self, folder: Path) -> None:
        """Write the logs since the saved positions, and the current status, to a folder."""
        folder.mkdir(parents=True, exist_ok=True)
        for path, data in self.printed():
            (folder / f"{path.parent.name}-{path.name}").write_bytes(data)
        with suppress(LabError):
            text = "\n".join(self.model.log(self.lines))
            (folder / "debug.log").write_text(text + "\n")
            (folder / "status.json").write_text(json.dumps(self.model.status(), indent=1) + "\n")


def _container_logs(model: Model) -> list[Path]:
    return [p for name in CONTAINERS for p in (model.dir / "logs").glob(f"*/{name}.log")]
