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
        "a=b",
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
