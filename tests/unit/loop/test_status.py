# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Unit and application statuses: the state that causes each, and their precedence."""

import time
from collections.abc import Callable

import ops
import pytest
from msgspec.structs import replace
from ops import testing

import constants as c
import messages
from core.acl_policy import acl
from core.acl_policy.acl import User, digest
from core.parsers.options import Config
from core.state import ClientsView, ClusterState, RolloutView
from core.status_text import compose
from core.steps import Requeue
from core.triggers import Departure, Stop, Switchover
from core.values.access import PLAIN, Mode, MutualTlsView, ServedCertificate, TlsRecord, TlsView
from core.values.backups import ArchiverReport, ArchiverView, BackupsView, JobState, Report, Work
from core.values.failover_quorum import QuorumReport, QuorumView, UnsafeFailover
from core.values.foreign_data import Adoption, ForeignDataView, VolumeReport
from core.values.maintenance import MaintenanceView, ObjectsRecord, Phase, Refresh, Resize
from core.values.nodes import KnownReplica, Logins
from core.values.pod import (
    AofDamage,
    ContainerView,
    Image,
    Mark,
    MemoryReport,
    PodView,
    ServiceView,
    UnsupportedData,
)
from core.values.redis_interface import Client
from core.values.server_setup import Setup, SetupRequest, SetupView
from core.values.standby import Link
from core.values.valkey_interface import ValkeyClient
from decisions import plan
from decisions.security import password_rotation
from decisions.upgrades import upgrade
from errors import ErrorKind
from loop import status
from loop.status_rules import parts_of
from tests.unit.support import standby_states
from tests.unit.support.exposure import ASKED, exposed, reported
from tests.unit.support.juju import Juju
from tests.unit.support.plain_port import LISTENING, with_clients
from tests.unit.support.states import (
    APP,
    CREDENTIALS,
    H0,
    H1,
    H2,
    H3,
    H4,
    all_sentinels,
    at_rest,
    lost_all,
    primary,
    replica,
    with_redis,
    with_sentinels,
)

SERVES_DELETES = with_redis(
    at_rest(1), h0=replace(at_rest(1).redis[H0], is_full=True, aof_enabled=False)
).with_pod(memory=MemoryReport(stops_growth=True))
REPLICA = at_rest(host=H1, is_leader=False)
SEVERITY = ("error", "blocked", "maintenance", "waiting", "active")


def shown(statuses: list[ops.StatusBase]) -> ops.StatusBase:
    """Return the status that ops picks: the first of the highest severity."""
    return min(statuses, key=lambda each: SEVERITY.index(each.name))


def unit_status(state: ClusterState) -> ops.StatusBase:
    return shown(list(status.unit_statuses(state)))


def app_status(state: ClusterState) -> ops.StatusBase:
    return shown(list(status.app_statuses(state)))


def own_sentinel(**changes: object) -> ClusterState:
    view = replace(REPLICA.sentinels[H1], **changes)  # type: ignore[arg-type]
    return with_sentinels(REPLICA, h1=view)


CERT = ServedCertificate("cert1", "ca1")
IN_PLAIN = TlsRecord(Mode.PLAIN, redis=PLAIN, sentinel=PLAIN)
ALL_PLAIN = TlsView(active=True, records=dict.fromkeys((H0, H1, H2), IN_PLAIN))
REFUSED = replace(REPLICA, credentials=None).with_passwords(are_refused=True)
ALL_DEPARTING = replace(
    at_rest(),
    planned=(),
    leaving=frozenset(at_rest().planned),
    tls=TlsView(active=True, records={H0: TlsRecord(Mode.TLS, redis=CERT, sentinel=CERT)}),
)
"""All units are departing, and the peers' databags are already gone."""
PAIR = at_rest(2, host=H1, is_leader=False)
NO_SUCCESSOR = replace(
    at_rest(2, host=H0, is_leader=False),
    planned=(H1,),
    leaving=frozenset({H0}),
    redis={H0: primary()},
)
"""The primary is departing, and the remaining unit is unreachable."""
BAD_REQUEST = replace(
    at_rest(),
    clients=ClientsView(valkey=(ValkeyClient(1, "shop", problem=messages.WHY_BAD_ID),)),
)
INELIGIBLE = tuple(KnownReplica(h, priority=0, link_up=False, down=False) for h in (H1, H2))
DISAGREEING = {h: replace(at_rest().sentinels[h], primary_host=h) for h in (H0, H1)}
WRONGPASS = "WRONGPASS invalid username-password pair or user is disabled."
BUSY = "BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE."
FULL = "max number of clients reached"
NO_LOGIN = (
    "Cannot authenticate to redis-k8s/{}: see the unit status; another application may have the "
    "address"
)
RESTORE_USERS = (
    "restore the users default and operator "
    "(WRONGPASS invalid username-password pair or user is disabled)"
)
NO_REPLICA = (
    "The primary redis-k8s/0 is down, and no replica can take over: waiting for it to come back"
)
PRIMARY_ERROR = f"The primary redis-k8s/0 returned an error: see its unit status ({FULL})"
FAILOVER = "Failover in progress: another unit is taking over from redis-k8s/0"
PRIMARY_DOWN = "The primary redis-k8s/0 is down: waiting for the failover"
BAD_CONF = "redis-conf is not applied: line 1 has no value"
BAD_OPTION = 'down-after cannot be "5": set it to a number from 1000 to 60000'
NO_CERTIFICATE = "Waiting for the certificate of redis-k8s/1 from the certificates relation"
HANDOVER_FAILED = replace(at_rest(), handover_problem="NOGOODSLAVE", trigger=Departure(H2))
MID_ROTATION = replace(
    at_rest(), credentials=replace(CREDENTIALS, serial=2, next={"admin": "next"})
)


def with_unsuitable_image(state: ClusterState) -> ClusterState:
    image = Image(missing=("awk", "redis-cli or valkey-cli"))
    return state.with_pod(redis=replace(state.pod.redis, image=image))


def with_redis_error(
    state: ClusterState, refusal: ErrorKind = ErrorKind.LOGIN, reply: str = WRONGPASS
) -> ClusterState:
    silent = with_redis(state, **{f"h{state.host[-1]}": None})
    replies = {} if refusal is ErrorKind.LOADING else {("redis", state.host): reply}
    return replace(silent, redis_refusals={state.host: refusal}, replies=replies)


