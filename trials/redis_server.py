# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Runs a Redis, Valkey or Sentinel on this machine, without the charm and the pod agent."""

import subprocess
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any, Self

import redis
from redis.backoff import NoBackoff
from redis.retry import Retry

from lab.timeouts import scaled
from lab.waiting import wait_until
from trials import processes, server_image
from trials.clients import raw, wire
from trials.servers import START_LIMIT_S, ServerError

REPLY_LIMIT_S = scaled(60.0)


class RedisServer:
    """A server in a temporary folder. It runs until ``close``, or until this process ends.

    Args:
        options: further arguments of the server, which override the others.
        host: a loopback address; without one, the server listens only on ``socket``.
        image: the lab image that provides the server, such as ``redis-6.2``; it is built if the
            lab does not have it yet. By default, the one that ``$IMAGE`` selects.
        password: the password of ``client``. Without ``acl``, the server requires it, and sends it
            to its primary.
        user: the user of ``client``, from ``acl``.
        acl: the text of an ACL file.
        sentinel: the text of a sentinel.conf; if given, the server is a Sentinel.
        saves: keep the server's default snapshots, including the one at shutdown.

    Raises:
        ServerError: the server exited during its start.
    """

    def __init__(
        self,
        *options: str,
        host: str = "",
        port: int = wire.REDIS_PORT,
        image: str = "",
        password: str | None = None,
        user: str | None = None,
        acl: str = "",
        sentinel: str = "",
        saves: bool = False,
    ):
        command = server_image.command(image=image)
        self._temporary = TemporaryDirectory(prefix="redis-")
        self.folder = Path(self._temporary.name)
        self.socket = str(self.folder / "redis.sock")
        self.host, self.port = host, port
        self._user, self._password = user, password
        if sentinel:
            command += [self._write("sentinel.conf", sentinel), "--sentinel"]
        command += ["--bind", host] if host else ["--unixsocket", self.socket]
        command += ["--dir", str(self.folder), "--protected-mode", "no"]
        command += ["--repl-diskless-sync-delay", "0"]
        if not saves:
            command += ["--save", ""]
        if acl:
            command += ["--aclfile", self._write("users.acl", acl)]
        elif password:
            command += ["--requirepass", password, "--masterauth", password]
        self.command = [*command, *options]
        self.client = self.connect()
        self.start()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _write(self, name: str, text: str) -> str:
        (self.folder / name).write_text(text)
        return str(self.folder / name)

    # Process

    def start(self, limit_s: float = START_LIMIT_S) -> None:
        """Start the server with the data in its folder, and wait until it replies."""
        log = self.folder / "log"
        port = str(self.port if self.host else 0)
        with log.open("a") as output:
            self.process = processes.start(
                [*self.command, "--port", port],
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                # Keep SIGXFSZ ignored, so that a file size limit acts like a full volume.
                restore_signals=False,
            )

        def replies() -> bool:
            if self.process.poll() is not None:
                raise ServerError(f"the server did not start: {log.read_text()[-2000:]}")
            try:
                return bool(self.client.ping())
            except redis.ConnectionError:
                return False

        try:
            wait_until(replies, "the server replies", limit_s, interval_s=0.02)
        except BaseException:
            self.close()
            raise

    def kill(self) -> None:
        """Kill the server and its children, and keep its folder for the next ``start``."""
        processes.kill(self.process)

    def shut_down(self) -> None:
        """Stop the server with SIGTERM, or raise ``ServerError`` if it does not exit cleanly."""
        self.process.terminate()
        code = self.process.wait(REPLY_LIMIT_S)
        if code:
            raise ServerError(f"the server exited with code {code}")

    def close(self) -> None:
        """Kill the server, and delete its folder."""
        self.kill()
        self.client.close()
        self._temporary.cleanup()

    # Clients

    @property
    def address(self) -> raw.Server:
        return raw.Server(self.host, self._password, self.port)

    def connect(self) -> redis.Redis:
        """Return a new client that decodes replies and never retries."""
        return redis.Redis(
            self.host,
            self.port,
            unix_socket_path=None if self.host else self.socket,
            username=self._user,
            password=self._password,
            decode_responses=True,
            socket_timeout=REPLY_LIMIT_S,
            retry=Retry(NoBackoff(), 0),
            protocol=2,
            driver_info=None,
        )

    def info(self, name: str) -> Any:
        """Return one field of ``INFO``."""
        return self.client.info()[name]

    def move_to(self, port: int) -> None:
        """Listen on another port, also after a restart."""
        self.client.config_set("port", port)
        self.client.close()
        self.port = port
        self.client = self.connect()

    def replicate(self, primary: RedisServer) -> None:
        """Replicate from ``primary``, and wait until that counts and streams to this replica."""
        self.client.config_set("replica-announce-ip", self.host)
        self.client.execute_command("REPLICAOF", primary.host, primary.port)
        wait_until(lambda: self.info("master_link_status") == "up", "the replica is in sync")
        # The primary notices the end of a full sync later, and then waits for an acknowledgement.
        # PUBLISH extends the stream without changing data, even while writes are refused.
        primary.client.publish("replicate", "")
        self.catch_up(primary)

    def catch_up(self, primary: RedisServer) -> None:
        """Wait until this replica has applied all that ``primary`` has in its stream now."""
        offset = primary.info("master_repl_offset")
        wait_until(lambda: self.info("master_repl_offset") >= offset, "the replica has caught up")
