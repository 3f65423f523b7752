# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Every data type of each image's server survives a backup and restore."""

import pytest

from tests.functional.helpers.data_types import write_each_type
from tests.functional.helpers.images import FROM_CONDA, FROM_DEBIAN, selected_and
from tests.functional.helpers.pod_agent import ClusterFactory
from tests.functional.helpers.real_cluster import TIMEOUT_S, wait_until
from tests.functional.helpers.restore import BACKUP, start_on_image, start_restore, take_backup
from trials import server_image

IMAGES = selected_and(extended=("charmed-redis", *FROM_DEBIAN), long=FROM_CONDA)


@pytest.mark.parametrize("name", IMAGES)
def test_each_type_of_data_is_saved_and_restored(make_cluster: ClusterFactory, name: str):
    node, image_root = start_on_image(make_cluster, name)
    client = node.client()
    # redis-py would parse the reply of COMMAND LIST like that of COMMAND.
    client.set_response_callback("COMMAND", lambda reply: reply)
    reads = write_each_type(client)
    assert any("HEXPIRETIME" in each for each in reads) == (
        server_image.version(name).is_at_least(redis=(7, 4), valkey=(9,))
    )

    def data() -> dict[str, object]:
        return {each: client.execute_command(*each.split()) for each in reads}

    before = data()
    take_backup(node, image_root)
    client.flushall()
    client.function_flush()
    assert start_restore(node, image_root=image_root).wait(timeout=TIMEOUT_S) == 0, node.log(
        "restore"
    )
    assert data() == before
    node.kill("redis")
    node.start_redis(image_root)
    wait_until(lambda: data() == before, "the AOF is loaded")

    # Test corrupt files on each image, because the output of the RDB checker differs.
    backup = node.directory / "etc" / BACKUP
    intact = backup.read_bytes()
    for content, cause in (
        (intact + b"?", f"1 bytes follow the end of the data, at byte {len(intact)}"),
        (intact[:-4], "it is damaged: Unexpected EOF reading RDB file"),
    ):
        backup.write_bytes(content)
        assert start_restore(node, image_root=image_root).wait(timeout=TIMEOUT_S) == 1
        assert cause in node.log("restore")
