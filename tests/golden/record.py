# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Records the state that a released charm stores, as fixtures for compatibility tests.

``python -m tests.golden.record COMMIT [SCENARIO ...]`` runs each scenario in its own lab model. It
writes ``SCENARIO.yaml`` and the charm's source, ``charm.tar.xz``, to ``tests/golden/COMMIT``.
Only the latest release keeps its source.

Passwords, IDs and addresses are replaced with stable placeholders, except in the ``VERBATIM``
scenarios. Certificates and keys are kept, because they must match each other.

Four scenarios write a directory instead:

- ``backups``: a plain and an encrypted backup, their manifests, and the encryption key.
- ``timelines``: a plain and an encrypted continuous backup archive, using the same key.
- ``restore-test``: the result of a scheduled restore test, in the store and in the peer databag.
- ``standby``: a standby's ``state.yaml``, and the files ``term`` and ``source.json`` from its
  volume. These get no placeholders, because ``source.json`` has a digest of the source's password.
"""

import hashlib
import hmac
import json
import lzma
import re
import subprocess
import sys
import tarfile
import time
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import yaml

from lab import Model
from lab.packing import read_meta
from tests.golden import ARCHIVE, HERE, backups
from tests.lab.clients.helpers import shops, tenants
from trials import object_store, pitr, sides
from trials.ca import CertificateAuthority

APP = "redis-k8s"
MODEL = "demo"
ROOT = HERE.parents[1]
LAB = ROOT / "tests/lab"
NOT_PACKED = (".ci", "docs", "lab", "lib", "requirements-dev.*", "scripts", "tests", "trials")
"""Paths that are left out of the source archive, because packing the charm does not need them."""
LIMIT_S = 200.0
REST_S = 3.0
"""How long the model must stay idle. An idle charm may already have scheduled another hook."""
YEARS = 100 * 365
"""The validity of certificates in days, long enough that the fixtures never expire."""
CHOSEN = {name: f"chosen-for-{name}" for name in ("default", "operator", "replication")}
"""The content of the secret for the option ``system-users``."""
BY_JUJU = {"egress-subnets", "ingress-address", "private-address"}
"""Databag keys that Juju itself writes. They are not recorded."""
LONG = 4000
"""Databag values of at least this length, such as dashboards, are replaced with their length."""
IDS = (
    (r"secret:([0-9a-v]{20})\b", "secret{:014d}"),
    (r"\b[0-9a-f]{40}\b", "{:040x}"),
    (r"sentinel/owner\W+([0-9a-f]{32})\b", "{:032x}"),
    (r"request-id\W+([0-9a-f]{16})\b", "{:016x}"),
    (r"\b[0-9a-f]{8}-(?:[0-9a-f]{4}-){3}[0-9a-f]{12}\b", "00000000-0000-4000-8000-{:012x}"),
    (r"\b10\.\d+\.\d+\.\d+\b", "10.0.0.{}"),
    (r"salt\W+(\w+)", "salt{:012}"),
)
"""Patterns of values that differ between runs, each with the format of a numbered placeholder."""
STANDBY_FILES = ("term", "source.json")
VERBATIM = ("failover-quorum", "client-certificates")
"""Scenarios that are recorded without placeholders. They have values derived from the
application's random key (``seal``), which would not match a replaced key."""


