"""In-memory state of one Juju model.

This package starts no processes and opens no files. Methods take ``Model.lock`` and may be called
from any thread; callers that read several fields take the lock themselves. The behaviour follows
Juju's source and observed models. ``Settings`` covers differences between versions.
"""

from lab.model.entities import (
    ROTATION,
    Action,
    Application,
    Bag,
    Delivered,
    DeliveredRelation,
    Hook,
    HookRecord,
    Relation,
    Secret,
    Status,
    Storage,
    Unit,
)
from lab.model.errors import ModelError, UnknownError
from lab.model.model import Model
from lab.model.settings import PROFILES, Settings

__all__ = [
    "ROTATION",
    "PROFILES",
    "Action",
    "Application",
    "Bag",
    "Hook",
    "HookRecord",
    "Model",
    "ModelError",
    "Relation",
    "Secret",
    "Settings",
    "Status",
    "Storage",
    "Delivered",
    "DeliveredRelation",
    "Unit",
    "UnknownError",
]
