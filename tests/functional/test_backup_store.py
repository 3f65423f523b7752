# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The object store client, tested against a fault-injecting fake and SeaweedFS."""

import base64
import contextlib
import json
import re
import socket
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from obstore.store import S3Store

from backups.store import PART_BYTES, MissingError, ProtectedError, Store, StoreError, failures
from tests.functional.helpers import ca_files
from tests.functional.helpers.addresses import BLOCK
from tests.functional.helpers.fake_store import (
    BUCKET,
    HANG_UP,
    FakeStore,
    Reply,
    batch_reply,
    error_reply,
)
from trials import object_store, processes
from trials.ca import CertificateAuthority

NAME = "2026-07-20T12:30:00Z"
BLOCKS = [bytes([number]) * 1_000_000 for number in range(12)]
ACCESS_KEY, SECRET_KEY = "the-access-key", "dGhlLXNlY3JldA=="
HOST = f"{BLOCK}.42"
CA = CertificateAuthority("of the store")
all_kinds = pytest.mark.parametrize("kind", ["s3", "azure", "gcs"])


@pytest.fixture
def closed():
    """Yield a store that does not listen yet."""
    with FakeStore() as server:
        yield server


@pytest.fixture
def fake(closed):
    with closed.listening():
        yield closed


def store_at(server, kind="s3", retry_s=0.0, proxies=None, **changes) -> Store:
    info = {"endpoint": server.endpoint, "path": "redis", "secret-key": SECRET_KEY}
    if kind == "s3":
        info |= {"bucket": BUCKET, "access-key": ACCESS_KEY}
    elif kind == "azure":
        info |= {"container": BUCKET, "storage-account": "shop"}
    else:
        key_file = {"private_key": "", "private_key_id": "1", "client_email": ""}
        key_file |= {"gcs_base_url": server.endpoint, "disable_oauth": True}
        info |= {"bucket": BUCKET, "secret-key": json.dumps(key_file)}
    info |= {name.replace("_", "-"): value for name, value in changes.items()}
    return Store(kind, info, proxies or {}, retry_s)


def error_of(call, *arguments) -> str:
    with pytest.raises(StoreError) as raised:
        call(*arguments)
    return str(raised.value)


# Certificates


@pytest.mark.parametrize("kind", ["azure", "gcs"])
def test_missing_system_cas_are_not_blamed_on_the_key(fake, kind, monkeypatch):
    for name in ("SSL_CERT_FILE", "SSL_CERT_DIR"):
        monkeypatch.setenv(name, "/dev/null")
    error = error_of(lambda: store_at(fake, kind).write(NAME, iter([b""])))
    assert error == "the charm container has no CA certificates"


def use_self_signed(server, folder) -> str:
    """Serve a self-signed certificate from ``openssl req -x509``, which sets CA:TRUE."""
    words = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=store"
    words += " -keyout key -out cert -addext subjectAltName=IP:127.0.0.1"
    subprocess.run(["openssl", *words.split()], cwd=folder, check=True, capture_output=True)
    server.use_tls(folder / "cert", folder / "key")
    return (folder / "cert").read_text()


def use_issued(server, folder, issued) -> None:
    files = issued.write(folder)
    server.use_tls(files["cert-file"], files["key-file"])


def test_self_signed_certificate_in_chain_is_trusted(fake, tmp_path):
    certificate = use_self_signed(fake, tmp_path)
    store = store_at(fake, tls_ca_chain=json.dumps([certificate]))
    store.write(NAME, iter(BLOCKS))
    assert b"".join(store.stream(NAME)) == b"".join(BLOCKS)


def is_unsigned(request) -> bool:
    return request.headers["x-amz-content-sha256"] == "UNSIGNED-PAYLOAD"


def test_payloads_are_signed_without_tls(fake):
    store_at(fake).write(NAME, iter(BLOCKS))
    assert not any(map(is_unsigned, fake.requests))