class Scenario:
    """A lab model in which one application is deployed, configured and inspected."""

    def __init__(self, charm: Path, folder: Path):
        self.model = Model(MODEL)
        self.resources: dict[str, str] = {}
        self.granted: dict[str, Mapping[str, str]] = {}
        """The content of each secret that the user has granted, by its ID."""
        self.folder = folder
        self.charm = charm
        options = read_meta(charm).config
        self.defaults = {name: option.get("default") for name, option in options.items()}

    def deploy(self, units: int = 1, **config: Any) -> None:
        """Deploy the charm and wait until it is active and idle."""
        config = {name.replace("_", "-"): value for name, value in config.items()}
        self.model.deploy(
            self.charm,
            app=APP,
            units=units,
            config=config,
            resources=self.resources,
        )
        self.rest()

    def rest(self) -> None:
        """Wait until the application and all units are active, and no hook is running."""

        def is_active(status: Mapping[str, Any]) -> bool:
            app = status["applications"][APP]
            units = [unit["workload"] for unit in app["units"].values()]
            return len(units) == app["scale"] and all(
                each["current"] == "active" for each in (app["status"], *units)
            )

        # End with the wait for idleness: a hook's status shows at once, its databags only later.
        while True:
            self.model.wait(is_active, LIMIT_S)
            self.model.wait_idle(LIMIT_S, hold_s=REST_S)
            if is_active(self.model.status()):
                return

    def act(self, name: str, **params: Any) -> Mapping[str, str]:
        """Run an action on the leader, wait until the model is idle, and return the results."""
        done = self.model.run(f"{APP}/0", name, params)
        assert done.status == "completed", done
        self.rest()
        return done.results

    def grant(self, option: str, content: Mapping[str, str], name: str) -> None:
        """Create a user secret, grant it to the application, and set ``option`` to its ID."""
        secret = self.model.add_secret(content, name)
        self.granted[secret] = content
        self.model.grant_secret(secret, APP)
        self.model.config(APP, {option: secret})

    def write(self, commands: Iterable[str]) -> None:
        """Send commands to the first unit."""
        password = self.act("get-initial-admin-password")["redis-password"]
        for command in commands:
            cli = ["redis-cli", "-e", "-a", password, *command.split()]
            assert self.model.exec(f"{APP}/0", "redis", cli).returncode == 0, command

    def relate(self, charm: Path, app: str, *endpoints: str, **config: Any) -> None:
        """Deploy another application, and relate each ``REDIS_ENDPOINT:ITS_ENDPOINT`` pair."""
        self.model.deploy(charm, app=app, config=config)
        self.model.wait_idle(LIMIT_S)
        for pair in endpoints:
            ours, theirs = pair.split(":")
            self.model.integrate(f"{APP}:{ours}", f"{app}:{theirs}")
        self.rest()


def one_unit(it: Scenario) -> None:
    it.deploy()


def three_units(it: Scenario) -> None:
    it.deploy(3)


def options(it: Scenario) -> None:
    it.deploy(
        databases=32,
        maxmemory="1G",
        maxmemory_policy="allkeys-lru",
        persistence="durable",
        down_after=5000,
        notify_keyspace_events="Ex",
    )


def tls_by_files(it: Scenario) -> None:
    authority = CertificateAuthority("golden", days=YEARS)
    it.resources = authority.issue("redis", days=YEARS).write(it.folder)
    it.deploy(enable_tls=True)


def tls_by_relation(it: Scenario) -> None:
    it.deploy()
    it.relate(LAB / "security/ca-charm", "ca", "certificates:certificates", days=YEARS)
    it.model.config(APP, {"enable-tls": True})
    it.rest()


def redis_relation(it: Scenario) -> None:
    it.deploy(3, applications_without_password="forum")
    it.relate(shops.charm(it.folder, shops.BEFORE), "forum", "redis:redis")
    it.relate(shops.charm(it.folder), "shop", "redis:redis")


def valkey_client(it: Scenario) -> None:
    it.deploy(3)
    for form in tenants.FORMS:
        it.relate(tenants.charm(it.folder, form), f"shop-{form}", "valkey-client:valkey")


def chosen_passwords(it: Scenario) -> None:
    it.deploy()
    it.grant("system-users", CHOSEN, "chosen")
    it.rest()


def rotated_passwords(it: Scenario) -> None:
    it.deploy()
    it.act("rotate-passwords")


def follower_credentials(it: Scenario) -> None:
    it.deploy()
    it.act("get-follower-credentials")


def switched_over(it: Scenario) -> None:
    it.deploy(3)
    it.act("switchover", unit=f"{APP}/2")


def scaled_down(it: Scenario) -> None:
    it.deploy(3)
    it.model.remove_unit(APP)
    it.rest()


def named_primary(it: Scenario) -> None:
    it.deploy(primary_name="mymaster")


def replaced_pod(it: Scenario) -> None:
    it.deploy()
    it.write(backups.WRITES[:1])
    it.model.kill_pod(f"{APP}/0", graceful=True)
    sides.until(lambda: [] if "data-time" in _peer_databag(it, f"{APP}/0") else ["not replaced"])
    it.rest()


def observed(it: Scenario) -> None:
    it.deploy()
    endpoints = ("metrics-endpoint", "grafana-dashboard", "logging", "charm-tracing")
    it.relate(
        LAB / "observability/watcher-charm",
        "watcher",
        *(f"{name}:{name}" for name in endpoints),
        logs="http://logs.example.com/loki/api/v1/push",
        traces="http://traces.example.com:4318",
    )


