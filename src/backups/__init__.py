# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The background processes for backups and restores, and their object store client."""
