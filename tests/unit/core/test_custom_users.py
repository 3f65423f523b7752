# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Parsing of the ACL file in the ``users`` secret."""

import pytest

import messages
from constants import STATUS_WIDTH
from core.acl_policy import acl
from core.acl_policy.acl_rules import RulesError
from core.parsers import custom_users

PASSWORD = "s3cret-(Pass)#word"
CLEAN = f"user reports on >{PASSWORD} ~* +@read\nuser shop on >{PASSWORD} ~Shop:* &* +@all -del\n"
BAD_PASSWORD = messages.WHY_BAD_PASSWORD.format(least=8, most=512)


def refusal(text: str) -> str:
    with pytest.raises(RulesError) as raised:
        custom_users.parse({"acl": text})
    return str(raised.value)


def test_each_line_defines_one_user():
    users = custom_users.parse({"acl": CLEAN + f"user former off >{PASSWORD} +get"})
    assert [(user.name, user.digests, user.rules) for user in users] == [
        ("reports", (acl.digest(PASSWORD),), "~* +@read"),
        ("shop", (acl.digest(PASSWORD),), "~Shop:* &* +@all -del"),
    ]


@pytest.mark.parametrize(
    ("clean", "typed"),
    [
        ("\n", "\r\n"),
        ("\n", "\r"),
        ("\n", "  # a comment\n\n#user old on\n"),
        ("user", "\ufeffUSER"),
        (" ", " \t"),
        (" ", "\u00a0"),
        ("-del", "-DEL"),
        ("~Shop:*", "\u201c~Shop:*\u201d"),
        ("~* ", "%rw~* "),
        ("&* +@all", "resetchannels AllChannels allcommands"),
        (" on ", " off ~a +set (+del) >an-older-password reset on "),
        (" on ", " on nopass >short <short skip-sanitize-payload alldbs (+del) clearselectors "),
        (f">{PASSWORD}", f"sanitize-payload #{acl.digest(PASSWORD).upper()}"),
    ],
)
def test_equivalent_spellings_give_same_users(clean: str, typed: str):
    users = custom_users.parse({"acl": CLEAN.replace(clean, typed)})
    assert users == custom_users.parse({"acl": CLEAN})


@pytest.mark.parametrize(
    ("rules", "why"),
    [
        *(
            (rule, messages.WHY_ADMIN_COMMAND.format(rule=rule))
            for rule in (
                *("+acl", "+acl|setuser", "+config|get", "+replicaof", "+psync", "+module"),
                *("+function|flush", "+@admin", "+@dangerous"),
                *("+slowlog|reset", "+latency|reset", "+cluster|reset"),
            )
        ),
        *(
            (rule, messages.WHY_RESERVED.format(rule=rule))
            for rule in ("&__sentinel__:hello", "&redis-k8s:*")
        ),
        *(
            (f"~a:* {rule}", messages.WHY_NEEDS_ALL_KEYS.format(rule=rule))
            for rule in ("+slowlog", "+slowlog|get", "+slowlog|len")
        ),
        ("(+CONFIG ~*)", messages.WHY_ADMIN_COMMAND.format(rule="+config")),
        ("%R~* +flushdb", messages.WHY_NEEDS_ALL_KEYS.format(rule="+flushdb")),
        ("~a:* +keys", messages.WHY_NEEDS_ALL_KEYS.format(rule="+keys")),
        ("+get &*:hello", messages.WHY_BAD_CHANNELS),
        ("~a:*, ~b:* +get", messages.WHY_BAD_KEYS),
        ("~a(+get)", messages.WHY_BAD_KEYS),
        ("+get &_?entinel__:*", messages.WHY_BAD_CHANNELS),
        ("+get db=0", messages.WHY_NO_DATABASE_RULES),
        ("+get nopass", messages.WHY_NO_PASSWORD),
        ("+get #comment", messages.WHY_BAD_DIGEST),
        ("+get <another-password", messages.WHY_PASSWORD_NOT_ADDED),
        ("+get off on", messages.WHY_OFF_AND_ON),
        ("off half-a-password", messages.WHY_NO_RULE),
        ("+get (+set", messages.WHY_NO_RULE),
        ("+@all \u2013del", messages.WHY_NO_RULE),
        ("+@all -del\u200b", messages.WHY_NO_RULE),
        ("+get off\u200b", messages.WHY_NO_RULE),
        ("+get, +set", messages.WHY_NO_RULE),
        ("rest-of-the-password +get", messages.WHY_NO_RULE),
        ("~*", messages.WHY_NO_COMMAND),
        (">seven-7 +get", BAD_PASSWORD),
        (f'>"{PASSWORD}" +get', BAD_PASSWORD),
        (f">{PASSWORD}\u2013 +get", BAD_PASSWORD),
        ("+get " * 401, messages.WHY_LONG_RULES.format(most=2000)),
    ],
    ids=lambda text: text[:30],
)
def test_invalid_rule_is_rejected_with_line_number(rules: str, why: str):
    assert refusal(f"{CLEAN}user third on >{PASSWORD} {rules}") == f"users: line 3 of acl: {why}"


