# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The pod agent validates modules and settings on a helper Redis."""

import shutil
from collections.abc import Callable, Sequence
from pathlib import Path

import pytest
from msgspec.structs import replace

import constants as c
from core.acl_policy import acl
from core.acl_policy.commands import BUILT_IN
from core.parsers import redis_conf
from core.values.server_setup import Setting
from lab.client import cache
from lab.images import image
from tests.functional.helpers.images import selected_and
from tests.functional.helpers.libraries import build_library
from tests.functional.helpers.pod_agent import ClusterFactory, start_single
from tests.functional.helpers.real_cluster import ACCESS, TIMEOUT_S, Node, wait_until
from tests.functional.helpers.restore import BACKUP, run_restore, take_backup
from trials import server_image
from workload import node_users, preflight

SEARCH, AUXILIARY = f"{c.CONFIG_DIR}/redisearch.so", f"{c.CONFIG_DIR}/auxiliary.so"
type Start = Callable[..., Node]


@pytest.fixture
def start(make_cluster: ClusterFactory) -> Start:
    """Return a function that starts a single unit with the given modules."""

    def started(*modules: str) -> Node:
        cluster = make_cluster(1)
        (found,) = cluster.nodes.values()
        with with_module_files(found).host_path(c.REDIS_CONF).open("a") as conf:
            conf.writelines(f"loadmodule {path}\n" for path in modules)
        return start_single(cluster)

    return started


def with_module_files(node: Node) -> Node:
    root = Path(image("redis-modules", cache()).root)
    shutil.copy(root / "usr/local/lib/redis/modules/redisearch.so", node.host_path(SEARCH))
    build_library("auxiliary_module.c", node.host_path(AUXILIARY))
    return node


def run_agent(node: Node, command: str, question: str, image_root: str = "") -> str:
    path = f"{c.CONFIG_DIR}/question"
    node.host_path(path).write_text(question)
    (node.directory / "answer.log").unlink(missing_ok=True)
    process = node.spawn(
        "sh", "-c", f"{c.AGENT} {command} <{path}", log="answer", image_root=image_root
    )
    assert process.wait(timeout=TIMEOUT_S) == 0, node.log("answer")
    return node.log("answer").strip()


def parse_settings(text: str) -> list[Setting]:
    return [Setting(name, value) for name, value in redis_conf.request("", text).lines]


def check(
    node: Node, settings: Sequence[Setting], modules: Sequence[str] = (), image_root: str = ""
) -> preflight.Verdict:
    question = preflight.settings_request(modules, settings)
    return preflight.verdict(run_agent(node, "check-settings", question, image_root), settings)


def unload_blocker(node: Node, before: Sequence[str], after: Sequence[str]) -> str:
    return run_agent(
        node, "check-modules-off", preflight.modules_request(node.host, before, after)
    )


@pytest.mark.parametrize("name", selected_and(extended=("redis-8.0", "valkey-9")))
def test_check_normalises_values_and_detects_settings_that_need_restart(new_node: Node, name: str):
    text = """
        tcp-backlog 128
        proto-max-bulk-len 1GB
        ActiveRehashing NO
        hash-max-ziplist-entries 99
        latency-tracking-info-percentiles 50 99
        client-output-buffer-limit normal 1mb 0 0 replica 2gb 0 0
        proc-title-template "{title} \\"a b\\""
    """
    removed = [Setting("hz", "50", is_removed=True), Setting("gone", "1", is_removed=True)]
    charm_defaults = {"replica-lazy-flush": "yes", "crash-memcheck-enabled": "no"}
    removed += [Setting(each, "", is_removed=True) for each in charm_defaults]
    verdict = check(
        new_node, [*parse_settings(text), *removed], image_root=image(name, cache()).root
    )
    assert verdict.version == str(server_image.version(name)).lower().removeprefix("redis ")
    assert replace(verdict, version="") == preflight.Verdict(
        (
            Setting("tcp-backlog", "128", is_live=False),
            Setting("proto-max-bulk-len", str(2**30)),
            Setting("activerehashing", "no"),
            Setting("hash-max-ziplist-entries", "99"),
            Setting("latency-tracking-info-percentiles", "50 99"),
            Setting("client-output-buffer-limit normal", f"{2**20} 0 0"),
            Setting("client-output-buffer-limit slave", f"{2**31} 0 0"),
            Setting("proc-title-template", '{title} "a b"'),
            Setting("hz", "10", is_removed=True),
            *(Setting(*each, is_removed=True) for each in charm_defaults.items()),
        )
    )


def test_check_reports_server_error_for_each_invalid_setting(new_node: Node):
    assert check(
        new_node, parse_settings("hz 20 port 1\nhertz 5\nactiverehashing maybe")
    ).faults == (
        "hz: argument couldn't be parsed into an integer",
        "hertz: the server has no such setting",
        "activerehashing: argument must be 'yes' or 'no'",
    )
    beside_a_limit = parse_settings("io-threads 0\nclient-output-buffer-limit normal 1mb 0 0")
    (fault,) = check(new_node, beside_a_limit).faults
    assert fault.startswith("io-threads: argument must be between 1 and")


def test_newline_in_value_injects_no_directive(new_node: Node):
    title = Setting("proc-title-template", 'a"\nhz 77\n')
    verdict = check(new_node, [title, Setting("hz", "", is_removed=True)])
    assert [each.value for each in verdict.settings] == [title.value, "10"]


