# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Checks of the application during a disk or memory shortage, and after each round."""

import re
import time
from signal import SIGKILL, SIGTERM

from lab.waiting import WaitTimeout, wait_until_clear
from trials import pitr
from trials.chaos.mixed.configurations import PLAIN_CLIENT
from trials.chaos.mixed.deployment import Deployment
from trials.cluster import APP, PORTS, Cluster
from trials.logs import LogMarks

AGREE_LIMIT_S = 150.0
OUTAGE_LIMIT_S = 2 * AGREE_LIMIT_S
"""Longer than a shortage lasts, and shorter than a departing unit waits."""
RECOVERY_LIMIT_S = 420.0
"""Allows for two rolling restarts of five units on a busy machine."""
ARCHIVE_LIMIT_S = 120.0
STABLE_S = 5.0
MAX_STARTS = 10
NO_WRITES = re.compile(
    r"rejects (writes|new data)|Writes are (refused|held)|Too few replicas|"
    r"(The p|P)rimary .* (is down|cannot)"
)
"""Matches the application statuses that say that writes fail."""
LASTING_NOTES = re.compile(
    r"Continuous backup has a gap|see list-backups"
    r"|Port 6384 is open without TLS"
    r"|The volume has \d+ MiB, and data up to maxmemory"
)
"""Matches the notes that are true of a healthy application, whose volumes are small on purpose."""
PERSISTENCE = {"fast": ("yes", "no"), "durable": ("yes", "always"), "none": ("no", "")}
"""``appendonly`` and ``appendfsync`` by value of the option; the agent fsyncs with ``fast``."""
_DIGEST = "return redis.sha1hex(table.concat(redis.call('LRANGE', KEYS[1], 0, ARGV[1]), ','))"


def _disagreement(deployment: Deployment) -> list[str]:
    """Return a problem if the application's status contradicts its clients."""
    refusals, status = deployment.refusals(), deployment.app_status()
    if refusals and status["current"] == "active":
        return [f"the application is active ({status['message']}), but: {refusals}"]
    if not refusals and NO_WRITES.search(status["message"]):
        return [f"all clients write, but the status is: {status['message']}"]
    return []


def until_status_agrees(deployment: Deployment, must_serve: bool) -> None:
    """Wait until the status agrees with the clients; with ``must_serve``, until they write too."""

    def problems() -> list[str]:
        found = _disagreement(deployment)
        if must_serve and (refusals := deployment.refusals()):
            found.append(f"one volume is full, and writes fail: {refusals}")
        return found

    wait_until_clear(problems, AGREE_LIMIT_S, hold_s=STABLE_S, interval_s=1.0)


def _stale_notes(message: str) -> list[str]:
    notes = filter(None, message.split("; "))
    return [f"the status says: {each}" for each in notes if not LASTING_NOTES.match(each)]


def until_recovered(deployment: Deployment) -> None:
    """Wait until the application is healthy, serves all clients, and its statuses say so."""
    units = deployment.configuration.units

    def problems() -> list[str]:
        refusals = deployment.refusals(needs_confirmation=True)
        stale = _stale_notes(deployment.app_status()["message"])
        secret = deployment.credentials()
        is_rotating = any(secret.get(key, "{}") != "{}" for key in ("next", "previous"))
        busy = [u for u, each in deployment.units().items() if each["agent"]["current"] != "idle"]
        return [
            *(deployment.not_active(units) or stale),
            *deployment.not_rolled_out(),
            *deployment.problems(units),
            *(f"{client}: {error}" for client, error in refusals.items()),
            *["two passwords are valid"] * is_rotating,
            *(f"{unit} is not idle" for unit in busy),
        ]

    wait_until_clear(problems, RECOVERY_LIMIT_S, hold_s=STABLE_S, interval_s=1.0)


