# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The peer databag records about data that another deployment has left on a volume."""

from collections.abc import Mapping

from core.values.base import Record, Value


class VolumeReport(Record):
    """Published by a unit while it has foreign data, or takes part in an adoption."""

    time_s: float = 0.0
    """The Unix time of the last write to the data files; 0 if there is no data."""
    origin: str | None = None
    """The deployment that wrote foreign data, or empty if unknown. None if it is not foreign."""
    stopped_for: int = 0
    """The number of the adoption for which Redis and Sentinel are stopped."""
    requested: int = 0
    """The number of the adoption in which the operator wants this data to be kept."""

    def encode(self) -> str:
        return "" if self == VolumeReport() else super().encode()


class Adoption(Record):
    """The leader's latest attempt to make foreign data the application's."""

    number: int = 0
    is_stopping: bool = False
    """All units must stop their servers, and report their volumes."""
    host: str = ""
    """While they do, the operator's choice, if any. Then the adopted unit; empty if cancelled."""
    origin: str = ""
    """The origin of the adopted data. Other copies from there are not foreign any more."""


class ForeignDataView(Value):
    first_units: tuple[str, ...] = ()
    """The hosts on which data without a mark is foreign."""
    reports: Mapping[str, VolumeReport] = {}
    adoption: Adoption = Adoption()
    is_committed: bool = True
    """``adoption`` was not changed by this hook."""
