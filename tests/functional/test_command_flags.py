# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""No server refuses a command in a state in which the charm or the pod agent depends on it."""

import enum
import re
from collections.abc import Iterator

import pytest

from lab.client.paths import ROOT
from tests.functional.helpers.images import ALL_IMAGES, running


class State(enum.Flag):
    FULL = enum.auto()
    LOADING = enum.auto()
    STALE = enum.auto()
    """A replica without a link, and with ``replica-serve-stale-data no``."""
    BUSY = enum.auto()
    PAUSED = enum.auto()


FULL, LOADING, STALE, BUSY, PAUSED = State
UNLESS_BUSY = ~BUSY
NEEDED = {
    ~State(0): "auth hello replconf",
    UNLESS_BUSY: """
        acl|cat acl|deluser acl|getuser acl|list acl|log acl|setuser acl|users client|kill
        client|list client|no-evict client|pause client|setname client|unpause command|list
        config|get config|resetstat config|set info latency|latest pubsub|numsub role
        select slowlog|get slowlog|len
    """,
    # A full primary gets these only while it is paused; see test_agent_full_memory.py. Redis 7.2
    # queues no command at maxmemory, whatever its flags.
    LOADING | STALE | PAUSED: "subscribe multi exec",
    # A refusal while loading means that Redis is there, and the control loop tries again.
    FULL | STALE | PAUSED: "replicaof",
    # These read or copy the data, or only show that Redis serves it.
    FULL | PAUSED: """
        bgrewriteaof function|dump function|list hlen llen memory|purge module|list ping psync
        scard strlen sync type xlen zcard
    """,
    # These enter the replication stream, so they wait for the end of a pause.
    FULL: "del eval function|delete pfcount",
    FULL | LOADING | STALE: "publish",
    # A full Redis gets this with maxmemory turned off; see test_agent_restore.py.
    State(0): "function|load",
}
"""The commands that we send to Redis, by the states in which it must run them at once."""
STATES = {name: states for states, names in NEEDED.items() for name in names.split()}

SOURCES = ("agent/internal/**/*.go", "src/workload/*.py", "src/sentinel.py", "src/redis_client.py")
OTHER_USES = re.compile(
    # Tests, lists of subcommands, HTTP, a temporary Redis, and parsers of replication streams.
    r"_test\.go|node/(sentinel|failover|pool)\.go"
    r"|/(kube|preflight|tempredis|replay|formats)/"
    r"|(exporter|kubernetes)\.py|(metrics/(metrics|requests)|replication/commands|segmenter)\.go"
)
WORDS = re.compile(r'"([A-Z]{3,})(?:(?: |", ")([A-Z-]+))?(?:", "[A-Z]+)*[" ]')
METHOD = re.compile(r"\b(?:client|batch|clock|pipe)\.(\w+)\(")
ALIASES = {"functionloadreplace": "functionload"}


def sent_commands(known: set[str]) -> set[str]:
    """Return the known commands that the source names, as text or as a method of a client."""
    by_letters = {name.replace("|", ""): name for name in known}
    found = set()
    for path in (each for pattern in SOURCES for each in ROOT.glob(pattern)):
        if OTHER_USES.search(path.relative_to(ROOT).as_posix()):
            continue
        text = path.read_text()
        for first, second in WORDS.findall(text):
            found.add(by_letters.get((first + second).lower(), first.lower()))
        for method in METHOD.findall(text) if "redis" in text else ():
            letters = method.replace("_", "").lower()
            found.add(by_letters.get(ALIASES.get(letters, letters)))
    containers = {name.partition("|")[0] for name in known if "|" in name}
    return found & known - containers


def refusing(entry: list) -> State:
    """Return the states in which a server refuses or delays a command, by its COMMAND INFO."""
    name, _, flags, *_ = entry
    # COMMAND INFO does not show may_replicate.
    replicates = "write" in flags or name in ("eval", "pfcount", "publish")
    is_refused = {
        FULL: "denyoom" in flags,
        LOADING: "loading" not in flags,
        STALE: "stale" not in flags,
        BUSY: "allow_busy" not in flags,
        PAUSED: replicates,
    }
    return State(sum(state.value for state in State if is_refused[state]))


@pytest.fixture(scope="module", params=ALL_IMAGES)
def refusals(request: pytest.FixtureRequest) -> Iterator[dict[str, State]]:
    with running(request.param) as server:
        connection = server.client.connection_pool.get_connection()
        connection.send_command("COMMAND", "INFO")
        entries = connection.read_response()
        subcommands = [each for entry in entries for each in entry[9]]
        yield {entry[0]: refusing(entry) for entry in entries + subcommands}


def test_each_command_in_the_source_is_listed(refusals: dict[str, State]):
    # The client libraries send HELLO by themselves.
    assert sent_commands(set(refusals)) | {"hello"} == set(STATES)


def test_commands_run_in_the_states_that_need_them(refusals: dict[str, State]):
    refused = {name: states & refusals[name] for name, states in STATES.items()}
    assert {name: states for name, states in refused.items() if states} == {}
