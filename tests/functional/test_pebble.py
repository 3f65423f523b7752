# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What the charm does in a container, on a real Pebble: what it finds, whose its files are."""

from __future__ import annotations

import dataclasses
import re
from collections.abc import Iterator

import ops
import pytest

import constants as c
from core.access import PLAIN, Material, ServedCertificate, TlsView, digest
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
from tests.functional.helpers.real_cluster import patiently
from tests.unit.support.states import CREDENTIALS, H0, at_rest
from workload import pod_files
from workload.agent import PodAgent
from workload.container import Workload

SECRET = "what only root may read"
MATERIAL = Material("cert", "key", "ca", name="c0ffee", expires=0.0, names_hosts=False)
WORLD = dataclasses.replace(
    at_rest(), tls=TlsView(wanted=True, active=True, material=MATERIAL, redis=PLAIN)
)


# Images


def installed(target: ops.Container) -> PodAgent:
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
def test_inspection_reports_the_contents_of_an_image(programs, user, links, found):
    with container((*programs, "env"), user, links) as there:
        seen = installed(there.ops).image()
    assert (seen.server, seen.user, seen.missing) == found
    assert seen.group == seen.user


# Whose files are


@pytest.fixture(scope="module")
def shared() -> Iterator[Container]:
    with container((*DEBIAN, "ln")) as there:
        yield there


@pytest.fixture
def written(shared: Container) -> Container:
    """Return a container with all files of both, as the charm writes them."""
    shared.as_root(f"rm -rf {c.CONFIG_DIR} {c.STORAGE_DIR}/* /vault; mkdir /vault")
    shared.as_root(f"umask 077; echo {SECRET} >/vault/secret")
    workload, agent = Workload(shared.ops), installed(shared.ops)
    seen = agent.image()
    agent.own_storage(seen.user, seen.group)
    agent.own_storage(seen.user, seen.group)
    for files in (pod_files.redis_files(WORLD, seen), pod_files.sentinel_files(WORLD, seen)):
        workload.write(files, seen.user, seen.group)
    workload.add_layer(pod_files.redis_layer(WORLD, seen))
    workload.add_layer(pod_files.sentinel_layer(WORLD, seen))
    return shared


def test_files_of_the_charm_belong_to_root_and_the_redis_user_reads_them(written: Container):
    for path in (written.path(c.CONFIG_DIR), *written.path(c.CONFIG_DIR).rglob("*")):
        inside = f"/{path.relative_to(written.root)}"
        about = path.stat()
        if inside == c.LIVE_DIR:
            assert (about.st_uid, about.st_mode & 0o777) == (USER_ID, 0o700)
            continue
        assert (about.st_uid, about.st_gid) == (ROOT_ID, USER_ID), inside
        assert about.st_mode & 0o022 == 0, inside
        is_script = about.st_mode & 0o111 and path.is_file()
        assert is_script or about.st_mode & 0o007 == 0, inside
        if path.is_file():
            assert written.as_user(f"cat {inside} | wc -c").strip() == str(about.st_size)


def test_redis_user_cannot_change_the_charms_files_and_others_read_no_secret(written: Container):
    assert {OTHER_ID} == {int(written.as_user("awk '/^Uid/ {print $2}' /proc/$$/status", "other"))}
    keys = [f"{c.TLS_DIR}/{MATERIAL.name}/key.pem", c.CLUSTER_JSON, c.USERS_ACL, c.AGENT]
    for path in keys:
        for attempt in (f"echo >>{path}", f"rm -f {path}", f"mv {path} {path}.old"):
            assert written.as_user(f"({attempt}) 2>/dev/null && echo done || :") == "", attempt
        if path != c.AGENT:
            assert written.as_user(f"cat {path} 2>/dev/null || :", "other") == ""
    assert written.as_user(f"mv {c.LIVE_DIR} /tmp/live 2>/dev/null && echo done || :") == ""


def test_only_the_services_for_hosts_labels_and_notices_run_as_root(written: Container):
    plan = written.ops.get_plan().services
    by_root = {name: plan[name].command for name in plan if plan[name].user == "root"}
    wanted = {
        c.NAMES_SERVICE: "keep-names",
        c.SERVICE_KEEPER: "keep-service",
        c.WAKE_SERVICE: "wake-charm",
        c.LINGER_SERVICE: "linger",
    }
    assert by_root == {name: f"{c.AGENT} {command}" for name, command in wanted.items()}
    assert {plan[name].user for name in plan.keys() - by_root} == {"redis"}


