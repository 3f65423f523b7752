# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Connections to Redis and Sentinel, with the password, TLS and a timeout.

A connection raises UnreachableError if there is no reply, and RefusedError for an error reply.
"""

import contextlib
import functools
import os
import socket
from collections.abc import Iterator
from typing import Any

import redis
from redis.backoff import NoBackoff
from redis.exceptions import NoPermissionError
from redis.retry import Retry

import constants as c
import messages
from core.values.access import Access, Mode, Transport
from errors import ErrorKind, RedisClientError, RefusedError, UnreachableError


def speaks_tls(host: str, port: int) -> bool:
    """Find out, without sending a password, whether a node speaks TLS."""
    with socket.create_connection((host, port), c.SOCKET_TIMEOUT_S) as probe:
        probe.sendall(b"PING\r\n")
        try:
            # A plain-text node replies with -NOAUTH. A TLS node sends an alert or disconnects.
            return probe.recv(1) not in (b"-", b"+")
        except ConnectionError:
            return True


@functools.cache
def _file_in_memory(text: str) -> str:
    """Return the path of an in-memory file, since Python's ssl loads keys only from files."""
    descriptor = os.memfd_create("client-certificate")
    os.write(descriptor, text.encode())
    return f"/proc/self/fd/{descriptor}"


def tls_options(host: str, port: int, transport: Transport) -> dict[str, Any]:
    mode, is_local = transport.mode, host == transport.own_host
    if transport.probes_own_redis and is_local and port == c.REDIS_PORT:
        mode = Mode.EITHER
    if mode is Mode.PLAIN or (mode is Mode.EITHER and not speaks_tls(host, port)):
        return {}
    if not (transport.authorities or is_local):
        raise OSError("it uses TLS, and no CA is known yet")
    import tls_context  # Hooks without TLS do not pay for the import.

    certificate = transport.certificate
    return {
        "ssl": True,
        "ssl_certfile": certificate and _file_in_memory(certificate.pem),
        # Only these CAs are trusted. redis-py also loads the system CAs, but the charm's
        # `dispatch` script points SSL_CERT_FILE and SSL_CERT_DIR at /dev/null.
        "ssl_ca_data": transport.authorities or None,
        # Do not verify this unit's own certificate: the charm must still be able to connect in
        # order to replace an expired certificate, or one whose CA it has already dropped.
        "ssl_cert_reqs": "none" if is_local else "required",
        "ssl_check_hostname": transport.covers_hostnames,
        "ssl_exclude_verify_flags": tls_context.EXCLUDED_FLAGS,
    }


@contextlib.contextmanager
def connect(host: str, port: int, access: Access) -> Iterator[redis.Redis]:
    try:
        options = tls_options(host, port, access.transport)
    except OSError as e:
        raise UnreachableError(messages.NODE_SILENT.format(host=host, port=port, error=e)) from e
    client = redis.Redis(
        **options,
        host=host,
        port=port,
        username=access.user,
        password=access.password,
        decode_responses=True,
        socket_timeout=c.SOCKET_TIMEOUT_S,
        socket_connect_timeout=c.SOCKET_TIMEOUT_S,
        protocol=2,
        # Do not retry here: the next reconcile pass or hook tries again.
        retry=Retry(NoBackoff(), 0),
        # Do not send CLIENT SETINFO, which Redis 7.0 does not support.
        driver_info=None,
    )
    try:
        yield client
    except (redis.RedisError, OSError) as e:
        raise failure(host, port, e) from e
    finally:
        client.close()


def pipelined(client: redis.Redis, *commands: tuple[Any, ...]) -> list[Any]:
    """Run commands in a pipeline. Errors are returned among the replies, not raised."""
    with client.pipeline(transaction=False) as pipe:
        for command in commands:
            pipe.execute_command(*command)
        return pipe.execute(raise_on_error=False)


def failure(host: str, port: int, error: Exception) -> RedisClientError:
    # redis-py raises ConnectionError both for network failures and for some error replies. Only
    # the error replies have a status code.
    code = getattr(error, "status_code", None)
    replies = (redis.ResponseError, redis.AuthenticationError, redis.BusyLoadingError)
    if not (code or isinstance(error, replies)):
        return UnreachableError(messages.NODE_SILENT.format(host=host, port=port, error=error))
    # Redis's "unknown command" error quotes the arguments. Drop them: one may be a password.
    reply = str(error).partition(", with args")[0]
    # redis-py strips the code from some replies only.
    if code not in (None, "ERR") and not reply.startswith(f"{code} "):
        reply = f"{code} {reply}"
    if isinstance(error, redis.AuthenticationError | NoPermissionError):
        refusal = ErrorKind.LOGIN
    elif isinstance(error, redis.BusyLoadingError):
        refusal = ErrorKind.LOADING
    elif "max number of clients" in reply:
        refusal = ErrorKind.CLIENTS
    else:
        refusal = ErrorKind.OTHER
    text = messages.NODE_REFUSED.format(host=host, port=port, error=reply)
    return RefusedError(text, refusal, reply)


def ask(client: redis.Redis, *command: Any) -> Any:
    return client.execute_command(*command)


def flat(reply: Any) -> dict[str, str]:
    """Turn a reply of alternating names and values into a mapping."""
    if isinstance(reply, dict):
        return {str(k): str(v) for k, v in reply.items()}
    return {str(k): str(v) for k, v in zip(reply[::2], reply[1::2], strict=True)}
