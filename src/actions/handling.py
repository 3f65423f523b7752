# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Maps each action to its handler, which returns the results or raises an ``AdapterError``."""

import logging
from collections.abc import Callable

import ops

import messages
from actions import backup_actions, cluster_actions, refresh_actions, standby_actions
from actions.force_failover import force_failover
from actions.standby_credentials import get_follower_credentials, revoke_follower_credentials
from context.hook import Hook
from errors import ActionError, AdapterError

logger = logging.getLogger(__name__)

type Handler = Callable[[Hook, ops.ActionEvent], dict[str, str]]

ON_LEADER: dict[str, Handler] = {
    "rotate-passwords": cluster_actions.rotate_passwords,
    "switchover": cluster_actions.switchover,
    "pre-refresh-check": cluster_actions.pre_refresh_check,
    "start-empty": cluster_actions.start_empty,
    "restore": backup_actions.restore,
    "follow": standby_actions.follow,
    "promote-to-primary": standby_actions.promote_to_primary,
    "get-follower-credentials": get_follower_credentials,
    "revoke-follower-credentials": revoke_follower_credentials,
}
ON_ANY_UNIT: dict[str, Handler] = {
    "check-service": cluster_actions.check_service,
    "status": cluster_actions.show_status,
    "get-initial-admin-password": cluster_actions.get_initial_admin_password,
    "get-sentinel-password": cluster_actions.get_sentinel_password,
    "repair-data": cluster_actions.repair_data,
    "choose-data": cluster_actions.choose_data,
    "force-failover": force_failover,
    "create-backup": backup_actions.create_backup,
    "cancel-backup": backup_actions.cancel_backup,
    "list-backups": backup_actions.list_backups,
    "resume-refresh": refresh_actions.resume_refresh,
    "force-refresh-start": refresh_actions.force_refresh_start,
}


def run(hook: Hook, event: ops.ActionEvent) -> None:
    """Run an action's handler, and set the results or the failure.

    Logs the start and the outcome, but no parameters or results, which may contain passwords.
    The failure text is left out too, since it may quote a parameter.
    """
    name = event.handle.kind.removesuffix("_action").replace("_", "-")
    logger.info("Action %s started", name)
    try:
        if name in ON_LEADER and not hook.model.unit.is_leader():
            raise ActionError(messages.NOT_ON_LEADER)
        event.set_results((ON_LEADER | ON_ANY_UNIT)[name](hook, event))
    except AdapterError as e:
        logger.info("Action %s failed; juju show-task has the reason", name)
        event.fail(str(e))
    else:
        logger.info("Action %s succeeded", name)
