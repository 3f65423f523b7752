# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Redis test clients (writers, readers, a topology probe) and checkers for their records.

Each client module is both a program that runs on the model's network (``python -m
trials.clients.writer``) and the API that starts this program.
"""