@pytest.mark.parametrize("rejection", [error_reply(403, "AccessDenied"), HANG_UP])
def test_parts_are_signed_if_store_rejects_unsigned_payloads(fake, tmp_path, rejection):
    store = store_at(fake, tls_ca_chain=json.dumps([use_self_signed(fake, tmp_path)]))
    fake.intercept = lambda each: rejection if is_unsigned(each) else None
    store.write(NAME, iter(BLOCKS))
    assert any(map(is_unsigned, fake.requests))
    assert b"".join(store.stream(NAME)) == b"".join(BLOCKS)


@pytest.mark.parametrize("kind", ["s3", "azure"])
def test_ca_files_that_openssl_accepts_are_trusted(fake, tmp_path, kind):
    use_issued(fake, tmp_path, ca_files.ROOT.issue("127.0.0.1"))
    for name, make in ca_files.ALL.items():
        assert store_at(fake, kind, tls_ca_chain=make()).names() == [], name


@pytest.mark.parametrize("given", ["cert", "ca"])
def test_chain_without_its_root_is_trusted(fake, tmp_path, given):
    issued = CertificateAuthority("intermediate", above=CA).issue("127.0.0.1")
    use_issued(fake, tmp_path, issued)
    assert store_at(fake, tls_ca_chain=getattr(issued, given)).names() == []


@all_kinds
@pytest.mark.parametrize(
    ("issued", "causes"),
    [
        (CertificateAuthority("another").issue("127.0.0.1"), ["local issuer", "UnknownIssuer"]),
        (CA.issue("127.0.0.2"), ["mismatch", "NotValidForName"]),
        (CA.issue("127.0.0.1", days=-1, starts=-2), ["expired", "Expired"]),
    ],
    ids=["issuer", "name", "expired"],
)
def test_wrong_certificate_fails_immediately_with_its_cause(fake, tmp_path, kind, issued, causes):
    use_issued(fake, tmp_path, issued)
    text = error_of(store_at(fake, kind, retry_s=60, tls_ca_chain=CA.pem).names)
    assert text.startswith(f"{fake.endpoint}: its certificate is not accepted: ")
    assert any(cause in text for cause in causes), text
    assert fake.connections == 1


def test_plain_http_store_is_distinguished_from_bad_certificate(fake):
    store = store_at(fake, endpoint=fake.endpoint.removeprefix("http://"))
    assert error_of(store.names).endswith("it does not use TLS; start endpoint with http://")


# Error messages


@all_kinds
def test_closed_port_is_reported(closed, kind):
    assert error_of(store_at(closed, kind).names) == f"{closed.endpoint}: Connection refused"


@all_kinds
def test_unresponsive_store_is_reported_as_timeout(closed, kind, monkeypatch):
    monkeypatch.setattr(failures, "SILENCE_S", 0.2)
    closed.server_activate()
    assert error_of(store_at(closed, kind).names).startswith(f"{closed.endpoint}: timed out")


def test_dns_error_reports_host_and_uri_style(closed, monkeypatch):
    def resolve(*_):
        raise socket.gaierror(socket.EAI_NONAME, "Name or service not known")

    monkeypatch.setattr(socket, "getaddrinfo", resolve)
    store = store_at(closed, endpoint="store.invalid", s3_uri_style="host")
    assert error_of(store.names) == (
        "https://backups.store.invalid (s3-uri-style=host): "
        "the host name does not resolve: Name or service not known"
    )


@all_kinds
@pytest.mark.parametrize(
    ("status", "code"), [(403, "AccessDenied"), (507, "StorageFull"), (404, "NoSuchBucket")]
)
def test_rejected_request_fails_immediately_with_store_error_message(fake, kind, status, code):
    fake.intercept = lambda _: error_reply(status, code, "Not for <you>,\n  not today.")
    store = store_at(fake, kind, retry_s=60)
    calls = [store.read, store.size, store.delete, lambda name: store.write(name, b"")]
    for call in calls:
        assert error_of(call, NAME).startswith(
            f"{fake.endpoint}: {code}: Not for <you>, not today"
        )
    assert len([each for each in fake.requests if "prefix" not in each.query]) == len(calls)


