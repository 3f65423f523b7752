# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What Python runs before the charm, since ``dispatch`` puts this folder on its path.

Most objects of a hook are made by its imports, and live until it ends. Searching them for garbage,
again and again and once more at the end, would take a quarter of its processor time.
"""

import atexit
import gc
import os

# Not in a backup, whose process has the same path and may run for hours.
if "JUJU_DISPATCH_PATH" in os.environ:
    gc.set_threshold(200_000)
    atexit.register(gc.freeze)
