# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What the job process prints for ``list-backups``."""

from collections.abc import Sequence

from core.backup_format.manifests import Manifest
from core.backup_format.timelines import RecoveryWindow
from core.values.base import Record
from core.values.restore_tests import RestoreTest


class Listing(Record):
    """The backups, recovery windows and restore tests of all applications in a store."""

    manifests: Sequence[Manifest] = ()
    periods: Sequence[RecoveryWindow] = ()
    tests: Sequence[RestoreTest] = ()
