# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The Kubernetes objects that follow an option or the number of units. The leader keeps them."""
