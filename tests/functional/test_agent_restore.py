# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The agent's restore command replaces the dataset, or fails and keeps the old one."""

import contextlib
import os
import signal
import socket
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
import redis

import constants as c
from errors import ErrorKind, RefusedError
from tests.functional.helpers.pod_agent import KEYS, fill
from tests.functional.helpers.proxy import proxy_for
from tests.functional.helpers.real_cluster import TIMEOUT_S, Node, RealCluster, wait_until
from tests.functional.helpers.restore import (
    BACKUP,
    KEY,
    OTHER_KEY,
    can_restore,
    delay_load,
    fill_cluster,
    restore_header,
    restore_leftovers,
    run_restore,
    start_restore,
    take_backup,
    wait_for_loading,
)
from workload.agent_commands import NO_ROOM_EXIT_CODE
from workload.backup_agent import RestoreResult
from workload.redis_node import BACKUP_PORT

IPV4, IPV6 = "192.0.2.1", "2001:db8::1"


@pytest.fixture
def single(node: Node) -> Node:
    """Return a single node that holds only the key ``later``, and has an earlier backup."""
    fill(node)
    take_backup(node)
    node.client().flushall()
    node.cluster.write(node.host, "later")
    return node


def write_until_restored(client: redis.Redis) -> list[str]:
    """Write as soon as the restored data is served, and return the first 20 replies."""
    acknowledged: list[str] = []
    script = "if redis.call('EXISTS', 'filler:0') == 1 then return redis.call('INCR', 'count') end"

    def writes() -> bool:
        if count := client.eval(script, 0):
            acknowledged.append(str(count))
        return len(acknowledged) >= 20

    wait_until(writes, "writes are accepted again")
    return acknowledged


@pytest.mark.parametrize("on_primary", [True, False])
def test_primary_serves_restored_data_to_its_existing_clients(real_cluster, on_primary):
    primary = real_cluster.primary_node
    node = primary if on_primary else real_cluster.nodes[real_cluster.replicas[0]]
    client = primary.client()
    fill_cluster(real_cluster)
    wanted = real_cluster.keys(primary.host)
    take_backup(node)
    client.flushall()
    client.set("later", 1)
    clients = [each.client() for each in real_cluster.nodes.values()]
    before = [(each.client_id(), each.acl_list()) for each in clients]
    with client.pubsub() as subscriber, ThreadPoolExecutor() as pool:
        subscriber.subscribe("news")
        assert subscriber.get_message(timeout=TIMEOUT_S)
        written = pool.submit(write_until_restored, primary.client())
        assert run_restore(node) == (0, "")
        assert client.publish("news", "restored") == 1
    wait_until(real_cluster.is_settled, "the cluster is settled")
    assert real_cluster.primary == primary.host
    assert [(each.client_id(), each.acl_list()) for each in clients] == before
    assert written.result() == [str(number) for number in range(1, 21)]
    wait_until(
        lambda: all(each.get("count") == "20" for each in clients), "all writes are replicated"
    )
    assert all(real_cluster.keys(host) == {*wanted, "count"} for host in real_cluster.hosts)
    assert (restore_leftovers(node), client.function_list()) == (set(), [])


@pytest.mark.extended
@pytest.mark.parametrize(
    "addresses", [(IPV6, IPV4), (IPV4, IPV6), (IPV6,)], ids=["ipv6-first", "ipv4-first", "ipv6"]
)
def test_restore_listens_on_each_address_of_its_pod(new_node: Node, addresses: tuple[str, ...]):
    new_node.set(host="pod.example")
    network = "".join(f"ip address add {each} dev lo && " for each in addresses)
    script = f"""
        printf '%s pod.example\\n' {" ".join(addresses)} >/etc/hosts
        {{ printf '{restore_header(1)}'; sleep infinity; }} | {c.AGENT} restore &
        for address in {" ".join(addresses)}; do
            until : 2>/dev/null <>/dev/tcp/$address/{BACKUP_PORT}; do sleep 0.1; done
        done
    """
    through = ["sh", "-c", f'ip link set lo up && {network} exec "$@"', "sh"]
    process = new_node.spawn("bash", "-c", script, log="restore", through=through)
    try:
        assert process.wait(timeout=TIMEOUT_S) == 0, new_node.log("restore")
    finally:
        os.killpg(process.pid, signal.SIGKILL)


