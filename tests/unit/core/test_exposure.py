# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Parsing of the external access options."""

import json

import pytest

from core.parsers.options import plain
from core.values import exposure


@pytest.mark.parametrize(
    ("typed", "taken"),
    [
        ("False", "false"),
        ("none", "false"),
        ("", "false"),
        (" NodePort\r\n", "nodeport"),
        ('"load-balancer"', "loadbalancer"),
        ("true", None),
        ("clusterip", None),
    ],
)
def test_service_type_is_normalised(typed: str, taken: str | None):
    assert exposure.parse_type(plain(typed)) == taken


def test_annotation_values_become_strings_and_round_trip():
    typed = '\ufeff\'{\r\n  "a.io/Internal": true,\r\n  "idle": 60, "b": "x=1,y=2"\r\n}\'\r\n'
    taken = exposure.parse_annotations(plain(typed))
    assert taken and json.loads(taken) == {"a.io/Internal": "true", "idle": "60", "b": "x=1,y=2"}
    assert exposure.parse_annotations(plain(taken)) == taken


@pytest.mark.parametrize(
    "typed",
    [
        "a.io/internal=true,b=x",
        " a.io/internal = true , b = x ,\r\n",
        "a.io/internal=true,\n  b=x",
        'a.io/internal="true",b="x"',
        "'a.io/internal=true','b=x'",
        "a.io/internal=\u201ctrue\u201d,,b=x,b=x",
        "a.io/internal=\u201etrue\u201c,b=\u00abx\u00bb",
        "b=x,a.io/internal=`true`",
    ],
)
def test_key_value_list_equals_json(typed: str):
    assert exposure.parse_annotations(plain(typed)) == '{"a.io/internal":"true","b":"x"}'


@pytest.mark.parametrize("value", ["", "team=shop", "10.0.0.0/8", "*.a.io", '{"ingress":true}'])
def test_list_entry_splits_at_first_equals_sign(value: str):
    for typed in (f"a={value},b=1", f"b=1,a={value}"):
        assert json.loads(exposure.parse_annotations(plain(typed)) or "") == {"a": value, "b": "1"}


@pytest.mark.parametrize(
    "typed",
    [
        "a",
        ",",
        "=b",
        "a: b",
        "a==true",
        "a=true b=1",
        "a=true\nb=1",
        "a=true;b=1",
        r"a=true\nb=1",
        "a=true # keeps it internal",
        "a=true,a=false",
        "subnets=one,two",
        'tags="x=1,y=2"',
        "tags=`x=1,y=2`",
        '{"a": "true"',
        "{a=true}",
        '["a"]',
        '{"a": {"b": "c"}}',
        '{"a": null}',
        '{"a b": "c"}',
        '{"a,b": "c"}',
        '{"a/b/c": "d"}',
        '{"a-": "c"}',
        "[" * 7000,
        json.dumps({"a": "b" * exposure.MAX_ANNOTATION_LENGTH}),
        json.dumps({"a": "\u00fc" * 2000}, ensure_ascii=False),
    ],
    ids=lambda typed: typed[:20],
)
def test_invalid_annotations_are_rejected(typed: str):
    assert exposure.parse_annotations(plain(typed)) is None
