# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Reads the backup store's settings from the related object storage integrator.

Source: https://github.com/canonical/object-storage-integrator
"""

import logging
import os
import re

import ops

import messages
from backups.request import JobRequest, StoreSettings
from context.hook import Hook
from core.values.backups import Origin, Work
from errors import JobError

logger = logging.getLogger(__name__)

KINDS = {"s3-credentials": "s3", "azure-credentials": "azure", "gcs-credentials": "gcs"}
"""Maps each relation endpoint to its type of object store."""
NEEDED = {
    "s3": {"bucket", "access-key", "secret-key"},
    "azure": {"container", "storage-account", "secret-key"},
    "gcs": {"bucket", "secret-key"},
}
_CREDENTIALS = {"access-key", "secret-key"}
_KEY = re.compile("AGE-SECRET-KEY-1[0-9A-Z]{58}")


class StoreAwaitedError(JobError):
    """The related integrator has not published all its settings and keys yet."""


def observe(hook: Hook) -> None:
    """Set up a requirer for each related integrator."""
    related = [name for name in KINDS if hook.relations(name)]
    if not related:
        return
    # Imported lazily: only applications with an object store need this library.
    import object_storage

    libraries = {
        "s3": object_storage.S3Requirer,
        "azure": object_storage.AzureStorageRequirer,
        "gcs": object_storage.GCSRequirer,
    }
    hook.stores = {KINDS[name]: libraries[KINDS[name]](hook.charm, name) for name in related}


def request(hook: Hook, work: Work) -> JobRequest:
    """Return a request for a background job, with the store settings and encryption keys.

    Raises:
        AdapterError: the store or key configuration is unusable.
    """
    model = hook.model
    origin = Origin(
        application=model.app.name,
        model=model.name,
        unit=model.unit.name,
        revision=hook.version,
        # The peer relation ID changes if the application is redeployed under the same name.
        deployment=f"{model.uuid}/{hook.peers.relation_id}",
    )
    return JobRequest(work, _store(hook), origin, _keys(hook))


def _store(hook: Hook) -> StoreSettings:
    if not hook.stores:
        raise JobError(messages.NO_STORE)
    if len(hook.stores) > 1:
        raise JobError(messages.MANY_STORES)
    ((kind, library),) = hook.stores.items()
    try:
        # Avoid get_storage_connection_info: it converts strings that look numeric, such as the key
        # 12345678 or the path 1.10, to numbers.
        info = next(iter(library.fetch_relation_data().values()), {})
    except ops.ModelError as e:
        logger.warning("Juju does not return the keys of the store: %s", e)
        info = {}
    if missing := {key for key in NEEDED[kind] if not info.get(key)}:
        # An integrator that names a schema version publishes all its settings with the keys. An
        # older one may publish them separately, in either order.
        if "version" in info and missing.isdisjoint(_CREDENTIALS):
            raise JobError(messages.STORE_LACKS.format(options=" and ".join(sorted(missing))))
        raise StoreAwaitedError(messages.STORE_AWAITED)
    names = {each: f"JUJU_CHARM_{each.upper()}_PROXY" for each in ("http", "https", "no")}
    proxies = {each: url for each, name in names.items() if (url := os.environ.get(name))}
    return StoreSettings(kind, dict(info), proxies)


def _keys(hook: Hook) -> str:
    """Return the private keys (``age`` format) in the ``backup-key`` secret, one per line.

    New backups are encrypted with the first key.
    """
    secret_id = hook.options["backup-key"]
    if not secret_id:
        return ""
    content = hook.peers.option_secret("backup-key", secret_id)
    keys = _KEY.findall(re.sub("#.*\n", "", "\n".join(content.values())))
    if not keys:
        raise JobError(messages.NO_KEY)
    return "\n".join(keys)
