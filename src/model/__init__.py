# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Juju, as one hook sees it: units, the peer relation, secrets and certificates."""