OTHER_REGION = "<Region>eu-west-1</Region>"
NO_REGION = "(no region is set, so us-east-1 was used)"


@pytest.mark.parametrize(
    ("region", "reply", "end"),
    [
        (
            "",
            error_reply(400, "AuthorizationHeaderMalformed", "wrong region", OTHER_REGION),
            f"wrong region; set region=eu-west-1 {NO_REGION}",
        ),
        (
            "eu-west-2",
            Reply(301, headers={"x-amz-bucket-region": "eu-west-1", "Location": "/there"}),
            "HTTP 301; set region=eu-west-1",
        ),
        ("", error_reply(400, "InvalidRegion"), f"InvalidRegion; check region {NO_REGION}"),
        (
            "",
            error_reply(403, "SignatureDoesNotMatch"),
            f"check secret-key and region {NO_REGION}",
        ),
        (
            "",
            error_reply(403, "RequestTimeTooSkewed"),
            "clock of the Kubernetes node or of the store",
        ),
        ("", error_reply(403, "Denied", f"{ACCESS_KEY}, {SECRET_KEY}"), "Denied: ***, ***"),
        ("", Reply(502, "<html><h1>Bad Gateway</h1></html>"), "HTTP 502: Bad Gateway"),
        ("", Reply(404, "page not found"), "HTTP 404: page not found; check endpoint"),
        ("", Reply(200, "<html>Console</html>"), "not an S3 ListBucketResult; check endpoint"),
        (
            "",
            Reply(200, "cut", {"Content-Length": "9"}),
            "closed before the response was complete",
        ),
    ],
)
def test_error_message_suggests_fix(fake, region, reply, end):
    fake.intercept = lambda _: reply
    assert error_of(store_at(fake, region=region).names).endswith(end)
    assert len(fake.requests) == 1


@pytest.mark.parametrize("has_tls", [False, True])
def test_quota_error_is_reported_even_if_store_does_not_read_request_body(fake, tmp_path, has_tls):
    chain = use_self_signed(fake, tmp_path) if has_tls else ""
    full = error_reply(403, "QuotaExceeded", "The bucket has 5 MB")
    fake.intercept = lambda request: full if request.query.get("partNumber") == "2" else None
    text = error_of(store_at(fake, tls_ca_chain=chain).write, NAME, iter(BLOCKS))
    assert text == f"{fake.endpoint}: QuotaExceeded: The bucket has 5 MB"
    assert (fake.objects, fake.uploads) == ({}, {})


def test_error_body_with_status_200_fails_upload(fake):
    def intercept(request):
        is_completion = request.method == "POST" and "uploadId" in request.query
        return error_reply(200, "InternalError", "Disk lost") if is_completion else None

    fake.intercept = intercept
    assert error_of(store_at(fake).write, NAME, iter(BLOCKS)).endswith("InternalError: Disk lost")
    assert (fake.objects, fake.uploads) == ({}, {})


@pytest.mark.parametrize("was_completed", [True, False])
def test_retried_multipart_completion_succeeds_only_if_object_is_complete(fake, was_completed):
    """MinIO forgets an upload when it is complete."""

    def intercept(request):
        if request.method != "POST" or "uploadId" not in request.query:
            return None
        if not fake.uploads:
            return error_reply(404, "NoSuchUpload")
        fake.reply(request, b"")
        if not was_completed:
            fake.objects.clear()
            fake.intercept = lambda _: error_reply(404, "NoSuchUpload")
        return HANG_UP

    fake.intercept = intercept
    store = store_at(fake, retry_s=30)
    if was_completed:
        store.write(NAME, iter(BLOCKS))
        assert store.read(NAME) == b"".join(BLOCKS)
    else:
        assert "NoSuchUpload" in error_of(store.write, NAME, iter(BLOCKS))


