"""A snapshot as the server sends it, and its copy on disk."""

import contextlib
import hashlib
import json
import os
import stat
import tempfile
from dataclasses import dataclass

from ._settings import Settings
from ._values import Node, build_node


@dataclass(frozen=True, repr=False)
class RawSnapshot:
    body: bytes
    cursor: str
    revision: int
    sources: tuple[str, ...]
    secret: bool
    values: Node


def parse_snapshot(body: bytes) -> RawSnapshot | None:
    """Returns None if the body is not a snapshot."""
    with contextlib.suppress(ValueError, TypeError, KeyError, AttributeError, OverflowError, RecursionError):
        payload = json.loads(body)
        cursor, values = payload["cursor"], payload["values"]
        if cursor and isinstance(cursor, str) and isinstance(values, dict):
            revision, sources = int(payload.get("revision", 0)), tuple(payload.get("sources", ()))
            root = build_node(values, payload.get("literals") or {}, payload.get("formats") or {}, "json")
            return RawSnapshot(body, cursor, revision, sources, bool(payload.get("secret")), root)
    return None


class DiskCopy:
    """Stores the last accepted snapshot, so that a program can start while no server is reachable."""

    def __init__(self, settings: Settings) -> None:
        servers = [url.geturl() for url in settings.servers]
        identity = json.dumps([servers, settings.path, settings.selection, settings.instance, settings.labels])
        self.path = (
            settings.copies_dir and settings.copies_dir / f"{hashlib.sha256(identity.encode()).hexdigest()}.json"
        )
        self._logger = settings.logger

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
