# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The charm's tracing spans."""

import json
import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = pytest.mark.hooks

ROOT = Path(__file__).parents[3]


def test_spans_cover_reconcile_phases_without_passwords():
    """Runs in a subprocess because the test process imports ops without tracing."""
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
    # A wrong quorum makes the hook execute a step.
    juju.cluster.sentinels[next(iter(juju.cluster.sentinels))].quorum = 3
    juju.config_changed(0)
    spans = juju.context(0).trace_data
    text = " ".join(str(dict(span.attributes)) for span in spans)
    print(json.dumps({{
        "databag": dict(after.get_relation(77).local_app_data),
        "spans": {{span.name: span.parent and span.parent.span_id for span in spans}},
        "ids": {{span.context.span_id: span.name for span in spans}},
        "secrets": [each for each in PASSWORDS.values() if each in text],
    }}))
"""
    done = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    output = json.loads(done.stdout)
    assert output["databag"] == {"receivers": '["otlp_http"]'}
    names = {name: output["ids"].get(str(parent)) for name, parent in output["spans"].items()}
    assert {"look", "plan", "apply"} <= names.keys()
    assert names["SetQuorum"] == "apply"
    assert output["secrets"] == []
