# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The Juju context of one hook: units, the peer relation, secrets and certificates."""
