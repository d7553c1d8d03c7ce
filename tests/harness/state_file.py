"""Changes of the state file behind the back of a stopped node."""

import contextlib
import functools
import sqlite3
import struct

PAGE, CONTENT = 4096, 4080  # bytes; the checksum is in the rest: src/store/state/sqlite/page_checksums.cc


def _mix(hash_, word):
    product = (hash_ ^ word) * 0x9E3779B97F4A7C15 % 2**64
    return (product << 29 | product >> 35) % 2**64


@functools.cache
def _with_checksum(content):
    words = struct.unpack(f"<{CONTENT // 8}Q", content)
    lanes = [functools.reduce(_mix, words[lane::6], lane + 1) for lane in range(6)]
    high, low = divmod(functools.reduce(_mix, [*lanes, 0], 0), 2**32)
    return content + struct.pack("<4I", low, high, -(2 * low + high) % 2**32, -(low + high) % 2**32)


@contextlib.contextmanager
def edited_state(node):
    """A connection to the state. Afterwards all pages have valid checksums, as if the node had made the changes."""
    assert node.process is None, "the node must be stopped"
    file = node.data / "state.db"
    with contextlib.closing(sqlite3.connect(file)) as state, state:
        yield state
    pages = file.read_bytes()
    file.write_bytes(
        b"".join(_with_checksum(pages[offset : offset + CONTENT]) for offset in range(0, len(pages), PAGE))
    )


def flip_bit(file, offset, bit=0):
    with open(file, "r+b") as opened:
        opened.seek(offset)
        (byte,) = opened.read(1)
        opened.seek(offset)
        opened.write(bytes([byte ^ 1 << bit]))
