# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Makes `clients` below it a part of the tests: the charm has a package of that name."""
