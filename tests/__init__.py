# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A regular package, so that it shadows the `tests` package that a dependency installs."""
