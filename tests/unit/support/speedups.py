# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Caches for work that ``ops.testing`` repeats in every hook; tests also pass without them."""

import copy
import functools
import inspect
import logging
import types
from typing import Any

import ops
import yaml

_safe_dump = yaml.safe_dump
_dumps: dict[str, str] = {}
_signature = inspect.signature
_signatures: dict[object, inspect.Signature] = {}


def install() -> None:
    yaml.SafeDumper, yaml.SafeLoader = yaml.CSafeDumper, yaml.CSafeLoader
    # Each hook writes the charm's metadata to YAML files and parses them again.
    yaml.safe_dump = _cached_dump
    ops.CharmMeta.from_yaml = staticmethod(functools.cache(ops.CharmMeta.from_yaml))
    # Each read of a Pebble plan deep-copies all its services.
    ops.pebble.Service.__deepcopy__ = _copy_service
    # Each hook checks the signature of every event handler.
    inspect.signature = _cached_signature
    logging.getLogger("ops-scenario").setLevel(logging.ERROR)


def _cached_dump(data: Any, *args: Any, **kwargs: Any) -> Any:
    if args or kwargs:
        return _safe_dump(data, *args, **kwargs)
    if (key := repr(data)) not in _dumps:
        _dumps[key] = _safe_dump(data)
    return _dumps[key]


def _cached_signature(function: Any, **options: Any) -> inspect.Signature:
    if not (isinstance(function, types.MethodType) and isinstance(function.__self__, ops.Object)):
        return _signature(function, **options)
    if (key := (function.__func__, *options.items())) not in _signatures:
        _signatures[key] = _signature(function, **options)
    return _signatures[key]


def _copy_service(service: ops.pebble.Service, _memo: object) -> ops.pebble.Service:
    """Copy a service; its fields are scalars, or flat lists and dicts."""
    clone = copy.copy(service)
    vars(clone).update({k: v.copy() for k, v in vars(service).items() if type(v) in (list, dict)})
    return clone