def test_read_error_during_upload_is_raised_and_leaves_no_object(fake):
    def blocks():
        yield from BLOCKS
        raise OSError("of the content")

    with pytest.raises(OSError, match="^of the content$"):
        store_at(fake).write(NAME, blocks())
    assert (fake.objects, fake.uploads) == ({}, {})


# Retries


@all_kinds
def test_requests_are_not_retried_once_retry_budget_is_spent(fake, kind):
    fake.intercept = lambda _: error_reply(503, "SlowDown", "Reduce your rate")
    store, begun_s = store_at(fake, kind, retry_s=0.5), time.monotonic()
    assert error_of(store.names) == f"{fake.endpoint}: SlowDown: Reduce your rate"
    assert time.monotonic() - begun_s >= 0.5
    fake.requests.clear()
    error_of(store.delete, NAME)
    assert len(fake.requests) == 1


@pytest.mark.parametrize("kind", ["azure", "gcs"])
def test_obstore_retries_streamed_upload_for_retry_budget(fake, kind):
    fake.intercept = lambda _: error_reply(503, "ServerBusy", "Try later")
    store, begun_s = store_at(fake, kind, retry_s=0.5), time.monotonic()
    assert error_of(store.write, NAME, iter([b""])) == f"{fake.endpoint}: ServerBusy: Try later"
    assert time.monotonic() - begun_s >= 0.5
    assert {request.path for request in fake.requests} == {f"/{BUCKET}/redis/{NAME}"}


@pytest.mark.extended
def test_requests_survive_five_second_outage(closed):
    closed.objects[f"redis/{NAME}"] = b"x"
    stores = [store_at(closed, kind, retry_s=60) for kind in ("s3", "azure", "gcs")]
    with ThreadPoolExecutor(len(stores)) as pool:
        lists = [pool.submit(store.names) for store in stores]
        time.sleep(5)
        with closed.listening():
            assert [each.result() for each in lists] == [[NAME]] * len(stores)


@pytest.mark.parametrize("reply", [HANG_UP, Reply(429), error_reply(400, "RequestTimeout")])
def test_each_upload_and_download_request_is_retried(fake, reply):
    seen = set()

    def fail_once(request):
        key = (request.method, str(request.query), request.headers["Range"])
        is_new = key not in seen
        seen.add(key)
        return reply if is_new else None

    fake.intercept = fail_once
    store = store_at(fake, retry_s=60)
    store.write(NAME, iter(BLOCKS))
    assert b"".join(store.stream(NAME)) == b"".join(BLOCKS)
    assert len(fake.requests) == 2 * len(seen)


def test_azure_delete_is_retried_by_its_status_in_the_batch(fake):
    replies = [batch_reply(503, "The server is busy."), batch_reply(202, "Accepted")]
    fake.intercept = lambda _: replies.pop(0)
    store_at(fake, "azure", retry_s=60).delete(NAME)
    assert replies == []


def test_azure_delete_accepts_missing_blob_but_no_refusal(fake):
    store = store_at(fake, "azure", retry_s=60)
    fake.intercept = lambda _: batch_reply(404, "The specified blob does not exist.")
    store.delete(NAME)
    fake.intercept = lambda _: batch_reply(409, "The blob is immutable due to a policy.")
    assert error_of(store.delete, NAME) == (
        f"{fake.endpoint}: HTTP 409: The blob is immutable due to a policy"
    )
    assert len(fake.requests) == 2


# Store variants and shared buckets


@pytest.mark.parametrize("size", [0, 1, PART_BYTES, 2 * PART_BYTES + 1])
def test_store_with_object_lock_and_without_bulk_delete_works(fake, size):
    store = store_at(fake)
    store.write(NAME, iter([bytes(size)]))
    assert (store.size(NAME), b"".join(store.stream(NAME))) == (size, bytes(size))
    store.delete(NAME)
    assert fake.objects == {}