def unapplied_options(deployment: Deployment) -> list[str]:
    """Compare what each Redis and the quorum's status say with the configuration."""
    wanted = deployment.configuration
    appendonly, appendfsync = PERSISTENCE[wanted.persistence]
    settings = {
        "appendonly": appendonly,
        "appendfsync": appendfsync,
        "tls-port": "0" if wanted.tls == "off" else str(PORTS["redis"]),
        "tls-auth-clients": {"off": "", "on": "no", "mutual": "yes", "partial": "no"}[wanted.tls],
        "port": {"off": "6379", "partial": "6384"}.get(wanted.tls, "0"),
        "tcp-backlog": "511",
    }
    found = []
    for unit in deployment.alive():
        lines = deployment.ask(unit, "redis", f"CONFIG GET {' '.join(settings)}")
        actual = dict(zip(lines[::2], lines[1::2], strict=True))
        found += [
            f"{unit} has {name} {actual[name]}, not {value}"
            for name, value in settings.items()
            if value and actual[name] != value
        ]
    if wanted.tls == "partial":
        count = deployment.model.run(f"{PLAIN_CLIENT}/0", "count")
        found += [f"{PLAIN_CLIENT} is not served: {count.message}"] * (count.status != "completed")
    result = deployment.model.run(deployment.leader(), "status").results
    quorum = result.get("failover-quorum", "off")
    # The action also has the notes that do not fit in the application's status.
    found += _stale_notes(result["app-status"].removeprefix("active").removeprefix(": "))
    is_whole = quorum.startswith("in effect") and quorum.endswith(f"{wanted.units} units")
    return found + [f"failover-quorum is {quorum}"] * (is_whole != wanted.has_quorum)


def differing_replicas(deployment: Deployment) -> list[str]:
    """Compare the writers' lists, up to their current length, on all units."""
    first, keys = deployment.alive()[0], deployment.writers.keys.values()
    lengths = deployment.ask(first, "redis", *(f"LLEN {key}" for key in keys))
    commands = [
        f'EVAL_RO "{_DIGEST}" 1 {key} {int(length) - 1}'
        for key, length in zip(keys, lengths, strict=True)
    ]

    def problems() -> list[str]:
        digests = {u: tuple(deployment.ask(u, "redis", *commands)) for u in deployment.alive()}
        are_valid = all(re.fullmatch("[0-9a-f]{40}", each) for each in digests[first])
        are_equal = are_valid and len(set(digests.values())) == 1
        return [] if are_equal else [f"the units have different data: {digests}"]

    try:
        wait_until_clear(problems, STABLE_S)
    except WaitTimeout as e:
        return e.problems
    return []


def until_archived(deployment: Deployment) -> None:
    """Wait until the current time can be restored, if continuous backup is on."""
    if deployment.configuration.continuous_backup:
        now = pitr.moment_at(time.monotonic())
        wait_until_clear(lambda: pitr.not_recorded(deployment, now), ARCHIVE_LIMIT_S, interval_s=5)


def crashes(deployment: Cluster) -> list[str]:
    """Describe the hooks that have failed and the containers that have ended, since deployment.

    A hook that was killed with its pod, or cut off from the controller, is not the charm's fault.
    Neither is the liveness probe that Juju's agent fails in a pod from before a refresh.
    """
    hooks = [each for each in deployment.model.hooks() if each.unit.startswith(APP)]
    failed = [e for e in hooks if e.rc not in (0, -SIGKILL, -SIGTERM) and not e.cut_off]
    found = [f"{hook.name} of {hook.unit} failed with {hook.rc}" for hook in failed]
    killed: set[str] = set()
    for line in deployment.model.log():
        unit = line.partition(":")[0]
        if "container charm failed liveness probe" in line:
            killed.add(unit)
        elif "container charm ended with" in line and unit in killed:
            killed.remove(unit)
        elif re.search(r"container \w+ ended with", line):
            found.append(line)
    return found


def restart_loops(logs: LogMarks) -> list[str]:
    """Describe each Redis or Sentinel that has started too often since ``logs``."""
    return [
        f"{path.stem} of {path.parent.name} started {count} times"
        for path, count in logs.starts().items()
        if count > MAX_STARTS
    ]
