# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A valkey_client requirer that uses the dpcharmlibs-interfaces library."""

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


class Requirer:
    """Requests a user for a key prefix."""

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

    def response(self) -> dict[str, str] | None:
        """Return the connection details, or None if the provider has not responded yet."""
        for relation in self._charm.model.relations["valkey"]:
            answers = self._valkey.interface.build_model(relation.id, component=relation.app)
            # During a rotation there are two requests; use the newer one.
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

    def request_new_user(self) -> None:
        """Request a second user for the same prefix. Leader only."""
        contract = self._read_contract()
        request = RequirerCommonModel(resource=self._resource, salt=secrets.token_hex(8))
        request.request_id = gen_hash(request.resource, request.salt)
        contract.requests.append(request)
        self._write_contract(contract)

    def keep_latest(self) -> None:
        """Withdraw the older requests once the newest has a response."""
        if not self._charm.unit.is_leader():
            return
        contract, relation = self._read_contract(), self._relation
        answers = self._valkey.interface.build_model(relation.id, component=relation.app)
        answered = {each.request_id for each in answers.requests}
        if contract.requests[:-1] and contract.requests[-1].request_id in answered:
            contract.requests = contract.requests[-1:]
            self._write_contract(contract)

    @property
    def _relation(self) -> ops.Relation:
        (relation,) = self._charm.model.relations["valkey"]
        return relation

    def _read_contract(self) -> Any:
        form, app = RequirerDataContractV1[RequirerCommonModel], self._charm.app
        return self._valkey.interface.build_model(self._relation.id, form, component=app)

    def _write_contract(self, contract: Any) -> None:
        self._valkey.interface.write_model(self._relation.id, contract)
