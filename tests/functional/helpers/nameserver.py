# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Runs a command next to a fake DNS server, a stub Redis and a stub Kubernetes API.

Usage: ``unshare --net python nameserver.py ZONE COMMAND...``

ZONE is a JSON file that is reread for each query. It maps a name to a list of addresses, to
``silent`` (no reply) or to ``failing`` (SERVFAIL). Other names get NXDOMAIN. The key ``*`` matches
all names below ``node.example``. While the key ``stays`` exists, the stub Redis reports that it is
delaying the shutdown of its pod.

The API runs if there is a certificate ``api.pem`` beside ZONE. It lists the pods in ``api.json``,
which maps their names to their statuses, or is ``"silent"`` or ``"forbidden"``.
"""

import json
import socket
import ssl
import subprocess
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import dnslib

ADDRESS = "127.0.0.1"
NODE_DOMAIN = "node.example"


def _answer(packet: bytes, names: dict[str, list[str] | str]) -> bytes | None:
    question = dnslib.DNSRecord.parse(packet)
    name = str(question.q.qname).rstrip(".").lower()
    found = names.get("*" if name.endswith(NODE_DOMAIN) else name)
    reply = question.reply(aa=1, ra=1)
    if found == "silent":
        return None
    if found == "failing":
        reply.header.rcode = dnslib.RCODE.SERVFAIL
    elif found is None:
        reply.header.rcode = dnslib.RCODE.NXDOMAIN
    else:
        for address in found:
            kind, data = ("AAAA", dnslib.AAAA) if ":" in address else ("A", dnslib.A)
            if dnslib.QTYPE[question.q.qtype] == kind:
                reply.add_answer(
                    dnslib.RR(question.q.qname, question.q.qtype, rdata=data(address))
                )
    return bytes(reply.pack())


def _serve(server: socket.socket, zone: Path) -> None:
    while True:
        packet, sender = server.recvfrom(4096)
        answer = _answer(packet, json.loads(zone.read_text()))
        if answer is not None:
            server.sendto(answer, sender)


def _answer_as_redis(server: socket.socket, zone: Path) -> None:
    """Act as a Redis that only answers ``PUBSUB NUMSUB redis-k8s:stay``.

    A subscriber to that channel means that the pod is delaying its shutdown.
    """
    while True:
        client, _ = server.accept()
        with client:
            while text := client.recv(4096).lower():
                if b"numsub" in text:
                    number = int("stays" in json.loads(zone.read_text()))
                    client.sendall(b"*2\r\n$14\r\nredis-k8s:stay\r\n:%d\r\n" % number)
                else:
                    known = b"-ERR unknown command\r\n" if b"hello" in text else b"+OK\r\n"
                    client.sendall(known * text.count(b"*"))


def _start_api(folder: Path) -> None:
    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            pods = json.loads((folder / "api.json").read_text())
            if pods == "silent":
                threading.Event().wait()
            elif pods == "forbidden":
                self.send_error(403)
            else:
                items = [{"metadata": {"name": name}, "status": pods[name]} for name in pods]
                self.send_response(200)
                self.end_headers()
                self.wfile.write(json.dumps({"items": items}).encode())

    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(folder / "api.pem")
    server = ThreadingHTTPServer((ADDRESS, 443), Handler)
    server.socket = context.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()


def main(zone: Path, argv: list[str]) -> None:
    """Serve DNS until the command exits. Its PID is written to ``ZONE.pid``."""
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    server.bind((ADDRESS, 53))
    threading.Thread(target=_serve, args=(server, zone), daemon=True).start()
    redis = socket.create_server((ADDRESS, 6379))
    threading.Thread(target=_answer_as_redis, args=(redis, zone), daemon=True).start()
    if zone.with_name("api.pem").exists():
        _start_api(zone.parent)
    process = subprocess.Popen(argv)
    zone.with_suffix(".pid").write_text(str(process.pid))
    sys.exit(process.wait())


if __name__ == "__main__":
    main(Path(sys.argv[1]), sys.argv[2:])
