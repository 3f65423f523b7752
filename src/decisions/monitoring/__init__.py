# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Metrics, alerts, logs and dashboards."""