@pytest.mark.extended
def test_restore_port_sends_no_data_to_client_with_wrong_password(single: Node):
    answers = []

    def connect_first(command):
        if command.words.startswith("REPLICAOF") and not answers:
            other_client = socket.create_connection((single.host, BACKUP_PORT))
            other_client.sendall(b"*2\r\n$4\r\nAUTH\r\n$2\r\nno\r\n*1\r\n$5\r\nPSYNC\r\n")
            answers.append(other_client.makefile("rb"))

    with proxy_for(single, [single.host], connect_first):
        assert run_restore(single) == (0, "")
    assert answers[0].read() == b"+OK\r\n"


@pytest.mark.extended
def test_redis_whose_memory_is_full_is_restored(single: Node):
    client = single.client()
    client.set("large", "x" * 20_000_000)
    client.config_set("maxmemory", 10_000_000, "maxmemory-policy", "noeviction")
    assert run_restore(single) == (0, "")
    assert (client.dbsize(), client.info("memory")["maxmemory"]) == (KEYS, 10_000_000)


@pytest.mark.extended
def test_single_unit_persists_restored_data(single: Node):
    assert run_restore(single) == (0, "")
    assert single.client().dbsize() == KEYS
    assert restore_leftovers(single) == set()
    # A second restore must work too.
    single.client().flushall()
    assert run_restore(single) == (0, "")
    assert single.client().dbsize() == KEYS
    single.client().set("after", "1")
    single.restart_redis()
    wait_until(lambda: single.client().dbsize() == KEYS + 1, "the AOF is loaded")


@pytest.mark.extended
def test_only_first_aof_rewrite_after_restore_is_uncompressed(single: Node):
    client, text = single.client(), "compressible " * 1000
    fill(single)
    client.set("text", text)
    take_backup(single)
    delay_load(single)
    process = start_restore(single)
    wait_for_loading(single)
    wait_until(
        lambda: client.config_get("rdbcompression")["rdbcompression"] == "no", "compression is off"
    )
    client.config_set("key-load-delay", 0)

    assert process.wait(timeout=TIMEOUT_S) == 0
    (base,) = single.host_path(c.STORAGE_DIR).glob("appendonlydir/*.base.rdb")
    assert text.encode() in base.read_bytes()
    assert client.config_get("rdbcompression") == {"rdbcompression": "yes"}


@pytest.mark.extended
@pytest.mark.parametrize("with_agent", [True, False])
def test_single_unit_killed_during_restore_returns_with_its_old_data(
    single: Node, with_agent: bool
):
    delay_load(single)
    process = start_restore(single)
    wait_for_loading(single)
    assert can_restore(single) == (1, "another restore is in progress\n")
    if with_agent:
        single.restart_redis()
    else:
        os.kill(single.pid("redis"), signal.SIGKILL)
    assert process.wait(timeout=TIMEOUT_S) == 1
    assert single.client().keys() == ["later"]
    assert (restore_leftovers(single), single.client().function_list()) == (set(), [])
    assert not single.redis_status.damage


@pytest.mark.extended
def test_primary_that_cannot_persist_backup_returns_to_its_old_data(single: Node):
    client, server = single.client(), single.pid("redis")
    client.config_set("rdb-key-save-delay", 10000)
    process = start_restore(single)
    wait_until(lambda: client.info()["aof_rewrite_in_progress"], "an AOF rewrite starts")

    def kill_rewrite_and_poll() -> bool:
        with contextlib.suppress(OSError):
            for child in Path(f"/proc/{server}/task/{server}/children").read_text().split():
                os.kill(int(child), signal.SIGKILL)
        return process.poll() == 1

    wait_until(kill_rewrite_and_poll, "the restore fails")
    assert single.client().keys() == ["later"]


