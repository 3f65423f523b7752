# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The cluster state, plan steps and other pure values. Nothing here performs I/O."""
