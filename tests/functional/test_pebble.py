# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Image inspection, file ownership and services in a container with a real Pebble."""

import os
import re
from collections.abc import Iterator

import ops
import pytest
from msgspec.structs import replace

import constants as c
from core.values.access import PLAIN, Material, ServedCertificate, TlsView, digest
from errors import WorkloadError
from tests.functional.helpers.container import (
    DEBIAN,
    OTHER_ID,
    ROOT_ID,
    USER_ID,
    Container,
    container,
)
from tests.functional.helpers.pod_agent import has_reader
from tests.functional.helpers.real_cluster import wait_until
from tests.unit.support.states import CREDENTIALS, H0, at_rest
from workload import pod_files
from workload.agent import PodAgent
from workload.container import Workload

SECRET = "root-only secret"
MATERIAL = Material("cert", "key", "ca", name="c0ffee", expires=0.0, covers_hostnames=False)
STATE = replace(at_rest(), tls=TlsView(wanted=True, active=True, material=MATERIAL, redis=PLAIN))


# Images


def install_agent(target: ops.Container) -> PodAgent:
    agent = PodAgent(target)
    agent.install()
    assert agent.is_installed()
    return agent


@pytest.mark.parametrize(
    ("programs", "user", "links", "found"),
    [
        # Neither a shell nor any other tool.
        (("redis-server",), "redis", {}, ("redis-server", "redis", ())),
        ((), "valkey", {"/usr/local/bin/valkey-server": "redis-server"},
         ("valkey-server", "valkey", ())),
        (DEBIAN, "_daemon_", {}, ("redis-server", "_daemon_", ())),
        ((), "nobody", {},
         ("", "", ("redis-server or valkey-server", "user redis, valkey or _daemon_"))),
    ],
    ids=["redis", "valkey", "_daemon_", "incomplete"],
)  # fmt: skip
def test_inspection_reports_contents_of_image(programs, user, links, found):
    with container((*programs, "env"), user, links) as pod:
        detected = install_agent(pod.ops).image()
    assert (detected.server, detected.user, detected.missing) == found
    assert detected.group == detected.user


# File ownership


@pytest.fixture(scope="module")
def shared() -> Iterator[Container]:
    with container() as pod:
        install_agent(pod.ops)
        yield pod


@pytest.fixture
def configured(shared: Container) -> Container:
    """Return a container with the Redis and Sentinel files that the charm writes."""
    shared.as_root(f"rm -rf {c.CONFIG_DIR} {c.STORAGE_DIR}/* /vault; mkdir /vault")
    shared.as_root(f"umask 077; echo {SECRET} >/vault/secret")
    workload, agent = Workload(shared.ops), PodAgent(shared.ops)
    detected = agent.image()
    agent.chown_storage(detected.user, detected.group)
    agent.chown_storage(detected.user, detected.group)
    for files in (
        pod_files.redis_files(STATE, detected),
        pod_files.sentinel_files(STATE, detected),
    ):
        workload.write(files, detected.user, detected.group)
    workload.add_layer(pod_files.redis_layer(STATE, detected))
    workload.add_layer(pod_files.sentinel_layer(STATE, detected))
    return shared


def test_charm_files_are_root_owned_and_readable_by_redis_user(configured: Container):
    for path in (configured.path(c.CONFIG_DIR), *configured.path(c.CONFIG_DIR).rglob("*")):
        inside = f"/{path.relative_to(configured.root)}"
        stat = path.stat()
        if inside == c.LIVE_DIR:
            assert (stat.st_uid, stat.st_mode & 0o777) == (USER_ID, 0o700)
            continue
        assert (stat.st_uid, stat.st_gid) == (ROOT_ID, USER_ID), inside
        assert stat.st_mode & 0o022 == 0, inside
        is_script = stat.st_mode & 0o111 and path.is_file()
        assert is_script or stat.st_mode & 0o007 == 0, inside
        if path.is_file():
            assert configured.as_user(f"cat {inside} | wc -c").strip() == str(stat.st_size)


def test_redis_user_cannot_change_charm_files_and_other_users_cannot_read_secrets(
    configured: Container,
):
    assert {OTHER_ID} == {
        int(configured.as_user("awk '/^Uid/ {print $2}' /proc/$$/status", "other"))
    }
    keys = [f"{c.TLS_DIR}/{MATERIAL.name}/key.pem", c.CLUSTER_JSON, c.USERS_ACL, c.AGENT]
    for path in keys:
        for attempt in (f"echo >>{path}", f"rm -f {path}", f"mv {path} {path}.old"):
            assert configured.as_user(f"({attempt}) 2>/dev/null && echo done || :") == "", attempt
        if path != c.AGENT:
            assert configured.as_user(f"cat {path} 2>/dev/null || :", "other") == ""
    assert configured.as_user(f"mv {c.LIVE_DIR} /tmp/live 2>/dev/null && echo done || :") == ""


