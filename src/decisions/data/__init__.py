# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Backups, restores, standbys, and volumes with lost, damaged or foreign data."""
