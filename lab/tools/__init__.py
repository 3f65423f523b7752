"""Implementation of Juju's hook tools.

Arguments, output and error messages match Juju 3.6, as used by ops 3.9. Statuses, logs and tracked
secret revisions take effect immediately. Other changes are buffered until ``HookContext.commit``,
which runs only if dispatch exits with 0.
Source: https://documentation.ubuntu.com/juju/3.6/reference/hook-command/
"""

from lab.tools.context import TOOLS, HookContext, Reply
from lab.tools.scope import Cache, CommitError

__all__ = ["TOOLS", "Cache", "CommitError", "HookContext", "Reply"]