@all_kinds
def test_read_returns_object_or_raises_missing_error(fake, kind):
    fake.objects[f"redis/{NAME}"] = b"content"
    store = store_at(fake, kind)
    assert (store.read(NAME), [*store.stream(NAME)]) == (b"content", [b"content"])
    for call in (store.read, store.size):
        with pytest.raises(MissingError):
            call("another")


@pytest.mark.parametrize(
    ("exists", "may_list", "is_missing"),
    [(False, True, True), (True, True, False), (False, False, False)],
    ids=["missing", "unreadable", "unknown"],
)
def test_denied_read_means_missing_only_if_listing_confirms_it(fake, exists, may_list, is_missing):
    """Ceph denies the request for a missing object if the key is limited to a prefix."""

    def deny(request):
        is_allowed = may_list and request.query.get("prefix", "").startswith("redis/")
        return None if is_allowed else error_reply(403, "AccessDenied")

    fake.objects = {f"redis/{name}": b"x" for name in [f"{NAME}.json", *[NAME] * exists]}
    fake.intercept = deny
    store = store_at(fake)
    for call in (store.read, store.size, lambda name: [*store.stream(name)]):
        with pytest.raises(StoreError, match="not exist" if is_missing else "AccessDenied") as e:
            call(NAME)
        assert isinstance(e.value, MissingError) == is_missing


@pytest.mark.parametrize(
    ("kind", "status", "code"),
    [
        ("gcs", 403, "RetentionPolicyNotMet"),
        ("gcs", 403, "ObjectUnderActiveHold"),
        ("azure", 409, "BlobImmutableDueToPolicy"),
        ("azure", 409, "BlobImmutableDueToLegalHold"),
        ("s3", 409, "ObjectLockedByBucketPolicy"),
    ],
)
def test_refused_overwrite_is_recognised(fake, kind, status, code):
    fake.intercept = lambda _: error_reply(status, code)
    with pytest.raises(ProtectedError, match=code):
        store_at(fake, kind).write(NAME, b"x")


@all_kinds
def test_listing_does_not_descend_into_subfolders(fake, kind):
    foreign = ["redis/", "redis/other/a", "redis/other//b", "redis-2/c", "redis", "/d", "e//f"]
    fake.objects = dict.fromkeys([f"redis/{NAME}", *foreign], b"x")
    assert store_at(fake, kind).names() == [NAME]


@pytest.mark.parametrize("encodes_keys", [True, False])
@pytest.mark.parametrize("path", ["", "redis/"])
def test_unusual_keys_do_not_break_listing(fake, path, encodes_keys):
    plain = [NAME, "a b+c%20&<é>", "&#x1;", ".", ".."]
    odd = ["/a", "a//b", "../c", "\x01", "\x02", "\x03/d", "line\nend"]
    fake.objects = {path + name: b"x" for name in plain + odd}
    fake.encodes_keys = encodes_keys
    assert set(store_at(fake, path=path).names()) >= set(plain)


@pytest.mark.parametrize("kind", ["azure", "gcs"])
def test_key_that_obstore_cannot_list_is_reported(fake, kind):
    fake.objects["redis//a"] = b"x"
    text = error_of(store_at(fake, kind).names)
    assert "redis//" in text
    assert text.endswith("rename it, or choose another path")


def test_requests_have_no_headers_that_some_stores_refuse(fake, tmp_path):
    store = store_at(fake, tls_ca_chain=use_self_signed(fake, tmp_path))
    store.write(NAME, iter(BLOCKS))
    store.write(NAME, b"x")
    store.read(NAME)
    names = {name.lower() for each in fake.requests for name in each.headers}
    assert [
        name for name in names if re.search("checksum|trailer|expect|^(?!accept).*encod", name)
    ] == []


