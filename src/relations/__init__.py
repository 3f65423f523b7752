# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Reads and writes the databags of relations with other applications."""
