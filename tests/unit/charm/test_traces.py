# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What of the charm is in the traces that ops makes."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).parents[3]


def test_spans_say_what_a_hook_looked_at_planned_and_did_and_no_password():
    """In a Python of its own, since ops is imported without tracing in this one."""
    code = f"""
import json, pathlib, sys, tempfile
sys.path[:0] = {[str(ROOT / "src"), str(ROOT)]!r}
import pytest
from ops import testing
from tests.unit.support.juju import APP, PASSWORDS, Juju
with pytest.MonkeyPatch.context() as patch, tempfile.TemporaryDirectory() as folder:
    juju = Juju(patch, pathlib.Path(folder), 3).form()
    relation = testing.Relation("charm-tracing", id=77, remote_app_name="tempo")
    def created(on, state):
        return on.relation_created(state.get_relation(77))
    after = juju.run(0, created, relations={{*juju.state(0).relations, relation}})
    # Its quorum is wrong, so there is a step.
    juju.cluster.sentinels[next(iter(juju.cluster.sentinels))].quorum = 3
    juju.run(0, lambda on, _: on.config_changed())
    spans = juju.context(0).trace_data
    text = " ".join(str(dict(span.attributes)) for span in spans)
    print(json.dumps({{
        "told": dict(after.get_relation(77).local_app_data),
        "spans": {{span.name: span.parent and span.parent.span_id for span in spans}},
        "ids": {{span.context.span_id: span.name for span in spans}},
        "secrets": [each for each in PASSWORDS.values() if each in text],
    }}))
"""
    done = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    said = json.loads(done.stdout)
    assert said["told"] == {"receivers": '["otlp_http"]'}
    names = {name: said["ids"].get(str(parent)) for name, parent in said["spans"].items()}
    assert {"look", "plan", "apply"} <= names.keys()
    assert names["SetQuorum"] == "apply"
    assert said["secrets"] == []
