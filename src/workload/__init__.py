# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Adapters for Pebble, the pod agent and Redis."""
