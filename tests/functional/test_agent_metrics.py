# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The pod agent's exporter with a real Redis, and the alerts that its output raises."""

import contextlib
import json
import os
import signal
import urllib.request
from collections.abc import Iterator
from pathlib import Path

import pytest
import redis
from msgspec.structs import replace

import constants as c
from core.parsers import metrics_keys
from errors import UnreachableError
from tests import prometheus
from tests.functional.helpers.pod_agent import switch_to_tls
from tests.functional.helpers.real_cluster import TIMEOUT_S, Node, wait_for_port, wait_until

KEYS = "celery, db1=celery, delayed, set, hash, stream, secret, empty, celery%06%163, db2=a%22b"
type Samples = dict[str, str]


def serve(node: Node, keys: str = "", scheme: str = "redis") -> None:
    """Start the exporter with the charm's settings, on the node's address."""
    if keys:
        node.write_files(config=replace(node.config, metrics_keys=metrics_keys.parse(keys)))
    settings = json.loads(node.host_path(c.CLUSTER_JSON).read_text())["metrics"]
    settings["listen"] = f"{node.host}:{c.EXPORTER_PORT}"
    settings["address"] = f"{scheme}://{node.host}:{c.REDIS_PORT}"
    settings["sentinels"] = [f"redis://{node.host}:{c.SENTINEL_PORT}"]
    node.set(metrics=settings | {"skipVerify": True})
    node.spawn(c.AGENT, "serve-metrics", log="exporter")
    wait_for_port(node.host, c.EXPORTER_PORT)


def scrape(node: Node, path: str = "/metrics", announced_s: float = 10) -> Samples:
    """Return the samples. Wait no longer than Prometheus does by default."""
    headers = {"X-Prometheus-Scrape-Timeout-Seconds": str(announced_s)}
    request = urllib.request.Request(f"http://{node.host}:{c.EXPORTER_PORT}{path}", None, headers)
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(request, timeout=10) as response:
        lines = response.read().decode().split("\n")
    return dict(line.rsplit(" ", 1) for line in lines if line.startswith("redis_"))


def assert_fires(folder: Path, scrapes: list[Samples], alerts: list[str]) -> None:
    """Assert what fires after these scrapes, which count as one minute apart."""
    series = []
    for key in {key for each in scrapes for key in each}:
        name, _, labels = key.removesuffix("}").partition("{")
        values = " ".join(each.get(key, "stale") for each in scrapes)
        series.append({"series": f'{name}{{kind="redis",{labels}}}', "values": values})
    check = {
        "expr": 'group by (alertname) (ALERTS{alertstate="firing"})',
        "eval_time": f"{len(scrapes) - 1}m",
        "exp_samples": [{"labels": f'{{alertname="{each}"}}', "value": 1} for each in alerts],
    }
    test = {"interval": "1m", "input_series": series, "promql_expr_test": [check]}
    document = {"rule_files": list(map(str, prometheus.files())), "tests": [test]}
    (folder / "test.json").write_text(json.dumps(document))
    assert prometheus.promtool("test", "rules", folder / "test.json") == ""


@contextlib.contextmanager
def frozen(node: Node, kind: str) -> Iterator[None]:
    pid = node.pid(kind)
    os.kill(pid, signal.SIGSTOP)
    try:
        yield
    finally:
        os.kill(pid, signal.SIGCONT)


@pytest.mark.parametrize("scheme", ["rediss", pytest.param("redis", marks=pytest.mark.extended)])
def test_hung_redis_raises_redis_down(node: Node, scheme: str, tmp_path: Path):
    if scheme == "rediss":
        switch_to_tls(node).close()
    serve(node, scheme=scheme)
    healthy = scrape(node)
    assert healthy["redis_up"] == "1"
    with frozen(node, c.REDIS):
        hung = [scrape(node, announced_s=0.4) for _ in range(2)]
    assert "redis_volume_free_bytes" in hung[0]
    assert_fires(tmp_path, [healthy, *hung], ["RedisDown", "RedisNoPrimary"])
    assert scrape(node)["redis_up"] == "1"
    assert node.log("exporter").count("the server hangs") <= 2


@pytest.mark.extended
def test_hung_sentinel_is_down_and_its_redis_is_not(node: Node):
    serve(node)
    path = f"/scrape?target=redis://{node.host}:{c.SENTINEL_PORT}"
    assert "redis_uptime_in_seconds" in scrape(node, path), "the alerts see a new pod by it"
    with frozen(node, c.SENTINEL):
        assert scrape(node, path, announced_s=0.4)["redis_up"] == "0"
        assert scrape(node)["redis_up"] == "1"


@pytest.mark.extended
def test_charm_tells_hung_redis_from_one_that_is_not_running(
    node: Node, monkeypatch: pytest.MonkeyPatch
):
    def times_out() -> bool:
        with pytest.raises(UnreachableError) as raised:
            node.redis.view()
        return raised.value.is_timeout

    with frozen(node, c.REDIS), monkeypatch.context() as patch:
        patch.setattr(c, "SOCKET_TIMEOUT_S", 0.2)
        assert times_out()
    node.kill(c.REDIS)
    wait_until(lambda: not times_out(), "the connection is refused")


def test_first_burst_of_errors_raises_alerts(node: Node, tmp_path: Path):
    serve(node)
    before = scrape(node)
    with node.client() as client, client.pipeline() as batch:
        for _ in range(30):
            with pytest.raises(redis.AuthenticationError):
                client.auth("wrong", "nobody")
        # In one transaction, since the pod agent resets the setting.
        batch.config_set("min-replicas-to-write", 1).eval("return redis.pcall('SET', 'a', 1)", 0)
        batch.config_set("min-replicas-to-write", 0)
        assert "Not enough good replicas" in str(batch.execute(raise_on_error=False)[1])
    after = scrape(node)
    assert after['redis_errors_total{err="WRONGPASS"}'] == "30"
    assert_fires(tmp_path, [before, before, after], ["RedisAccessDenied", "RedisRefusesWrites"])


def test_sizes_of_named_keys_are_exported_without_scan_or_value(node: Node):
    serve(node, KEYS)
    with node.client(timeout_s=TIMEOUT_S) as client:
        for command in (
            *("RPUSH celery a b c", "ZADD delayed 1 a 2 b", "SADD set a", "HSET hash a 1 b 2"),
            *("XADD stream * a 1", "SET secret 31415926535", "RPUSH celery\x06\x163 a"),
            *("RPUSH unnamed a", "COPY set celery DB 1", 'COPY hash a"b DB 2'),
        ):
            client.execute_command(*command.split(" "))
        found = scrape(node)
        sent = client.info("commandstats")
    assert {key[14:]: size for key, size in found.items() if "redis_key_size" in key} == {
        '{db="db0",key="celery"}': "3",
        '{db="db1",key="celery"}': "1",
        '{db="db0",key="delayed"}': "2",
        '{db="db0",key="set"}': "1",
        '{db="db0",key="hash"}': "2",
        '{db="db0",key="stream"}': "1",
        '{db="db0",key="secret"}': "11",
        '{db="db0",key="empty"}': "0",
        '{db="db0",key="celery\x06\x163"}': "1",
        '{db="db2",key="a\\"b"}': "2",
    }
    assert "1415926535" not in str(found)
    assert sent.keys().isdisjoint({"cmdstat_scan", "cmdstat_keys", "cmdstat_get"})
