"""Sizes in Kubernetes' notation."""

import re

from lab.kubernetes.errors import InvalidError
from lab.kubernetes.kinds import Object


def mebibytes(quantity: object) -> int:
    """Return a quantity in MiB, or raise ``InvalidError``."""
    found = re.fullmatch(r"(\d+)([MGT])i", str(quantity))
    if found is None:
        raise InvalidError(f"the lab takes only whole Mi, Gi and Ti, not {quantity!r}")
    return int(found[1]) << 10 * "MGT".index(found[2])


def memory_mb(resources: Object, part: str) -> int:
    """Return the memory in the ``requests`` or ``limits`` of a container; 0 for none."""
    return mebibytes(resources.get(part, {}).get("memory", "0Mi"))


def requested_mb(pod_spec: Object) -> int:
    """Return the memory that the scheduler reserves for a pod."""
    return sum(memory_mb(each.get("resources", {}), "requests") for each in pod_spec["containers"])