def test_stock_redis_conf_is_accepted_without_charm_owned_settings(new_node: Node):
    def is_free(line: str) -> bool:
        try:
            return bool(parse_settings(line))
        except redis_conf.OptionError:
            return False

    shipped = Path(image("redis-7.0", cache()).root, "etc/redis/redis.conf").read_text()
    # Its line for the port repeats the value in use.
    with pytest.raises(redis_conf.OptionError, match="remove bind, protected-mode, daemonize"):
        parse_settings(shipped)
    if server_image.version().is_at_least(valkey=(8, 1)):
        shipped = shipped.replace("\ndynamic-hz yes", "")  # Valkey has dropped that setting.
    rest = parse_settings("\n".join(filter(is_free, shipped.splitlines())))
    assert len(check(new_node, rest).settings) == len(rest) > 30


def test_invalid_module_file_is_reported(new_node: Node):
    new_node.host_path(SEARCH).write_text("no program")
    assert "redisearch.so failed to load" in check(new_node, [], [SEARCH]).module_fault


@pytest.mark.extended
def test_module_can_be_disabled_once_it_has_no_keys(start: Start):
    node = start(SEARCH, AUXILIARY)
    assert node.redis.view(asks_modules=True).modules == {"search", "auxiliary"}
    both = [SEARCH, AUXILIARY]
    with node.client() as client:
        client.execute_command("SELECT", 3)
        client.mset({f"plain:{number}": "x" for number in range(5000)})
        client.execute_command("FT.SUGADD", "words", "hello", 1)
        reason = unload_blocker(node, both, [AUXILIARY])
        assert reason == "database 3 has keys of its type trietype0: delete them"
        assert unload_blocker(node, both, both) == ""
        client.delete("words")
    assert unload_blocker(node, both, [AUXILIARY]) == ""
    assert "even without keys" in unload_blocker(node, both, [SEARCH])


@pytest.mark.extended
def test_relation_user_may_run_module_commands(start: Start):
    with start(SEARCH).client() as client:
        client.execute_command(
            "ACL", "SETUSER", "app", "on", ">pw", *acl.REDIS_CLIENT_RULES.split()
        )
        client.execute_command("AUTH", "app", "pw")
        assert client.execute_command("FT.SUGADD", "words", "hello", 1) == 1


@pytest.mark.extended
def test_helper_redis_lists_same_commands_as_running_redis(start: Start):
    node = start(SEARCH, AUXILIARY)
    question = preflight.start_request([SEARCH, AUXILIARY], parse_settings("hz 20"))
    listed = preflight.server(run_agent(node, "list-commands", question))
    running = node_users.known_commands(node.host, ACCESS)
    assert (listed.known, {*listed.modules}) == (running.known, {*running.modules})
    loaded = (each for each in listed.modules if each.name not in BUILT_IN)
    assert {each.name: "ft.search" in each.commands for each in loaded} == {
        "ft": True,
        "auxiliary": False,
    }


@pytest.mark.extended
@pytest.mark.parametrize(("name", "module"), [("redis-8.0", "vectorset"), ("valkey-9", "lua")])
def test_helper_redis_lists_built_in_modules(new_node: Node, name: str, module: str):
    question, image_root = preflight.start_request([], []), image(name, cache()).root
    listed = preflight.server(run_agent(new_node, "list-commands", question, image_root))
    assert [each.name for each in listed.modules] == [module] and "waitaof" in listed.known


@pytest.mark.extended
def test_module_data_is_restored_and_loads_only_with_module(start: Start):
    node = start(SEARCH, AUXILIARY)
    conf = node.host_path(c.REDIS_CONF)
    with_modules = conf.read_text()

    def words() -> int:
        return node.client().execute_command("FT.SUGLEN", "words")

    node.client().execute_command("FT.SUGADD", "words", "hello", 1)
    take_backup(node)
    node.client().flushall()
    code, log = run_restore(node)
    assert (code, words()) == (0, 1), log

    # The AOF is reported as damaged until the module is enabled again.
    wait_until(lambda: node.redis.view().is_aof_complete, "the restored data is persisted")
    node.kill("redis")
    conf.write_text(with_modules.replace(f"loadmodule {SEARCH}\n", ""))
    node.start_redis()
    wait_until(lambda: node.redis_status.damage is not None, "the damage is reported")
    # The agent polls this file, and must not start Redis with an empty one.
    fresh = conf.with_suffix(".new")
    fresh.write_text(with_modules)
    fresh.replace(conf)
    wait_until(lambda: words() == 1, "the data is loaded")


@pytest.mark.extended
def test_backup_with_data_of_unloaded_module_is_refused(start: Start):
    node = start()
    node.client().set("kept", "yes")
    write = f"""
        redis-server --port 0 --unixsocket {c.LIVE_DIR}/s --loadmodule {SEARCH} \\
            --dir {c.CONFIG_DIR} --dbfilename {BACKUP} &
        until redis-cli -s {c.LIVE_DIR}/s FT.SUGADD words hello 1; do sleep 0.1; done
        redis-cli -s {c.LIVE_DIR}/s SHUTDOWN SAVE && wait
    """
    assert node.run("sh", "-c", write) == 0, node.log("run")
    code, log = run_restore(node)
    assert code == 1 and "no matching module type 'trietype0'" in log
    assert node.client().exists("kept")
