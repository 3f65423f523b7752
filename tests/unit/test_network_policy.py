# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The manual's NetworkPolicy must match the ports in the code."""

import re
from pathlib import Path

import yaml

import constants as c

ROOT = Path(__file__).parents[2]
(POLICY_FILE,) = ROOT.glob("docs/**/network-policy.yaml")
POLICY = yaml.safe_load(POLICY_FILE.read_text())["spec"]


def ports(rules: list[dict]) -> set[int]:
    return {each["port"] for rule in rules for each in rule["ports"]}


def test_units_reach_all_non_loopback_ports():
    contract = (ROOT / "agent/internal/config/contract.go").read_text()
    numbers = map(int, re.findall(r"\wPort\s*= (\d+)$", contract, re.MULTILINE))
    # Values above 65535 are only announced to Sentinel; nothing listens on them.
    of_agent = {each for each in numbers if each < 1 << 16}
    on_loopback = {c.RELAY_PORT, c.READINESS_PORT}
    needed = (of_agent | {*c.NODE_PORTS.values(), c.EXPORTER_PORT}) - on_loopback
    units, named = (rule for rule in POLICY["ingress"] if "from" in rule)
    assert (ports([units]), ports([named])) == (needed, {c.PLAIN_PORT})
    assert ports([rule for rule in POLICY["egress"] if "to" in rule]) == needed


def test_others_reach_only_redis_sentinel_and_exporter():
    open_to_all = [rule for rule in POLICY["ingress"] if "from" not in rule]
    assert ports(open_to_all) == {*c.NODE_PORTS.values(), c.EXPORTER_PORT}
