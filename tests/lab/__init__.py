# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A package, so that ``tests/lab/clients`` does not shadow the charm's ``clients`` package."""
