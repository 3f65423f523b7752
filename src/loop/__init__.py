# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""One hook: collect the state, execute the plan, show the statuses."""
