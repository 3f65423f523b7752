# Copyright 2026 Canonical Ltd.
# See LICENSE file for licensing details.

"""Where requests go; tests/functional/test_backups.py has a real store."""

import json

import pytest

from backup_store import Store, StoreError, endpoint, part_bytes

AZURE = "https://shop.blob.core.windows.net"


@pytest.mark.parametrize(
    ("kind", "given", "used"),
    [
        ("azure", "abfss://backups@shop.dfs.core.windows.net/", AZURE),
        ("azure", "wasbs://backups@shop.blob.core.windows.net/", AZURE),
        ("azure", f"{AZURE}/backups", AZURE),
        ("azure", "abfs://backups@shop.dfs.core.windows.net/", AZURE.replace("https", "http")),
        ("azure", "http://store:10000/shop/backups", "http://store:10000/shop"),
        ("azure", None, ""),
        ("s3", "https://s3.amazonaws.com", ""),
        ("s3", " S3.example.com:9000/\n", "https://s3.example.com:9000"),
        ("s3", "HTTP://[::1]:9000", "http://[::1]:9000"),
    ],
)
def test_endpoints_are_taken_as_integrators_and_people_write_them(kind, given, used):
    assert endpoint(kind, {"endpoint": given, "container": "backups"}) == used


@pytest.mark.parametrize("size", [0, 10**9, 10**11, 10**12])
def test_any_size_fits_into_the_parts_that_s3_takes(size):
    assert part_bytes(size) >= 5 * 2**20
    assert part_bytes(size) * 10_000 > size


def test_the_clients_of_azure_and_google_are_made_of_what_their_integrators_publish():
    azure = {"container": "backups", "storage-account": "shop", "secret-key": "a2V5"}
    assert Store("azure", {**azure, "path": "/redis/"}, {}).path == "redis"
    key = {"private_key": "", "private_key_id": "1", "client_email": "", "disable_oauth": True}
    assert Store("gcs", {"bucket": "backups", "secret-key": json.dumps(key)}, {}).path == ""
    with pytest.raises(StoreError, match="service account"):
        Store("gcs", {"bucket": "backups", "secret-key": "no JSON"}, {})