def failover_quorum(it: Scenario) -> None:
    it.deploy(3, failover_quorum=True)

    def not_in_effect() -> list[str]:
        text = it.act("status")["failover-quorum"]
        return [] if text.startswith("in effect") else [text]

    sides.until(not_in_effect)


def client_certificates(it: Scenario) -> None:
    tls_by_files(it)
    it.grant(
        "tls-client-ca", {"tls-ca": CertificateAuthority("clients", days=YEARS).pem}, "client-ca"
    )
    it.model.config(APP, {"tls-auth-clients": True})
    it.rest()


def exposed(it: Scenario) -> None:
    it.deploy(redis_conf="hz 20", backup_retention="7, 30d")
    it.grant("users", {"users": "user reports on >chosen-for-reports ~shop:* +@read"}, "users")
    it.model.trust(APP)
    config = {
        "expose-external": "loadbalancer",
        "expose-replicas": False,
        "loadbalancer-extra-annotations": "example.com/internal=true",
        "loadbalancer-primary-annotations": "example.com/name=redis",
    }
    it.model.config(APP, config)
    it.rest()


def sized(it: Scenario) -> None:
    it.deploy()
    it.model.trust(APP)
    before = it.model.objects("pods")[f"{APP}-0"]["metadata"]["uid"]
    it.model.config(APP, {"memory": "1G"})

    def not_replaced() -> list[str]:
        pod = it.model.objects("pods").get(f"{APP}-0")
        return [] if pod and pod["metadata"]["uid"] != before else ["not replaced"]

    sides.until(not_replaced)
    it.rest()


SCENARIOS = {
    each.__name__.replace("_", "-"): each
    for each in (
        one_unit,
        three_units,
        options,
        tls_by_files,
        tls_by_relation,
        redis_relation,
        valkey_client,
        chosen_passwords,
        rotated_passwords,
        follower_credentials,
        switched_over,
        scaled_down,
        named_primary,
        replaced_pod,
        observed,
        failover_quorum,
        client_certificates,
        exposed,
        sized,
    )
}


def record_backups(it: Scenario, to: Path) -> None:
    """Create a plain and an encrypted backup, and download both to the directory ``to``."""
    to.mkdir(exist_ok=True)
    (to / backups.KEY_FILE).write_text(f"{backups.TEST_KEY}\n")
    it.deploy()
    it.write(backups.WRITES)

    def back_up(kind: str) -> None:
        it.rest()
        results = it.act("create-backup")
        assert results["backup-status"] == "finished", results
        for ending in ("", backups.MANIFEST):
            backups.download(it.model, results["backup-id"] + ending, to / f"{kind}{ending}")

    with object_store.related(it.model, APP, it.folder):
        back_up("plain")
        it.grant("backup-key", {"key": backups.TEST_KEY}, "backup-key")
        back_up("encrypted")


def record_timeline(it: Scenario, to: Path) -> None:
    """Archive writes with continuous backup, and save a dump of the bucket.

    The last component of ``to`` selects the variant: ``plain`` or ``encrypted``.
    """
    to.parent.mkdir(exist_ok=True)
    it.deploy()
    it.write(backups.WRITES[: backups.IN_BASE])

    def listed(result: str) -> list[dict[str, Any]]:
        done = it.model.run(f"{APP}/0", "list-backups", {"output": "json"})
        assert done.status == "completed", done
        return json.loads(done.results.get(result, "[]"))

    def stored_time() -> str:
        """Wait until all writes so far are archived; return a restore time that includes them."""
        moment = pitr.moment_at(time.monotonic() + 1)
        sides.until(lambda: [moment] * all(each["to"] <= moment for each in listed("periods")))
        return moment

    with object_store.related(it.model, APP, it.folder):
        if to.name == "encrypted":
            it.grant("backup-key", {"key": backups.TEST_KEY}, "backup-key")
        it.model.config(APP, {"continuous-backup": True})
        it.rest()
        stored_time()
        it.write(backups.WRITES[backups.IN_BASE :])
        moment = stored_time()
        it.write(backups.LATER_WRITES)
        stored_time()
        it.model.config(APP, {"continuous-backup": False})
        it.rest()
        found = {"time": moment, "periods": listed("periods"), "flushes": listed("flushes")}
        backups.download_all(it.model, to.with_suffix(backups.ARCHIVE))
    to.with_suffix(".json").write_text(json.dumps(found, indent=2) + "\n")


