# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The reconcile loop: collect the state, execute the plan and set the statuses."""
