# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Runs a real S3 server (SeaweedFS), and a charm that publishes its credentials."""

import json
import socket
import sys
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from functools import partial
from pathlib import Path
from subprocess import DEVNULL
from typing import Any

from lab import Model
from lab.network import CLIENTS
from trials import servers
from trials.ca import CertificateAuthority
from trials.servers import ServerError, Spawn

APP = "store"
"""Name of the application that stands in for s3-integrator."""
CHARM = Path(__file__).parent / "store-charm"
BUCKET = "backups"
KEYS = {"access-key": "the-charm", "secret-key": "of-the-charm-alone"}
READ_KEYS = {"access-key": "a-reader", "secret-key": "may-only-read"}
TLS_PORT = 21834
_SLOW_PORT = 21835
_THROTTLE = Path(__file__).with_name("throttle.py")
_PID_FILE = "store.pid"
_PORTS = [
    f"{part}.{port}"
    for part in ("master", "volume", "filer", "s3")
    for port in ("port", "port.grpc")
]
_ACTIONS = ["Admin", "Read", "Write", "List", "Tagging"]


@contextmanager
def running(
    folder: Path, spawn: Spawn, host: str, authority: CertificateAuthority | None = None
) -> Iterator[dict[str, Any]]:
    """Run an S3 server during the block, and yield its ``s3-credentials`` relation data.

    Args:
        spawn: starts a process on a network that the S3 clients can reach.
        host: the listen address.
        authority: if set, also serve TLS on ``TLS_PORT`` with a certificate from this CA.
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
        ports = {name: _reserve_port(stack) for name in _PORTS}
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
            # Shorten the leader election, since there is only one master.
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

        def check_ready() -> None:
            servers.ask(spawn, f"{address}/status")
            # The store is writable only once the master can assign a volume.
            servers.ask(spawn, f"http://{host}:{ports['master.port']}/dir/assign")

        server = stack.enter_context(
            servers.running(spawn, command, folder / "store.log", check_ready)
        )
        parts = [
            f"-{part}={host}:{ports[f'{part}.port']}.{ports[f'{part}.port.grpc']}"
            for part in ("master", "filer")
        ]
        shell = [program, "shell", *parts]
        create_bucket = ["sh", "-c", 'echo "s3.bucket.create -name $0" | "$@"', BUCKET, *shell]
        if spawn(create_bucket, stdout=DEVNULL).wait(60):
            raise ServerError("The store did not create a bucket")
        # A graceful shutdown is slow, and the data is discarded anyway.
        stack.callback(server.kill)
        yield {**KEYS, "endpoint": address, "bucket": BUCKET, "path": "redis"}


@contextmanager
def frozen(folder: Path, spawn: Spawn) -> Iterator[None]:
    """Suspend the S3 server that runs in ``folder`` with SIGSTOP during the block."""

    def send(name: str) -> None:
        spawn(["sh", "-c", f'kill -{name} $(cat "$0")', str(folder / _PID_FILE)]).wait()

    send("STOP")
    try:
        yield
    finally:
        send("CONT")


def _reserve_port(stack: ExitStack) -> int:
    """Reserve a port on the host until the stack is closed.

    SeaweedFS names its Unix sockets in /tmp by port, so ports must be unique even across network
    namespaces.
    """
    port = stack.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1]

    def remove_sockets() -> None:
        for path in Path("/tmp").glob(f"seaweedfs-*-{port}.sock"):
            path.unlink()

    stack.callback(remove_sockets)
    return port


@contextmanager
def related(
    model: Model,
    app: str,
    folder: Path,
    authority: CertificateAuthority | None = None,
    rate: int = 0,
) -> Iterator[None]:
    """Run an S3 server on a model's network and relate ``app`` to it, without waiting for hooks.

    Args:
        authority: if set, publish an HTTPS endpoint and this CA.
        rate: if set, the plain endpoint accepts only this many bytes a second.
    """
    with running(folder, model.spawn, CLIENTS, authority) as info, ExitStack() as stack:
        if rate:
            ports = str(_SLOW_PORT), info["endpoint"].rpartition(":")[2]
            command = [sys.executable, str(_THROTTLE), CLIENTS, *ports, str(rate)]
            info["endpoint"] = f"http://{CLIENTS}:{_SLOW_PORT}"
            check_ready = partial(servers.ask, model.spawn, f"{info['endpoint']}/status")
            log = folder / "throttle.log"
            stack.enter_context(servers.running(model.spawn, command, log, check_ready))
        if authority:
            info["endpoint"] = f"https://{CLIENTS}:{TLS_PORT}"
            info["tls-ca-chain"] = [authority.pem]
        model.deploy(CHARM, app=APP, config={"info": json.dumps(info)})
        model.integrate(f"{app}:s3-credentials", f"{APP}:s3-credentials")
        yield
