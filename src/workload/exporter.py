# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""HTTP client of the pod agent's exporter."""

import contextlib
import http.client
import ssl

import constants as c
import messages
from core.values.access import Transport
from errors import ErrorKind, RefusedError, WorkloadError
from redis_client import failure, tls_options
from tls_context import client_context
from workload import agent_reports

_REPORT_LIMIT_BYTES = 8192


def fence_reasons(host: str, transport: Transport) -> tuple[str, ...]:
    """Ask the exporter on ``host`` why its Redis refuses writes."""
    try:
        with contextlib.closing(_connect_to_exporter(host, transport)) as connection:
            connection.request("GET", c.FENCE_PATH)
            with connection.getresponse() as response:
                text = response.read(_REPORT_LIMIT_BYTES).decode(errors="replace")
        if response.status != http.client.OK:
            reply = f"HTTP status {response.status}"
            error = messages.NODE_REFUSED.format(host=host, port=c.EXPORTER_PORT, error=reply)
            raise RefusedError(error, ErrorKind.OTHER, reply)
        return agent_reports.fence_reasons(text)
    except (OSError, http.client.HTTPException, WorkloadError) as e:
        raise failure(host, c.EXPORTER_PORT, e) from e


def _connect_to_exporter(host: str, transport: Transport) -> http.client.HTTPConnection:
    # The exporter serves the certificate of its Redis, and asks for no client certificate.
    options, port = tls_options(host, c.REDIS_PORT, transport), c.EXPORTER_PORT
    if not options:
        return http.client.HTTPConnection(host, port, timeout=c.SOCKET_TIMEOUT_S)
    verifies = options["ssl_cert_reqs"] == "required"
    context = client_context()
    if verifies:
        context.load_verify_locations(cadata=transport.authorities)
    context.check_hostname = verifies and transport.covers_hostnames
    context.verify_mode = ssl.CERT_REQUIRED if verifies else ssl.CERT_NONE
    return http.client.HTTPSConnection(host, port, timeout=c.SOCKET_TIMEOUT_S, context=context)
