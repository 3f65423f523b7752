# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Startup, store access and crash logging shared by the background processes."""

import logging
import sys
import time
import traceback

import messages
from backups.request import JobRequest
from backups.store import Store
from backups.store.failures import RETRY_S
from workload.backup_process import LogFormatter

logger = logging.getLogger(__name__)


def start(log_format: str) -> JobRequest:
    """Set up logging and read the request from stdin."""
    formatter = LogFormatter(log_format, "%H:%M:%S")
    formatter.converter = time.gmtime
    handler = logging.StreamHandler()
    handler.setFormatter(formatter)
    logging.basicConfig(level=logging.INFO, handlers=[handler])
    logging.captureWarnings(True)
    return JobRequest.decode(sys.stdin.read())


def open_store(request: JobRequest, retry_s: float = RETRY_S) -> Store:
    return Store(request.store.kind, request.store.info, request.store.proxies, retry_s)


def log_crash(error: BaseException, request: JobRequest) -> str:
    """Log the traceback with secrets redacted, and return a one-line message for the operator."""
    logger.error("%s", _without_secrets("".join(traceback.format_exception(error)), request))
    summary = " ".join(_without_secrets(f"{type(error).__name__}: {error}", request).split())
    return messages.JOB_CRASHED.format(error=summary[:200])


def _without_secrets(text: str, request: JobRequest) -> str:
    """Redact encryption keys and store credentials, which an unexpected error may quote."""
    info = request.store.info
    secrets = f"{request.keys} {info.get('secret-key', '')} {info.get('access-key', '')}"
    for word in sorted(secrets.split(), key=len, reverse=True):
        # Skip short words. A GCS key is JSON, so splitting it also yields harmless words like "{".
        if len(word) > 5:
            text = text.replace(word, "***")
    return text
