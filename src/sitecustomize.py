# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Sets up imports from the charm's archives, and tunes Python for short-lived hooks.

Python imports this module at startup, because ``dispatch`` puts its directory on the path.
"""

import atexit
import gc
import os
import sys
import zipimport
from importlib.machinery import ModuleSpec
from types import ModuleType


class BytecodeImporter(zipimport.zipimporter):
    """Imports from the charm's zip archives, which have bytecode for every module."""

    def get_filename(self, fullname: str) -> str:
        # The base class loads the module to find its file, so that each import loads it twice.
        path = os.path.join(self.archive, self.prefix, fullname.rpartition(".")[2])
        return f"{path}/__init__.pyc" if self.is_package(fullname) else f"{path}.pyc"

    def find_spec(self, fullname: str, target: ModuleType | None = None) -> ModuleSpec | None:
        spec = super().find_spec(fullname, target)
        if spec and spec.loader and spec.submodule_search_locations:
            # Extension modules load only from a folder, so a package has one beside the archive.
            folder = os.path.join(os.path.dirname(self.archive), *fullname.split("."))
            spec.submodule_search_locations.append(folder)
        return spec


sys.path_hooks.insert(0, BytecodeImporter)
sys.path_importer_cache.clear()

# Backup processes import this module too. They may run for hours, so they keep the defaults.
if "JUJU_DISPATCH_PATH" in os.environ:
    # Imported objects are never freed. By default, scanning them takes a quarter of a hook's time.
    gc.set_threshold(200_000)
    atexit.register(gc.freeze)
