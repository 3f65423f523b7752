# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The defaults of the charm's options."""

import yaml

from tests.functional.helpers.real_cluster import ROOT

_OPTIONS = yaml.safe_load((ROOT / "config.yaml").read_text())["options"]
DEFAULTS = {name: option.get("default") for name, option in _OPTIONS.items()}
