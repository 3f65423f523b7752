# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Secret hook tools backed by the ``ops.testing`` model, which does not mock ``hookcmds``."""

import ops
from ops import hookcmds

_get_secret = ops.Model.get_secret
"""The unpatched method; tests patch ``Model.get_secret`` to observe the charm's own reads."""


class SecretTools:
    Error = hookcmds.Error
    model: ops.Model
    """The model of the running hook."""

    def secret_info_get(self, label):
        try:
            return _get_secret(self.model, label=label).get_info()
        except ops.SecretNotFoundError:
            text = f'ERROR secret "{label}" not found'
            raise self.Error(returncode=1, cmd=["secret-info-get"], stderr=text) from None

    def secret_get(self, id=None, label=None, refresh=False, peek=False):
        try:
            return self.model._backend.secret_get(id=id, label=label, refresh=refresh, peek=peek)
        except ops.ModelError as e:
            text = "ERROR secret not found" if isinstance(e, ops.SecretNotFoundError) else str(e)
            raise self.Error(returncode=1, cmd=["secret-get"], stderr=text) from None

    def secret_set(self, secret_id, content):
        _get_secret(self.model, id=secret_id).set_content(content)

    def secret_grant(self, secret_id, relation_id):
        relations = (each for found in self.model.relations.values() for each in found)
        relation = next(each for each in relations if each.id == relation_id)
        _get_secret(self.model, id=secret_id).grant(relation)

    def secret_remove(self, secret_id):
        _get_secret(self.model, id=secret_id).remove_all_revisions()
