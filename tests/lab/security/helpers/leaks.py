# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Searches for leaked secrets, and probes the pods' ports without credentials."""

import json
import os
import subprocess
import sys
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from pathlib import Path

from tests.lab.helpers.lab_cluster import APP, PORTS, Cluster

LOGIN_PORTS = (*PORTS.values(), 6382)
EXPECTED_PORTS = {*LOGIN_PORTS, 9121}
HEALTH_PORTS = range(38811, 38815)
"""Pebble's health check ports, one per container."""
PUBLIC_KEYS = {"address", "names-hosts", "serial", "version", "username", "users", "tls"}
"""Keys of Juju secrets whose values are not confidential."""
SEARCH = r"""
import json, os, stat, sys
values, pids = json.load(sys.stdin)
root = f"/proc/{pids[0]}/root"
found = []
def look(where, data):
    for name, value in values.items():
        if value.encode() in data:
            found.append(f"{name} in {where}")
for pid in pids:
    for part in ("cmdline", "environ"):
        try:
            with open(f"/proc/{pid}/{part}", "rb") as file:
                look(f"{part} of {pid}", file.read())
        except OSError:
            pass
groups = set()
for pid in pids:
    try:
        status = os.stat(f"/proc/{pid}")
        groups |= {status.st_gid} if status.st_uid else set()
    except OSError:
        pass
def is_open(status):
    # A root-owned file may be readable by the Redis user's group, which has no other member.
    own = status.st_uid == 0 and status.st_gid in groups and not status.st_mode & 0o030
    return status.st_mode & (0o007 if own else 0o077)
for top in ("/etc", "/var/lib/redis", "/tmp", "/run", "/var/log", "/charm"):
    for folder, _, names in os.walk(root + top):
        for name in names:
            path = os.path.join(folder, name)
            try:
                status = os.lstat(path)
                if stat.S_ISREG(status.st_mode) and is_open(status):
                    with open(path, "rb") as file:
                        look(path[len(root):], file.read())
            except OSError:
                pass
print(json.dumps(found))
"""
"""Searches a container's command lines, environments and non-private files for secrets."""
TCP_LISTEN = "0A"
LOOPBACK = {"0100007F", f"{'0' * 24}01000000"}
"""127.0.0.1 and ::1 in the notation of ``/proc/net/tcp``."""
PROBE = r"""
import json, socket, ssl, sys
replies = []
for host, port, lines, ca in json.load(sys.stdin):
    data = b""
    try:
        with socket.create_connection((host, port), 30) as client:
            if ca is not None:
                context = ssl.create_default_context(cadata=ca)
                context.check_hostname = False
                client = context.wrap_socket(client)
            client.sendall("".join(f"{line}\r\n" for line in lines).encode())
            while data.count(b"\r\n") < len(lines):
                chunk = client.recv(4096)
                if not chunk:
                    break
                data += chunk
    except ssl.SSLCertVerificationError:
        data = b"not trusted"
    except OSError:
        pass
    replies.append(data.decode(errors="replace"))
print(json.dumps(replies))
"""
ATTEMPTS = (
    ("PING",),
    ("GET x",),
    ("CONFIG GET requirepass",),
    ("SENTINEL masters",),
    ("ACL LIST",),
    ("AUTH operator operator", "PING"),
    ("HELLO 3", "PING"),
)
WATCH_EVERY_S = 0.02


def collect_secrets(cluster: Cluster) -> dict[str, str]:
    """Return every password and one line of each private key, by location in Juju secrets."""
    found = {}
    for secret in cluster.model.secrets(APP).values():
        for revision, content in secret["revisions"].items():
            for key, text in content.items():
                name = f"{secret['label']} {revision} {key}"
                if key in ("next", "previous"):
                    found |= {f"{name} {user}": each for user, each in json.loads(text).items()}
                elif "PRIVATE KEY" in text:
                    found[name] = text.splitlines()[1]
                elif "CERTIFICATE" not in text and key not in PUBLIC_KEYS:
                    found[name] = text
    return found


def search_texts(secrets: dict[str, str], texts: dict[str, str]) -> list[str]:
    """Return a description of each occurrence of a secret in the texts."""
    return [f"{n} in {w}" for w, text in texts.items() for n, v in secrets.items() if v in text]


def find_leaks(cluster: Cluster, secrets: dict[str, str], **texts: str) -> list[str]:
    """Return where secrets appear in Juju, Pebble, the containers or the extra ``texts``."""
    model = cluster.model
    texts |= {
        "databags": json.dumps([model.databags(app) for app in model.status()["applications"]]),
        "log": "\n".join(model.log()),
        "status": json.dumps(model.status()),
    }
    found = []
    for unit in cluster.units():
        for container in PORTS:
            for command in (["plan"], ["changes"], ["logs", "-n", "all"], ["notices"]):
                result = model.exec(unit, container, ["/charm/bin/pebble", *command])
                assert result.returncode == 0, result
                texts[f"pebble {command[0]} of {container} of {unit}"] = result.stdout
            found += [
                f"{unit} {container}: {each}"
                for each in search_container(cluster, unit, container, secrets)
            ]
    return found + search_texts(secrets, texts)