def expiring(state: ClusterState, at: float) -> ClusterState:
    record = TlsRecord(Mode.TLS, redis=CERT, sentinel=CERT, expires=at)
    records = dict.fromkeys(state.planned, record)
    view = TlsView(wanted=True, active=True, records=records, redis=CERT, sentinel=CERT)
    return replace(state, tls=view)


def logins_of(kind: str, **changed: str) -> Logins:
    """Return a node's logins with some passwords changed manually."""
    logins = password_rotation.expected(CREDENTIALS, kind)
    manual = {user: frozenset({digest(password)}) for user, password in changed.items()}
    return replace(logins, accepted={**logins.accepted, **manual})


def with_job(state: ClusterState, report: Report) -> ClusterState:
    return replace(state, backups=BackupsView(is_wanted=True, reports=(report,)))


def archiving(report: ArchiverReport) -> ClusterState:
    return replace(at_rest(), backups=BackupsView(archiver=ArchiverView(report=report)))


def exited(container: str, last_words: str) -> ClusterState:
    """Return the state of a replica whose Redis or Sentinel keeps exiting."""
    view = replace(getattr(REPLICA.pod, container), ended=last_words)
    gone = {"redis" if container == "redis" else "sentinels": {}}
    return replace(REPLICA, **gone).with_pod(**{container: view})


def refreshing(state: ClusterState, refresh: Refresh) -> ClusterState:
    return replace(state, maintenance=MaintenanceView(refresh=refresh))


def restoring(state: ClusterState) -> ClusterState:
    return replace(state, backups=BackupsView(restoring=frozenset({H2})))


def switching(state: ClusterState) -> ClusterState:
    """Return a state in which only the last unit's Sentinel still uses plain text."""
    records = dict.fromkeys(state.planned, TlsRecord(Mode.TLS, redis=CERT, sentinel=CERT))
    records[H2] = TlsRecord(Mode.TLS, redis=CERT, sentinel=PLAIN)
    return replace(state, tls=TlsView(wanted=True, active=True, records=records))


RESTORE = Report(Work.RESTORE, "dump.rdb", 0.0)


def waits_for_evidence(**found) -> ClusterState:
    report = QuorumReport(H0, is_waiting=True, **found)
    return replace(at_rest(), failover_quorum=QuorumView(report=report))


type Table = dict[str, list[tuple]]
"""By severity, rows of a message followed by the states that cause it."""

FOREIGN = replace(
    with_redis(at_rest(host=H1), h0=primary(has_keys=True), h1=None),
    foreign_data=ForeignDataView(reports={H1: VolumeReport(1.0, "")}),
).with_volume(mark=Mark.OTHER, data_time=1.0)

BOTH: Table = {}
"""Statuses of both the unit and the application."""
BOTH["blocked"] = [
    # An invalid option takes precedence.
    (BAD_OPTION, replace(own_sentinel(has_majority=False), config=Config(problem=BAD_OPTION))),
    (
        "redis-k8s/1 has data of another deployment: run choose-data there with keep=volume "
        "or keep=application",
        FOREIGN,
    ),
    ("Cannot move the primary to another unit: NOGOODSLAVE", HANDOVER_FAILED),
]
BOTH["waiting"] = [
    (
        "Adopting the data of another deployment",
        with_redis(FOREIGN, h0=primary()),
    ),
    (
        "Adopting the data of another deployment: waiting for redis-k8s/0, redis-k8s/2",
        replace(
            FOREIGN,
            foreign_data=ForeignDataView(
                reports={H1: VolumeReport(1.0, "", stopped_for=1)},
                adoption=Adoption(1, is_stopping=True),
            ),
        ),
    ),
    (
        "Failover waits for redis-k8s/1: redis-k8s/0 may lack writes confirmed by WAIT; see "
        "force-failover",
        waits_for_evidence(silent=(H1,)),
    ),
    (
        "The Sentinels promoted 10.0.0.9, which is not a unit: waiting for a unit to take over",
        all_sentinels(at_rest(), primary_host="10.0.0.9"),
    ),
]
BOTH["active"] = [
    # A rejected switchover action sets no status.
    ("", replace(HANDOVER_FAILED, trigger=Switchover(H1))),
    ("", at_rest()),
]

