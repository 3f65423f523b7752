# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The actions of ``actions.yaml``."""