def test_only_services_for_hosts_labels_and_notices_run_as_root(configured: Container):
    plan = configured.ops.get_plan().services
    by_root = {name: plan[name].command for name in plan if plan[name].user == "root"}
    helpers = "linger 'wake-charm sentinel' keep-names keep-service"
    assert by_root == {c.HELPERS_SERVICE: f"{c.AGENT} run-helpers {helpers}"}
    assert {plan[name].user for name in plan.keys() - by_root} == {"redis"}


def test_redis_user_sends_pebble_notices_through_root_service(configured: Container):
    configured.as_root("mkdir -p /charm/bin; ln -sf /charm/pebble /charm/bin/pebble")
    Workload(configured.ops).add_layer(
        pod_files.redis_layer(STATE, PodAgent(configured.ops).image())
    )
    configured.ops.start(c.HELPERS_SERVICE)
    wait_until(
        lambda: has_reader(configured.path(c.CONFIG_DIR) / "requests"),
        "the service reads its pipe",
    )
    configured.as_user(f"{c.AGENT} +reboot ''")
    # Query only root's own notices, which shows that the service has sent this one.
    wait_until(
        lambda: c.NOTICE_KEY in [each.key for each in configured.ops.get_notices()],
        "the notice is recorded",
    )
    configured.ops.stop(c.HELPERS_SERVICE)
    assert Workload(configured.ops).view(None).is_stopping
    # Pebble has outlived any shutdown, so only this service was stopped.
    os.utime(configured.path(c.STOPPING_MARKER), (0, 0))
    assert not Workload(configured.ops).view(None).is_stopping


def test_sentinel_file_outside_the_volume_is_read_if_it_exists(configured: Container):
    agent = PodAgent(configured.ops)
    agent.write_sentinel_conf(pod_files.sentinel_conf(STATE, H0), "mark")
    configured.as_user(f"echo rewritten >{c.SENTINEL_FALLBACK}")
    assert agent.sentinel_conf() == "rewritten\n"


def test_term_is_removed_only_with_the_mark_of_another_deployment(configured: Container):
    agent, conf = PodAgent(configured.ops), pod_files.sentinel_conf(STATE, H0)
    agent.write_sentinel_conf(conf, "first")
    configured.as_user(f"echo 1 >{c.STANDBY_EPOCH_FILE}")
    agent.write_sentinel_conf(conf, "first")
    assert configured.path(c.STANDBY_EPOCH_FILE).exists()
    agent.write_sentinel_conf(conf, "second")
    assert (agent.owner_mark(), configured.path(c.STANDBY_EPOCH_FILE).exists()) == (
        "second",
        False,
    )


# Symlinks planted by the Redis user


def test_sentinel_files_are_written_as_redis_user(configured: Container):
    agent = PodAgent(configured.ops)
    conf = pod_files.sentinel_conf(STATE, H0)
    agent.write_sentinel_conf(conf, "mark")
    stat = configured.path(c.SENTINEL_CONF).stat()
    assert (stat.st_uid, stat.st_mode & 0o777) == (USER_ID, 0o600)
    assert agent.has_sentinel_conf("mark")
    assert agent.sentinel_conf() == conf.text


def test_sentinel_directory_symlinked_to_root_directory_is_not_written(configured: Container):
    configured.as_user(f"ln -s /vault {c.SENTINEL_DIR}")
    before = configured.as_root("ls -ln /vault")
    workload, agent = Workload(configured.ops), PodAgent(configured.ops)
    with pytest.raises(WorkloadError):
        agent.write_sentinel_conf(pod_files.sentinel_conf(STATE, H0), "mark")
    agent.chown_storage("redis", "redis")
    agent.chown_storage("redis", "redis")
    workload.drop_sentinel_state()
    assert configured.as_root("ls -ln /vault") == before


def test_sentinel_file_symlinked_to_root_file_is_not_read(configured: Container):
    configured.as_user(f"mkdir {c.SENTINEL_DIR}; ln -s /vault/secret {c.SENTINEL_CONF}")
    configured.as_user(f"ln -s /vault/secret {c.SENTINEL_STATUS}")
    agent = PodAgent(configured.ops)
    with pytest.raises(WorkloadError) as caught:
        agent.sentinel_conf()
    assert SECRET not in str(caught.value)
    assert agent.sentinel_status().serves is None
    agent.write_sentinel_conf(pod_files.sentinel_conf(STATE, H0), "mark")
    assert configured.path("/vault/secret").read_text() == f"{SECRET}\n"


