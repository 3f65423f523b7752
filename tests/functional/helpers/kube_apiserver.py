# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A real Kubernetes API server and kubectl from conda-forge, on loopback and without nodes."""

import contextlib
import json
import os
import secrets
import socket
import subprocess
from collections.abc import Iterator
from pathlib import Path

from lab.waiting import wait_until
from tests.functional.helpers.real_cluster import ROOT
from trials import processes
from trials.ca import CertificateAuthority

PREFIX = ROOT / ".cache/kubernetes"
BIN = PREFIX / "bin"
PACKAGES = ("kubernetes-server", "kubernetes-client", "etcd")
HOST = "127.0.0.1"
START_LIMIT_S = 90.0


def _free_ports(count: int) -> list[int]:
    with contextlib.ExitStack() as stack:
        listeners = [stack.enter_context(socket.create_server((HOST, 0))) for _ in range(count)]
        return [each.getsockname()[1] for each in listeners]


@contextlib.contextmanager
def running(folder: Path) -> Iterator[dict[str, str]]:
    """Start the server, and yield the environment in which ``kubectl`` is its administrator."""
    if not (BIN / "kube-apiserver").exists():
        source = ["--override-channels", "--channel", "conda-forge"]
        subprocess.run(
            ["micromamba", "create", "-qy", "-p", PREFIX, *source, *PACKAGES], check=True
        )
    port, client_port, peer_port = _free_ports(3)
    files, token = CertificateAuthority("cluster").issue(HOST).write(folder), secrets.token_hex()
    (folder / "tokens.csv").write_text(f"{token},admin,admin,system:masters\n")
    url, etcd_url = f"https://{HOST}:{port}", f"http://{HOST}:{client_port}"
    cluster = {"server": url, "certificate-authority": files["ca-cert-file"]}
    config = {
        "clusters": [{"name": "test", "cluster": cluster}],
        "users": [{"name": "test", "user": {"token": token}}],
        "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
        "current-context": "test",
    }
    (folder / "kubeconfig").write_text(json.dumps(config))
    env = {
        "PATH": f"{BIN}:{os.environ['PATH']}",
        "KUBECONFIG": str(folder / "kubeconfig"),
        "KUBECACHEDIR": str(folder / "cache"),
    }
    flags = {
        "etcd": {
            "data-dir": folder / "etcd",
            "listen-client-urls": etcd_url,
            "advertise-client-urls": etcd_url,
            "listen-peer-urls": f"http://{HOST}:{peer_port}",
            "unsafe-no-fsync": "true",
        },
        "kube-apiserver": {
            "etcd-servers": etcd_url,
            "bind-address": HOST,
            "advertise-address": HOST,
            "endpoint-reconciler-type": "none",
            "secure-port": port,
            "tls-cert-file": files["cert-file"],
            "tls-private-key-file": files["key-file"],
            "token-auth-file": folder / "tokens.csv",
            "authorization-mode": "RBAC",
            "service-account-issuer": url,
            "service-account-key-file": files["cert-file"],
            "service-account-signing-key-file": files["key-file"],
            "service-cluster-ip-range": "10.0.0.0/24",
        },
    }

    def is_ready() -> bool:
        argv = [BIN / "kubectl", "get", "--raw", "/readyz"]
        return subprocess.run(argv, env=env, capture_output=True, check=False).returncode == 0

    with contextlib.ExitStack() as stack:
        for program, given in flags.items():
            log = stack.enter_context((folder / f"{program}.log").open("w"))
            argv = [BIN / program, *(f"--{name}={value}" for name, value in given.items())]
            stack.callback(processes.kill, processes.start(argv, stdout=log, stderr=log))
        wait_until(is_ready, "the API server is ready", START_LIMIT_S, interval_s=0.5)
        yield env
