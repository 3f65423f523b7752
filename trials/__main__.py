# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""``python -m trials``: the lab's CLI, with Redis and Sentinel columns in ``status``."""

import sys

from lab import Model
from lab.cli import Columns, main


def columns(model: Model) -> Columns:
    """Return the Redis columns; imported lazily, because only ``status`` needs redis-py."""
    from trials.columns import RedisColumns

    return RedisColumns(model)


if __name__ == "__main__":
    sys.exit(main(program="python -m trials", columns=columns))