def search_container(
    cluster: Cluster, unit: str, container: str, secrets: dict[str, str]
) -> list[str]:
    """Return where secrets appear in a container's processes or non-private files."""
    # Search through /proc from outside, because the images have no Python.
    found = run_python(cluster, SEARCH, [secrets, cluster.model.pids(unit, container)])
    assert isinstance(found, list)
    return found


def run_python(cluster: Cluster, program: str, payload: object) -> object:
    """Run a Python program on the model's network, with JSON input and output."""
    process = cluster.model.spawn(
        [sys.executable, "-c", program],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
    )
    out, _ = process.communicate(json.dumps(payload), timeout=120)
    assert process.returncode == 0
    return json.loads(out)


def unexpected_ports(cluster: Cluster) -> list[str]:
    """Return the listening ports other than those of the servers, agent, metrics and Pebble."""
    found = {unit: open_ports(cluster, unit) for unit in cluster.units()}
    assert all(ports >= EXPECTED_PORTS for ports in found.values()), found
    return [
        f"{unit}: {port}"
        for unit, ports in found.items()
        for port in sorted(ports - EXPECTED_PORTS)
        if port not in HEALTH_PORTS
    ]


def open_ports(cluster: Cluster, unit: str) -> set[int]:
    """Return a pod's listening TCP ports, except those bound to loopback."""
    command = ["cat", "/proc/net/tcp", "/proc/net/tcp6"]
    process = cluster.model.spawn(command, beside=unit, stdout=subprocess.PIPE, text=True)
    out, _ = process.communicate(timeout=30)
    found = set()
    for _, local, _, state, *_ in map(str.split, out.splitlines()):
        address, _, port = local.partition(":")
        if state == TCP_LISTEN and address not in LOOPBACK:
            found.add(int(port, 16))
    return found


def acl_users(cluster: Cluster) -> set[str]:
    """Return the names of all users that any Redis or Sentinel knows."""
    return {
        name
        for unit in cluster.units()
        for kind in PORTS
        for name in cluster.ask(unit, kind, "ACL USERS")
    }


@contextmanager
def recording_acls(cluster: Cluster, folder: Path) -> Iterator[Mapping[str, set[str]]]:
    """Poll ACL LIST on every node during the block, and yield the rules seen, by node.

    The result is filled when the block exits. TLS must be off, and the admin passwords must not
    change.
    """
    found: dict[str, set[str]] = {}
    with ExitStack() as stack:
        for unit, status in cluster.units().items():
            for kind, port in PORTS.items():
                path = folder / f"rules-{status['host']}-{kind}"
                command = ["redis-cli", "-h", status["address"], "-p", str(port)]
                command += ["-r", "-1", "-i", str(WATCH_EVERY_S), "ACL", "LIST"]
                password = {"REDISCLI_AUTH": cluster.password(kind)}
                file = stack.enter_context(path.open("w"))
                process = cluster.model.spawn(command, stdout=file, env=os.environ | password)
                rules = found.setdefault(f"{unit} {kind}", set())
                # The last line may be cut off.
                stack.callback(lambda r=rules, p=path: r.update(p.read_text().splitlines()[:-1]))
                stack.callback(process.wait)
                stack.callback(process.terminate)
        yield found


def probe_nodes(
    cluster: Cluster, ca: str | None, attempts: Sequence[Iterable[str]] | None = None
) -> list[tuple[str, str]]:
    """Probe every Redis, Sentinel and agent without credentials; return (request, reply) pairs.

    Uses TLS if ``ca`` is given. Each attempt is the commands of one connection. The default is
    ``ATTEMPTS`` plus a wrong password for every user.
    """
    if attempts is None:
        attempts = [
            *ATTEMPTS,
            *((f"AUTH {name} wrong", "PING") for name in sorted(acl_users(cluster))),
        ]
    requests = [
        [unit["address"], port, [*lines], ca]
        for unit in cluster.units().values()
        for port in LOGIN_PORTS
        for lines in attempts
    ]
    replies = run_python(cluster, PROBE, requests)
    assert isinstance(replies, list)
    for unit in cluster.units():
        for kind in PORTS:
            cluster.ask(unit, kind, "ACL LOG RESET")
    return [(repr(each[:3]), reply) for each, reply in zip(requests, replies, strict=True)]


def not_refused(answered: Iterable[tuple[str, str]]) -> list[tuple[str, str]]:
    """Return the probes whose reply is anything but a rejection."""
    refusals = ("-NOAUTH", "-WRONGPASS", "-ERR unknown command")
    return [
        (request, reply)
        for request, reply in answered
        if not reply or not all(line.startswith(refusals) for line in reply.split("\r\n")[:-1])
    ]