def test_root_does_not_follow_symlinks_in_runtime_directory(configured: Container):
    permit = c.EMPTY_PRIMARY_PERMIT
    configured.as_user(f"ln -s /vault/secret {permit}; ln -s /vault/new {permit}.new")
    with pytest.raises(WorkloadError):
        PodAgent(configured.ops).permit_empty_primary()
    assert configured.as_root("ls /vault") == "secret\n"
    assert configured.path("/vault/secret").read_text() == f"{SECRET}\n"


@pytest.mark.parametrize("plant", ["ln -s /vault/secret", "printf %2000000s x >"])
def test_report_that_is_a_link_or_huge_is_not_read(configured: Container, plant: str):
    configured.as_user(f"{plant} {c.REDIS_STATUS}")
    assert Workload(configured.ops).report(c.REDIS_STATUS) == ""
    assert Workload(configured.ops).report("/missing/directory") == ""


def test_served_certificate_file_with_invalid_content_is_ignored(configured: Container):
    tls_of = ServedCertificate("c0ffee", "abc")
    for text, served in (("plain", PLAIN), ("c0ffee/abc", tls_of), (SECRET, None)):
        configured.as_user(f"""echo '{{"serves": "{text}"}}' >{c.SENTINEL_STATUS}""")
        assert PodAgent(configured.ops).sentinel_status().serves == served
    assert digest("x").isalnum()


# Volumes with foreign files or without chown


def owners(pod: Container, *names: str) -> list[int]:
    return [pod.path(f"{c.STORAGE_DIR}/{name}").lstat().st_uid for name in names]


def test_only_redis_files_on_volume_are_chowned():
    with container((*DEBIAN, "mount")) as pod:
        pod.as_root(
            f"cd {c.STORAGE_DIR}; umask 077; mkdir -p appendonlydir sentinel .snapshot/old mine;"
            "echo >appendonlydir/a.manifest; echo >sentinel/sentinel.conf; echo >mine/notes;"
            "mount --bind .snapshot .snapshot; mount -o remount,ro,bind .snapshot"
        )
        workload, agent = Workload(pod.ops), install_agent(pod.ops)
        detected = agent.image()
        agent.chown_storage("redis", "redis")
        given = "", "appendonlydir", "appendonlydir/a.manifest", "sentinel/sentinel.conf"
        assert owners(pod, *given) == [USER_ID] * 4
        assert owners(pod, "mine", "mine/notes", ".snapshot/old") == [ROOT_ID] * 3
        workload.add_layer(pod_files.redis_layer(STATE, detected))
        assert agent.unusable() is None


def test_every_file_of_the_previous_redis_user_is_chowned():
    with container() as pod:
        pod.as_root(
            f"cd {c.STORAGE_DIR}; umask 077; mkdir -p /vault unforeseen/deep;"
            "echo >/vault/secret; echo >quorum.json; echo >term.new; echo >unforeseen/deep/file;"
            "ln -s /vault link; ln -s /vault/secret unforeseen/link; ln -s /missing broken;"
            f"chown -hR {OTHER_ID} .; mkdir lost+found; chown {USER_ID} ."
        )
        workload, agent = Workload(pod.ops), install_agent(pod.ops)
        workload.add_layer(pod_files.redis_layer(STATE, agent.image()))
        assert agent.unusable() == f"{c.STORAGE_DIR}/quorum.json"
        agent.chown_storage("redis", "redis")
        assert owners(pod, "quorum.json", "term.new", "unforeseen/deep/file") == [USER_ID] * 3
        assert owners(pod, "lost+found") == [ROOT_ID]
        assert {pod.path(name).stat().st_uid for name in ("/vault", "/vault/secret")} == {ROOT_ID}
        assert agent.unusable() is None


def test_volume_that_refuses_chown_works_if_redis_user_can_write():
    with container(may_chown=False) as pod:
        pod.path(c.STORAGE_DIR).chmod(0o777)
        workload, agent = Workload(pod.ops), install_agent(pod.ops)
        workload.add_layer(pod_files.redis_layer(STATE, agent.image()))
        agent.chown_storage("redis", "redis")
        assert (agent.unusable(), owners(pod, "")) == (None, [ROOT_ID])
        pod.as_root(f"umask 077; mkdir {c.STORAGE_DIR}/appendonlydir")
        agent.chown_storage("redis", "redis")
        assert agent.unusable() == f"{c.STORAGE_DIR}/appendonlydir"


