# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Forming the cluster, choosing its primary, and adding or removing units."""
