"""A snapshot as the server sends it, and its copy on disk."""

import contextlib
import hashlib
import json
import os
import stat
import tempfile
import time
from dataclasses import dataclass

from ._settings import Settings
from ._values import Node, build_node

# Content has worked when the process has run with it for so many seconds.
PUBLISHED_TRIAL = 10
IN_PROGRESS_TRIAL = 60


@dataclass(frozen=True, repr=False)
class RawSnapshot:
    body: bytes
    cursor: str
    revision: int
    sources: tuple[str, ...]
    secret: bool
    values: Node
    in_progress: bool = False
    rollback: bool = False


def parse_snapshot(body: bytes) -> RawSnapshot | None:
    """Returns None if the body is not a snapshot."""
    with contextlib.suppress(ValueError, TypeError, KeyError, AttributeError, OverflowError, RecursionError):
        payload = json.loads(body)
        cursor, values = payload["cursor"], payload["values"]
        if cursor and isinstance(cursor, str) and isinstance(values, dict):
            revision, sources = int(payload.get("revision", 0)), tuple(payload.get("sources", ()))
            root = build_node(values, payload.get("literals") or {}, payload.get("formats") or {}, "json")
            secret, in_progress = bool(payload.get("secret")), bool(payload.get("in_progress"))
            rollback = bool(payload.get("rollback"))
            return RawSnapshot(body, cursor, revision, sources, secret, root, in_progress, rollback)
    return None


class DiskCopy:
    """Stores the last snapshot that has worked, so that a program can start while no server is reachable."""

    def __init__(self, settings: Settings) -> None:
        servers = [url.geturl() for url in settings.servers]
        identity = json.dumps([servers, settings.path, settings.selection, settings.instance, settings.labels])
        self.path = (
            settings.copies_dir and settings.copies_dir / f"{hashlib.sha256(identity.encode()).hexdigest()}.json"
        )
        self._logger = settings.logger
        self._on_trial: tuple[RawSnapshot, float] | None = None  # with the time.monotonic() at which it has worked

    def start_trial(self, snapshot: RawSnapshot) -> None:
        """Takes each snapshot that the program begins to run with."""
        self._on_trial = snapshot, time.monotonic() + (IN_PROGRESS_TRIAL if snapshot.in_progress else PUBLISHED_TRIAL)

    def cancel_trial(self) -> None:
        self._on_trial = None

    def remaining_trial(self) -> float | None:
        """Returns the seconds until `save_if_proven` has something to do."""
        trial = self._on_trial
        return max(0, trial[1] - time.monotonic()) if trial else None

    def save_if_proven(self, *, at_planned_end: bool = False) -> None:
        if trial := self._on_trial:
            snapshot, due = trial
            if not snapshot.in_progress if at_planned_end else time.monotonic() >= due:
                self.save(snapshot)
                self.cancel_trial()

    def load(self) -> RawSnapshot | None:
        """Returns None unless the copy is a valid, regular file of this user, because the directory may be shared."""
        if not self.path:
            return None
        with contextlib.suppress(OSError):
            if os.name != "posix":
                return parse_snapshot(self.path.read_bytes())
            with open(self.path, "rb", opener=_open_nofollow) as file:
                status = os.fstat(file.fileno())
                if stat.S_ISREG(status.st_mode) and status.st_uid == os.geteuid():
                    return parse_snapshot(file.read())
        return None

    def save(self, snapshot: RawSnapshot) -> None:
        """Replaces the copy atomically. An I/O error is logged, not raised."""
        if not self.path:
            return
        try:
            self.path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
            descriptor, temp_path = tempfile.mkstemp(".tmp", dir=self.path.parent)  # mode 0600
            try:
                with open(descriptor, "wb") as file:
                    file.write(snapshot.body)
                    file.flush()
                    os.fsync(descriptor)
                os.replace(temp_path, self.path)
            except BaseException:
                os.unlink(temp_path)
                raise
        except OSError as error:
            self._logger.warning("Cannot write the copy on disk: %s. Set CONFIG_CENTER_COPIES to a directory.", error)


def _open_nofollow(path: str, flags: int) -> int:
    return os.open(path, flags | os.O_NOFOLLOW | os.O_NONBLOCK)  # a pipe would block
