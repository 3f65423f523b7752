# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Random faults during operator commands, on random configurations."""
