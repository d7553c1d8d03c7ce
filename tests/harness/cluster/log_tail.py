"""The end of a node's log: finds the batches of entries in its open segment, and damages them.

src/store/consensus/storage/segment_format.h has the format."""

import contextlib
import dataclasses
import struct
from zlib import crc32


@dataclasses.dataclass
class Batch:
    start: int
    end: int
    is_intact: bool  # both checksums are right


def last_batch(node):
    """(segment, its content, the last complete batch) of the segment that is being written; None if there is none."""
    for segment in sorted((node.data / "raft").glob("open-*"), key=_number, reverse=True):
        with contextlib.suppress(FileNotFoundError):  # it is complete, and has another name
            content = segment.read_bytes()
            whole = [batch for batch in batches(content) if batch.is_intact]
            if whole:
                return segment, content, whole[-1]
    return None


def _number(segment):
    return int(segment.name.removeprefix("open-"))


def batches(content):
    offset = 16
    while offset + 16 <= len(content) and (count := struct.unpack_from("<Q", content, offset + 8)[0]):
        header = content[offset + 8 : offset + 16 + 16 * count]
        size = sum(struct.unpack_from("<I", header, 8 + 16 * entry + 12)[0] for entry in range(count))
        end = offset + 8 + len(header) + size
        data = content[end - size : end]
        yield Batch(
            offset,
            end,
            end <= len(content) and content[offset : offset + 8] == struct.pack("<II", crc32(header), crc32(data)),
        )
        offset = end
