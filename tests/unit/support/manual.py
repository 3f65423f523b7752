# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The text of each page of the manual, for tests of its examples."""

from pathlib import Path

from scripts.lint_docs import manual_pages

PAGES = [page.read_text() for page in manual_pages(Path(__file__).parents[3])]