def test_ceph_bucket_and_region_are_sent_as_they_are(fake):
    fake.intercept = lambda _: Reply(200, "x")
    store_at(fake, bucket="tenant:backups", region="zone_1:cold").read(NAME)
    (request,) = fake.requests
    assert request.path == f"/tenant:backups/redis/{NAME}"
    assert "/zone_1:cold/s3/aws4_request" in request.headers["Authorization"]


def test_aws_files_and_variables_are_ignored(fake, tmp_path, monkeypatch):
    (tmp_path / ".aws").mkdir()
    for name in ("config", "credentials"):
        (tmp_path / ".aws" / name).write_text("[not valid")
    variables = {
        "HOME": str(tmp_path),
        "AWS_PROFILE": "missing",
        "AWS_ACCESS_KEY_ID": "another",
        "AWS_SECRET_ACCESS_KEY": "another",
        "AWS_DEFAULTS_MODE": "auto",
        "AWS_ENDPOINT_URL": f"{fake.endpoint}/another",
        "AWS_EC2_METADATA_SERVICE_ENDPOINT": fake.endpoint,
    }
    for name, value in variables.items():
        monkeypatch.setenv(name, value)
    store_at(fake).names()
    (request,) = fake.requests
    assert request.path == f"/{BUCKET}"
    assert f"Credential={ACCESS_KEY}/" in request.headers["Authorization"]


def test_completion_may_take_longer_than_other_requests(fake, monkeypatch):
    def delay(request):
        if request.method == "POST" and "uploadId" in request.query:
            time.sleep(1.5)

    monkeypatch.setattr(failures, "SILENCE_S", 1.0)
    fake.intercept = delay
    store_at(fake).write(NAME, iter([bytes(PART_BYTES)]))
    assert fake.uploads == {}


def test_parallel_requests_log_no_warning(fake, caplog):
    caplog.set_level("INFO")  # As in a backup process. A hook of another test leaves it at DEBUG.
    store, together = store_at(fake), threading.Barrier(32, timeout=60)
    fake.socket.listen(together.parties)
    fake.intercept = lambda _: Reply(200, str(together.wait()))
    with ThreadPoolExecutor(together.parties) as pool:
        assert len(set(pool.map(store.read, [NAME] * together.parties))) == together.parties
    assert caplog.text == ""


def test_download_that_is_cut_short_is_retried(fake):
    replies = [Reply(200, "cut", {"Content-Length": "9"}), Reply(200, "whole")]
    fake.intercept = lambda _: replies.pop(0)
    assert store_at(fake, retry_s=60).read(NAME) == b"whole"


# Proxies


def test_proxy_receives_credentials_and_virtual_hosted_bucket(fake):
    proxies = {"http": fake.endpoint.replace("//", "//me:p%40ss@")}
    store = store_at(fake, proxies=proxies, endpoint="http://store.invalid", s3_uri_style="host")
    store.write(NAME, b"x")
    (request,) = fake.requests
    assert (request.headers["Host"], request.path) == ("backups.store.invalid", f"/redis/{NAME}")
    assert (
        request.headers["Proxy-Authorization"] == f"Basic {base64.b64encode(b'me:p@ss').decode()}"
    )


def test_proxy_error_is_reported_without_credentials(fake):
    fake.intercept = lambda _: Reply(407)
    proxies = {"https": fake.endpoint.replace("//", "//me:secret@")}
    assert error_of(store_at(fake, "s3", 60, proxies, endpoint="store.invalid").names) == (
        "https://store.invalid by juju-https-proxy: "
        "Tunnel connection failed: 407 Proxy Authentication Required"
    )


@pytest.mark.parametrize("kind", ["s3", "azure", "gcs"])
def test_unreachable_proxy_is_reported_without_its_url(fake, kind):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        proxies = {"http": f"http://me:secret@127.0.0.1:{closed.getsockname()[1]}"}
        error = error_of(store_at(fake, kind, proxies=proxies).names)
    assert error == f"{fake.endpoint} by juju-http-proxy: Connection refused"


