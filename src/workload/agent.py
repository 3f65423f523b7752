# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The hooks' interface to the pod agent: its commands and report files.

The charm writes files on the volume and in LIVE_DIR through pod agent commands that run as the
Redis user. Pebble runs as root, and would follow any symlink that the Redis user has placed there.
Report files are read through Pebble, so their content must not be trusted.
"""

import io
import json
import logging
import os
import pathlib
import re
from collections.abc import Sequence

import ops

import constants as c
import messages
from core.acl_policy.commands import Server
from core.values.backups import RestoreStatus
from core.values.base import replace
from core.values.failover_quorum import ForcedFailover, QuorumReport
from core.values.maintenance import MaintenanceView
from core.values.pod import Image
from core.values.promotion import PromotionRequest
from core.values.server_setup import Setting
from core.values.standby import SourceReport, StandbyPromotion
from errors import RefusedError, WorkloadError
from workload import agent_reports, preflight
from workload.agent_commands import AgentCommands, CommandError, WakeService, log_output
from workload.container import File, Workload, pebble_errors

logger = logging.getLogger(__name__)

_OWNER_MARK = f"{c.SENTINEL_DIR}/owner"
_AGENT = pathlib.Path(__file__).parents[2] / "bin/pod-agent"
"""The pod agent binary, built by charmcraft.yaml for the charm's architecture."""
_CA_BUNDLE = pathlib.Path("/etc/ssl/certs/ca-certificates.crt")
"""The charm container's bundle of public CAs.

The bundle is copied to the workload containers, because the official Redis images lack one.
"""
_HELPER_LIMIT_S = 30.0
"""Timeout for a check that starts a temporary Redis server."""
_LOAD_LIMIT_S = 3600.0
"""Timeout for a check that loads all data."""
_ROLE_CHANGE_LIMIT_S = 120.0
"""Timeout for ``promote`` and ``force-failover``. It exceeds the sum of the agent's own."""
_KUBERNETES_LIMIT_S = 60.0
"""Timeout for pod agent commands that call the Kubernetes API.

Juju's admission webhook may delay each change by 10 seconds.
"""


def _offer_shared_copy() -> None:
    """Put one file with the agent beside both Pebble sockets, for ``restrict`` to link to."""
    first, second = (
        pathlib.Path("/charm/containers", name, "pod-agent") for name in (c.REDIS, c.SENTINEL)
    )
    try:
        with open(os.open(first, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o700), "wb") as copy:
            copy.write(_AGENT.read_bytes())
            os.fchmod(copy.fileno(), 0o755)
        second.hardlink_to(first)
    except FileExistsError:
        pass  # The directories last as long as the pod.
    except OSError as e:
        logger.info("The containers cannot share one copy of the pod agent: %s", e)


