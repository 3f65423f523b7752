# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Memory, CPU and volumes: their sizes, and what to report when they run short."""