UNIT: Table = {}
"""Statuses of the unit."""
UNIT["blocked"] = [
    (
        "A charm older than version 9 runs on redis-k8s/1: refresh to version 9 first",
        replace(at_rest(2), rollout=RolloutView("10+new", "8+old", {H0: "10+new"})),
    ),
    (BAD_CONF, replace(at_rest(), setup=SetupView(None, problem=BAD_CONF))),
    (
        "Attach a different redis-image: the image of container redis has no awk; no redis-cli "
        "or valkey-cli",
        with_unsuitable_image(REPLICA),
    ),
    (
        "Port 6379 is in use by another process in the pod: "
        "stop it, or attach a different redis-image",
        exited("redis", "Failed listening on port 6379 (TCP), aborting."),
    ),
    (
        "No unit has any data: attach the old volumes, copy saved files to redis-k8s/0, or run "
        "start-empty on the leader",
        lost_all(REPLICA),
    ),
    (
        "512 of 4096 bytes are corrupt: run repair-data on redis-k8s/0 (a.incr.aof)",
        at_rest().with_volume(damage=AofDamage(512, 4096, "a.incr.aof", "Bad file format")),
    ),
    (
        'Redis cannot load dump.rdb: run repair-data on redis-k8s/0 ("Wrong signature")',
        at_rest().with_volume(damage=AofDamage(4096, 4096, "dump.rdb", "Wrong signature")),
    ),
    (
        "Redis 7.0.15 cannot read this volume, written by Redis 8.0.2: attach an image "
        "with that version or newer",
        at_rest().with_volume(
            unsupported_data=UnsupportedData(None, "Redis 8.0.2", "Redis 7.0.15")
        ),
    ),
    (
        "Redis 7.0.15 cannot read the data of the primary redis-k8s/1, Valkey 8.1.1: attach "
        "that version or newer",
        at_rest().with_volume(
            unsupported_data=UnsupportedData(H1, "Valkey 8.1.1", "Redis 7.0.15")
        ),
    ),
    (
        messages.CLIENT_AUTH_NEEDS_TLS,
        replace(
            REPLICA, tls=TlsView(clients=MutualTlsView(problem=messages.CLIENT_AUTH_NEEDS_TLS))
        ),
    ),
    (
        "cert-file is not a certificate in PEM format",
        replace(REPLICA, tls=TlsView(problem="cert-file is not a certificate in PEM format")),
    ),
    (
        "system-users: secret not found",
        REPLICA.with_passwords(problem="system-users: secret not found"),
    ),
    (BAD_OPTION, replace(REPLICA, config=Config(problem=BAD_OPTION))),
    (f"Cannot authenticate to Redis: {RESTORE_USERS}", with_redis_error(REPLICA)),
    (
        f"Cannot authenticate to Sentinel: {RESTORE_USERS}",
        replace(
            with_sentinels(REPLICA, h1=None),
            sentinel_refusals={H1: ErrorKind.LOGIN},
            replies={("sentinel", H1): WRONGPASS},
        ),
    ),
    (
        "Cannot connect to Redis: close unused connections, or raise maxclients (max "
        "number of clients reached)",
        with_redis_error(REPLICA, ErrorKind.CLIENTS, FULL),
    ),
    (
        "Redis returned an error: BUSY Redis is busy running a script. You can only call SCRIPT "
        "KILL or SHUTDOWN NOSAVE",
        with_redis_error(REPLICA, ErrorKind.OTHER, BUSY),
    ),
    (
        "The password of default, sentinel-default was changed on this unit only: use the "
        "system-users option, or run rotate-passwords",
        REPLICA.with_passwords(
            redis_logins=logins_of("redis", default="by hand"),
            sentinel_logins=logins_of("sentinel", default="by hand"),
        ),
    ),
    (
        "Redis rejected an option: redis-k8s/1:6379 refused: not so many clients",
        replace(
            REPLICA,
            refused=f"Redis rejected an option: {H1}:6379 refused: not so many clients",
        ),
    ),
    (
        "Redis rejects writes, the data has reached 64 MiB: raise maxmemory or memory, or set an "
        "evicting maxmemory-policy",
        with_redis(REPLICA, h1=primary(is_full=True, settings={"maxmemory": str(2**26)})),
    ),
    (messages.DELETES_NOT_STORED.format(unit=f"{APP}/0"), SERVES_DELETES),
    (
        "The volume is full: free up space, or raise the volume-size option",
        REPLICA.with_volume(free_bytes=c.MIN_FREE_BYTES - 1),
    ),
    (
        "Redis cannot access /var/lib/redis/sentinel and chown failed: change its "
        "owner on the storage side",
        REPLICA.with_volume(unusable_path="/var/lib/redis/sentinel"),
    ),
    (
        "Redis cannot write to its volume: see kubectl logs redis-k8s-1 -c redis",
        with_redis(REPLICA, h1=replica(H0, persists=False)),
    ),
    (
        "dump.rdb was written with more than 16 databases: raise the databases option to match",
        at_rest().with_volume(
            damage=AofDamage(99, 99, "dump.rdb", "FATAL: more than 16 databases.")
        ),
    ),
    (
        'Redis cannot start, see its log or roll back: "Bad directive"',
        exited("redis", "Bad directive"),
    ),
    (
        messages.SENTINEL_EXITS.format(words="exit status 127", pod="redis-k8s-1"),
        exited("sentinel", "exit status 127"),
    ),
]
UNIT["waiting"] = [
    (
        "Waiting for a full sync: a.incr.aof is corrupt, and the data is on redis-k8s/1",
        at_rest().with_volume(
            damage=AofDamage(512, 4096, "a.incr.aof", "Bad file format", at_rest().planned[1:2])
        ),
    ),
    (
        "Waiting for Redis... It hangs: unless a long command is running, delete the pod "
        "redis-k8s-0",
        replace(
            with_redis(all_sentinels(at_rest(), primary_down_ms=1), h0=None),
            redis_timeouts=frozenset({H0}),
        ),
    ),
    (
        f"Not refreshed yet. To roll back: juju refresh {APP} --path OLD_FILE (+1 more)",
        refreshing(
            all_sentinels(at_rest(2), has_majority=False), Refresh(Phase.STARTING, H1, (H1,), 2)
        ),
    ),
    (
        PRIMARY_ERROR,
        replace(
            with_redis(all_sentinels(REPLICA, primary_down_ms=3000), h0=None),
            redis_refusals={H0: ErrorKind.CLIENTS},
            replies={("redis", H0): FULL},
        ),
    ),
    (
        "Waiting for Juju to set up the peer relation",
        ClusterState(app=APP, host=H1, has_peer_relation=False),
    ),
    (
        "Waiting for Kubernetes to start container redis",
        REPLICA.with_pod(redis=ContainerView()),
    ),
    (
        "Waiting for Kubernetes to start container redis and container sentinel",
        REPLICA.with_pod(redis=ContainerView(), sentinel=ContainerView()),
    ),
    ("Waiting for Juju to return the secret with the passwords", REFUSED),
    (
        "Waiting for the leader to choose a primary",
        replace(REPLICA, recorded_primary=None),
        replace(REPLICA, credentials=None),
    ),
    (
        NO_CERTIFICATE,
        replace(REPLICA, tls=TlsView(awaits_issue=True)),
        replace(REPLICA, tls=TlsView(awaits_issue=True), redis={}, sentinels={}),
    ),
    (
        "Waiting for Sentinel to answer on port 26379",
        with_sentinels(REPLICA, h1=None),
        # This is shown before an outage of Redis.
        with_redis(with_sentinels(REPLICA, h1=None), h1=None),
    ),
    (
        "Waiting for Sentinel to answer: its service is not running",
        with_sentinels(REPLICA, h1=None).with_pod(sentinel=ContainerView(ready=True)),
    ),
    (
        "Waiting for majority: 1 of 2 Sentinels answer, 2 are needed; no answer from redis-k8s/0",
        with_sentinels(PAIR, h0=None, h1=replace(PAIR.sentinels[H1], has_majority=False)),
    ),
    (
        "Waiting for majority: 3 of 7 Sentinels answer, 4 are needed; "
        "no answer from units 3, 4, 9, 10",
        own_sentinel(
            has_majority=False, others=frozenset({H0, H2, H3, H4, f"{APP}-9", f"{APP}-10"})
        ),
    ),
    (
        "Waiting for majority: Sentinel of redis-k8s/1 has discovered 1 of 3, 2 are needed",
        own_sentinel(has_majority=False, others=frozenset()),
    ),
    (
        "Waiting for majority: Sentinel of redis-k8s/1 lists 3 and reaches fewer than 2",
        own_sentinel(has_majority=False),
        replace(
            own_sentinel(has_majority=False),
            queried_all=False,
            sentinels={H1: replace(REPLICA.sentinels[H1], has_majority=False)},
        ),
    ),
    ("Waiting for Redis...", with_redis(REPLICA, h1=None)),
    (FAILOVER, own_sentinel(failing_over=True)),
    (
        "Cannot move the primary to another unit: NOGOODSLAVE",
        replace(REPLICA, handover_problem="NOGOODSLAVE"),
        replace(NO_SUCCESSOR, handover_problem="NOGOODSLAVE"),
    ),
    (PRIMARY_DOWN, with_redis(own_sentinel(primary_down_ms=1), h0=None)),
    (
        "The primary redis-k8s/0 accepts writes, but Sentinel of redis-k8s/1 flags it down",
        own_sentinel(primary_down_ms=1),
    ),
    (NO_REPLICA, with_redis(own_sentinel(primary_down_ms=1, replicas=INELIGIBLE), h0=None)),
    (
        NO_LOGIN.format(0),
        replace(
            with_redis(REPLICA, h1=replica(H0, link_up=False)),
            redis_refusals={H0: ErrorKind.LOGIN},
        ),
    ),
    (
        "Full sync starts over, redis-k8s/0 lacks memory: pause writers until it ends, then "
        "raise memory",
        replace(with_redis(REPLICA, h1=replica(H0, link_up=False)), shortages={H0: "fork"}),
    ),
    (
        "Waiting for the replica to sync with redis-k8s/0",
        with_redis(REPLICA, h1=replica(H0, link_up=False)),
    ),
    (
        "Cannot take over: Redis failed to rewrite its append-only file; "
        "see kubectl logs redis-k8s-1 -c redis",
        with_redis(
            REPLICA, h1=replica(H0, priority=0, is_rewriting_aof=True, rewrite_failed=True)
        ),
    ),
    (
        "Primary rejects writes: 0 of 1 required replicas in sync",
        with_redis(at_rest(), h0=primary(connected_replicas=0)),
    ),
    (
        "Primary rejects writes; the status action says why",
        with_redis(at_rest(), h0=primary(settings={"min-replicas-to-write": c.START_GUARD})),
    ),
    (
        "Sentinel of redis-k8s/1 reports redis-k8s/2 as primary, but the leader expects "
        "redis-k8s/0",
        own_sentinel(primary_host=H2),
    ),
    (
        "Sentinel of redis-k8s/1 reports none as primary, but the leader expects redis-k8s/0",
        own_sentinel(primary_host=None),
    ),
    (
        "Sentinel of redis-k8s/1 has stale entries for redis-k8s/3",
        own_sentinel(others=frozenset({H0, H2, H3})),
    ),
    (
        "Sentinel of redis-k8s/1 has stale entries for redis-k8s/3, redis-k8s/4",
        own_sentinel(
            others=frozenset({H0, H2, H3}),
            replicas=(*REPLICA.sentinels[H1].replicas, KnownReplica(H4, 100, True, True)),
        ),
    ),
    (
        "Sentinel of redis-k8s/1 has not discovered redis-k8s/2",
        own_sentinel(others=frozenset({H0})),
    ),
    (
        "Sentinel of redis-k8s/1 has not discovered redis-k8s/1, redis-k8s/2",
        own_sentinel(replicas=()),
    ),
    ("Sentinel of redis-k8s/1 has quorum 1, expected 2", own_sentinel(quorum=1)),
    (
        "Removing unit: no replica can take over: redis-k8s/1 does not answer",
        NO_SUCCESSOR,
    ),
]
UNIT["maintenance"] = [
    ("Creating database backup...", with_job(REPLICA, Report(Work.BACKUP, "a", 0))),
    ("Restoring data...", with_job(REPLICA, RESTORE)),
    (
        messages.RESTORE_LOADS,
        restoring(REPLICA),
        with_job(REPLICA, replace(RESTORE, state=JobState.LOADS)),
    ),
    (
        "Turning TLS on: waiting for redis-k8s/2",
        switching(own_sentinel(has_majority=False)),
    ),
    (
        "The pod is stopping",
        replace(REPLICA, trigger=Stop()).with_pod(redis=ContainerView()),
    ),
    (
        "Removing unit",
        replace(REPLICA, leaving=frozenset({H1})),
        # Redis has already been shut down.
        replace(REPLICA, leaving=frozenset({H1}), redis={}),
    ),
    ("Redis is loading its data", with_redis_error(REPLICA, ErrorKind.LOADING)),
]
UNIT["active"] = [
    # The login error of another unit is not shown.
    ("", replace(REPLICA, redis_refusals={H0: ErrorKind.LOGIN})),
    (
        "Continuous backup is stalled: it is full",
        archiving(ArchiverReport("it is full")),
    ),
    ("Backup dump.rdb was restored", with_job(at_rest(), RESTORE.done(0))),
    (
        "All 100 client connections are in use, and new ones are closed: raise maxclients, or "
        "set timeout for idle ones",
        with_redis(REPLICA, h1=replica(H0, clients=100, settings={"maxclients": "1100"})),
    ),
    (
        "The volume is slow: Redis waited 2.3 s for a write",
        with_redis(REPLICA, h1=replica(H0, slow_write_ms=2340)),
    ),
    (
        "Low disk space, raise volume-size: rewriting the append-only file may need 1200 MiB, "
        "and has 1000 MiB",
        with_redis(
            REPLICA, h1=replica(H0, dataset_bytes=400 << 20, aof_bytes=400 << 20)
        ).with_volume(free_bytes=600 << 20),
    ),
    ("", REPLICA, at_rest(host=H1)),
]

