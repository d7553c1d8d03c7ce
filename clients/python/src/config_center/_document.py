"""A snapshot as the server sends it, and its copy on disk."""

import contextlib
import hashlib
import json
import os
import stat
import tempfile
from dataclasses import dataclass
from typing import Any

from ._decode import Number
from ._settings import Settings


@dataclass(frozen=True, repr=False)
class Document:
    body: bytes
    cursor: str
    revision: int
    sources: tuple[str, ...]
    secret: bool
    values: dict[str, Any]


def parse(body: bytes) -> Document | None:
    """None if the body is not a snapshot."""
    with contextlib.suppress(ValueError, TypeError, KeyError, OverflowError, RecursionError):
        members = json.loads(body, parse_float=Number)
        cursor, values = members["cursor"], members["values"]
        if cursor and isinstance(cursor, str) and isinstance(values, dict):
            revision, sources = int(members.get("revision", 0)), tuple(members.get("sources", ()))
            return Document(body, cursor, revision, sources, bool(members.get("secret")), values)
    return None


class Copy:
    def __init__(self, settings: Settings) -> None:
        servers = [url.geturl() for url in settings.servers]
        identity = json.dumps([servers, settings.path, settings.selection, settings.instance, settings.labels])
        self.file = settings.copies and settings.copies / f"{hashlib.sha256(identity.encode()).hexdigest()}.json"
        self._logger = settings.logger

    def load(self) -> Document | None:
        """None also for a link or a file of another user: the folder can be shared."""
        if not self.file:
            return None
        with contextlib.suppress(OSError):
            if os.name != "posix":
                return parse(self.file.read_bytes())
            with open(self.file, "rb", opener=_open_directly) as file:
                status = os.fstat(file.fileno())
                if stat.S_ISREG(status.st_mode) and status.st_uid == os.geteuid():
                    return parse(file.read())
        return None

    def save(self, document: Document) -> None:
        if not self.file:
            return
        try:
            self.file.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
            descriptor, temporary = tempfile.mkstemp(".tmp", dir=self.file.parent)  # mode 0600
            try:
                with open(descriptor, "wb") as file:
                    file.write(document.body)
                    file.flush()
                    os.fsync(descriptor)
                os.replace(temporary, self.file)
            except BaseException:
                os.unlink(temporary)
                raise
        except OSError as error:
            self._logger.warning("Cannot write the copy on disk: %s. Set CONFIG_CENTER_COPIES to a folder.", error)


def _open_directly(path: str, flags: int) -> int:
    return os.open(path, flags | os.O_NOFOLLOW | os.O_NONBLOCK)  # a pipe would block
