# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Converts what earlier versions of the charm have stored in Juju, when it is read.

A format has the number of the version that wrote it; ``tests/golden`` has records of each.

Two rules hold for any format, and stay with their subjects: ``context.certificate_request``
replaces an unsigned ECDSA key (formats up to 5), and ``redis_conf.without_reserved_settings``
drops ``preload-file`` (format 6).
"""

import json
import re
from collections.abc import Callable, Mapping

import constants as c
from core.acl_policy import acl
from core.values.base import replace
from core.values.exposure import ExposureRecord, configured_annotations
from core.values.failover_quorum import Activation

type AppData = Callable[[str], str]
"""Returns a value of the peer application databag; empty if it has none."""

OLDEST_PEER = 9
"""The oldest version whose units can run beside this one."""
_CHECKED_OPTIONS_KEY = "options"
"""Formats 3 to 8 have the options with a validator here, and only from 6 on ``OPTIONS_KEY``."""


def is_too_old(charm: str) -> bool:
    """Whether a value of ``CHARM_KEY`` is that of a version before ``OLDEST_PEER``."""
    if found := re.match(r"(\d+)\+", charm):
        return int(found[1]) < OLDEST_PEER
    # Format 1 has no such key, and formats 2 to 6 have only the digest.
    return bool(re.fullmatch(r"([0-9a-f]{12})?", charm))


def options(app_data: AppData) -> dict[str, str]:
    """Return the last accepted value of each recorded option."""
    found = json.loads(app_data(c.OPTIONS_KEY) or "{}")
    checked = json.loads(app_data(_CHECKED_OPTIONS_KEY) or "{}")
    if checked and not found:
        # Format 5 has only the effects of these options.
        is_primary_only = ExposureRecord.decode(app_data(c.EXPOSURE_KEY)).is_primary_only
        found = {
            "failover-quorum": json.dumps(Activation.decode(app_data(c.QUORUM_KEY)).is_on),
            "tls-auth-clients": json.dumps(bool(app_data(c.CLIENT_AUTH_KEY))),
            "expose-replicas": json.dumps(not is_primary_only),
        }
    return found | checked


def exposure(app_data: AppData) -> ExposureRecord:
    """Return the settings of external access. Format 4 has the annotations only as options."""
    text = app_data(c.EXPOSURE_KEY)
    record = ExposureRecord.decode(text)
    if record.type == "LoadBalancer" and "annotations" not in json.loads(text):
        return replace(record, annotations=configured_annotations(options(app_data)))
    return record


def peer_changes(app_data: AppData) -> dict[str, str]:
    """Return what the leader has to write in the hook in which it first records the options."""
    if not app_data(_CHECKED_OPTIONS_KEY):
        return {}
    record = exposure(app_data)
    is_converted = record != ExposureRecord.decode(app_data(c.EXPOSURE_KEY))
    return ({c.EXPOSURE_KEY: record.encode()} if is_converted else {}) | {_CHECKED_OPTIONS_KEY: ""}


def credentials(content: Mapping[str, str]) -> dict[str, str]:
    """Complete a credentials secret from before format 1, which may lack some passwords.

    They are derived from the HMAC key in ``seal``, so that all units compute the same values.
    """
    seal = content.get("seal", content[c.OPERATOR_SECRET_KEY])
    missing = (user.key for user in acl.TABLE if not content.get(user.key))
    return {**content, "seal": seal, **{key: acl.keyed_digest(seal, key) for key in missing}}
