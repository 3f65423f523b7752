"""Argument parsing, output formatting and errors for hook tools."""

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

import yaml


class ToolError(Exception):
    """A hook tool failure, printed to stderr after ``ERROR``, with exit code ``rc``."""

    def __init__(self, text: str, rc: int = 1) -> None:
        super().__init__(text)
        self.rc = rc


@dataclass
class Flags:
    """Options and arguments of one call."""

    values: dict[str, str]
    args: list[str]

    def on(self, name: str) -> bool:
        """Return whether a boolean option is given and true."""
        return self.values.get(name, "false").lower() in ("true", "1", "t")

    def get(self, name: str) -> str | None:
        """Return the value of an option, or ``None``."""
        return self.values.get(name)

    def arg(self, index: int, missing: str | None = None) -> str:
        """Return a positional argument. If absent, raise the ``missing`` error or return ''."""
        if index < len(self.args):
            return self.args[index]
        if missing is not None:
            raise ToolError(missing, rc=2)
        return ""


ALIASES = {"-r": "relation", "-s": "storage", "-o": "output"}


def parse(argv: Sequence[str], valued: str = "", boolean: str = "") -> Flags:
    """Read options and arguments in any order, as Juju's flag parser does.

    Args:
        argv: the arguments, without the tool's name.
        valued: space-separated options that take a value, besides ``format`` and ``output``.
        boolean: names of options that stand alone or take ``=true`` or ``=false``.

    Raises:
        ToolError: with code 2, for an unknown option or one without its value.
    """
    with_value = {"format", "output", *valued.split()}
    alone = set(boolean.split())
    flags = Flags({}, [])
    rest = list(argv)
    while rest:
        arg = rest.pop(0)
        if arg == "--":
            flags.args.extend(rest)
            break
        if not arg.startswith("-") or arg == "-":
            flags.args.append(arg)
            continue
        option, equals, value = arg.partition("=")
        name = ALIASES.get(option, option.lstrip("-"))
        if name in alone:
            flags.values[name] = value if equals else "true"
        elif name in with_value:
            if not equals:
                if not rest:
                    raise ToolError(f"option needs an argument: {option}", rc=2)
                value = rest.pop(0)
            flags.values[name] = value
        else:
            raise ToolError(f"option provided but not defined: {option}", rc=2)
    return flags


def show(value: Any, flags: Flags) -> str:
    """Format a value according to ``--format``: json, yaml or smart (the default)."""
    form = flags.get("format") or "smart"
    if form == "json":
        return json.dumps(value, separators=(",", ":"), ensure_ascii=False) + "\n"
    if form not in ("smart", "yaml"):
        raise ToolError(f'invalid value "{form}" for option --format: unknown format', rc=2)
    if form == "smart":
        if value is None or value == []:
            return ""
        if isinstance(value, bool):
            return f"{value}\n"
        if isinstance(value, (str, int, float)):
            return f"{value}\n"
        if isinstance(value, list):
            return "".join(f"{item}\n" for item in value)
    return yaml.safe_dump(value, default_flow_style=False)


def pairs(args: Sequence[str]) -> dict[str, str]:
    """Parse ``key=value`` arguments."""
    found: dict[str, str] = {}
    for arg in args:
        key, equals, value = arg.partition("=")
        if not equals or not key:
            raise ToolError(f'expected "key=value", got "{arg}"', rc=2)
        found[key] = value
    return found


def mapping(text: str) -> dict[str, str]:
    """Parse a JSON or YAML mapping, converting keys and values to strings."""
    # Try JSON first: ops sends JSON, and the YAML parser is much slower.
    try:
        loaded = json.loads(text)
    except ValueError:
        loaded = yaml.safe_load(text)
    if not isinstance(loaded, Mapping):
        raise ToolError("expected a map")
    return {str(key): "" if value is None else str(value) for key, value in loaded.items()}