RELATION_USER = User("relation-1", by="an application", rights=acl.RULES)
TWO_PASSWORDS = replace(
    password_rotation.with_relation_users(CREDENTIALS, {RELATION_USER: "new-client-pw"}, gone=()),
    previous={"relation-1": "old-client-pw"},
)
UNCONFIRMED = replace(
    at_rest(),
    credentials=TWO_PASSWORDS,
    clients=ClientsView((Client(1, "shop", supports_secrets={"shop/0": True}),)),
).with_passwords(serials=dict.fromkeys((H0, H1, H2), TWO_PASSWORDS.serial))
FORUM = Client(2, "forum", supports_secrets={"forum/0": False})
OLD_CLIENT = replace(at_rest(), clients=ClientsView((FORUM,)))
PASSWORDLESS = replace(OLD_CLIENT, clients=ClientsView((FORUM,), open_to=frozenset({"forum"})))
BROKEN = replace(with_redis(at_rest(), h2=None), start_failures={H2: "why"})
FENCE = {"min-replicas-to-write": c.START_GUARD}


def with_remote_primary(**changes: object) -> ClusterState:
    return with_redis(at_rest(of=H1), h1=primary(**changes))


NO_WRITES: Table = {}
"""Statuses of an application whose primary rejects writes."""
NO_WRITES["blocked"] = [
    (
        "Redis cannot write to its volume: see kubectl logs redis-k8s-1 -c redis",
        with_remote_primary(persists=False),
    ),
    (
        messages.MEMORY_FULL.format(size=64),
        with_remote_primary(is_full=True, settings={"maxmemory": str(64 << 20)}),
    ),
]
NO_WRITES["waiting"] = [
    (messages.PRIMARY_FENCED, with_remote_primary(settings=FENCE)),
    (
        "Primary rejects writes: 0 of 1 required replicas in sync",
        with_remote_primary(connected_replicas=0),
    ),
]

