# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Refreshes and rollbacks of the charm and of Redis."""
