# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The options for access from outside, as people type them."""

from __future__ import annotations

import json

import pytest

from core import exposure
from core.options import plain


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
def test_the_type_is_taken_as_meant(typed: str, taken: str | None):
    assert exposure.parse_type(plain(typed)) == taken


def test_annotations_become_texts_and_stay_the_same_when_read_again():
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
def test_a_list_means_the_same_as_json(typed: str):
    assert exposure.parse_annotations(plain(typed)) == '{"a.io/internal":"true","b":"x"}'


@pytest.mark.parametrize("value", ["", "team=shop", "10.0.0.0/8", "*.a.io", '{"ingress":true}'])
def test_a_value_of_a_list_is_all_after_the_first_equals_sign(value: str):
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
        json.dumps({"a": "b" * exposure.MOST_ANNOTATION_CHARACTERS}),
        json.dumps({"a": "\u00fc" * 2000}, ensure_ascii=False),
    ],
    ids=lambda typed: typed[:20],
)
def test_other_annotations_are_refused(typed: str):
    assert exposure.parse_annotations(plain(typed)) is None
