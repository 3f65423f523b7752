# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Parsers of user input: options, secrets and action parameters."""
