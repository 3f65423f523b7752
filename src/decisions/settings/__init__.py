# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The settings and modules of Redis and Sentinel, and the restarts that apply them."""
