# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The base class of all values."""

import ast
from collections.abc import Mapping
from pathlib import Path

import pytest

from core.values.base import Hidden, Value


class Login(Value):
    name: str
    password: Hidden[str | None] = None
    rights: Mapping[str, str] = {}


class Admin(Login):
    pass


def test_repr_has_every_field_that_is_not_hidden():
    assert repr(Admin("a", "secret", {"b": "c"})) == "Admin(name='a', rights={'b': 'c'})"


def test_values_with_mappings_are_hashable_and_differ_by_class_and_every_field():
    values = [Login("a"), Admin("a"), Login("a", "secret"), Login("a", rights={"b": "c"})]
    assert list(dict.fromkeys([*values, Login("a")])) == values


def test_value_is_immutable_and_shares_no_default():
    with pytest.raises(AttributeError):
        Admin("a").name = "b"
    assert Login("a").rights is not Login("a").rights


def test_hidden_wraps_the_whole_type_since_it_has_no_effect_inside_one():
    paths = (Path(__file__).parents[3] / "src").rglob("*.py")
    types = [
        node.annotation
        for text in map(Path.read_text, paths)
        if "Hidden[" in text
        for node in ast.walk(ast.parse(text))
        if isinstance(node, ast.AnnAssign) and "Hidden[" in ast.unparse(node.annotation)
    ]
    assert {ast.unparse(getattr(each, "value", each)) for each in types} == {"Hidden"}
