# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Pure functions: a ``ClusterState`` in, steps or the text of a status out."""
