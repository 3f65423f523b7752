# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The users of Redis and Sentinel, their passwords and their ACL rules."""