def test_redis_user_sends_notices_through_root(written: Container):
    written.as_root("mkdir -p /charm/bin; ln -sf /charm/pebble /charm/bin/pebble")
    written.ops.start(c.WAKE_SERVICE)
    patiently(lambda: has_reader(written.path(c.CONFIG_DIR) / "requests"), "the service listens")
    written.as_user(f"{c.AGENT} +reboot ''")
    # Without asking for those of all users, as Juju did for long.
    patiently(
        lambda: c.NOTICE_KEY in [each.key for each in written.ops.get_notices()],
        "root has told Pebble",
    )
    written.ops.stop(c.WAKE_SERVICE)


# Links that the user has planted


def test_the_sentinels_files_are_written_by_the_user(written: Container):
    agent = PodAgent(written.ops)
    conf = pod_files.sentinel_conf(WORLD, H0)
    agent.write_sentinel_conf(conf, "mark")
    about = written.path(c.SENTINEL_CONF).stat()
    assert (about.st_uid, about.st_mode & 0o777) == (USER_ID, 0o600)
    assert agent.has_sentinel_conf("mark")
    assert agent.sentinel_conf() == conf.text


def test_a_directory_of_root_in_the_place_of_the_sentinels_is_not_written_to(written: Container):
    written.as_user(f"ln -s /vault {c.SENTINEL_DIR}")
    before = written.as_root("ls -ln /vault")
    workload, agent = Workload(written.ops), PodAgent(written.ops)
    with pytest.raises(WorkloadError):
        agent.write_sentinel_conf(pod_files.sentinel_conf(WORLD, H0), "mark")
    agent.own_storage("redis", "redis")
    agent.own_storage("redis", "redis")
    workload.drop_sentinel_state()
    assert written.as_root("ls -ln /vault") == before


def test_a_file_of_root_in_the_place_of_the_sentinels_is_not_read(written: Container):
    written.as_user(f"mkdir {c.SENTINEL_DIR}; ln -s /vault/secret {c.SENTINEL_CONF}")
    written.as_user(f"ln -s /vault/secret {c.SENTINEL_SERVES}")
    agent = PodAgent(written.ops)
    with pytest.raises(WorkloadError) as caught:
        agent.sentinel_conf()
    assert SECRET not in str(caught.value)
    assert agent.sentinel_serves() is None
    agent.write_sentinel_conf(pod_files.sentinel_conf(WORLD, H0), "mark")
    assert written.path("/vault/secret").read_text() == f"{SECRET}\n"


def test_root_follows_no_symlink_in_the_runtime_directory(written: Container):
    permit = c.EMPTY_PRIMARY_PERMIT
    written.as_user(f"ln -s /vault/secret {permit}; ln -s /vault/new {permit}.new")
    with pytest.raises(WorkloadError):
        PodAgent(written.ops).permit_empty_primary()
    assert written.as_root("ls /vault") == "secret\n"
    assert written.path("/vault/secret").read_text() == f"{SECRET}\n"


def test_file_of_the_served_certificate_is_ignored_if_it_holds_anything_else(written: Container):
    tls_of = ServedCertificate("c0ffee", "abc")
    for text, served in (("plain", PLAIN), ("c0ffee/abc", tls_of), (SECRET, None)):
        written.as_user(f"echo {text} >{c.SENTINEL_SERVES}")
        assert PodAgent(written.ops).sentinel_serves() == served
    assert digest("x").isalnum()


# Volumes that are not all the charm's to give away


def owners(there: Container, *names: str) -> list[int]:
    return [there.path(f"{c.STORAGE_DIR}/{name}").lstat().st_uid for name in names]


def test_only_the_redis_files_on_the_volume_are_chowned():
    with container((*DEBIAN, "mount")) as there:
        there.as_root(
            f"cd {c.STORAGE_DIR}; umask 077; mkdir -p appendonlydir sentinel .snapshot/old mine;"
            "echo >appendonlydir/a.manifest; echo >sentinel/sentinel.conf; echo >mine/notes;"
            "mount --bind .snapshot .snapshot; mount -o remount,ro,bind .snapshot"
        )
        workload, agent = Workload(there.ops), installed(there.ops)
        seen = agent.image()
        agent.own_storage("redis", "redis")
        given = "", "appendonlydir", "appendonlydir/a.manifest", "sentinel/sentinel.conf"
        assert owners(there, *given) == [USER_ID] * 4
        assert owners(there, "mine", "mine/notes", ".snapshot/old") == [ROOT_ID] * 3
        workload.add_layer(pod_files.redis_layer(WORLD, seen))
        assert agent.unusable() is None


