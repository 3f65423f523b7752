"""Runs hooks as forks of a process that has already imported the charm, to speed up tests.

``client.py`` and ``server.py`` run in the charm container, and use only the standard library.
"""

import os
import shutil
from pathlib import Path

from lab.pods import PYTHON_BIN

_PYTHON3 = f"""#!/bin/sh
case $1 in
    ./src/charm.py) exec {PYTHON_BIN}/python3 -I -S "${{0%/*}}/client.py" "$1" ;;
    *) exec {PYTHON_BIN}/python3 "$@" ;;
esac
"""


def is_enabled() -> bool:
    """Return whether the model was started with ``LAB_FORK_HOOKS``."""
    return bool(os.environ.get("LAB_FORK_HOOKS"))


def install(folder: Path) -> None:
    """Put a ``python3`` that forks the charm into ``folder``, which is first on a hook's PATH."""
    for name in ("client.py", "server.py"):
        shutil.copyfile(Path(__file__).with_name(name), folder / name)
    (folder / "python3").write_text(_PYTHON3)
    (folder / "python3").chmod(0o755)
