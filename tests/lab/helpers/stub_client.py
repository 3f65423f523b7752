# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A stub client charm with many relation endpoints."""

from pathlib import Path

STUB_CLIENT = Path(__file__).parents[1] / "stub-client-charm"
REDIS_ENDPOINTS = [f"redis-{number}" for number in range(1, 11)]
VALKEY_ENDPOINTS = [f"valkey-{number}" for number in range(1, 11)]
