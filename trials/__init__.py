# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Fault injection, benchmarks and a demo of the Redis charm, all run in the lab.

This package imports the lab, never the reverse: all Redis-specific code belongs here.
"""
