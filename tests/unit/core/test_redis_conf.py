# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Parsing of the ``modules`` and ``redis-conf`` options."""

import pytest
from msgspec.structs import replace

import constants as c
from core.parsers import options, redis_conf
from core.values.access import ServedCertificate, tls_settings
from core.values.server_setup import Setting, Setup, SetupRequest, SetupView, module_name
from decisions.settings import redis_config
from tests.unit.support.juju import DECLARED
from tests.unit.support.states import IMAGE, at_rest
from workload import pod_files

CLEAN = 'hz 20\nlist-max-listpack-size -2\nproc-title-template "{title} x"\n'
LINES = (("hz", "20"), ("list-max-listpack-size", "-2"), ("proc-title-template", "{title} x"))


def refusal(conf: str = "", modules: str = "") -> str:
    with pytest.raises(redis_conf.OptionError) as raised:
        redis_conf.request(modules, conf)
    return str(raised.value)


@pytest.mark.parametrize(
    "text",
    [
        CLEAN,
        CLEAN.strip(),
        CLEAN.replace("\n", "\r\n"),
        CLEAN.replace("\n", "\r"),
        f"\ufeff{CLEAN}",
        f"# Don't touch \u2014 \u00e9\n\n{CLEAN}\n\n",
        CLEAN.replace("\n", "  # it's needed\n  "),
        CLEAN.replace("hz 20", 'HZ\t"20"'),
        CLEAN.replace("hz ", "hz\u00a0"),
        CLEAN.replace('"', "'"),
        f"hz 5\n{CLEAN}",
    ],
)
def test_formatting_differences_are_ignored(text: str):
    assert redis_conf.request("", text).lines == LINES


@pytest.mark.parametrize(
    ("text", "words"),
    [
        ("hz=20", "line 1 is not a name, a space and a value"),
        ("hz = 20", "line 1 is not a name, a space and a value"),
        ("\nhz: 20", "line 2 is not a name, a space and a value"),
        ("h* 20", "line 1 is not a name"),
        ("hz", "line 1 has no value"),
        ('hz "20', "line 1 has an unpaired quote"),
        ('hz "20\\nport 1"', "an escape other than of a quote"),
        ("maxmemory\u2013samples 5", "line 1 has a character that is not printable ASCII"),
        ("hz \u201c20\u201d", "line 1 has a character that is not printable ASCII"),
        ("hz 2\x070", "not printable ASCII"),
        (CLEAN.encode("utf-16-le").decode(), "save it as UTF-8"),
        ("client-output-buffer-limit normal 1mb", "needs a class, two sizes and seconds"),
        ("hz 20\u2028port 1", "remove port"),
        ("MaxMemory 1gb", "for maxmemory use the option maxmemory"),
        ("save 60 1\nappendonly no", "for save, appendonly use the option persistence"),
        ("loadmodule /a.so", "use the option modules"),
        ("client-output-buffer-limit pubsub 0 0 0", "option client-output-buffer-limit-pubsub"),
        ("#" * (redis_conf.MAX_BYTES + 1), "more than 256 KiB"),
        ("".join(f"a{number} 1\n" for number in range(301)), "more than 300 settings"),
    ],
    ids=lambda text: ascii(text[:30]),
)
def test_invalid_conf_is_rejected_with_reason(text: str, words: str):
    assert words in refusal(text)


@pytest.mark.parametrize(
    ("line", "default", "refused_with"),
    [
        ("no-appendfsync-on-rewrite yes", "no", "durable"),
        ("aof-load-corrupt-tail-max-size 4096", "0", "durable fast"),
        ("replica-ignore-disk-write-errors yes", "no", "durable fast"),
        ("replica-ignore-maxmemory no", "yes", "durable fast none"),
        ("slave-ignore-maxmemory no", "yes", "durable fast none"),
        ("rdbcompression lz4", "yes", "durable fast none"),
        ("repl-disable-tcp-nodelay yes", "no", "durable fast none"),
    ],
)
@pytest.mark.parametrize("persistence", ["durable", "fast", "none"])
def test_unsafe_setting_is_rejected_and_reset_to_default(
    line: str, default: str, refused_with: str, persistence: str
):
    name, value = line.split()
    assert redis_conf.request("", f"{line}\n{name} {default.upper()}", persistence).lines
    recorded = Setup(settings=(Setting("hz", "20"), Setting(name, value)))
    view = SetupView(recorded=recorded, persistence=persistence)
    used = [each.value for each in view.settings_for("7.2.16")]
    assert not view.depends_on_version
    if persistence in refused_with:
        with pytest.raises(redis_conf.OptionError, match=f"remove {name}, since"):
            redis_conf.request("", line.upper(), persistence)
        assert used == ["20", default]
    else:
        assert redis_conf.request("", line, persistence).lines == ((name, value),)
        assert used == ["20", value]


