# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Tunes the garbage collector. Python imports this at startup from the path in ``dispatch``.

Most objects in a hook are created by imports and live until it exits. With the default settings,
garbage collection would take a quarter of the hook's CPU time.
"""

import atexit
import gc
import os

# Only in hooks: backup processes share this path and may run for hours.
if "JUJU_DISPATCH_PATH" in os.environ:
    gc.set_threshold(200_000)
    atexit.register(gc.freeze)