def test_volume_that_refuses_chown_works_if_the_redis_user_can_write():
    with container(may_chown=False) as there:
        there.path(c.STORAGE_DIR).chmod(0o777)
        workload, agent = Workload(there.ops), installed(there.ops)
        workload.add_layer(pod_files.redis_layer(WORLD, agent.image()))
        agent.own_storage("redis", "redis")
        assert (agent.unusable(), owners(there, "")) == (None, [ROOT_ID])
        there.as_root(f"umask 077; mkdir {c.STORAGE_DIR}/appendonlydir")
        agent.own_storage("redis", "redis")
        assert agent.unusable() == f"{c.STORAGE_DIR}/appendonlydir"


# Services of the image


IMAGE_LAYER = {
    "services": {
        "redis": {"override": "replace", "command": "redis-server", "startup": "enabled"},
        "agent": {"override": "replace", "command": "sleep 1000", "startup": "enabled"},
    }
}


def active(there: Container) -> set[str]:
    return {name for name, info in there.ops.get_services().items() if info.is_running()}


def test_a_service_of_the_image_never_runs_and_ours_take_its_name():
    with container(layer=IMAGE_LAYER) as there:
        workload, agent = Workload(there.ops), installed(there.ops)
        seen = agent.image()
        assert active(there) == set()
        workload.write(pod_files.redis_files(WORLD, seen), seen.user, seen.group)
        workload.add_layer(pod_files.redis_layer(WORLD, seen))
        for service in ("redis", "wake"):
            workload.start(service)
        patiently(lambda: {"redis", "wake"} <= active(there), "ours run")
        assert "agent" not in active(there)
        assert there.ops.get_plan().services["redis"].command == f"{c.AGENT} run-redis"
        assert workload.view(None).foreign == frozenset()


# Metrics


def test_the_exporter_serves_its_metrics_with_the_rights_that_it_has():
    with container((*DEBIAN, "bash")) as there:
        workload, agent = Workload(there.ops), installed(there.ops)
        seen = agent.image()
        state = dataclasses.replace(at_rest(1), host="localhost")
        agent.own_storage(seen.user, seen.group)
        workload.write(pod_files.redis_files(state, seen), seen.user, seen.group)
        workload.add_layer(pod_files.redis_layer(state, seen))
        there.as_user(f"redis-server {c.REDIS_CONF} --daemonize yes >/dev/null")
        workload.start(c.EXPORTER_SERVICE)
        patiently(lambda: "AUTH" in there.as_user("redis-cli ping || :"), "Redis answers")

        def scrape(path: str = "/metrics") -> list[str]:
            script = (
                f"exec 3<>/dev/tcp/127.0.0.1/{c.EXPORTER_PORT} || exit;"
                f" printf 'GET {path} HTTP/1.0\\r\\n\\r\\n' >&3; cat <&3"
            )
            return there.as_user(f'bash -c "{script}" 2>/dev/null || :').splitlines()

        patiently(lambda: "redis_up 1" in scrape(), "the exporter reaches Redis")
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
        said = (there.root / "log").read_text().splitlines()
        said = "\n".join(line for line in said if "redis_exporter]" in line)
        assert not re.search("config|slowlog|noperm|permission", said, re.IGNORECASE), said
        there.path("/ask").write_text(f"AUTH {CREDENTIALS['default']}\nACL LOG\n")
        log = there.as_root("redis-cli </ask").splitlines()
        denied = {log[n + 1] for n, word in enumerate(log) if word == "object"}
        assert denied == set()

        own = f"/scrape?target=redis://127.0.0.1:{c.REDIS_PORT}"
        assert "redis_up 1" in scrape(own)
        for path in (f"{own}&check-single-keys=a", f"/scrape?target=127.0.0.2:{c.REDIS_PORT}"):
            assert scrape(path)[0] == "HTTP/1.0 400 Bad Request"

        # It takes a new password without a hook.
        passwords = {**CREDENTIALS.passwords, c.EXPORTER_USER: "another-password"}
        state = dataclasses.replace(
            state, credentials=dataclasses.replace(CREDENTIALS, passwords=passwords)
        )
        there.path("/ask").write_text(
            f"AUTH {CREDENTIALS['default']}\nACL SETUSER exporter resetpass >another-password\n"
        )
        there.as_root("redis-cli </ask")
        assert "redis_up 0" in scrape()
        workload.write(pod_files.redis_files(state, seen), seen.user, seen.group)
        patiently(lambda: "redis_up 1" in scrape(), "the exporter reaches Redis again")


def test_a_report_with_bytes_of_a_damaged_file_is_read():
    with container() as there:
        there.path("/report").write_bytes(b"Unknown command 'S\xffT'\n")
        assert Workload(there.ops).report("/report") == "Unknown command 'S\ufffdT'"
