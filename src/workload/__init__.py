# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What runs in the pod: Pebble, the pod agent and Redis, as the charm calls them."""
