# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Makes garbage collection less frequent in hooks.

Python imports this module at startup, because ``dispatch`` puts its directory on the path. Most
objects in a hook are created by imports and are never freed. With the default settings, garbage
collection would take a quarter of the hook's CPU time.
"""

import atexit
import gc
import os

# Backup processes import this module too. They may run for hours, so they keep the defaults.
if "JUJU_DISPATCH_PATH" in os.environ:
    gc.set_threshold(200_000)
    atexit.register(gc.freeze)
