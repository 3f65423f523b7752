"""Parses ``key=value`` arguments as Juju's client does."""

import re
from collections.abc import Sequence
from pathlib import Path

import yaml

from lab.client import LabError

_MAX_FILE_BYTES = 5 * 2**20


def pairs(words: Sequence[str]) -> dict[str, str]:
    """Parse ``key=value`` arguments. The last value of a repeated key wins."""
    found: dict[str, str] = {}
    for word in words:
        key, equals, value = word.partition("=")
        if not equals or not key:
            raise LabError(f"expected k=v, got {word!r}")
        found[key] = value
    return found


def config_flags(words: Sequence[str]) -> dict[str, str]:
    """Parse ``--config`` values, replacing ``@FILE`` with the file's content."""
    return {
        key: _read(value[1:]) if value.startswith("@") else value
        for key, value in pairs(words).items()
    }


def config_arguments(words: Sequence[str]) -> dict[str, str]:
    """Parse ``juju config`` arguments: like ``--config``, but repeated keys are an error."""
    keys = [word.partition("=")[0] for word in words]
    for key in keys:
        if keys.count(key) > 1:
            raise LabError(f'key "{key}" specified more than once')
    return config_flags(words)


def _read(name: str) -> str:
    try:
        path = Path(name).expanduser()
        if path.stat().st_size > _MAX_FILE_BYTES:
            raise LabError("size of option file is larger than 5M")
        return path.read_bytes().decode()
    except (OSError, UnicodeDecodeError) as e:
        raise LabError(f'cannot read option from file "{name}": {e}') from e


class _Loader(yaml.SafeLoader):
    """Resolves scalars like github.com/juju/yaml: dates and times stay strings."""

    yaml_implicit_resolvers = {}  # noqa: RUF012  Drops the inherited resolvers.
    bool_values = {**yaml.SafeLoader.bool_values, "y": True, "n": False}  # noqa: RUF012


for _kind, _pattern in {
    "null": "~|null|Null|NULL|",
    "bool": "[yYnN]|[Yy]es|YES|[Nn]o|NO|true|True|TRUE|false|False|FALSE|[Oo]n|ON|[Oo]ff|OFF",
    "int": "[-+]?(0b[01]+|0o[0-7]+|0x[0-9a-fA-F]+|0[0-7]*|[1-9][0-9_]*)",
    "float": r"[-+]?(?=\.?[0-9])(0|[1-9][0-9]*)?(\.[0-9]+)?([eE][-+][0-9]+)?",
}.items():
    _Loader.add_implicit_resolver(f"tag:yaml.org,2002:{_kind}", re.compile(f"({_pattern})$"), None)


def action_params(words: Sequence[str]) -> dict[str, object]:
    """Return the parameters of ``juju run``. Each value is YAML; an empty one stays a string."""
    try:
        return {
            key: yaml.load(text, _Loader) if yaml.compose(text, _Loader) else text
            for key, text in pairs(words).items()
        }
    except yaml.YAMLError as e:
        raise LabError(f"yaml: {' '.join(str(e).split())}") from e