@pytest.mark.parametrize(
    ("passwords", "is_short"),
    [
        (">eight-88", True),
        (">eleven-1111", True),
        (">twelve-12121", False),
        (f">{PASSWORD} >eight-88", True),
        (f">eight-88 >{PASSWORD} <eight-88", False),
        (f">eight-88 resetpass >{PASSWORD}", False),
        (f"#{acl.digest('eight-88')}", False),
    ],
)
def test_short_password_is_accepted_and_noted(passwords: str, is_short: bool):
    (user,) = custom_users.parse({"acl": f"user shop on {passwords} +get"})
    assert user.has_short_password == is_short


@pytest.mark.parametrize("name", sorted({*acl.NAMES, "Operator", "relation-7"} - {acl.ADMIN}))
def test_reserved_names_are_rejected(name: str):
    assert refusal(f"user {name} >{PASSWORD} +get").endswith(
        messages.WHY_CHARMS_NAME.format(name=name)
    )


def test_usual_first_lines_each_get_a_remedy_in_sight():
    text = refusal(f"user default off\r\nuser admin on >{PASSWORD} ~* &* +@all\r\n{CLEAN}")
    assert text == (
        "users: line 1 of acl: remove it, the charm manages default; "
        "line 2 of acl: rename admin, or remove it and use default"
    )
    assert len(text) <= STATUS_WIDTH
    assert refusal(f"user default on >{PASSWORD} ~* +@all").endswith("with system-users")


def test_all_faulty_lines_are_named_at_once():
    lines = [f"user {name} on nopass +get" for name in "abc"]
    lines += ["# a comment", "user d on nopass +get", f"user a on >{PASSWORD} +get"]
    content = {"acl": "\n".join(lines), "more": f"{CLEAN}{PASSWORD}"}
    with pytest.raises(RulesError) as raised:
        custom_users.parse(content, lambda rules: "unknown" if "-del" in rules else "")
    assert str(raised.value).split("; ") == [
        f"users: lines 1-3, 5 of acl: {messages.WHY_NO_PASSWORD}",
        "line 6 of acl: there is another line for a",
        f"line 3 of more: {messages.WHY_NO_USER_LINE}",
        "user shop: unknown",
    ]


def test_file_of_another_kind_gives_a_bounded_status():
    assert refusal("hz 10\n" * 5000).startswith("users: lines 1-5000 of acl: it does not start")
    assert len(refusal("hz 10\n\n" * 5000)) < 1000


@pytest.mark.parametrize(
    "words",
    ["off", "", "reset", "on off", "off nopass ~* &* +@all +config", "off >short", "on resetpass"],
)
def test_disabled_user_is_dropped_regardless_of_rules(words: str):
    users = custom_users.parse({"acl": f"{CLEAN}user former {words}"})
    assert users == custom_users.parse({"acl": CLEAN})


def test_line_without_on_is_rejected():
    assert refusal(f"user shop >{PASSWORD} +get").endswith(messages.WHY_NOT_ON)


def test_malformed_file_is_rejected_with_reason():
    assert refusal(f"user on >{PASSWORD} +get").endswith(messages.WHY_NO_USER_LINE)
    assert refusal("user open on nopass +get").endswith(messages.WHY_NO_PASSWORD)
    assert "line 3 of acl: there is another line for reports" in refusal(CLEAN * 2)
    assert "acl is empty" in refusal("\n")
    assert "UTF-8" in refusal(CLEAN.encode("utf-16").decode(errors="replace"))
    assert refusal("#" * (2**16 + 1)) == "users: the secret is larger than 64 KiB"
    many = "".join(f"user u{number} on >{PASSWORD} +get\n" for number in range(101))
    assert refusal(many) == "users: the secret has more than 100 users"