class PodAgent:
    """Client for the pod agent in one container.

    Methods raise WorkloadError if the pod agent or Pebble fails. The output of a command is
    logged, unless the method returns that output or includes it in an error.
    """

    def __init__(self, container: ops.Container):
        self._container = container
        self._files = Workload(container)
        self._commands = AgentCommands(container.name, container)
        self.name = container.name
        self.wake = WakeService(container.name)
        self._verdicts: dict[tuple[str, str], str] = {}

    # The container

    def is_installed(self) -> bool:
        return self._files.exists(c.AGENT)

    def install(self) -> None:
        """Copy the public CA bundle and the pod agent binary into the container.

        The bundle must be there before the agent starts, because Go loads system CAs only once.
        """
        try:
            with pebble_errors(self._container) as container, _CA_BUNDLE.open("rb") as bundle:
                container.push(c.PUBLIC_CAS, bundle, make_dirs=True, permissions=0o644)
        except WorkloadError as e:
            # Tolerate a failed copy: some Kubernetes clusters mount the trust store read-only.
            if not isinstance(e.__cause__, ops.pebble.PathError | FileNotFoundError):
                raise
            logger.warning("Cannot add the public CAs to the trust store: %s", e)
        with pebble_errors(self._container) as container, _AGENT.open("rb") as program:
            container.push(c.AGENT, program, make_dirs=True, permissions=0o755)
        _offer_shared_copy()

    def restrict(self) -> None:
        """Keep the Redis user away from the pod's Kubernetes token and from Pebble's socket."""
        try:
            self._commands.order("restrict")
        except CommandError as e:
            # A container runtime may mount these directories read-only. Redis can run anyway.
            logger.warning("The Redis user may have access to the Kubernetes token: %s", e)

    def image(self) -> Image:
        """Return the container's server program, Unix user and memory limit."""
        return agent_reports.image(self._commands.ask("inspect"))

    def check_settings(
        self, image: Image, modules: Sequence[str], settings: Sequence[Setting]
    ) -> preflight.Verdict:
        """Validate module files and settings by starting a temporary Redis server with them."""
        question = preflight.settings_request(modules, settings)
        answer = self._check("check-settings", question, image, _HELPER_LIMIT_S)
        return preflight.verdict(answer, settings)

    def check_modules_off(
        self, image: Image, primary: str, before: Sequence[str], after: Sequence[str]
    ) -> str:
        """Check that it is safe to unload the modules that are in ``before`` but not in ``after``.

        Returns an error message if the primary's data needs such a module; otherwise returns "".
        """
        question = preflight.modules_request(primary, before, after)
        limit_s = c.MODULE_OFF_LIMIT_S + _HELPER_LIMIT_S
        return self._check("check-modules-off", question, image, limit_s).strip()

    def check_data(
        self, image: Image, modules: Sequence[str], settings: Sequence[Setting], databases: int
    ) -> str:
        """Return why a temporary Redis cannot load the data on the volume; empty if it can."""
        question = preflight.start_request(modules, settings, f"databases {databases}")
        return self._check("check-data", question, image, _LOAD_LIMIT_S).strip()

    def list_commands(
        self, image: Image, modules: Sequence[str], settings: Sequence[Setting]
    ) -> Server:
        """Return the commands and ACL categories available with these modules and settings."""
        question = preflight.start_request(modules, settings)
        return preflight.server(self._check("list-commands", question, image, _HELPER_LIMIT_S))

    def _check(self, command: str, question: str, image: Image, limit_s: float) -> str:
        """Run a preflight command, caching its result for the rest of the hook."""
        if (command, question) not in self._verdicts:
            answer = io.StringIO()
            self._commands.run([command], answer, (image.user, image.group), question, limit_s)
            self._verdicts[command, question] = answer.getvalue()
        return self._verdicts[command, question]

    # The volume

    def chown_storage(self, user: str, group: str) -> None:
        """Change the owner of the volume's files if the Redis user cannot access them."""
        if self._commands.ask("check-volume", run_as=(user, group)):
            self._commands.order("own-volume", user)

    def chown_to_server(self) -> None:
        """Give the volume's files to the user that Pebble runs Redis as."""
        self.chown_storage(*self._commands.server_user())

    def unusable(self) -> str | None:
        """Return the first path on the volume that the Redis user cannot read and write."""
        user = self._commands.server_user()
        return self._commands.ask("check-volume", run_as=user).strip() or None

    def shutdown_position(self, last_write_s: float) -> tuple[str, int]:
        """Return the replication ID and offset of a clean shutdown; an empty ID without one."""
        last_write_ms = str(int(last_write_s * 1000))
        return agent_reports.position(self._commands.ask("show-snapshot", last_write_ms))

    def has_sentinel_conf(self, owner_mark: str) -> bool:
        """Whether the volume holds the ``sentinel.conf`` of this unit and this application."""
        files = self._files
        return files.exists(c.SENTINEL_CONF) and self.owner_mark() == owner_mark

    def owner_mark(self) -> str:
        """Return the mark of the unit that last used the volume; empty if there is none."""
        return self._files.report(_OWNER_MARK)

    def volume_origin(self) -> str:
        """Return ``APP in NAMESPACE`` for the Sentinel that last used the volume, or empty."""
        host = r'^sentinel announce-ip "?([a-z0-9-]{1,63})-\d+\.[a-z0-9-]+\.([a-z0-9-]{1,63})\.'
        found = re.search(host, self._files.report(c.SENTINEL_CONF), re.MULTILINE)
        return f"{found[1]} in {found[2]}" if found else ""

    def sentinel_conf(self) -> str:
        """Return the configuration file that the running Sentinel rewrites."""
        path = c.SENTINEL_FALLBACK if self._files.exists(c.SENTINEL_FALLBACK) else c.SENTINEL_CONF
        return self._commands.ask("read", path, run_as=self._commands.server_user())

    def write_sentinel_conf(self, conf: File, owner_mark: str) -> None:
        """Write ``sentinel.conf``, and mark the volume as this unit's."""
        if self.owner_mark() != owner_mark:
            # The highest epoch wins, so another deployment's could make this one read-only.
            self._files.remove(c.STANDBY_EPOCH_FILE)
            self._files.remove(c.SOURCE_REPORT)
        self._commands.write_as_user(conf.path, conf.text)
        self._commands.write_as_user(_OWNER_MARK, owner_mark)

    # The role of Redis

    def permit_empty_primary(self) -> None:
        """Give the pod agent one-time permission to start Redis as an empty primary."""
        self._commands.write_as_user(c.EMPTY_PRIMARY_PERMIT, "")

    def permit_repair(self, size_bytes: int) -> None:
        self._commands.write_as_user(c.REPAIR_PERMIT, f"{size_bytes}\n")

    def allow_promotion(self, request: PromotionRequest) -> None:
        """Make the best permitted replica eligible."""
        self._commands.order("allow-promotion", json.dumps(request))

    def prepare_failover(self, request: PromotionRequest) -> str:
        """Return the host of a Sentinel that would promote the best permitted replica.

        Raises:
            RefusedError: none would now.
        """
        try:
            output = self._commands.order("prepare-failover", json.dumps(request))
        except CommandError as e:
            raise RefusedError(e.cause) from e
        return agent_reports.ready_sentinel(output)

    def hand_over(self, source: str, *targets: str) -> None:
        """Make the best of the replicas ``targets`` the primary.

        Raises:
            RefusedError: ``source`` is still the primary, or the outcome is unknown.
        """
        try:
            self._commands.order("hand-over", source, *targets, limit_s=c.HANDOVER_LIMIT_S)
        except CommandError as e:
            raise RefusedError(e.cause) from e

    def show_quorum(self, primary: str) -> QuorumReport:
        report = agent_reports.decode(self._commands.ask("show-quorum", primary), QuorumReport)
        return replace(report, primary=primary)

    def force_failover(self, primary: str, host: str, is_confirmed: bool) -> ForcedFailover:
        """Report the writes that a failover to ``host`` may lose; fail over if confirmed.

        Raises:
            RefusedError: no failover is blocked, or ``host`` cannot take over.
        """
        words = ("force-failover", primary, host, *["confirm"] * is_confirmed)
        output = self._run_and_report(words, is_dry_run=not is_confirmed)
        return agent_reports.forced_failover(output)

    def force_promotion(self, request: PromotionRequest, is_confirmed: bool) -> ForcedFailover:
        """Report the best permitted replica of a primary that is down; promote it if confirmed.

        Raises:
            RefusedError: the primary is back, or the replica cannot take over.
        """
        words = ("force-promotion", json.dumps(request), *["confirm"] * is_confirmed)
        output = self._run_and_report(words, is_dry_run=not is_confirmed)
        return agent_reports.forced_failover(output)

    def promote_standby(self, is_forced: bool) -> StandbyPromotion:
        """Promote a standby or fenced application, so that it accepts writes.

        Raises:
            RefusedError: the application is still read-only, or the outcome is unknown.
        """
        words = ("promote", "force") if is_forced else ("promote",)
        return agent_reports.standby_promotion(self._run_and_report(words))

    def _run_and_report(self, words: tuple[str, ...], is_dry_run: bool = False) -> str:
        output = _LoggedOutput(words[0])
        try:
            self._commands.run(words, output, None, None, _ROLE_CHANGE_LIMIT_S)
        except CommandError as e:
            if e.has_crashed and not is_dry_run:
                raise WorkloadError(messages.OUTCOME_UNKNOWN.format(cause=e)) from e
            raise RefusedError(e.cause) from e
        return output.getvalue()

    # Nodes and refreshes

    def show_refresh(self) -> MaintenanceView:
        """Query Kubernetes for the progress of a refresh."""
        output = self._commands.ask("show-refresh", limit_s=_KUBERNETES_LIMIT_S)
        return agent_reports.maintenance(output)

    def release_pod(self, ends_pause: bool) -> str:
        """Let Kubernetes replace the next pod in a refresh, and return that pod's name."""
        words = ("release-pod", "resume") if ends_pause else ("release-pod",)
        return self._commands.ask(*words, limit_s=_KUBERNETES_LIMIT_S).strip()

    def signal_trust(self) -> None:
        """Make the pod agent retry Kubernetes requests that failed for lack of ``juju trust``."""
        with pebble_errors(self._container) as container:
            container.push(c.TRUST_SIGNAL, "", permissions=0o600)

    # Waking the charm

    def alarm(self) -> int | None:
        text = self._files.report(c.ALARM)
        return int(text) if text.isdecimal() else None

    def set_alarm(self, time_s: int | None) -> None:
        """Make the pod agent trigger a hook at Unix time ``time_s``; None cancels the alarm.

        After that time, the pod agent keeps triggering hooks until the alarm is moved or cleared.
        """
        with pebble_errors(self._container) as container:
            container.push(c.ALARM, "" if time_s is None else str(time_s), permissions=0o600)

    def start_lag_metric(self, time_ms: int) -> None:
        """Start measuring the lag of continuous backup from ``time_ms``."""
        # Imported lazily: no other hook needs the formats of continuous backup.
        from workload import backup_agent

        text = backup_agent.ArchiveProgress(time_ms).encode()
        with pebble_errors(self._container) as container:
            container.push(c.ARCHIVE_PROGRESS, text, permissions=0o644)

    # Report files

    def redis_status(self) -> agent_reports.RedisStatus:
        return agent_reports.redis_status(self._files.report(c.REDIS_STATUS))

    def sentinel_status(self) -> agent_reports.SentinelStatus:
        return agent_reports.sentinel_status(self._files.report(c.SENTINEL_STATUS))

    def helpers_status(self) -> agent_reports.HelpersStatus:
        return agent_reports.helpers_status(self._files.report(c.HELPERS_STATUS))

    def source_report(self) -> SourceReport | None:
        return agent_reports.source(self._files.report(c.SOURCE_REPORT))

    def restore_status(self) -> RestoreStatus | None:
        return agent_reports.restore_status(self._files.report(c.RESTORE_STATE))


class _LoggedOutput(io.StringIO):
    """Logs command output as it arrives, so that it is not lost if the pod dies."""

    def __init__(self, command: str):
        super().__init__()
        self._command = command

    def write(self, text: str, /) -> int:
        log_output(self._command, text)
        return super().write(text)
