"""Parsing of ``key=value`` arguments. Expected types come from github.com/juju/yaml/v2."""

from pathlib import Path

import pytest

from lab import LabError, Model, cli, juju, values

COMMANDS = [
    (cli.main, "config", "config app"),
    (cli.main, "deploy", "deploy . --config"),
    (cli.main, "refresh", "refresh app --path . --config"),
    (juju.main, "config", "config --model m app"),
    (juju.main, "deploy", "deploy --model m . app --config"),
    (juju.main, "refresh", "refresh --model m app --path . --config"),
]


@pytest.mark.parametrize(("main", "method", "command"), COMMANDS)
def test_at_sign_reads_option_from_file(
    main, method: str, command: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys
):
    sent = []
    monkeypatch.setattr(Model, method, lambda *a, **k: sent.append(k.get("config", a[-1])))
    monkeypatch.chdir(tmp_path)
    words = [*command.split(), "schedule=@daily"]
    assert main(words) == 1
    assert 'cannot read option from file "daily"' in capsys.readouterr().err
    Path("daily").write_bytes(b"a=b\r\n")
    assert main(words) == 0
    assert sent == [{"schedule": "a=b\r\n"}]


def test_only_config_command_rejects_repeated_key():
    assert values.config_flags(["a=1", "a=b@c=d", "e="]) == {"a": "b@c=d", "e": ""}
    with pytest.raises(LabError, match="more than once"):
        values.config_arguments(["a=1", "a=2"])


def test_action_parameter_types_match_juju():
    times = ("2026-07-20 12:30:00", "2026-07-20T12:30:00Z", "2026-07-20", "12:30", "12:30:00.5")
    expected = {
        **{text: text for text in (*times, "", " ", "#a", "tRue", "08", "1e3", "=", "app/1")},
        **{"y": True, "yes": True, "N": False, "off": False, "null": None, "~": None},
        **{"010": 8, "0o17": 15, "0x10": 16, "1_000": 1000, "-3": -3, "1.5": 1.5, ".5": 0.5},
        **{'"1"': "1", "[a, n]": ["a", False], "a: 1": {"a": 1}},
    }
    assert {text: values.action_params([f"k={text}"])["k"] for text in expected} == expected
    with pytest.raises(LabError, match="cannot start any token"):
        values.action_params(["k=@x"])
