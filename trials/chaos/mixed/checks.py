# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What must hold during a shortage, and after each round."""

import re
import time
from collections.abc import Sequence

from lab.waiting import WaitTimeout, wait_until_clear
from trials import pitr
from trials.chaos.mixed.commands import Backup
from trials.chaos.mixed.deployment import Deployment
from trials.chaos.mixed.plans import Round
from trials.clients import checker, history
from trials.clients.writer import Write
from trials.cluster import APP, PORTS
from trials.writers import BY_SENTINEL

AGREE_LIMIT_S = 150.0
RECOVERY_LIMIT_S = 420.0
ARCHIVE_LIMIT_S = 120.0
STABLE_S = 5.0
TICK_S = 20.0
GRACE_S = 1.0
NO_WRITES = re.compile(r"rejects writes|Writes are refused|The primary .* (is down|cannot write)")
"""Matches the application statuses that say that writes fail."""
LASTING_NOTES = re.compile(
    r"Continuous backup has a gap|failover-quorum is not in effect: it need"
)
"""Matches the notes that are true of a healthy application."""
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
    """Wait until the status agrees with the clients; with ``must_serve``, until they write too.

    The leader runs update-status meanwhile, since the start of a shortage raises no event.
    """
    ticked_s = 0.0

    def problems() -> list[str]:
        nonlocal ticked_s
        found = _disagreement(deployment)
        if found and time.monotonic() - ticked_s > TICK_S:
            ticked_s = time.monotonic()
            deployment.model.update_status(deployment.leader())
        if must_serve and (refusals := deployment.refusals()):
            found.append(f"one volume is full, and writes fail: {refusals}")
        return found

    wait_until_clear(problems, AGREE_LIMIT_S, hold_s=STABLE_S, interval_s=1.0)


def until_recovered(deployment: Deployment) -> None:
    """Wait until the application is healthy, serves all clients, and its statuses say so."""
    units = deployment.configuration.units

    def problems() -> list[str]:
        refusals = [f"{client}: {error}" for client, error in deployment.refusals().items()]
        notes = deployment.app_status()["message"].split("; ")
        stale = [f"the status says: {e}" for e in notes if e and not LASTING_NOTES.match(e)]
        secret = deployment.credentials()
        is_rotating = any(secret.get(key, "{}") != "{}" for key in ("next", "previous"))
        busy = [u for u, each in deployment.units().items() if each["agent"]["current"] != "idle"]
        return [
            *(deployment.not_active(units) or stale),
            *deployment.not_rolled_out(),
            *deployment.problems(units),
            *refusals,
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
        "tls-auth-clients": {"off": "", "on": "no", "mutual": "yes"}[wanted.tls],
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
    result = deployment.model.run(deployment.leader(), "status").results
    quorum = result.get("failover-quorum", "off")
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
        return [f"the units have different data: {digests}"] * (len(set(digests.values())) > 1)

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


def failed_hooks_and_containers(
    deployment: Deployment, hooks: int, log: Sequence[str]
) -> list[str]:
    """Describe hooks that failed after the first ``hooks``, and containers that ended in ``log``.

    A hook that was killed with its pod, or cut off from the controller, is not the charm's fault.
    """
    return [
        *(
            f"{hook.name} of {hook.unit} failed"
            for hook in deployment.model.hooks(hooks)
            if hook.rc > 0 and not hook.cut_off and hook.unit.startswith(APP)
        ),
        *(line for line in log if re.search(r"container (redis|sentinel) ended with", line)),
    ]


def broken_guarantees(
    deployment: Deployment, plan: Round, began_s: float, backup: Backup | None, log: Sequence[str]
) -> tuple[int, list[str]]:
    """Check all writes so far against the data.

    Returns:
        How many writes the round has lost, and the guarantees that it has broken.
    """
    written = deployment.writers.written()
    stored = deployment.writers.stored(deployment.access)
    count, found = 0, []
    for client, writes in written.items():
        numbers = stored[deployment.writers.keys[client]]
        excused = deployment.excused.setdefault(client, set())
        if backup is not None:
            found += _false_restore_report(writes, numbers, backup, began_s, log)
            excused |= checker.newer_than(writes, numbers, backup.began_s)
        lost = set(checker.lost(writes, numbers)) - excused
        excused |= lost
        count += len(lost)
        if plan.may_lose_last_write:
            lost -= set(checker.unreplicated(writes, lost))
        if lost and not plan.may_lose:
            times_s = [each.end_s - began_s for each in writes if each.number in lost]
            span = f"from {times_s[0]:.1f} to {times_s[-1]:.1f} s"
            found.append(f"{client} lost {len(lost)} writes, acknowledged {span}")
        # Writes that were sent after they were read above are not in ``writes``.
        if checker.never_written(writes, [n for n in numbers if n <= writes[-1].number]):
            found.append(f"{client} has duplicated writes")
    recent = {c: [each for each in written[c] if each.end_s > began_s] for c in BY_SENTINEL}
    split_s = history.check(history.History(recent, [], {})).two_primaries_s
    if split_s > deployment.max_lag_s() + GRACE_S:
        found.append(f"two primaries acknowledged writes for {split_s:.1f} s")
    return count, found


def _false_restore_report(
    writes: Sequence[Write],
    stored: Sequence[int],
    backup: Backup,
    began_s: float,
    log: Sequence[str],
) -> list[str]:
    """Compare the charm's report of a restore with the writes that followed the backup."""
    later = {
        e.number for e in checker.acknowledged(writes) if backup.ended_s < e.start_s < began_s
    }
    kept = later.intersection(stored)
    if kept and any(f"{backup.name} was restored" in line for line in log):
        return [f"the restore was reported, but {len(kept)} later writes remain"]
    if kept != later and any(f"{backup.name} was not restored" in line for line in log):
        return [f"the restore failed, but {len(later - kept)} later writes are gone"]
    return []
