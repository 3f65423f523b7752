# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The layout of backups in the object store, and the rules to restore and expire them."""
