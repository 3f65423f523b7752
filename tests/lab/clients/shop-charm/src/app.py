#!/usr/bin/env python3
# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The workload: appends 1, 2, 3, ... to a list, and logs the outcome of each write.

It reconnects to the same URL after an error, and uses only the standard library.
"""

import json
import socket
import ssl
import sys
import time
from urllib.parse import unquote, urlsplit

PERIOD_S = 0.02
RETRY_S = 0.05
TIMEOUT_S = 0.5


class Redis:
    """A minimal Redis connection. Raises OSError on network errors, RuntimeError on -ERR."""

    def __init__(self, url, ca):
        """Connect and authenticate."""
        parts = urlsplit(url)
        address = parts.hostname, parts.port or 6379
        self._socket = socket.create_connection(address, TIMEOUT_S)
        if parts.scheme == "rediss":
            context = ssl.create_default_context(cadata=ca)
            self._socket = context.wrap_socket(self._socket, server_hostname=parts.hostname)
        self._stream = self._socket.makefile("rb")
        if parts.password:
            argv = [unquote(parts.username)] if parts.username else []
            self.execute("AUTH", *argv, unquote(parts.password))

    def execute(self, *args):
        """Send a command and return its one-line reply."""
        texts = [str(word).encode() for word in args]
        lines = b"".join(b"$%d\r\n%s\r\n" % (len(text), text) for text in texts)
        self._socket.sendall(b"*%d\r\n%s" % (len(texts), lines))
        line = self._stream.readline().decode()
        if not line:
            raise ConnectionError("connection closed by the server")
        if line[0] == "-":
            raise RuntimeError(line[1:].strip())
        return line[1:].strip()

    def close(self):
        self._socket.close()


def last_number(path):
    """Return the last number in the write log, so that a restart continues the sequence."""
    try:
        with open(path, encoding="utf-8") as log:
            lines = log.read().splitlines()
    except FileNotFoundError:
        return 0
    return json.loads(lines[-1])["number"] if lines else 0


def main(home):
    """Write until the process is killed."""
    with open(f"{home}/redis.json", encoding="utf-8") as file:
        settings = json.load(file)
    host = urlsplit(settings["url"]).hostname
    number = last_number(f"{home}/writes")
    redis = None
    with open(f"{home}/writes", "a", encoding="utf-8") as log:
        while True:
            number += 1
            start_s, error = time.monotonic(), None
            try:
                if redis is None:
                    redis = Redis(settings["url"], settings["ca"])
                redis.execute("RPUSH", settings["unit"], number)
            except (OSError, RuntimeError) as e:
                error = f"{type(e).__name__}: {e}"
                if redis is not None:
                    redis.close()
                redis = None
            end_s = time.monotonic()
            record = {"number": number, "start_s": start_s, "end_s": end_s, "host": host}
            print(json.dumps({**record, "error": error}), file=log, flush=True)
            time.sleep(RETRY_S if error else max(0.0, PERIOD_S - (end_s - start_s)))


if __name__ == "__main__":
    main(sys.argv[1])
