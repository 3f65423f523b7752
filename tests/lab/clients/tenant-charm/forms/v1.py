# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Asks with the library dpcharmlibs-interfaces."""

import secrets
from typing import Any

import ops
from dpcharmlibs.interfaces import (
    RequirerCommonModel,
    RequirerDataContractV1,
    ResourceRequirerEventHandler,
    ValkeyResponseModel,
    gen_hash,
)


class Asks:
    """One request."""

    def __init__(self, charm: ops.CharmBase, resource: str):
        self._charm = charm
        self._resource = resource
        request = RequirerCommonModel(resource=resource)
        self._valkey = ResourceRequirerEventHandler(
            charm, "valkey", requests=[request], response_model=ValkeyResponseModel
        )
        on = self._valkey.on
        self.events = [on.resource_created, on.endpoints_changed, on.authentication_updated]
        self.events += [on.read_only_endpoints_changed, charm.on["valkey"].relation_broken]

    def answer(self) -> dict[str, str] | None:
        """Return what there is to log in with; None: nothing yet."""
        for relation in self._charm.model.relations["valkey"]:
            answers = self._valkey.interface.build_model(relation.id, component=relation.app)
            # Of two requests the later one has the user that is to be used.
            for each in reversed(answers.requests):
                if each.username and each.password and each.endpoints:
                    scheme = "rediss" if each.tls else "redis"
                    return {
                        "url": f"{scheme}://{each.username}:{each.password}@{each.endpoints}",
                        "ca": each.tls_ca or "",
                        "readers": each.read_only_endpoints or "",
                        "sentinels": each.sentinel_endpoints or "",
                    }
        return None

    def ask_for_another(self) -> None:
        """Ask for another user of the same prefix, as the leader."""
        asked = self._asked()
        request = RequirerCommonModel(resource=self._resource, salt=secrets.token_hex(8))
        request.request_id = gen_hash(request.resource, request.salt)
        asked.requests.append(request)
        self._ask(asked)

    def keep_latest(self) -> None:
        """Take back the requests before the last, whose user is used now."""
        if not self._charm.unit.is_leader():
            return
        asked, relation = self._asked(), self._relation
        answers = self._valkey.interface.build_model(relation.id, component=relation.app)
        answered = {each.request_id for each in answers.requests}
        if asked.requests[:-1] and asked.requests[-1].request_id in answered:
            asked.requests = asked.requests[-1:]
            self._ask(asked)

    @property
    def _relation(self) -> ops.Relation:
        (relation,) = self._charm.model.relations["valkey"]
        return relation

    def _asked(self) -> Any:
        form, app = RequirerDataContractV1[RequirerCommonModel], self._charm.app
        return self._valkey.interface.build_model(self._relation.id, form, component=app)

    def _ask(self, asked: Any) -> None:
        self._valkey.interface.write_model(self._relation.id, asked)