# Services of the image


IMAGE_LAYER = {
    "services": {
        "redis": {"override": "replace", "command": "redis-server", "startup": "enabled"},
        "agent": {"override": "replace", "command": "sleep 1000", "startup": "enabled"},
    }
}


def active(pod: Container) -> set[str]:
    return {name for name, info in pod.ops.get_services().items() if info.is_running()}


def test_image_services_never_run_and_are_overridden():
    with container(layer=IMAGE_LAYER) as pod:
        workload, agent = Workload(pod.ops), install_agent(pod.ops)
        detected = agent.image()
        assert active(pod) == set()
        workload.write(pod_files.redis_files(STATE, detected), detected.user, detected.group)
        workload.add_layer(pod_files.redis_layer(STATE, detected))
        for service in ("redis", "helpers"):
            workload.start(service)
        wait_until(lambda: {"redis", "helpers"} <= active(pod), "the charm's services run")
        assert "agent" not in active(pod)
        assert pod.ops.get_plan().services["redis"].command == f"{c.AGENT} run-redis"
        assert workload.view(None).foreign == frozenset()


# Metrics


def test_exporter_serves_metrics_without_acl_denials():
    with container((*DEBIAN, "bash")) as pod:
        workload, agent = Workload(pod.ops), install_agent(pod.ops)
        detected = agent.image()
        state = replace(at_rest(1), host="localhost")
        agent.chown_storage(detected.user, detected.group)
        workload.write(pod_files.redis_files(state, detected), detected.user, detected.group)
        workload.add_layer(pod_files.redis_layer(state, detected))
        pod.as_user(f"redis-server {c.REDIS_CONF} --daemonize yes >/dev/null")
        workload.start(c.EXPORTER_SERVICE)
        wait_until(lambda: "AUTH" in pod.as_user("redis-cli ping || :"), "Redis answers")

        def scrape(path: str = "/metrics") -> list[str]:
            script = (
                f"exec 3<>/dev/tcp/127.0.0.1/{c.EXPORTER_PORT} || exit;"
                f" printf 'GET {path} HTTP/1.0\\r\\n\\r\\n' >&3; cat <&3"
            )
            return pod.as_user(f'bash -c "{script}" 2>/dev/null || :').splitlines()

        wait_until(lambda: "redis_up 1" in scrape(), "the exporter reaches Redis")
        lines = scrape()
        names = {re.split("[{ ]", line)[0] for line in lines if line.startswith("redis_")}
        assert 'redis_exporter_last_scrape_error{err=""} 0' in lines
        assert {
            "redis_connected_clients",
            "redis_connected_slaves",
            "redis_memory_used_bytes",
            "redis_commands_processed_total",
            "redis_db_keys",
            "redis_instance_info",
            "redis_slowlog_length",
        } <= names
        output = (pod.root / "log").read_text().splitlines()
        output = "\n".join(line for line in output if "redis_exporter]" in line)
        assert not re.search("config|slowlog|noperm|permission", output, re.IGNORECASE), output
        pod.path("/ask").write_text(f"AUTH {CREDENTIALS['default']}\nACL LOG\n")
        log = pod.as_root("redis-cli </ask").splitlines()
        denied = {log[n + 1] for n, word in enumerate(log) if word == "object"}
        assert denied == set()

        own = f"/scrape?target=redis://127.0.0.1:{c.REDIS_PORT}"
        assert "redis_up 1" in scrape(own)
        for path in (f"{own}&check-single-keys=a", f"/scrape?target=127.0.0.2:{c.REDIS_PORT}"):
            assert scrape(path)[0] == "HTTP/1.0 400 Bad Request"

        # The exporter picks up a new password from its file.
        passwords = {**CREDENTIALS.passwords, c.EXPORTER_USER: "another-password"}
        state = replace(state, credentials=replace(CREDENTIALS, passwords=passwords))
        pod.path("/ask").write_text(
            f"AUTH {CREDENTIALS['default']}\nACL SETUSER exporter resetpass >another-password\n"
        )
        pod.as_root("redis-cli </ask")
        assert "redis_up 0" in scrape()
        workload.write(pod_files.redis_files(state, detected), detected.user, detected.group)
        wait_until(lambda: "redis_up 1" in scrape(), "the exporter reaches Redis again")


def test_report_with_invalid_utf8_is_readable(shared: Container):
    shared.path("/report").write_bytes(b"Unknown command 'S\xffT'\n")
    assert Workload(shared.ops).report("/report") == "Unknown command 'S\ufffdT'"
