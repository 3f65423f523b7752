# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Fetches and names the server under test, for ``tests`` and for both ``selftests``."""

import os

import pytest

from lab import images, server_image
from trials.server_image import command, describe

WITHOUT_LAB_IMAGE = ("tests/unit/", "tests/integration/")


def pytest_configure() -> None:
    """End the run at once if ``IMAGE`` is unusable. A download counts against no time limit."""
    if os.environ.get(server_image.VARIABLE):
        try:
            server_image.pin()
            command()
        except images.ImageError as e:
            raise pytest.UsageError(str(e)) from e


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    reports = (*terminalreporter.getreports("passed"), *terminalreporter.getreports("failed"))
    if any(not report.nodeid.startswith(WITHOUT_LAB_IMAGE) for report in reports):
        terminalreporter.write_line(f"server: {describe()}")
