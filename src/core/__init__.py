# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Values: the state, the steps, and what they are made of. Nothing here reaches Juju or a node."""
