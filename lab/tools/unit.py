"""Hook tools for the unit and its application."""

from typing import Any

from lab.model import Application, ModelError, Status, Unit
from lab.tools.args import ToolError, pairs, parse, show
from lab.tools.scope import Scope, ToolGroup
from lab.tools.times import utc

SETTABLE = ("maintenance", "blocked", "waiting", "active")


class UnitTools(ToolGroup):
    """Leadership, config, status, logging and resource tools."""

    NAMES = (
        "application-version-set",
        "config-get",
        "credential-get",
        "goal-state",
        "is-leader",
        "juju-log",
        "juju-reboot",
        "leader-get",
        "leader-set",
        "resource-get",
        "status-get",
        "status-set",
    )

    def __init__(self, scope: Scope) -> None:
        super().__init__(scope)
        self._leader_settings: dict[str, str] = {}

    def is_leader(self, argv: list[str], _: str) -> str:
        """Return whether this unit is the leader."""
        return show(self.model.leases.is_leader(self.unit), parse(argv))

    def config_get(self, argv: list[str], _: str) -> str:
        """Return the options that are set or have a default, or one of them."""
        flags = parse(argv, "", "all a")
        settings = self.app.config_of(self.unit).settings
        if flags.args:
            return show(settings.get(flags.args[0]), flags)
        if flags.on("all") or flags.on("a"):
            settings = {**dict.fromkeys(self.app.meta.config), **settings}
        return show(settings, flags)

    def status_set(self, argv: list[str], _: str) -> str:
        """Set the unit status, or the application status (leader only), immediately."""
        flags = parse(argv, "", "application")
        current = flags.arg(0, "invalid args, require <status> [message]")
        if current not in SETTABLE:
            raise ToolError(f'invalid status "{current}", expected one of {list(SETTABLE)}')
        status = Status(current, flags.arg(1))
        if flags.on("application"):
            self.scope.require_leader()
            self.model.statuses.set_application(self.app, status)
        else:
            self.model.statuses.set_workload(self.unit, status)
        self.model.notify_watchers()
        return ""

    def status_get(self, argv: list[str], _: str) -> str:
        """Return the unit status, or the application status (leader only)."""
        flags = parse(argv, "", "application include-data")

        def described(status: Status) -> dict[str, Any]:
            found: dict[str, Any] = {"message": status.message, "status": status.current}
            return {**found, "status-data": {}} if flags.on("include-data") else found

        if flags.on("application"):
            self.scope.require_leader()
            units = self.app.units.values()
            found: dict[str, Any] = {
                "application-status": {
                    **described(self.model.statuses.of_app(self.app)),
                    "units": {unit.name: described(unit.workload) for unit in units},
                }
            }
            return show(found, flags)
        if flags.get("format") or flags.on("include-data"):
            return show(described(self.unit.workload), flags)
        return show(self.unit.workload.current, flags)

    def goal_state(self, argv: list[str], _: str) -> str:
        """Return the expected units of this application and of related applications."""
        flags = parse(argv)

        def goal(unit: Unit) -> dict[str, str]:
            status = "dying" if unit.life == "dying" else unit.workload.current
            return {"status": status, "since": utc(unit.workload.since)}

        def living(app: Application) -> dict[str, dict[str, str]]:
            return {u.name: goal(u) for u in app.units.values() if u.life != "dead"}

        relations: dict[str, dict[str, Any]] = {}
        for relation in self.model.relations.values():
            if relation.peer or self.app.name not in relation.ends:
                continue
            remote = self.model.apps[relation.remote(self.app.name)]
            status = self.model.statuses.of_app(remote)
            named = relations.setdefault(relation.ends[self.app.name].name, {})
            joined = "joined" if relation.life == "alive" else "dying"
            named[remote.name] = {"status": joined, "since": utc(status.since)}
            named.update(living(remote))
        return show({"units": living(self.app), "relations": relations}, flags)

    def juju_log(self, argv: list[str], _: str) -> str:
        flags = parse(argv, "log-level l", "debug")
        level = (flags.get("log-level") or flags.get("l") or "INFO").upper()
        level = "DEBUG" if flags.on("debug") else level
        prefix = ""
        if self.hook.relation_id is not None and self.hook.relation_id in self.model.relations:
            relation = self.model.relations[self.hook.relation_id]
            prefix = f"{relation.ends[self.app.name].name}:{relation.id}: "
        text = prefix + " ".join(flags.args)
        self.model.log.write(self.unit.tag, level, f"unit.{self.unit.name}.juju-log", text)
        return ""

    def application_version_set(self, argv: list[str], _: str) -> str:
        self.unit.version = parse(argv).arg(0, "no version specified")
        self.model.notify_watchers()
        return ""

    def resource_get(self, argv: list[str], _: str) -> str:
        """Return the path of a resource's file."""
        flags = parse(argv)
        name = flags.arg(0, "missing required resource name")
        if self.scope.refuses(self.app.name):
            # Juju deletes the resources first: ``destroyOps`` in state/application.go.
            reason = f'application "{self.app.name}" dying or dead'
            raise ToolError(f"could not download resource: {reason}")
        try:
            return self.scope.resource(name)
        except ModelError as e:
            raise ToolError(f"could not download resource: {e}") from e

    def credential_get(self, argv: list[str], _: str) -> str:
        """Always fail: the lab has no cloud credentials."""
        parse(argv)
        raise ToolError("cannot access cloud credentials: permission denied")

    def juju_reboot(self, argv: list[str], _: str) -> str:
        """Always fail: Kubernetes charms cannot reboot."""
        parse(argv, "", "now")
        if self.scope.action is not None:
            raise ToolError("juju-reboot is not supported when running an action.")
        raise ToolError("juju-reboot is not supported on Kubernetes")

    def leader_get(self, argv: list[str], _: str) -> str:
        """Return the leader settings, a feature removed in Juju 4."""
        flags = parse(argv)
        settings = {**self.app.leader_settings, **self._leader_settings}
        settings = {key: value for key, value in settings.items() if value}
        key = flags.arg(0) or "-"
        return show(settings if key == "-" else settings.get(key), flags)

    def leader_set(self, argv: list[str], _: str) -> str:
        """Update the leader settings when the hook commits."""
        flags = parse(argv)
        if not self.model.leases.is_leader(self.unit):
            raise ToolError("cannot write leadership settings: not the leader")
        self._leader_settings.update(pairs(flags.args))
        return ""

    def needs_leader(self) -> bool:
        """Return whether the hook changed the leader settings."""
        return bool(self._leader_settings)

    def commit(self) -> None:
        """Apply the buffered leader settings."""
        self.app.leader_settings.update(self._leader_settings)
