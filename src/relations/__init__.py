# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The databags of relations with other applications, read and written."""
