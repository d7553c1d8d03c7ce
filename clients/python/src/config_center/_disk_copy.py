"""The copy of a snapshot on disk."""

import contextlib
import hashlib
import json
import os
import stat
import time
from dataclasses import replace

from . import _encryption
from ._errors import SettingsError
from ._secrets import omit_secrets
from ._settings import Settings
from ._snapshot import RawSnapshot, parse_snapshot

# Content has worked when the process has run with it for so many seconds.
PUBLISHED_TRIAL = 10
IN_PROGRESS_TRIAL = 60

_INSTALL_HINT = "Install the package cryptography, which cannot be imported"


def _parse_copy_without_secrets(content: bytes) -> RawSnapshot | None:
    with contextlib.suppress(ValueError, TypeError, KeyError, RecursionError):
        payload = json.loads(content)
        if snapshot := parse_snapshot(json.dumps(payload["snapshot"]).encode()):
            return replace(snapshot, omitted=tuple(payload["omitted"]))
    return None


class DiskCopy:
    """Stores the last snapshot that has worked, so that a program can start while no server is reachable."""

    def __init__(self, settings: Settings) -> None:
        servers = [url.geturl() for url in settings.servers]
        identity = json.dumps([servers, settings.path, settings.selection, settings.instance, settings.labels])
        self.path = (
            settings.copies_dir and settings.copies_dir / f"{hashlib.sha256(identity.encode()).hexdigest()}.json"
        )
        self.problem: str | None = None
        """Says after `load` what can keep the program from using the copy, and what to do."""
        self._settings = settings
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
        """Returns None if there is no copy that can be opened. One that is not protected yet is replaced."""
        if not self.path:
            return None
        key = self._key()  # also without a file, so that no other thread has to import cryptography
        content = self._read() or b""
        if content.startswith(_encryption.HEADER):
            if key and (body := _encryption.decrypt(content, key)):
                return parse_snapshot(body)
            self.problem = "The copy on disk cannot be decrypted" + (
                ": it is damaged, or was saved with another access key or CONFIG_CENTER_COPY_KEY."
                if _encryption.is_available()
                else f". {_INSTALL_HINT}."
            )
        elif snapshot := parse_snapshot(content):
            if key or snapshot.secret:
                self.save(snapshot)
            return snapshot
        elif snapshot := _parse_copy_without_secrets(content):
            self.problem = (
                "The copy on disk was saved without its secrets, which could not be encrypted. "
                f"{self._encryption_hint()}, and start once while a server responds."
            )
            return None if key else snapshot  # With a key, the start saves a complete copy at once.
        return None

    def _key(self) -> str | None:
        key = self._settings.copy_key()
        return key if key and _encryption.is_available() else None

    def _encryption_hint(self) -> str:
        return _INSTALL_HINT if self._settings.copy_key() and not self._key() else "Set CONFIG_CENTER_COPY_KEY"

    def _encode(self, snapshot: RawSnapshot) -> bytes:
        if key := self._key():
            return _encryption.encrypt(snapshot.body, key)
        if snapshot.secret and (content := omit_secrets(snapshot.body)):
            self._logger.warning(
                "The copy on disk is saved without its secrets, so a start that needs them also needs a server. %s.",
                self._encryption_hint(),
            )
            return content
        return snapshot.body

    def _read(self) -> bytes | None:
        """Returns None unless the copy is a regular file of this user, because the directory may be shared."""
        if not self.path:
            return None
        with contextlib.suppress(OSError):
            if os.name != "posix":
                return self.path.read_bytes()
            with open(self.path, "rb", opener=_open_nofollow) as file:
                status = os.fstat(file.fileno())
                if stat.S_ISREG(status.st_mode) and status.st_uid == os.geteuid():
                    return file.read()
        return None

    def save(self, snapshot: RawSnapshot) -> None:
        """Replaces the copy atomically. An I/O error is logged, not raised."""
        if not self.path:
            return
        try:
            content = self._encode(snapshot)
            self.path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
            # The module tempfile would import shutil and three compression libraries.
            temp_path = self.path.with_name(f"{os.urandom(8).hex()}.tmp")
            file = open(temp_path, "xb", opener=_open_private)
            try:
                with file:
                    file.write(content)
                    file.flush()
                    os.fsync(file.fileno())
                os.replace(temp_path, self.path)
            except BaseException:
                os.unlink(temp_path)
                raise
        except OSError as error:
            self._logger.warning("Cannot write the copy on disk: %s. Set CONFIG_CENTER_COPIES to a directory.", error)
        except SettingsError as error:
            self._logger.warning("Cannot encrypt the copy on disk. %s", error)


def _open_nofollow(path: str, flags: int) -> int:
    return os.open(path, flags | os.O_NOFOLLOW | os.O_NONBLOCK)  # a pipe would block


def _open_private(path: str, flags: int) -> int:
    return os.open(path, flags, 0o600)