def record_restore_test(it: Scenario, to: Path) -> None:
    """Let a scheduled restore test pass, and save what the charm has stored about it."""
    to.mkdir(exist_ok=True)
    it.deploy()
    it.write(backups.WRITES)
    with object_store.related(it.model, APP, it.folder):
        it.rest()
        it.act("create-backup")
        it.model.config(APP, {"backup-verify-schedule": "* * * * *"})
        sides.until(lambda: [] if "last-restore-test" in _peer_databag(it, APP) else ["no test"])
        _dump(_peer_databag(it, APP), to / "peers.yaml")
        backups.download(it.model, backups.RESTORE_TEST, to / "result.json")


def _peer_databag(it: Scenario, whose: str) -> Mapping[str, str]:
    bags = it.model.databags(APP)
    return next(each[whose] for name, each in bags.items() if name.startswith("redis-peers:"))


def record_standby(it: Scenario, to: Path) -> None:
    """Make the application a standby of another one of the same release, and save its state."""
    to.mkdir(exist_ok=True)
    main = sides.Application(it.model, "main").deploy(1, charm=it.charm)
    it.deploy()
    main.until_serving()
    main.service.ask(*backups.WRITES)
    it.grant("replicate-from", main.run("get-follower-credentials"), "from-main")
    sides.Application(it.model, APP).until_standby()
    sides.until(lambda: [] if "source-lag-seconds" in it.act("status") else ["not in sync"])
    _dump(seen(it), to / "state.yaml")
    for name in STANDBY_FILES:
        file = it.model.exec(f"{APP}/0", "redis", ["cat", f"/var/lib/redis/{name}"])
        assert file.returncode == 0, file
        (to / name).write_text(file.stdout)


def seen(it: Scenario) -> dict[str, Any]:
    """Return the application's config, resources, statuses, databags, secrets and files."""
    model = it.model
    status = model.status()["applications"][APP]
    units = status["units"]
    config = {key: value for key, value in model.config(APP).items() if value != it.defaults[key]}
    secrets = {
        f"secret:{ident}": {
            "label": secret["label"],
            "owner": secret["owner"],
            "grants": secret["grants"],
            "content": secret["revisions"][str(secret["latest"])],
        }
        for ident, secret in sorted(model.secrets(APP).items(), key=lambda item: item[1]["label"])
    }
    for ident, content in it.granted.items():
        secrets[ident] = {"owner": "the user", "content": content}
    return {
        "config": config,
        "resources": {name: Path(path).read_text() for name, path in it.resources.items()},
        "statuses": {
            name: f"{each['current']}: {each['message']}"
            for name, each in {
                APP: status["status"],
                **{name: unit["workload"] for name, unit in units.items()},
            }.items()
        },
        "databags": {
            name: {
                whose: {key: _short(text) for key, text in bag.items() if key not in BY_JUJU}
                for whose, bag in bags.items()
            }
            for name, bags in model.databags(APP).items()
        },
        "secrets": secrets,
        "volumes": {unit: _volume(model, unit) for unit in units},
        "settings": {
            name: _read(model, f"{APP}/0", f"/etc/redis-k8s/{name}")
            for name in ("redis.conf", "users.acl")
        },
    }


def _short(text: str) -> str:
    return text if len(text) < LONG or "-----BEGIN" in text else f"{len(text)} letters"


def _volume(model: Model, unit: str) -> dict[str, str]:
    """Return the content of each file on a unit's volume; empty for AOF, RDB and reserve files."""
    find = ["sh", "-c", "cd /var/lib/redis && find . -type f"]
    found = sorted(name[2:] for name in model.exec(unit, "redis", find).stdout.splitlines())
    is_data = re.compile(r"appendonlydir/|.*\.rdb$|reserve$").match
    # Mask the sequence number in AOF file names, which grows with each rewrite.
    names = {re.sub(r"\.\d+\.", ".N.", name): name for name in found}
    return {
        shown: "" if is_data(name) else _read(model, unit, f"/var/lib/redis/{name}")
        for shown, name in names.items()
    }


