# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A real Vault from conda-forge, with the PKI role that the vault-k8s charm creates."""

import contextlib
import json
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from tests.functional.helpers.real_cluster import ROOT, wait_until
from trials import processes
from trials.servers import Spawn

PREFIX = ROOT / ".cache/vault"
PROGRAM = PREFIX / "bin/vault"
TOKEN = "test"
SIGN = "pki/sign/charm"


class VaultError(Exception):
    pass


@dataclass(frozen=True)
class Vault:
    url: str
    folder: Path
    spawn: Spawn

    def start(self, *args: str, **streams: object) -> subprocess.Popen:
        env = {"VAULT_ADDR": self.url, "VAULT_TOKEN": TOKEN, "HOME": str(self.folder)}
        return self.spawn([str(PROGRAM), *args], env=env, text=True, **streams)

    def run(self, *args: str) -> str:
        process = self.start(*args, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        out, error = process.communicate()
        if process.returncode:
            raise VaultError(error)
        return out

    def write(self, path: str, **values: object) -> dict[str, str]:
        pairs = (f"{key}={value}" for key, value in values.items())
        return json.loads(self.run("write", "-format=json", path, *pairs))["data"]

    def become_intermediate(self) -> str:
        """Set up an intermediate CA without its root, as vault-k8s does, and return the root."""
        for mount in ("parent", "pki"):
            self.run("secrets", "enable", f"-path={mount}", "-max-lease-ttl=400d", "pki")
        root = self.write("parent/root/generate/internal", common_name="root", ttl="365d")
        csr = self.write("pki/intermediate/generate/internal", common_name="vault")["csr"]
        own = self.write("parent/root/sign-intermediate", csr=csr, common_name="vault", ttl="99d")
        self.write("pki/intermediate/set-signed", certificate=own["certificate"])
        return root["certificate"]

    def set_role(self, allow_ip_sans: bool = False) -> None:
        """Apply the defaults of vault-k8s, and the two options in ``docs/how-to/secure.md``."""
        self.write(
            "pki/roles/charm",
            allowed_domains="svc.cluster.local",
            allow_subdomains=True,
            allow_bare_domains=True,
            allow_wildcard_certificates=True,
            allow_any_name=False,
            allow_ip_sans=allow_ip_sans,
            max_ttl="30d",
        )


@contextlib.contextmanager
def running(folder: Path, host: str, spawn: Spawn = processes.start) -> Iterator[Vault]:
    if not PROGRAM.exists():
        source = ["--override-channels", "--channel", "conda-forge"]
        subprocess.run(["micromamba", "create", "-qy", "-p", PREFIX, *source, "vault"], check=True)
    vault, log = Vault(f"http://{host}:8200", folder, spawn), folder / "vault.log"
    options = (f"-dev-root-token-id={TOKEN}", f"-dev-listen-address={host}:8200")
    with (
        log.open("w") as out,
        vault.start("server", "-dev", *options, stdout=out, stderr=out) as server,
    ):
        try:
            wait_until(lambda: "Root Token" in log.read_text(), "Vault is unsealed")
            yield vault
        finally:
            server.terminate()