NEW_POD = replace(at_rest(), queried_all=False, redis={}, sentinels={})
APPLICATION: Table = {}
"""Other statuses of the application."""
APPLICATION["blocked"] = [
    (
        "applications-without-tls needs the Services redis-k8s and *-replicas-plain to be "
        "ClusterIP",
        replace(LISTENING, service=ServiceView(H0, is_public=True)),
    ),
    (
        "Primary rejects writes, the volume of redis-k8s/1 is full: free up space, or raise "
        "volume-size",
        replace(with_remote_primary(settings=FENCE), shortages={H1: "volume"}),
    ),
    (messages.DELETES_NOT_STORED.format(unit=f"{APP}/0"), SERVES_DELETES),
    (messages.NO_EVIDENCE.format(leader=f"{APP}/leader"), waits_for_evidence()),
    (messages.CANNOT_START.format(unit=f"{APP}/2", reason="why", app=APP), BROKEN),
    (
        f"Refresh failed, {APP}/2 cannot start; Rollback: see juju run {APP}/0 status; why "
        "(+1 more)",
        refreshing(BROKEN, Refresh(Phase.STARTING, H2, (H2,), 3, "redis:7")),
    ),
    (messages.READ_ONLY.format(leader=f"{APP}/leader"), standby_states.fenced()),
    (
        messages.EXPOSE_NEEDS_TRUST.format(app="redis-k8s"),
        reported(exposed(record=ASKED), needs_trust=True),
    ),
    (
        "No node has memory=1G for redis-k8s/2, lower it or add a node: why",
        replace(
            with_remote_primary(settings=FENCE),
            config=Config(memory_bytes=2**30),
            maintenance=MaintenanceView(
                memory=Resize(2**30, "unschedulable", "redis-k8s-2", detail="why")
            ),
        ),
    ),
    (
        "memory needs trust: run juju trust redis-k8s --scope=cluster",
        replace(
            at_rest(),
            config=Config(memory_bytes=2**30),
            maintenance=MaintenanceView(is_forbidden=True),
        ),
    ),
    (
        messages.PAUSE_NEEDS_TRUST.format(app=APP),
        replace(
            at_rest(),
            config=Config(pause_after="all"),
            maintenance=MaintenanceView(is_forbidden=True),
        ),
    ),
    (
        f"Refresh paused, 1 of 3 pods: juju run {APP}/2 resume-refresh; "
        f"Rollback: see juju run {APP}/0 status (+1 more)",
        refreshing(at_rest(), Refresh(Phase.PAUSED, H1, (H2,), 3)),
    ),
    (
        f"Refresh paused, 2 of 3 pods: juju run {APP}/2 resume-refresh; {messages.NO_ROLLBACK}",
        refreshing(
            replace(at_rest(), formats={H0: 12, H1: 11, H2: 12}),
            Refresh(Phase.PAUSED, H1, (H0, H2), 3),
        ),
    ),
    (
        "forum uses an old redis library: use valkey-client, or add it to "
        "applications-without-password",
        OLD_CLIENT,
    ),
    (
        messages.OLD_LIBRARY_TLS.format(apps="forum"),
        replace(OLD_CLIENT, config=Config(tls=True)),
    ),
    (
        "users: the secret is larger than 64 KiB",
        at_rest().with_passwords(users_problem=messages.USERS_TOO_LARGE.format(most=64)),
    ),
    (
        messages.MANY_STORES,
        replace(at_rest(), backups=BackupsView(problem=messages.MANY_STORES)),
    ),
    (
        messages.STORE_PROTECTED,
        archiving(ArchiverReport("locked", is_store_protected=True)),
    ),
    (
        "Add a unit to apply databases: restarting Redis would lose the only copy of the data",
        replace(at_rest(1), config=Config(more_databases=32, persistence="none")),
    ),
]
APPLICATION["waiting"] = [
    (
        "No address for shop until Kubernetes updates the Service: i/o timeout",
        replace(
            at_rest(),
            service=ServiceView(error="i/o timeout"),
            clients=ClientsView(related=(Client(id=1, app="shop"),)),
        ),
    ),
    (messages.NO_REDIS, NEW_POD),
    (
        messages.FAILING_OVER_TO_SUCCESSOR.format(unit=f"{APP}/2", primary=f"{APP}/0"),
        waits_for_evidence(successor=H2),
    ),
    (
        messages.SOURCE_NO_LINK.format(source="old:6379"),
        standby_states.following(link=Link.DOWN),
    ),
    (
        messages.EXPOSE_PENDING.format(service="outside"),
        reported(exposed(record=ASKED), pending="outside"),
    ),
    (
        "Waiting for Juju to set up the peer relation",
        ClusterState(app=APP, host=H0, has_peer_relation=False),
    ),
    (
        "Waiting for Juju to return the secret with the passwords",
        replace(REFUSED, is_leader=True),
    ),
    (
        "Waiting for the leader to choose a primary",
        replace(at_rest(), recorded_primary=None),
    ),
    (
        "Waiting for the first primary to start",
        replace(at_rest(), initialised=False, queried_all=False, redis={}, sentinels={}),
    ),
    (
        "Waiting for majority: 1 of 3 Sentinels answer, 2 are needed; "
        "no answer from redis-k8s/1, redis-k8s/2",
        with_sentinels(at_rest(), h1=None, h2=None),
    ),
    (
        "Waiting for majority: the Sentinels disagree on the primary: redis-k8s/0, redis-k8s/1",
        replace(at_rest(), sentinels=DISAGREEING),
    ),
    (FAILOVER, all_sentinels(at_rest(), failing_over=True)),
    (
        "Cannot move the primary to another unit: NOGOODSLAVE",
        replace(at_rest(), handover_problem="NOGOODSLAVE"),
    ),
    (
        PRIMARY_DOWN,
        all_sentinels(with_redis(at_rest(), h0=None), reaches_primary=False),
        # A Redis outage takes precedence over a client problem.
        all_sentinels(with_redis(OLD_CLIENT, h0=None), reaches_primary=False),
    ),
    (
        "The primary redis-k8s/0 answers the Sentinels, but not the charm on redis-k8s/0",
        with_redis(at_rest(), h0=None),
    ),
    (
        NO_REPLICA,
        all_sentinels(with_redis(at_rest(), h0=None), replicas=INELIGIBLE, reaches_primary=False),
    ),
    (
        "The primary redis-k8s/0 is loading its data: waiting for it to answer",
        with_redis_error(at_rest(), ErrorKind.LOADING),
    ),
    (NO_LOGIN.format(0), with_redis_error(at_rest())),
    (PRIMARY_ERROR, with_redis_error(at_rest(), ErrorKind.CLIENTS, FULL)),
    (
        NO_LOGIN.format(1),
        replace(with_sentinels(at_rest(), h1=None), sentinel_refusals={H1: ErrorKind.LOGIN}),
    ),
    (
        "The Sentinels report redis-k8s/0 as primary, but it is a replica of redis-k8s/1",
        with_redis(at_rest(), h0=replica(H1)),
    ),
    (
        "No units: add some with juju scale-application, unless the application is being removed",
        ALL_DEPARTING,
    ),
    (
        "Waiting for majority: 1 of 3 Sentinels answer, 2 are needed; "
        "no answer from unit 1 (max number of clients reached), unit 2",
        replace(
            with_sentinels(at_rest(), h1=None, h2=None),
            replies={("sentinel", H1): FULL},
        ),
    ),
    (
        "Waiting for all units of forum to announce their support for passwords",
        replace(
            at_rest(),
            clients=ClientsView((Client(1, "forum", {"forum/0": True, "forum/1": False}),)),
        ),
    ),
]
APPLICATION["maintenance"] = [
    (
        "Charm refresh in progress: waiting for redis-k8s/0, redis-k8s/1",
        replace(at_rest(), initialised=True, rollout=RolloutView("old", "old", {H2: "new"})),
    ),
    (
        "Opening port 6384 without TLS: waiting for redis-k8s/2",
        with_clients(LISTENING, plain_listeners=frozenset({H0, H1})),
    ),
    (messages.SOURCE_CHECKED.format(source="old:6379"), standby_states.requested()),
    (
        messages.SOURCE_COPIED.format(source="old:6379"),
        standby_states.following(link=Link.COPYING),
    ),
    (messages.EXPOSE_OPENING, exposed(record=ASKED)),
    (
        messages.RESTORE_LOADS,
        restoring(with_redis_error(at_rest(), ErrorKind.LOADING)),
    ),
    (
        "Rotating passwords: waiting for redis-k8s/1",
        MID_ROTATION.with_passwords(serials={H0: 2, H2: 2}),
    ),
    (
        "Rotating passwords",
        MID_ROTATION.with_passwords(serials={H0: 2, H1: 2, H2: 2}),
    ),
    ("Rotating passwords: waiting for shop to use the new one", UNCONFIRMED),
    (
        "Turning TLS on: waiting for redis-k8s/0, redis-k8s/1, redis-k8s/2",
        replace(at_rest(), tls=TlsView(wanted=True, active=True)),
    ),
    (
        "Turning TLS off: waiting for redis-k8s/1",
        replace(
            at_rest(),
            tls=replace(
                ALL_PLAIN, records={**ALL_PLAIN.records, H1: replace(IN_PLAIN, sentinel=CERT)}
            ),
        ),
    ),
    (
        "Checking modules and redis-conf: waiting for all units to be ready",
        replace(at_rest(), setup=SetupView(SetupRequest("json"))),
    ),
    (
        "Restarting Redis to apply modules: waiting for redis-k8s/0",
        replace(at_rest(1), setup=SetupView(recorded=Setup(modules=("json",)))),
    ),
    (
        "Restarting Redis to apply databases: waiting for redis-k8s/0, redis-k8s/1, redis-k8s/2",
        replace(at_rest(), config=Config(more_databases=32)),
    ),
    (
        "Growing the volume of redis-k8s/1 to volume-size=1G",
        replace(
            at_rest(),
            config=Config(volume_bytes=2**30),
            objects=ObjectsRecord(volume=Resize(2**30, "growing", "redis-k8s-1")),
        ),
    ),
]
APPLICATION["active"] = [
    ("Port 6384 is open without TLS for flask", LISTENING),
    (messages.STORE_AWAITED, replace(at_rest(), backups=BackupsView(is_store_awaited=True))),
    # A lost majority is not reported unless all units were queried.
    ("", with_sentinels(replace(at_rest(), queried_all=False), h1=None, h2=None)),
    (
        "",
        with_redis(at_rest(), h1=replica(H0, persists=False, is_full=True)),
        # A departing unit is not part of the TLS rollout.
        replace(at_rest(), leaving=frozenset({"gone"}), tls=ALL_PLAIN),
    ),
    (
        "Continuous backup is stalled: why",
        archiving(ArchiverReport("why")),
    ),
    (
        "Writes may be lost: a failover was forced at 00:01 UTC",
        replace(at_rest(), failover_quorum=QuorumView(unsafe_failovers=(UnsafeFailover(60),))),
    ),
    (
        f"shop sent an invalid valkey-client request: {messages.WHY_BAD_ID}",
        BAD_REQUEST,
    ),
    ("Redis is open without a password for forum", PASSWORDLESS),
]


