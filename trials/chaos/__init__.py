# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Fault injection: each trial disrupts a cluster under load and checks what its clients saw."""
