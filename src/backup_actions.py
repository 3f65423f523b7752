# Copyright 2026 Canonical Ltd.
# See LICENSE file for licensing details.

"""The actions on backups. Each starts the process ``backups``."""

import json
import signal

import ops

import job
import messages
from actions import action, must_lead
from collect import collect
from decisions import upgrade
from errors import ActionError
from hook import Hook
from job import JobError, JobState
from options import plain
from relations import backup_storage

WAIT_S = 10.0
"""How long an action waits for a backup: nothing else happens on the unit meanwhile."""
ASK_LIMIT_S = 60.0
FINISHED = "finished"


class BackupActions(ops.Object):
    def __init__(self, charm: ops.CharmBase, hook: Hook):
        super().__init__(charm, "backup-actions")
        self._hook = hook
        framework = self.framework
        framework.observe(charm.on.create_backup_action, self._on_create_backup)
        framework.observe(charm.on.cancel_backup_action, self._on_cancel_backup)
        framework.observe(charm.on.list_backups_action, self._on_list_backups)
        framework.observe(charm.on.restore_action, self._on_restore)

    @action
    def _on_create_backup(self, _: ops.ActionEvent) -> dict[str, str]:
        name = backup_storage.name_at(backup_storage.now())
        state = self._start(work="create-backup", name=name)
        status = FINISHED if state is JobState.DONE else "running"
        return {"backup-id": name, "backup-status": status}

    @action
    def _on_cancel_backup(self, _: ops.ActionEvent) -> dict[str, str]:
        if not job.cancel():
            raise ActionError(messages.NO_JOB)
        view = job.wait(WAIT_S)
        if view and (view.state is JobState.DONE or view.text == messages.RESTORE_LOADS):
            raise ActionError(messages.TOO_LATE)
        # It handles no signal while it waits for a store that does not answer.
        job.cancel(signal.SIGKILL)
        return {}

    @action
    def _on_list_backups(self, event: ops.ActionEvent) -> dict[str, str]:
        request = backup_storage.request(self._hook, work="list")
        try:
            names = json.loads(job.ask("backups", request, ASK_LIMIT_S))
        except JobError as e:
            raise ActionError(messages.NOT_LISTED.format(reason=e)) from e
        if event.params.get("output") == "json":
            rows = [{"backup-id": name, "backup-status": FINISHED} for name in names]
            return {"backups": json.dumps(rows)}
        if not names:
            return {"backups": "No backups found."}
        width = max(map(len, names))
        head = f"{'backup-id':{width}} | backup-status"
        lines = [head, "-" * len(head), *(f"{name:{width}} | {FINISHED}" for name in names)]
        return {"backups": "\n".join(lines)}

    @action
    def _on_restore(self, event: ops.ActionEvent) -> dict[str, str]:
        must_lead(self._hook)
        name, saves = plain(event.params["backup-id"]), not event.params.get("skip-backup")
        saved_as = backup_storage.name_at(backup_storage.now())
        state = collect(self._hook)
        if units := state.units(upgrade.awaited(state)):
            # The agent of each pod takes part.
            reason = messages.WHY_REFRESHING.format(units=units)
            raise ActionError(messages.RESTORE_FAILED.format(name=name, reason=reason))
        self._start(work="restore", name=name, saved_as=saved_as, saves=saves)
        return {"restore": f"initiated for {name}", "saved-as": saved_as if saves else "none"}

    def _start(self, **work: object) -> JobState:
        """Start a process, and wait for it a while."""
        job.start("backups", backup_storage.request(self._hook, **work))
        view = job.wait(WAIT_S)
        assert view
        if view.state is JobState.FAILED:
            raise JobError(view.text)
        return view.state
