# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Configures boto3 for any S3-compatible store, and turns its failures into ``StoreError``."""

import os
import re
import socket
import ssl
from http.client import HTTPException, IncompleteRead
from typing import Any

import boto3
import botocore.session
from botocore import handlers
from botocore.awsrequest import AWSPreparedRequest, AWSResponse
from botocore.config import Config
from botocore.exceptions import BotoCoreError, ClientError, IncompleteReadError
from botocore.httpsession import URLLib3Session
from botocore.loaders import Loader
from botocore.parsers import ResponseParserError
from msgspec import convert
from urllib3.exceptions import HTTPError

from backups.store import failures
from backups.store.failures import Refusal, StoreError, TransientError, element
from backups.store.settings import DEFAULT_REGION, Route, S3Settings
from core.values.base import Hidden, Value
from tls_context import client_context

_COMPLETION_SILENCE_S = 300.0
"""Timeout for completing a multipart upload. Some stores respond only after they have assembled
all parts."""
_MOST_CONNECTIONS = 64
"""More than the requests that a process sends at once; urllib3 warns about each further one."""
_NO_FILES = {
    "profile": (None, None, None, None),
    "config_file": (None, None, os.devnull, None),
    "credentials_file": (None, None, os.devnull, None),
}
_LOADER = Loader(
    [os.path.join(folder, "data") for folder in botocore.__path__],
    include_default_search_paths=False,
)
"""Reads botocore's description of S3 once, from beside its archive and from nowhere else."""
_DOCUMENTS = {
    "ListObjectsV2": "ListBucketResult",
    "ListMultipartUploads": "ListMultipartUploadsResult",
    "CreateMultipartUpload": "InitiateMultipartUploadResult",
    "CompleteMultipartUpload": "CompleteMultipartUploadResult",
}
"""The root element of each XML response. botocore would read a web page as an empty listing."""
_NOT_XML = re.compile("[\x00-\x08\x0b\x0c\x0e-\x1f\ufffe\uffff]|&#(?:x([0-9a-fA-F]+)|([0-9]+));")
_REGION_CODES = {
    "AuthorizationHeaderMalformed",
    "IllegalLocationConstraintException",
    "InvalidRegion",
    "InvalidRegionName",
    "PermanentRedirect",
}
_ADVICE = {
    "InvalidAccessKeyId": "check access-key",
    "NoSuchBucket": "create it, or check bucket",
    "RequestTimeTooSkewed": "set the clock of the Kubernetes node or of the store",
    "SignatureDoesNotMatch": "check secret-key and region",
}


class RangeError(StoreError):
    """The requested range starts after the end of the object."""


class _TlsSocket(ssl.SSLSocket):
    def sendall(self, data: Any, flags: int = 0) -> None:
        try:
            super().sendall(data, flags)
        except ssl.SSLEOFError as e:
            # A store may reject a request and close early. After this error, urllib3 still reads
            # the response.
            raise BrokenPipeError from e


class _Connections(URLLib3Session):
    """Trusts the system's CAs and each configured certificate: root, intermediate or leaf.

    The ``verify`` option of boto3 takes only one file, and only roots.
    """

    def __init__(self, route: Route):
        self._context = None
        if route.url.scheme == "https":
            self._context = client_context()
            self._context.load_default_certs()
            self._context.sslsocket_class = _TlsSocket
            self._context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
            if route.certificates:
                self._context.load_verify_locations(cadata=route.certificates)
        if route.proxy and route.proxy.scheme != "http":
            raise StoreError(f"juju-{route.url.scheme}-proxy: expected an http:// address")
        proxies = {route.url.scheme: route.proxy_with_login} if route.proxy else {}
        super().__init__(
            proxies=proxies, timeout=failures.SILENCE_S, max_pool_connections=_MOST_CONNECTIONS
        )

    def _get_ssl_context(self) -> Any:
        return self._context

    def _setup_ssl_cert(self, conn: Any, url: str, verify: object) -> None:
        """Add no CAs to the context, which already requires a valid certificate."""


