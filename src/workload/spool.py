# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Buffers a large segment in a temporary file until it is uploaded."""

import logging
import os
import tempfile
import weakref
from collections.abc import Iterator
from typing import IO

logger = logging.getLogger(__name__)

_BLOCK_BYTES = 1 << 20


class Spool:
    """A re-iterable buffer of up to ``size`` bytes read from a stream.

    If the disk is full, the rest is kept in memory so that archiving can continue.
    """

    def __init__(self, source: IO[bytes], size: int):
        self._file_bytes, self._rest = 0, list[bytes]()
        block = b""
        try:
            # An unnamed file, so that a crash leaves nothing behind.
            self._file = tempfile.TemporaryFile(buffering=0)  # noqa: SIM115
            weakref.finalize(self, self._file.close)
            while block := block or source.read(min(_BLOCK_BYTES, size - self._file_bytes)):
                written = self._file.write(block)
                self._file_bytes, block = self._file_bytes + written, block[written:]
        except ConnectionError:
            raise
        except OSError as e:
            logger.warning("A large segment is kept in memory: %s", e)
            self._rest = [block, source.read(size - self._file_bytes - len(block))]

    def __len__(self) -> int:
        return self._file_bytes + sum(map(len, self._rest))

    def __iter__(self) -> Iterator[bytes]:
        for offset in range(0, self._file_bytes, _BLOCK_BYTES):
            yield os.pread(self._file.fileno(), _BLOCK_BYTES, offset)
        yield from filter(None, self._rest)
