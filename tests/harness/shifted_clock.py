"""The clocks of nodes and commands, shifted by tests/cluster/shifted_clock.cc."""

import os
import struct
import time

from harness.node import BINARY, wait_until

LIBRARY = os.path.join(os.path.dirname(BINARY), "tests/libshifted_clock.so")
MINUTE, DAY = 60, 86400


class ShiftedClock:
    """Processes with `environment` have a clock that is ahead by `seconds`. That can change while they run."""

    def __init__(self, file, seconds=0):
        assert os.path.exists(LIBRARY), f"{LIBRARY} is missing: build the target shifted_clock"
        directory, name = os.path.split(LIBRARY)  # LD_PRELOAD cannot hold a path with a space
        self.environment = {"LD_LIBRARY_PATH": directory, "LD_PRELOAD": name, "SHIFTED_CLOCK": str(file)}
        self._file = file
        self._drifts_until = 0
        file.write_bytes(bytes(32))  # struct Shift
        self.set(seconds)

    def set(self, seconds):
        self._seconds = seconds
        with open(self._file, "r+b") as file:  # in place: the processes have mapped it
            file.write(struct.pack("q", seconds))

    def drift(self, percent, seconds):
        """For this time the monotonic clock is first too fast and then too slow, by `percent`. Does nothing while it
        drifts: the clock would jump."""
        now = time.monotonic_ns()
        if now < self._drifts_until:
            return
        self._drifts_until = now + int(seconds * 1e9)
        with open(self._file, "r+b", buffering=0) as file:
            file.seek(8)
            file.write(struct.pack("qq", percent, now))
            file.write(struct.pack("q", self._drifts_until))  # last: it starts the drift

    def advance_until(self, predicate, description):
        """Like wait_until(), while a minute passes in each second. One step would not do: a scheduler that starts to
        wait after it waits for the next minute."""
        started_at, before = time.monotonic(), self._seconds

        def step():
            self.set(before + MINUTE * (1 + int(time.monotonic() - started_at)))
            return predicate()

        return wait_until(step, description)
