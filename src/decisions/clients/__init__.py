# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Client relations, the address that they get, and access from outside Kubernetes."""
