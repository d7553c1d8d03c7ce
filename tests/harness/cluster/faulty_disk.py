"""A disk that is slow, hangs or fails, by tests/linearizability/preload/disk_faults.cc. It needs no root."""

import os
import struct

from harness import shifted_clock

LIBRARY = os.path.join(os.path.dirname(shifted_clock.LIBRARY), "libdisk_faults.so")
SYNC_MILLISECONDS, SYNCS_DISTURBED, WRITE_MILLISECONDS = 16, 20, 24  # offsets in its struct Control


class FaultyDisk:
    """The disk of the directory `data`, for processes with `environment`. Each change also affects syncs that wait."""

    def __init__(self, file, data):
        assert os.path.exists(LIBRARY), f"{LIBRARY} is missing: build the target disk_faults"
        directory, name = os.path.split(LIBRARY)  # LD_PRELOAD cannot hold a path with a space
        self.environment = {
            "LD_LIBRARY_PATH": directory,
            "LD_PRELOAD": name,
            "DISK_FAULTS_CONTROL": str(file),
            "DISK_FAULTS_DATA": str(data.resolve()),
            "DISK_FAULTS_LOG": str(data.resolve() / "raft"),
        }
        self._file = file
        file.write_bytes(bytes(64))

    def set_sync_delay(self, milliseconds):
        self._set(SYNC_MILLISECONDS, milliseconds)

    def set_state_write_delay(self, milliseconds):
        """Each write of a page of the state. The time of applying then grows with the size of a change."""
        self._set(WRITE_MILLISECONDS, milliseconds)

    def hang(self):
        """Syncs neither end nor fail."""
        self.set_sync_delay(2**31 - 1)

    def fail(self):
        """Syncs fail with EIO."""
        self.set_sync_delay(-1)

    def heal(self):
        self.set_sync_delay(0)
        self.set_state_write_delay(0)

    def faulted_sync_count(self):
        """How many were delayed or have failed so far."""
        return struct.unpack_from("i", self._file.read_bytes(), SYNCS_DISTURBED)[0]

    def _set(self, offset, value):
        with open(self._file, "r+b") as file:  # in place: the processes have mapped it
            file.seek(offset)
            file.write(struct.pack("i", value))
