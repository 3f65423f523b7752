# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The request with which the pod agent chooses the successor of a lost primary."""

from typing import TypedDict


class PromotionRequest(TypedDict):
    """The JSON form of the Go type ``promotion.Request``, which describes the fields."""

    primary: str
    permitted: list[str]
    redis: list[str]
    sentinels: list[str]
    dataTimes: dict[str, float]