def cases_of(*tables: Table) -> list[tuple[str, str, ClusterState]]:
    return [
        (severity, text, state)
        for table in tables
        for severity, rows in table.items()
        for text, *states in rows
        for state in states
    ]


UNIT_CASES = cases_of(BOTH, UNIT)
APP_CASES = cases_of(BOTH, NO_WRITES, APPLICATION)


@pytest.mark.parametrize(("severity", "text", "state"), UNIT_CASES)
def test_unit_status_matches_state(severity: str, text: str, state: ClusterState):
    found = unit_status(state)
    assert (found.name, found.message) == (severity, text)


@pytest.mark.parametrize(("severity", "text", "state"), APP_CASES)
def test_app_status_matches_state(severity: str, text: str, state: ClusterState):
    found = app_status(state)
    assert (found.name, found.message) == (severity, text)


@pytest.mark.parametrize(
    ("rules", "cases"),
    [
        (status.UNIT_RULES, [w for _, _, w in UNIT_CASES if not w.is_leaving]),
        (status.LEAVING_UNIT_RULES, [w for _, _, w in UNIT_CASES if w.is_leaving]),
        (status.APP_RULES, [w for _, _, w in APP_CASES]),
    ],
    ids=["unit", "leaving unit", "application"],
)
def test_every_status_rule_is_displayed_in_some_test_case(
    rules: status.Rules, cases: list[ClusterState]
):
    of_all = [*status.COMMON, *status.SERVER_FAULTS]
    for rule in (*rules.problems, *rules.otherwise):
        if rule in of_all and rules is not status.UNIT_RULES:
            continue
        assert any(
            (parts := parts_of(rule.text, state))
            and shown(list(rules.statuses(state))).message == compose(parts, APP)
            for state in cases
        ), rule