@pytest.mark.parametrize("line", ["preload-file rdb:/var/lib/redis/dump.rdb", "backupdirname old"])
def test_reserved_setting_is_rejected_and_dropped_from_earlier_record(line: str):
    name, value = line.split()
    assert f"remove {name}, which the charm manages" in refusal(line)
    kept = (Setting("hz", "20"), Setting("client-output-buffer-limit normal", "0 0 0"))
    recorded = Setup(modules=("json",), settings=(*kept, Setting(name, value, is_live=False)))
    assert redis_conf.without_reserved_settings(recorded) == replace(recorded, settings=kept)


@pytest.mark.parametrize("kind", ["replica", "slave"])
def test_replica_buffer_may_be_set(kind: str):
    lines = redis_conf.request("", f"client-output-buffer-limit {kind} 2gb 0 0").lines
    assert lines == ((c.REPLICA_LIMIT, "2gb 0 0"),)


def test_error_hides_values():
    text = refusal("requirepass hunter2\nldap.bind_passwd hunter2\nmasterauth 'hunter2\nhunter2")
    assert "requirepass" in text and "ldap.bind_passwd" in text and "hunter2" not in text


def accepted(**chosen: str) -> dict[str, str]:
    declared = DECLARED["config"]["options"]
    return options.accept(chosen, {name: each.get("default") for name, each in declared.items()})[
        0
    ]


@pytest.mark.parametrize(
    ("line", "other"),
    [
        ("lazyfree-lazy-eviction yes", "no"),
        ("slave-read-only YES", "no"),
        ('logfile ""', "redis.log"),
        ("dbfilename dump.rdb", "Dump.rdb"),
        ('save ""', "60 1"),
        ("appendonly yes", "no"),
        ("appendfsync always", "everysec"),
        ("databases 16", "32"),
        ("timeout 0", "never"),
        ("maxmemory 1gb", "2gb"),
        ("maxclients 10000", "11000"),
        ("client-output-buffer-limit pubsub 32mb 8mb 60", "pubsub 0 0 0"),
    ],
)
def test_line_that_repeats_own_value_is_accepted_and_not_recorded(line: str, other: str):
    values = accepted(maxmemory="1G", persistence="durable")
    assert redis_conf.request("", f"{line}\n{CLEAN}", accepted=values).lines == LINES
    name = line.split()[0]
    with pytest.raises(redis_conf.OptionError, match=name):
        redis_conf.request("", f"{line}\n{name} {other}", accepted=values)


def test_own_values_agree_with_the_template():
    files = {file.path: file.text for file in pod_files.redis_files(at_rest(), IMAGE)}
    lines = [line.partition(" ") for line in files[c.REDIS_CONF].splitlines()]
    written = {name: value.strip('"') for name, _, value in lines if name in redis_conf.OWN_VALUES}
    assert len(written) > 15
    assert written.items() <= redis_conf.OWN_VALUES.items()


def test_charm_managed_settings_are_rejected():
    state = replace(at_rest(), config=replace(at_rest().config, memory_percent=60))
    files = {file.path: file.text for file in pod_files.redis_files(state, IMAGE)}
    written = [line.split()[0] for line in files[c.REDIS_CONF].splitlines() if line[0] != "#"]
    others = "slaveof slave-priority min-slaves-to-write min-slaves-max-lag repl-ping-slave-period"
    others += " primaryauth primaryuser include rename-command user logfile cluster-enabled"
    tls = tls_settings(ServedCertificate("a", "b"))
    # The charm only changes the defaults of these. Users could always set them.
    defaults = ("replica-lazy-flush", "crash-memcheck-enabled")
    written = [name for name in written if name not in defaults]
    for name in (*defaults, "loading-process-events-interval-bytes"):
        assert redis_conf.request("", f"{name} 1")
    for name in (*written, *redis_config.wanted(state), *tls, *others.split()):
        assert name in refusal(f"{name} 7")


@pytest.mark.parametrize(
    "text", ["json,search", " Search  JSON\r\n", '["json", "search"]', "ReJSON; redisearch.so"]
)
def test_module_list_is_normalised(text: str):
    assert redis_conf.request(text, "").modules == "json,search"


@pytest.mark.parametrize("text", ["all, json", "/tmp/own.so", "j" * 1001])
def test_invalid_module_list_is_rejected(text: str):
    assert refusal(modules=text).startswith("modules is not applied: ")


def test_module_names_match_across_redis_and_valkey():
    redis = ["redisbloom.so", "rejson.so", "redisearch.so", "redistimeseries.so"]
    valkey = ["libvalkey_bloom.so", "libjson.so", "libsearch.so"]
    assert [*map(module_name, redis)] == ["bloom", "json", "search", "timeseries"]
    assert [*map(module_name, valkey)] == ["bloom", "json", "search"]


def test_setup_record_round_trips():
    setup = Setup(SetupRequest("all", LINES), ("json",), (Setting("hz", "10", is_removed=True),))
    assert Setup.decode(setup.encode()) == setup


def test_compression_can_be_turned_off():
    assert redis_conf.request("", "rdbcompression no").lines == (("rdbcompression", "no"),)
