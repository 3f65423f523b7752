# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Listens on the Redis and Sentinel ports, prints all received data, and never replies."""

import selectors
import socket
import sys

PORTS = (6379, 26379)


def main(address: str) -> None:
    selector = selectors.DefaultSelector()
    for port in PORTS:
        server = socket.create_server((address, port))
        selector.register(server, selectors.EVENT_READ, port)
    print("listening", flush=True)
    while True:
        for key, _ in selector.select():
            sock = key.fileobj
            assert isinstance(sock, socket.socket)
            if sock.getsockname()[1] == key.data and _is_listening(sock):
                client, _ = sock.accept()
                selector.register(client, selectors.EVENT_READ, key.data)
                print(key.data, "connected", flush=True)
                continue
            try:
                data = sock.recv(4096)
            except OSError:
                data = b""
            if data:
                print(key.data, data, flush=True)
            else:
                selector.unregister(sock)
                sock.close()


def _is_listening(sock: socket.socket) -> bool:
    return bool(sock.getsockopt(socket.SOL_SOCKET, socket.SO_ACCEPTCONN))


if __name__ == "__main__":
    main(sys.argv[1])