def _read(model: Model, unit: str, path: str) -> str:
    """Return a file's content without comments, and with its lines in a reproducible order."""
    lines = model.exec(unit, "redis", ["cat", path]).stdout.splitlines()
    lines = [line for line in lines if line and not line.startswith("#")]
    if not path.endswith("sentinel.conf"):
        return "\n".join(lines)
    # Sentinel writes ACL rules and its known-* lines in arbitrary order, so sort them.
    parts = [line.partition(" -@all ") for line in lines]
    lines = [f"{first}{none}{' '.join(sorted(rights.split()))}" for first, none, rights in parts]
    known = sorted(line for line in lines if " known-" in line)
    return "\n".join([line for line in lines if line not in known] + known)


def stable(found: Mapping[str, Any]) -> dict[str, Any]:
    """Replace the IDs, addresses and passwords that differ between runs with placeholders."""
    text = json.dumps(found)
    for pattern, form in IDS:
        for number, old in enumerate(dict.fromkeys(re.findall(pattern, text)), 1):
            text = text.replace(old, form.format(number))
    for old, new in _passwords(json.loads(text)["secrets"].values()).items():
        text = text.replace(old, new).replace(_digest(old), _digest(new))
    return json.loads(text)


def _passwords(secrets: Iterable[Mapping[str, Any]]) -> dict[str, str]:
    """Map each password that the charm generated to its placeholder."""
    names: dict[str, str] = {}
    for content in (secret["content"] for secret in secrets if "label" in secret):
        for key, value in content.items():
            if key == "seal" or key.endswith("password"):
                names.setdefault(value, f"the-{key}")
            elif key in ("next", "previous"):
                for user, password in json.loads(value).items():
                    names.setdefault(password, f"the-{key}-password-of-{user}")
        # For logins between units, the charm uses an HMAC of the configured password, keyed with
        # the secret's ``seal``. Recompute each HMAC with the placeholder of that key.
        if seal := content.get("seal"):
            texts = [f"{user} {password}" for user, password in CHOSEN.items()]
            names |= {_keyed(seal, text): _keyed(names[seal], text) for text in texts}
    return {old: new for old, new in names.items() if old not in CHOSEN.values()}


def _keyed(seal: str, text: str) -> str:
    return hmac.new(seal.encode(), text.encode(), hashlib.sha256).hexdigest()


def _digest(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()


class _Dumper(yaml.SafeDumper):
    """A YAML dumper that writes multi-line strings as literal blocks."""


def _text(dumper: yaml.SafeDumper, text: str) -> yaml.Node:
    style = "|" if "\n" in text else None
    return dumper.represent_scalar("tag:yaml.org,2002:str", text, style=style)


_Dumper.add_representer(str, _text)


def _dump(found: Mapping[str, Any], to: Path) -> None:
    to.write_text(yaml.dump(found, Dumper=_Dumper, width=10**6, allow_unicode=True))


def source(commit: str, folder: Path) -> None:
    """Extract the charm's source at a commit, first creating its archive from git if needed."""
    kept = HERE / commit / ARCHIVE
    if not kept.exists():
        kept.parent.mkdir(exist_ok=True)
        command = ["git", "archive", commit, "--", ".", *(f":!{each}" for each in NOT_PACKED)]
        tar = subprocess.run(command, check=True, stdout=subprocess.PIPE, cwd=ROOT).stdout
        kept.write_bytes(lzma.compress(tar, preset=9))
    with tarfile.open(kept) as archive:
        archive.extractall(folder)


@contextmanager
def _scenario(commit: str) -> Iterator[Scenario]:
    """Yield a scenario with an empty model and the charm at ``commit``."""
    with TemporaryDirectory() as folder:
        charm = Path(folder) / "charm"
        source(commit, charm)
        it = Scenario(charm, Path(folder))
        try:
            yield it
        finally:
            it.model.destroy()


def record(commit: str, name: str) -> None:
    """Run one scenario, and save the state that the charm has stored."""
    to = HERE / commit / name
    if name == "timelines":
        for kind in backups.KINDS:
            with _scenario(commit) as it:
                record_timeline(it, to / kind)
        return
    with _scenario(commit) as it:
        if name == "backups":
            record_backups(it, to)
        elif name == "restore-test":
            record_restore_test(it, to)
        elif name == "standby":
            record_standby(it, to)
        else:
            SCENARIOS[name](it)
            found = seen(it)
            _dump(found if name in VERBATIM else stable(found), to.with_suffix(".yaml"))


def main(commit: str, *names: str) -> None:
    """Record the named scenarios, or all of them by default."""
    for name in names or (*SCENARIOS, "backups", "timelines", "restore-test", "standby"):
        record(commit, name)
        print(name, flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