@pytest.mark.extended
def test_primary_keeps_its_data_if_backup_is_truncated(single: Node):
    client = single.client()
    connection = client.client_id()
    client.function_load(
        "#!lua name=redis_k8s_restore\nredis.register_function('f', function() end)"
    )
    with socket.create_server((single.host, BACKUP_PORT)) as port:
        client.replicaof(single.host, BACKUP_PORT)
        with port.accept()[0] as source:
            while b"PSYNC" not in (request := source.recv(4096)):
                source.sendall(b"+OK\r\n" * request.count(b"*"))
            source.sendall(b"+FULLRESYNC " + b"a" * 40 + b" 1\r\n$100\r\nREDIS")
            wait_until(lambda: client.info()["master_sync_in_progress"], "the full sync runs")
            with pytest.raises(RefusedError) as refused:
                single.redis.view()
            assert refused.value.refusal is ErrorKind.LOADING, (
                "the charm must treat the node as loading"
            )
            wait_until(lambda: client.set("after", 1), "writes are accepted again")
    assert (client.client_id(), sorted(client.keys())) == (connection, ["after", "later"])


@pytest.mark.extended
def test_restore_is_refused_while_unresponsive_replica_could_be_promoted(
    real_cluster: RealCluster,
):
    node, silent = real_cluster.primary_node, real_cluster.replicas[0]
    take_backup(node)
    real_cluster.write(node.host, "later")
    real_cluster.freeze(silent)
    code, output = run_restore(node)
    assert code == 1
    assert "does not answer as a replica" in output
    assert "later" in real_cluster.keys(node.host)
    real_cluster.thaw(silent)
    wait_until(real_cluster.is_settled, "the cluster is settled")


def test_invalid_backup_is_refused_and_data_is_untouched(single: Node):
    backup = single.directory / "etc" / BACKUP
    intact = backup.read_bytes()
    run = single.client().info("server")["run_id"]

    def reason(content: bytes, code: int = 1, **known: int | str) -> str:
        backup.write_bytes(content)
        process = start_restore(single, **known)  # type: ignore[arg-type]
        assert process.wait(timeout=TIMEOUT_S) == code
        return single.log("restore")

    assert "has changed since it was made" in reason(intact, digest="0" * 64)
    assert "has changed since it was made" in reason(intact, size=len(intact) + 1)
    assert "it is not an RDB file" in reason(b"nothing of the kind")
    assert "it is damaged: Unexpected EOF reading RDB file, at byte " in reason(intact[:-100])
    assert "it is damaged: RDB CRC error, at byte " in reason(
        intact[:-1] + bytes([intact[-1] ^ 1])
    )
    assert "it is damaged" in reason(intact[:5000] + b"?" + intact[5001:])
    assert "cannot read the data of format REDIS0099\n" in reason(b"REDIS0099\xff" + bytes(8))
    assert "cannot read the data of" in reason(b"REDIS0099" + intact[9:])
    assert "are needed" in reason(intact, NO_ROOM_EXIT_CODE, size=10**15)
    head, key, end = b"REDIS0009\xfe", b"\x00\x01k\x01v", b"\xff" + bytes(8)
    assert "raise the option databases to 32" in reason(head + b"\x1f" + key + end)
    assert "cannot load it: RDB has duplicated key" in reason(head + b"\x00" + 2 * key + end)
    single.client().config_set("maxmemory", "1mb")
    assert "of memory, and Redis is limited to 1" in reason(intact, NO_ROOM_EXIT_CODE)
    assert restore_leftovers(single) == set()
    assert single.client().info("server")["run_id"] == run
    assert single.client().keys() == ["later"]


@pytest.mark.extended
def test_trial_load_stays_within_memory_of_its_container(single: Node):
    # An RDB file without a used-mem field: 40,000 empty values with two-byte keys.
    keys = b"".join(b"\x00\x02" + n.to_bytes(2, "big") + b"\x00" for n in range(40_000))
    (single.directory / "etc" / BACKUP).write_bytes(
        b"REDIS0009\xfe\x00" + keys + b"\xff" + bytes(8)
    )
    # This creates a fake cgroup file inside the node's chroot.
    limit = "mkdir -p /sys/fs/cgroup && echo 1000000 >/sys/fs/cgroup/memory.max"
    assert start_restore(single, before=limit).wait(timeout=TIMEOUT_S) == NO_ROOM_EXIT_CODE
    assert "85% of the container's limit" in single.log("restore")
    assert single.client().keys() == ["later"]


