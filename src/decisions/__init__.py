# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Pure functions that map a ``ClusterState`` to steps or status messages."""
