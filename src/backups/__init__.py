# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Backups and restores: a process beside the hooks, its store, and what hooks do for it."""
