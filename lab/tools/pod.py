"""Hook tools for ports, storage and unit state."""

import re
from collections import Counter

from lab.tools.args import ToolError, mapping, pairs, parse, show
from lab.tools.scope import CommitError, Scope, ToolGroup

PORT = re.compile(r"(\d+)(?:/(tcp|udp))?|icmp")
STORAGE_HELP = """\
Usage: storage-get [options] [<key>]

Summary:
Print information for the storage instance with the specified ID.

Options:
--format  (= smart)
    Specify output format (json|smart|yaml)
-o, --output (= "")
    Specify an output file
-s  (= {storage})
    specify a storage instance by id
"""
"""Old ops releases parse this help text to find the storage ID of an event."""


class PodTools(ToolGroup):
    """Port, storage and state tools. Changes are buffered until the hook commits."""

    NAMES = (
        "close-port",
        "open-port",
        "opened-ports",
        "state-delete",
        "state-get",
        "state-set",
        "storage-add",
        "storage-get",
        "storage-list",
    )

    def __init__(self, scope: Scope) -> None:
        super().__init__(scope)
        self._ports: dict[str, bool] = {}
        self._state: dict[str, str | None] = {}
        self._storages: Counter[str] = Counter()

    def _port(self, argv: list[str], opened: bool) -> str:
        flags = parse(argv, "endpoints")
        text = flags.arg(0, "no port or range specified")
        match = PORT.fullmatch(text)
        if match is None:
            raise ToolError(f'expected <port>[/<protocol>] or icmp; got "{text}"', rc=2)
        port = text if text == "icmp" else f"{match[1]}/{match[2] or 'tcp'}"
        if match[1] and not 1 <= int(match[1]) <= 65535:
            raise ToolError(f"port range bounds must be between 1 and 65535, got {match[1]}")
        self._ports[port] = opened
        return ""

    def open_port(self, argv: list[str], _: str) -> str:
        """Open a port when the hook commits."""
        return self._port(argv, True)

    def close_port(self, argv: list[str], _: str) -> str:
        """Close a port when the hook commits."""
        return self._port(argv, False)

    def opened_ports(self, argv: list[str], _: str) -> str:
        """List the open ports, ignoring this hook's uncommitted changes."""
        flags = parse(argv, "", "endpoints")
        ports = sorted(self.unit.ports)
        if flags.on("endpoints"):
            return show([f"{port} (*)" for port in ports], flags)
        return show(ports, flags)

    def storage_list(self, argv: list[str], _: str) -> str:
        """List the attached storage instances, including one that is being attached."""
        flags = parse(argv)
        attached = self.unit.delivered.storages | {self.hook.storage_id}
        name = flags.arg(0)
        ids = [
            storage.id
            for storage in self.model.storages.values()
            if storage.id in attached and (not name or storage.name == name)
        ]
        return show(sorted(ids), flags)

    def storage_get(self, argv: list[str], _: str) -> str:
        """Return the kind and location of a storage instance."""
        if "--help" in argv:
            return STORAGE_HELP.format(storage=self.hook.storage_id)
        flags = parse(argv, "storage")
        wanted = flags.get("storage") or self.hook.storage_id
        if not wanted:
            raise ToolError("no storage instance specified", rc=2)
        storage = self.model.storages.get(wanted)
        attached = self.unit.delivered.storages | {self.hook.storage_id}
        if storage is None or storage.unit != self.unit.name or storage.id not in attached:
            raise ToolError(f'invalid value "{wanted}" for option -s: storage not found', rc=2)
        found = {"kind": "filesystem", "location": storage.location}
        if flags.args:
            if flags.args[0] not in found:
                raise ToolError(f'unknown attribute "{flags.args[0]}"')
            return show(found[flags.args[0]], flags)
        return show(found, flags)

    def storage_add(self, argv: list[str], _: str) -> str:
        """Add storage instances when the hook commits."""
        flags = parse(argv)
        if not flags.args:
            raise ToolError("storage add requires a storage directive", rc=2)
        for arg in flags.args:
            name, _equals, count = arg.partition("=")
            if name not in self.app.meta.storage:
                raise ToolError(f'storage "{name}" not found')
            if not (count or "1").isdigit():
                raise ToolError(f'cannot parse count: "{count}"')
            self._storages[name] += int(count or "1")
        return ""

    def _current_state(self) -> dict[str, str]:
        merged = {**self.unit.state, **self._state}
        return {key: value for key, value in merged.items() if value is not None}

    def state_get(self, argv: list[str], _: str) -> str:
        """Return the unit's controller-side state, or one key of it."""
        flags = parse(argv, "", "strict")
        state = self._current_state()
        key = flags.arg(0) or "-"
        if key == "-":
            return show(state, flags)
        if key not in state and flags.on("strict"):
            raise ToolError(f'"{key}" not found')
        return show(state.get(key, ""), flags)

    def state_set(self, argv: list[str], stdin: str) -> str:
        """Set unit state keys when the hook commits."""
        flags = parse(argv, "file")
        if (file := flags.get("file")) is not None:
            text = stdin if file == "-" else self.scope.path(file).read_text(encoding="utf-8")
            self._state.update(mapping(text))
        self._state.update(pairs(flags.args))
        return ""

    def state_delete(self, argv: list[str], _: str) -> str:
        """Delete a unit state key when the hook commits."""
        self._state[parse(argv).arg(0, "missing key")] = None
        return ""

    def check(self) -> None:
        """Reject a change of the ports of a dying application (state/application_ports.go)."""
        changes = any((port in self.unit.ports) != opened for port, opened in self._ports.items())
        if changes and self.scope.refuses(self.app.name):
            raise CommitError("cannot open/close ports: the application is not alive")

    def commit(self) -> None:
        """Apply the buffered port, state and storage changes."""
        for port, opened in self._ports.items():
            (self.unit.ports.add if opened else self.unit.ports.discard)(port)
        for key, value in self._state.items():
            if value is None:
                self.unit.state.pop(key, None)
            else:
                self.unit.state[key] = value
        for name, count in self._storages.items():
            for _ in range(count):
                self.model.add_storage(self.unit, name)