class Entry(Value, rename="pascal"):
    """An object or an unfinished upload in a listing."""

    key: str = ""
    upload_id: str = ""


class Response(Value, rename="pascal"):
    """The fields that the charm reads from any response. Those that it lacks are empty."""

    body: Hidden[bytes] = b""
    content_range: str = ""
    e_tag: str = ""
    upload_id: str = ""
    contents: tuple[Entry, ...] = ()
    uploads: tuple[Entry, ...] = ()
    is_truncated: bool = False
    next_continuation_token: str = ""


class S3Client:
    """Sends each request once, to the configured endpoint, with the configured keys."""

    def __init__(self, settings: S3Settings):
        self._settings = settings
        self._region = settings.region or DEFAULT_REGION
        self._address = settings.route.address
        self._connections = _Connections(settings.route)
        core = botocore.session.Session(_NO_FILES)
        core.register_component("data_loader", _LOADER)
        core.set_credentials(settings.access_key, settings.secret_key)
        # Dates are not used, and parsing them is most of the cost of a listing.
        core.get_component("response_parser_factory").set_parser_defaults(timestamp_parser=str)
        # The settings are validated already, and allow Ceph's TENANT:BUCKET.
        core.unregister("before-parameter-build.s3", handlers.validate_bucket_name)
        # Some proxies refuse or ignore "Expect: 100-continue".
        core.unregister("before-call.s3", handlers.add_expect_header)
        core.register("before-call.s3", self._prepare)
        core.register("before-send.s3", self._send)
        # botocore would take a listing with a control character in a key for a server error.
        core.unregister("before-parse.s3.*", handlers._handle_200_error)
        core.register("before-parse.s3", self._check_document)
        session = boto3.Session(botocore_session=core)
        self._clients = {signs: self._client(session, signs) for signs in (True, False)}

    def _client(self, session: boto3.Session, signs_body: bool) -> Any:
        style = "virtual" if self._settings.route.has_bucket_in_host else "path"
        config = Config(
            signature_version="s3v4",
            s3={"addressing_style": style, "payload_signing_enabled": signs_body},
            # Many stores refuse the CRC checksums that are the default.
            request_checksum_calculation="when_required",
            response_checksum_validation="when_required",
            retries={"mode": "standard", "total_max_attempts": 1},
            # The mode "auto" would ask the instance metadata service.
            defaults_mode="legacy",
            proxies={},
        )
        return session.client(
            "s3", DEFAULT_REGION, endpoint_url=str(self._settings.endpoint), config=config
        )

    def call(self, method: str, *, signs_body: bool = True, **parameters: Any) -> Response:
        """Call a method of boto3 on the bucket, and read the whole response."""
        try:
            send = getattr(self._clients[signs_body], method)
            result = send(Bucket=self._settings.bucket, **parameters)
            if "Body" in result:
                result["Body"] = result["Body"].read()
        except (ClientError, ResponseParserError) as e:
            raise StoreError(f"{self._address}: the response is malformed; check endpoint") from e
        except (BotoCoreError, HTTPError) as e:
            # A firewall may have dropped all idle connections, and each would time out in turn.
            self._connections.close()
            is_completion = method == "complete_multipart_upload"
            silence_s = _COMPLETION_SILENCE_S if is_completion else failures.SILENCE_S
            raise self._connection_error(_cause(e), silence_s) from e
        return convert(result, Response)

    # Handlers of botocore's events

    def _prepare(self, model: Any, context: dict[str, Any], **_: object) -> None:
        # A client's own region must be a DNS label, but a store's region can have any name.
        context.setdefault("signing", {})["region"] = self._region
        if model.name == "CompleteMultipartUpload":
            context["read_timeout"] = _COMPLETION_SILENCE_S

    def _send(self, request: AWSPreparedRequest, **_: object) -> AWSResponse:
        """Raise for an error response, before botocore drops its text or follows a redirect."""
        response = self._connections.send(request)
        # S3 sends the status 200 before it knows whether it can complete an upload.
        has_failed_late = request.method == "POST" and b"<Error>" in response.content
        if has_failed_late or response.status_code >= 300:
            raise self._refusal(response)
        return response

    def _check_document(
        self, operation_model: Any, response_dict: dict[str, Any], **_: object
    ) -> None:
        if not (name := _DOCUMENTS.get(operation_model.name)):
            return
        text = response_dict["body"].decode(errors="replace").strip()
        if not re.search(rf"<(\w+:)?{name}\b", text):
            raise StoreError(f"{self._address}: the response is not an S3 {name}; check endpoint")
        response_dict["body"] = _NOT_XML.sub(_xml_character, text).encode()

    # Messages

    def _refusal(self, response: AWSResponse) -> StoreError:
        body = response.content.decode(errors="replace")
        keys = [self._settings.access_key, self._settings.secret_key]
        refusal = Refusal.parse(response.status_code, body, keys)
        region = response.headers.get("x-amz-bucket-region") or element(body, "Region")
        has_other_region = region not in ("", self._region)
        if refusal.code in _REGION_CODES or (has_other_region and refusal.code not in _ADVICE):
            advice = f"set region={region}" if has_other_region else "check region"
        elif not refusal.code and refusal.status < 500:
            advice = "check endpoint"
        else:
            advice = _ADVICE.get(refusal.code, "")
        if "region" in advice and not self._settings.region:
            advice += f" (no region is set, so {DEFAULT_REGION} was used)"
        error = refusal.error(self._address, advice)
        return RangeError(str(error)) if refusal.status == 416 else error

    def _connection_error(self, error: BaseException, silence_s: float) -> StoreError:
        match error:
            case ssl.SSLCertVerificationError():
                return StoreError(
                    f"{self._address}: its certificate is not accepted: "
                    f"{error.verify_message.rstrip('.')}; check tls-ca-chain and endpoint"
                )
            case (
                ssl.SSLEOFError()
                | ssl.SSLZeroReturnError()
                | IncompleteRead()
                | IncompleteReadError()
            ):
                cause = "the connection closed before the response was complete"
            case ssl.SSLError(reason="WRONG_VERSION_NUMBER" | "RECORD_LAYER_FAILURE"):
                return StoreError(
                    f"{self._address}: it does not use TLS; start endpoint with http://"
                )
            case ssl.SSLError():
                return StoreError(f"{self._address}: TLS failed: {error.reason}")
            case TimeoutError():
                cause = f"timed out, no answer for {silence_s:g} s"
            case socket.gaierror():
                cause = f"the host name does not resolve: {error.strerror}"
            case OSError() if str(error).startswith("Tunnel connection failed: 4"):
                return StoreError(f"{self._address}: {error}")
            case OSError():
                cause = error.strerror or str(error)
            case HTTPException():
                return StoreError(f"{self._address}: the response is not HTTP; check endpoint")
            case HTTPError():
                cause = str(error)
            case _:
                return StoreError(f"{self._address}: {error}")
        return TransientError(f"{self._address}: {cause}")


def _cause(error: BaseException) -> BaseException:
    """Return the error of the socket, TLS or HTTP that botocore and urllib3 have wrapped."""
    while isinstance(error, (BotoCoreError, HTTPError)):
        if isinstance(error, (IncompleteRead, IncompleteReadError)):
            break
        inner = error.__cause__ or error.__context__
        # A StoreError is an earlier failure, which this request was to clean up after.
        if inner is None or isinstance(inner, StoreError):
            break
        error = inner
    return error


def _xml_character(found: re.Match[str]) -> str:
    """Return U+FFFD if the matched character is invalid in XML; otherwise keep the character.

    Object keys may contain such characters, and some stores include them in XML responses.
    """
    number = int(found[1], 16) if found[1] else int(found[2] or 0)
    is_allowed = 0x20 <= number < 0xD800 or 0xE000 <= number < 0xFFFE or 0xFFFF < number < 0x110000
    return found[0] if is_allowed else "\ufffd"
