# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A real S3 server, SeaweedFS, that runs for a trial, and a charm that gives its keys."""

from __future__ import annotations

import json
import socket
import sys
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from subprocess import DEVNULL
from typing import Any

from lab import Model
from lab.network import CLIENTS
from trials import servers
from trials.authority import Authority
from trials.servers import ServerError, Spawn

APP = "store"
"""The application that gives the keys, as s3-integrator does."""
CHARM = Path(__file__).parent / "store-charm"
BUCKET = "backups"
KEYS = {"access-key": "the-charm", "secret-key": "of-the-charm-alone"}
READ_KEYS = {"access-key": "a-reader", "secret-key": "may-only-read"}
TLS_PORT = 21834
_PID_FILE = "store.pid"
_PORTS = [
    f"{part}.{port}"
    for part in ("master", "volume", "filer", "s3")
    for port in ("port", "port.grpc")
]
_ACTIONS = ["Admin", "Read", "Write", "List", "Tagging"]


@contextmanager
def running(
    folder: Path, spawn: Spawn, host: str, authority: Authority | None = None
) -> Iterator[dict[str, Any]]:
    """Run one until the block ends; yield what the relation ``s3-credentials`` says of it.

    Args:
        folder: for its files.
        spawn: starts a process where those who store can reach it.
        host: the address on which it listens there.
        authority: signs for what it offers by TLS, at another port.
    """
    identities = [
        {
            "name": keys["access-key"],
            "credentials": [{"accessKey": keys["access-key"], "secretKey": keys["secret-key"]}],
            "actions": actions,
        }
        for keys, actions in ((KEYS, _ACTIONS), (READ_KEYS, ["Read", "List"]))
    ]
    (folder / "s3.json").write_text(json.dumps({"identities": identities}))
    (folder / "data").mkdir()
    program = str(Path(sys.executable).with_name("weed"))
    with ExitStack() as stack:
        ports = {name: _own_port(stack) for name in _PORTS}
        command = [
            *("sh", "-c", 'echo $$ >"$0"; exec "$@"', str(folder / _PID_FILE)),
            program,
            "server",
            f"-dir={folder}/data",
            f"-ip={host}",
            f"-ip.bind={host}",
            "-s3",
            f"-s3.config={folder}/s3.json",
            "-s3.port.iceberg=0",
            "-s3.port.lance=0",
            "-s3.autoCreateBucket=false",
            "-master.volumeSizeLimitMB=64",
            "-master.telemetry=false",
            # It is alone, and may lead at once.
            "-master.heartbeatInterval=50ms",
            "-master.electionTimeout=100ms",
            "-volume.max=200",
            "-volume.preStopSeconds=0",
            *(f"-{name}={port}" for name, port in ports.items()),
        ]
        if authority:
            files = authority.issue(host).write(folder / "tls")
            command += [
                f"-s3.cert.file={files['cert-file']}",
                f"-s3.key.file={files['key-file']}",
                f"-s3.port.https={TLS_PORT}",
            ]
        address = f"http://{host}:{ports['s3.port']}"

        def look() -> None:
            servers.ask(spawn, f"{address}/status")
            # It has a place for what is written.
            servers.ask(spawn, f"http://{host}:{ports['master.port']}/dir/assign")

        server = stack.enter_context(servers.running(spawn, command, folder / "store.log", look))
        parts = [
            f"-{part}={host}:{ports[f'{part}.port']}.{ports[f'{part}.port.grpc']}"
            for part in ("master", "filer")
        ]
        shell = [program, "shell", *parts]
        order = ["sh", "-c", 'echo "s3.bucket.create -name $0" | "$@"', BUCKET, *shell]
        if spawn(order, stdout=DEVNULL).wait(60):
            raise ServerError("The store did not create a bucket")
        # It would take its time to end, and nobody reads what it has.
        stack.callback(server.kill)
        yield {**KEYS, "endpoint": address, "bucket": BUCKET, "path": "redis"}


@contextmanager
def frozen(folder: Path, spawn: Spawn) -> Iterator[None]:
    """Have the one that runs with that folder answer nothing until the block ends."""

    def send(name: str) -> None:
        spawn(["sh", "-c", f'kill -{name} $(cat "$0")', str(folder / _PID_FILE)]).wait()

    send("STOP")
    try:
        yield
    finally:
        send("CONT")


def _own_port(stack: ExitStack) -> int:
    """Return a port that no other store of this machine has until the stack ends.

    Its parts talk by sockets in /tmp, which are named by the port and are there in all networks.
    """
    port = stack.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1]

    def remove_sockets() -> None:
        for path in Path("/tmp").glob(f"seaweedfs-*-{port}.sock"):
            path.unlink()

    stack.callback(remove_sockets)
    return port


@contextmanager
def related(
    model: Model, app: str, folder: Path, authority: Authority | None = None
) -> Iterator[None]:
    """Run one on a model's network, and relate an application to it; wait for no hook.

    Args:
        model: with the application.
        app: the name of that.
        folder: for the files of the store.
        authority: the application has to go by TLS, and is given this one to trust.
    """
    with running(folder, model.spawn, CLIENTS, authority) as info:
        if authority:
            info["endpoint"] = f"https://{CLIENTS}:{TLS_PORT}"
            info["tls-ca-chain"] = [authority.pem]
        model.deploy(CHARM, app=APP, config={"info": json.dumps(info)})
        model.integrate(f"{app}:s3-credentials", f"{APP}:s3-credentials")
        yield
