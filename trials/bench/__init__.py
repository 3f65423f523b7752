# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Benchmarks. Run them on an otherwise idle machine."""
