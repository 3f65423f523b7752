# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A cluster for tests of TLS and password changes."""

from __future__ import annotations

from typing import ClassVar

from tests.lab.helpers.lab_cluster import Cluster


class TlsCluster(Cluster):
    """A cluster whose clients can switch between plaintext and TLS."""

    expected_block: ClassVar[str] = ""
    """Text of a blocked status that the test expects, and that health checks ignore."""

    def not_active(self, units: int) -> list[str]:
        """Return the non-active statuses, except the expected one."""
        found = super().not_active(units)
        return [
            each for each in found if not (self.expected_block and self.expected_block in each)
        ]

    def errors(self) -> list[str]:
        """Return only hook failures.

        ops also logs an error for a secret that is not granted, which the charm handles.
        """
        return [line for line in super().errors() if "juju.worker.uniter" in line]

    def use_tls(self, ca: str, either: bool = False) -> None:
        """Make new client connections use TLS with ``ca``, or plaintext if it is empty.

        With ``either``, clients detect the transport of each node.
        """
        self.learn(ca=ca, either=either)
