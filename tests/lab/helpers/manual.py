# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Access to the manual, for tests that run its commands."""

from tests.lab.helpers.lab_cluster import ROOT


def how_to_text() -> str:
    """Return all how-to guides as one string."""
    return "\n".join(page.read_text() for page in sorted(ROOT.glob("docs/how-to/*.md")))
