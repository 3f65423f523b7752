# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Bounds on the hook tools of ``update-status``. With ``-s``, it also prints the CPU times."""

from pathlib import Path
from statistics import median

import pytest

from lab.client import Model
from lab.model import HookRecord
from tests.functional.helpers.restore import KEY
from tests.lab.helpers.lab_cluster import ROOT
from tests.lab.security.helpers import certificates
from tests.lab.security.helpers.mutual_tls import CLIENTS_CA
from trials import object_store
from trials.bench import runner
from trials.bench.hook_cost import update_status

pytestmark = [pytest.mark.extended, pytest.mark.real_processes]

ROUNDS = 7
FEATURES = {"enable-tls": True, "tls-auth-clients": True, "continuous-backup": True}


def deploy_with_features(model: Model, app: str) -> None:
    contents = {"tls-client-ca": {"tls-ca": CLIENTS_CA.pem}, "backup-key": {"key": KEY}}
    ids = {option: model.add_secret(content) for option, content in contents.items()}
    model.deploy(certificates.CHARM, "ca")
    model.deploy(ROOT, app, config={**FEATURES, **ids})
    for secret in ids.values():
        model.grant_secret(secret, app)
    model.integrate(f"{app}:certificates", "ca:certificates")


def test_update_status_calls_few_hook_tools(tmp_path: Path):
    records: dict[str, list[HookRecord]] = {"previous": [], "plain": [], "full": []}
    with runner.destroying(Model("hook-cost")) as model:
        model.start({"update_status_s": 86_400})
        model.deploy(ROOT / "tests/lab/charmhub-charm", "previous")
        model.deploy(ROOT, "plain")
        deploy_with_features(model, "full")
        with object_store.related(model, "full", tmp_path):
            model.wait_idle(hold_s=5)
            for app in list(records) * ROUNDS:
                records[app] += update_status(model, f"{app}/0")
    tools = {app: median(sum(r.tools.values()) for r in each) for app, each in records.items()}
    for app, each in records.items():
        print(f"{app}: {median(r.cpu_s for r in each):.2f} s, {tools[app]} hook tools")
    assert tools["plain"] <= 17 and tools["full"] <= 32
    assert {each.tools["secret-get"] for each in records["plain"]} == {1}
    # The charm reads each of its three secrets once. The TLS and S3 libraries read theirs twice.
    assert median(each.tools["secret-get"] for each in records["full"]) <= 7
