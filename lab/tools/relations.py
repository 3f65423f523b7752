"""Hook tools for relations and networking."""

from lab.families import subnet_of
from lab.model import DeliveredRelation, Relation
from lab.tools.args import ToolError, mapping, pairs, parse, show
from lab.tools.scope import Cache, Scope, ToolGroup


class RelationTools(ToolGroup):
    """The relation-* and network-get tools. Writes are buffered until the hook commits."""

    NAMES = (
        "network-get",
        "relation-get",
        "relation-ids",
        "relation-list",
        "relation-model-get",
        "relation-set",
    )

    def __init__(self, scope: Scope) -> None:
        super().__init__(scope)
        self._apps: Cache = {}
        self._bags: Cache = {}

    def relation_ids(self, argv: list[str], _: str) -> str:
        """List an endpoint's relation IDs, excluding broken relations."""
        flags = parse(argv)
        name = flags.args[0] if flags.args else ""
        if not name and self.hook.relation_id is not None:
            name = self.model.relations[self.hook.relation_id].ends[self.app.name].name
        broken = self.hook.relation_id if self.hook.kind == "relation-broken" else None
        ids = [
            f"{name}:{relation.id}"
            for relation in self.model.relations.values()
            if self.scope.view_of(relation)
            and relation.ends[self.app.name].name == name
            and relation.id != broken
        ]
        return show(ids, flags)

    def relation_list(self, argv: list[str], _: str) -> str:
        """List the remote units that have joined, or with ``--app`` the remote application."""
        flags = parse(argv, "relation", "app")
        relation, delivered = self.scope.relation(flags)
        if flags.on("app"):
            return show(relation.remote(self.app.name), flags)
        members = set(delivered.members)
        if self.hook.relation_id == relation.id and self.hook.remote_unit:
            if self.hook.kind == "relation-departed":
                members.discard(self.hook.remote_unit)
            elif self.hook.kind in ("relation-joined", "relation-changed"):
                members.add(self.hook.remote_unit)
        return show(sorted(members), flags)

    def relation_get(self, argv: list[str], _: str) -> str:
        """Return a databag or one of its keys."""
        flags = parse(argv, "relation", "app")
        relation, delivered = self.scope.relation(flags)
        key = flags.arg(0, "") if flags.args else "-"
        entity = flags.arg(1)
        if not entity:
            same = self.hook.relation_id == relation.id
            entity = self.hook.remote_app if flags.on("app") else self.hook.remote_unit
            if not same or not entity:
                raise ToolError("no unit id specified", rc=2)
        if flags.on("app"):
            entity = entity.partition("/")[0]
        data = self._read_bag(relation, delivered, entity)
        if key in ("-", ""):
            return show(data, flags)
        return show(data.get(key), flags)

    def _read_bag(
        self, relation: Relation, delivered: DeliveredRelation, entity: str
    ) -> dict[str, str]:
        is_app = "/" not in entity
        own = entity in (self.unit.name, self.app.name)
        app = entity.partition("/")[0]
        if app not in relation.ends or (not is_app and entity not in relation.bags):
            raise ToolError("permission denied")
        foreign_reader = is_app and own and not relation.peer
        if foreign_reader and not self.model.leases.is_leader(self.unit):
            raise ToolError("permission denied")
        place = (relation.id, entity)
        live = self.model.relations.bag(relation, entity).data
        if own:
            merged = {**live, **self._bags.get(place, {})}
            return {k: v for k, v in sorted(merged.items()) if v != ""}
        # A remote unit's databag is cached until its next relation hook; others for this hook
        # only.
        cache = self.scope.members if not is_app and entity in delivered.members else self._apps
        return cache.setdefault(place, dict(sorted(live.items())))

    def relation_set(self, argv: list[str], stdin: str) -> str:
        """Buffer databag changes until the hook commits."""
        flags = parse(argv, "relation file", "app")
        relation, _ = self.scope.relation(flags)
        values: dict[str, str] = {}
        if (file := flags.get("file")) is not None:
            text = stdin if file == "-" else self.scope.path(file).read_text(encoding="utf-8")
            values.update(mapping(text))
        values.update(pairs(flags.args))
        entity = self.app.name if flags.on("app") else self.unit.name
        if flags.on("app") and not self.model.leases.is_leader(self.unit):
            raise ToolError("cannot write relation settings")
        self._bags.setdefault((relation.id, entity), {}).update(values)
        return ""

    def relation_model_get(self, argv: list[str], _: str) -> str:
        """Return the remote model's UUID, which in the lab is always the local one."""
        flags = parse(argv, "relation")
        self.scope.relation(flags)
        return show({"uuid": self.model.uuid}, flags)

    def network_get(self, argv: list[str], _: str) -> str:
        """Return the pod IP as bind address and the ClusterIP as ingress address."""
        flags = parse(
            argv, "relation", "bind-address ingress-address egress-subnets primary-address"
        )
        binding = flags.arg(0, "no arguments specified")
        meta = self.app.meta
        if binding not in meta.endpoints and binding not in meta.bindings | {"juju-info"}:
            raise ToolError(f'no network config found for binding "{binding}"')
        if flags.get("relation") is not None:
            self.scope.relation(flags)
        address = {"hostname": "", "value": self.unit.address, "cidr": ""}
        found = {
            "bind-addresses": [
                {"mac-address": "", "interface-name": "", "addresses": [address]},
            ],
            "egress-subnets": [subnet_of(self.app.service_ip)],
            "ingress-addresses": [self.app.service_ip],
        }
        if flags.on("bind-address") or flags.on("primary-address"):
            return show(self.unit.address, flags)
        if flags.on("ingress-address"):
            return show(self.app.service_ip, flags)
        if flags.on("egress-subnets"):
            return show(found["egress-subnets"], flags)
        return show(found, flags)

    def needs_leader(self) -> bool:
        """Return whether the hook wrote to an application databag."""
        return any(entity == self.app.name for _, entity in self._bags)

    def commit(self) -> None:
        """Write the buffered databag changes, skipping deleted relations."""
        for (relation_id, entity), values in self._bags.items():
            if relation_id in self.model.relations:
                self.model.relations.write_bag(self.model.relations[relation_id], entity, values)
