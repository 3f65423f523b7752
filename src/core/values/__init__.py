# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The immutable parts of ``ClusterState``, one module per subject."""