@pytest.mark.parametrize("state", [state for _, _, state in cases_of(NO_WRITES)])
def test_units_that_report_rejected_writes_poll_until_writes_resume(state: ClusterState):
    assert plan.next_steps(state) == (Requeue(messages.WHY_NO_WRITES),)
    assert Requeue(messages.WHY_NOT_SERVING) in plan.next_steps(replace(state, host=H1))
    assert plan.next_steps(replace(state, is_leader=False)) == ()
    assert plan.next_steps(with_remote_primary()) == ()


def test_fenced_standby_is_active():
    standby = standby_states.following()
    fenced = replace(standby.redis[H0], settings={**standby.redis[H0].settings, **FENCE})
    assert app_status(with_redis(standby, h0=fenced)).name == "active"


def container_not_ready(state: ClusterState) -> ClusterState:
    return state.with_pod(redis=ContainerView())


def no_majority(state: ClusterState) -> ClusterState:
    return all_sentinels(state, has_majority=False)


def fails_over(state: ClusterState) -> ClusterState:
    return all_sentinels(state, failing_over=True)


def down(state: ClusterState) -> ClusterState:
    return with_redis(all_sentinels(state, primary_down_ms=1), h0=None)


def silent(state: ClusterState) -> ClusterState:
    return with_sentinels(state, h1=None, h2=None)


def wrong_quorum(state: ClusterState) -> ClusterState:
    return all_sentinels(state, quorum=1)


def rotating(state: ClusterState) -> ClusterState:
    return replace(state, credentials=MID_ROTATION.credentials)


def enabling_tls(state: ClusterState) -> ClusterState:
    return replace(state, tls=TlsView(wanted=True, active=True))


def loading(state: ClusterState) -> ClusterState:
    return with_redis_error(state, ErrorKind.LOADING)


@pytest.mark.parametrize(
    ("fault", "words"),
    [
        (container_not_ready, "Waiting for Kubernetes to start container redis"),
        (no_majority, "Waiting for majority: Sentinel of redis-k8s/1 lists 3"),
        (silent, "Waiting for Sentinel to answer on port 26379"),
        (fails_over, FAILOVER),
        (down, "The primary redis-k8s/0 is down: waiting"),
        (wrong_quorum, "Sentinel of redis-k8s/1 has quorum 1, expected 2"),
    ],
)
def test_loading_status_does_not_hide_problem(
    fault: Callable[[ClusterState], ClusterState], words: str
):
    found = unit_status(fault(loading(REPLICA)))
    assert (found.name, words in found.message) == ("waiting", True), found
    assert unit_status(loading(REPLICA)).name == "maintenance"


@pytest.mark.parametrize("progress", [rotating, enabling_tls])
@pytest.mark.parametrize(
    ("fault", "words"),
    [
        (silent, "Waiting for majority: 1 of 3 Sentinels answer, 2 are needed"),
        (fails_over, FAILOVER),
        (down, "The primary redis-k8s/0 is down: waiting"),
    ],
)
def test_progress_status_does_not_hide_problem(
    fault: Callable[[ClusterState], ClusterState],
    words: str,
    progress: Callable[[ClusterState], ClusterState],
):
    found = app_status(fault(progress(at_rest())))
    assert (found.name, words in found.message) == ("waiting", True), found
    assert app_status(progress(at_rest())).name == "maintenance"


def test_restore_status_hides_side_effects_but_not_lost_primary():
    behind = with_redis(own_sentinel(primary_down_ms=1), h1=replica(H0, link_up=False))
    assert unit_status(restoring(behind)).message == messages.RESTORE_LOADS
    assert "is down" in unit_status(restoring(down(REPLICA))).message
    # The restore flag of a unit that is removed or down is ignored.
    assert unit_status(restoring(PAIR)) == ops.ActiveStatus()
    replicas = tuple(
        replace(each, down=each.host == H2) for each in REPLICA.sentinels[H1].replicas
    )
    assert unit_status(restoring(own_sentinel(replicas=replicas))) == ops.ActiveStatus()


def test_restored_status_ends_when_keys_are_gone():
    restored = with_job(REPLICA, replace(RESTORE, restores_keys=True).done(0))
    assert (
        "was restored" in unit_status(with_redis(restored, h1=replica(H0, has_keys=True))).message
    )
    assert unit_status(with_redis(restored, h1=replica(H0, has_keys=False))) == ops.ActiveStatus()


def test_tls_status_hides_side_effects_but_not_lost_units():
    for effect in (with_sentinels(REPLICA, h1=None), own_sentinel(primary_down_ms=1)):
        assert unit_status(switching(effect)).message.startswith("Turning TLS on")
    assert unit_status(switching(REPLICA)) == ops.ActiveStatus()
    assert "Waiting for majority" in unit_status(switching(silent(no_majority(at_rest())))).message
    assert "is down" in unit_status(switching(down(REPLICA))).message
    # A new application that starts with TLS is not in a rollout.
    assert "Waiting for majority" in unit_status(enabling_tls(no_majority(REPLICA))).message


def test_unit_that_joins_an_application_with_tls_does_not_turn_tls_on():
    state = expiring(with_redis(at_rest(), h2=None), 0)
    records = {host: record for host, record in state.tls.records.items() if host != H2}
    late = replace(state, tls=replace(state.tls, records=records), not_joined=frozenset({H2}))
    assert app_status(late) == ops.ActiveStatus(f"Adding units: waiting for {APP}/2 to start")
    new = replace(late, recorded_units=(H0, H1))
    assert app_status(new) == ops.MaintenanceStatus("Adding units: 2 of 3 units are ready")


@pytest.mark.parametrize(
    "state", [state for severity, _, state in UNIT_CASES if severity == "blocked"]
)
def test_application_is_not_plainly_active_while_its_leader_is_blocked(state: ClusterState):
    assert app_status(replace(state, is_leader=True)) != ops.ActiveStatus()