@pytest.mark.extended
def test_old_data_survives_rdb_that_crashes_redis_when_trial_load_is_skipped(single: Node):
    head = b"REDIS0009\xfa\x08used-mem\x09900000000\xfe\x00"
    twice = head + 2 * b"\x00\x01k\x01v" + b"\xff" + bytes(8)
    (single.directory / "etc" / BACKUP).write_bytes(twice)
    # Far above what an empty Redis uses, or its crash would look like a lack of memory.
    limit = "mkdir -p /sys/fs/cgroup && echo 1000000000 >/sys/fs/cgroup/memory.max"
    assert start_restore(single, before=limit).wait(timeout=TIMEOUT_S) == 1
    assert "RDB has duplicated key" in single.log("redis")
    assert single.client().keys() == ["later"]


@pytest.mark.extended
def test_dry_run_verifies_backup_and_changes_nothing(single: Node):
    backup = single.directory / "etc" / BACKUP
    history = single.client().info("replication")["master_replid"]

    assert start_restore(single, is_dry_run=True).wait(timeout=TIMEOUT_S) == 0

    result = RestoreResult.decode(single.log("restore"))
    assert (result.keys, result.bytes) == (KEYS, backup.stat().st_size)
    backup.write_bytes(b"REDIS0009\xfe\x00" + 2 * b"\x00\x01k\x01v" + b"\xff" + bytes(8))
    assert start_restore(single, is_dry_run=True).wait(timeout=TIMEOUT_S) == 1
    assert single.client().keys() == ["later"]
    assert single.client().info("replication")["master_replid"] == history
    assert not [*single.host_path(c.STORAGE_DIR).glob("restore-*")]


@pytest.mark.extended
def test_unrestorable_backup_is_detected_from_its_header(single: Node):
    backup = single.directory / "etc" / BACKUP
    intact = backup.read_bytes()
    assert can_restore(single) == (0, "")
    assert "are needed" in can_restore(single, size=10**15)[1]
    single.client().config_set("maxmemory", "1mb")
    assert "of memory, and Redis is limited to 1" in can_restore(single)[1]
    backup.write_bytes(b"nothing of the kind")
    assert can_restore(single) == (1, "it is not an RDB file\n")
    backup.write_bytes(b"REDIS0099" + intact[9:])
    assert "cannot read the data of" in can_restore(single)[1]


def test_encrypted_backup_is_restored_only_with_its_key(single: Node):
    backup = single.directory / "etc" / BACKUP
    plain = backup.read_bytes()
    fill(single)
    take_backup(single, keys=f"{KEY}\n{OTHER_KEY}")
    assert '"encrypted":true' in single.log("dump")
    assert backup.read_bytes().startswith(b"age-encryption.org/v1\n-> X25519 ")
    single.client().flushall()
    for keys, reason in (
        ("", "it is encrypted: set the option backup-key\n"),
        (OTHER_KEY, "the backup-key secret does not decrypt it: "),
        (KEY[:-1], "the backup-key secret has an invalid key\n"),
    ):
        code, output = can_restore(single, keys)
        assert (code, output[: len(reason)]) == (1, reason)
        assert start_restore(single, keys=keys).wait(timeout=TIMEOUT_S) == 1
        assert single.log("restore") == output
    assert single.client().keys() == []
    assert can_restore(single, f"{OTHER_KEY}\n{KEY}") == (0, "")
    assert start_restore(single, keys=f"{OTHER_KEY}\n{KEY}").wait(timeout=TIMEOUT_S) == 0
    wait_until(lambda: len(single.client().keys()) >= KEYS, "the backup is restored")
    # An unencrypted backup is restored even if a key is set.
    backup.write_bytes(plain)
    assert start_restore(single, keys=KEY).wait(timeout=TIMEOUT_S) == 0


@pytest.mark.extended
def test_restored_cache_evicts_nothing_for_its_old_data(node: Node):
    client, each = (
        node.client(timeout_s=TIMEOUT_S),
        "for n = 1, ARGV[1] do redis.call('SET', ARGV[2] .. n, ARGV[3]) end",
    )
    client.eval(each, 0, 8000, "large:", "x" * 10_000)
    take_backup(node)
    client.flushall()
    for batch in range(100):
        client.eval(each, 0, 10_000, f"small:{batch}:", "value")
    client.config_set("maxmemory", "110mb", "maxmemory-policy", "allkeys-lru")
    assert run_restore(node) == (0, "")
    client = node.client()
    assert client.dbsize() == 8000
    assert client.info("memory")["lazyfreed_objects"] < 100_000, "the old keys go before the load"
    assert client.config_get("replica-lazy-flush") == {"replica-lazy-flush": "yes"}