def test_tls_is_tunnelled_through_proxy(fake, tmp_path):
    def copy(source, target):
        with contextlib.suppress(OSError):
            while block := source.recv(1 << 16):
                target.sendall(block)

    def tunnel():
        with proxy.accept()[0] as client, socket.create_connection(fake.server_address) as server:
            heads.append(client.recv(1 << 16))
            client.sendall(b"HTTP/1.1 200 OK\r\n\r\n")
            threading.Thread(target=copy, args=[client, server], daemon=True).start()
            copy(server, client)

    heads = []
    use_issued(fake, tmp_path, CA.issue("store.invalid"))
    with socket.create_server(("127.0.0.1", 0)) as proxy:
        threading.Thread(target=tunnel, daemon=True).start()
        proxies = {"https": f"127.0.0.1:{proxy.getsockname()[1]}"}
        store = store_at(fake, "s3", 0, proxies, endpoint="store.invalid", tls_ca_chain=CA.pem)
        assert store.names() == []
    assert heads[0].startswith(b"CONNECT store.invalid:443 ")


# A real store, which checks signatures


@pytest.fixture(scope="module")
def real_store(tmp_path_factory):
    with object_store.running(tmp_path_factory.mktemp("store"), processes.start, HOST) as info:
        yield info


@pytest.mark.extended
@pytest.mark.parametrize("path", ["", "plain/below", "a b/é+%41#?*~[x]&="])
def test_object_keys_are_compatible_with_first_release(real_store, path):
    released = S3Store(
        real_store["bucket"],
        prefix=path or None,
        endpoint=real_store["endpoint"],
        access_key_id=real_store["access-key"],
        secret_access_key=real_store["secret-key"],
        client_options={"allow_http": True},
    )
    released.put(NAME, b"old")
    released.put("empty", b"")
    store = Store("s3", {**real_store, "path": path}, {})
    assert (store.names(), store.read(NAME), store.size("empty")) == ([NAME, "empty"], b"old", 0)
    store.write("new", iter(BLOCKS))
    assert bytes(released.get("new").bytes()) == b"".join(BLOCKS)
    for name in store.names():
        store.delete(name)
    assert store.names() == []


@pytest.mark.extended
def test_read_only_credentials_can_stream_but_not_delete(real_store):
    Store("s3", real_store, {}).write(NAME, iter(BLOCKS))
    reader = Store("s3", real_store | object_store.READ_KEYS, {})
    assert b"".join(reader.stream(NAME)) == b"".join(BLOCKS)
    assert (
        error_of(reader.delete, NAME) == f"{real_store['endpoint']}: AccessDenied: Access Denied"
    )


@pytest.mark.extended
def test_untidy_settings_are_normalised(real_store):
    typed = {name: f" {value}\r\n" for name, value in real_store.items()}
    typed |= {"bucket": "s3://backups/", "path": "/as//typed/\n", "s3-uri-style": "Host"}
    Store("s3", typed, {}).write(NAME, b"x")
    assert Store("s3", {**real_store, "path": "as/typed"}, {}).names() == [NAME]


@pytest.mark.extended
@pytest.mark.parametrize(
    ("setting", "cause"),
    [
        ("secret-key", "SignatureDoesNotMatch: The request signature"),
        ("access-key", "InvalidAccessKeyId: The access key ID"),
        ("bucket", "NoSuchBucket: The specified bucket does not exist"),
    ],
)
def test_real_store_error_identifies_wrong_setting(real_store, setting, cause):
    store = Store("s3", {**real_store, setting: "another"}, {})
    for text in (error_of(store.names), error_of(store.write, NAME, iter(BLOCKS))):
        assert text.startswith(f"{real_store['endpoint']}: {cause}")
        assert f"check {setting}" in text