@pytest.mark.parametrize("queried_all", [False, True])
@pytest.mark.parametrize("host", [H0, H1])
def test_application_is_not_plainly_active_without_any_redis(host: str, queried_all: bool):
    state = replace(at_rest(host=host), redis={}, queried_all=queried_all)
    if not queried_all:
        state = replace(state, sentinels={}, pod=PodView())
    assert app_status(state) != ops.ActiveStatus()


def test_leader_whose_pod_stops_leaves_no_active_application(juju: Juju):
    state = replace(at_rest(), trigger=Stop())
    restarting = messages.LEADER_STOPPING.format(unit=f"{APP}/0")
    assert status.after_leader_stops(state, ops.ActiveStatus("Degraded")) == (
        ops.MaintenanceStatus(f"{restarting}; Degraded")
    )
    assert status.after_leader_stops(state, ops.BlockedStatus("Refresh paused")) is None
    after = juju.run(0, lambda on, _: on.stop(), app_status=testing.ActiveStatus())
    assert after.app_status == ops.MaintenanceStatus(restarting)


def test_handover_that_another_one_refuses_is_no_failure():
    removal = replace(
        at_rest(5, of=H4),
        planned=(H0, H1, H2),
        leaving=frozenset({H3, H4}),
        trigger=Departure(H4),
        handover_problem="another handover is in progress",
    )
    assert app_status(removal).name == unit_status(removal).name == "blocked"
    locked = with_redis(removal, h4=primary(handover_locks=1))
    for state in (locked, all_sentinels(removal, failing_over=True)):
        assert app_status(state) == ops.MaintenanceStatus(f"Removing {APP}/3, {APP}/4")
        assert unit_status(state) == ops.ActiveStatus()


def test_removed_unit_does_not_wait_for_peer_relation(juju: Juju):
    juju.dying.add(0)
    after = juju.update_status(0, relations=set())
    assert after.unit_status == ops.MaintenanceStatus("Removing unit")
    assert after.app_status.message != messages.NO_PEERS


def test_departing_unit_hides_waiting_statuses_and_shortages():
    leaving = frozenset({H1})
    gone = replace(REPLICA, leaving=leaving, redis={}, sentinels={})
    assert unit_status(gone) == ops.MaintenanceStatus("Removing unit")
    full = replace(REPLICA, leaving=leaving).with_volume(free_bytes=0)
    assert unit_status(full) == ops.MaintenanceStatus("Removing unit")


@pytest.mark.parametrize("host", [H0, H1, H2])
def test_healthy_unit_is_active_while_the_recorded_primary_is_outdated(host: str):
    state = replace(at_rest(host=host, is_leader=False), recorded_primary=H2)
    assert unit_status(state) == ops.ActiveStatus()


def test_former_primary_is_waiting_until_its_sentinel_learns_of_the_failover():
    state = replace(at_rest(is_leader=False), recorded_primary=H1, queried_all=False)
    later = replace(state.sentinels[H1], primary_host=H1, config_epoch=9)
    state = with_redis(with_sentinels(state, h1=later, h2=None), h1=primary(), h2=None)
    assert "but the leader expects redis-k8s/1" in unit_status(state).message


def test_rotating_password_is_not_reported_as_manual_change():
    changed = REPLICA.with_passwords(redis_logins=logins_of("redis", default="next"))
    assert "password of default" in unit_status(changed).message
    rotates = replace(changed, credentials=replace(CREDENTIALS, serial=2))
    assert "password of default" not in unit_status(rotates).message


def test_hostnames_in_errors_become_unit_names():
    domain = "redis-k8s-endpoints.demo.svc.cluster.local"
    error = f"redis-k8s-10.{domain}:6379 does not answer: [Errno 111] to redis-k8s-1.{domain}."
    state = replace(REPLICA, handover_problem=error)
    assert unit_status(state).message == (
        "Cannot move the primary to another unit: "
        "redis-k8s/10:6379 does not answer: [Errno 111] to redis-k8s/1."
    )


def test_foreign_hostname_is_unchanged():
    state = at_rest()
    for host in ("10.1.2.3", "my-redis-k8s-1.demo", "redis-k8s-endpoints"):
        assert state.unit(host) == state.with_unit_names(host) == host


@pytest.mark.parametrize(("days", "warns"), [(8, False), (6, True), (0.1, True)])
def test_certificate_expiry_warns_one_week_ahead(days: float, warns: bool):
    at = time.time() + days * 24 * 3600
    date = time.strftime("%Y-%m-%d", time.gmtime(at))
    state = expiring(REPLICA, at)
    text = f"The certificate of redis-k8s/1 expires on {date}" if warns else ""
    assert unit_status(state) == app_status(state) == ops.ActiveStatus(text)
    # A unit does not warn about another unit's certificate.
    records = {H0: state.tls.records[H0]}
    others = replace(state, tls=replace(state.tls, records=records))
    assert unit_status(others) == ops.ActiveStatus()


def test_refused_size_hides_no_fault():
    view = ObjectsRecord(volume=Resize(2**30, "not-expandable"))

    def refused(state: ClusterState) -> ops.StatusBase:
        config = replace(state.config, volume_bytes=2**30)
        return app_status(replace(state, config=config, objects=view))

    fenced = with_remote_primary(settings=FENCE)
    for state in (waits_for_evidence(), fenced):
        assert refused(state) == app_status(state)
    full = replace(fenced, shortages={H1: "volume"})
    assert refused(full).message == (
        f"Primary rejects writes, the volume of unit 1 is full; {refused(at_rest()).message}"
    )


def test_fence_of_a_handover_is_not_reported_as_rejected_writes():
    def fenced(locks: int, named: str) -> ClusterState:
        return with_redis(at_rest(of=named), h0=primary(settings=FENCE, handover_locks=locks))

    assert unit_status(fenced(1, H1)) == unit_status(fenced(1, H0)) == ops.ActiveStatus()
    assert app_status(fenced(1, H0)) == ops.ActiveStatus()
    rejects = ops.WaitingStatus(messages.PRIMARY_FENCED)
    assert unit_status(fenced(0, H1)) == app_status(fenced(0, H0)) == rejects


def test_charm_plans_no_restart_that_would_undo_deletes():
    assert upgrade.upgrade_blocker(at_rest(1)) is None
    assert upgrade.upgrade_blocker(SERVES_DELETES) == messages.WHY_DELETES_NOT_STORED
