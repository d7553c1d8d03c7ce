"""uWSGI forks its workers in C, by default without Python's fork hooks."""

import os
import sys
from collections.abc import Callable

from ._errors import SettingsError


def is_host() -> bool:
    return hasattr(sys.modules.get("uwsgi"), "worker_id")


def require_threads() -> None:
    if is_host() and not getattr(sys.modules["uwsgi"], "has_threads", True):
        raise SettingsError("uWSGI runs without threads, so no change would arrive. Set its option enable-threads.")


def is_before_fork() -> bool:
    """Such a process must run no thread: if one holds or awaits the GIL at a fork, the new worker hangs."""
    uwsgi = sys.modules.get("uwsgi")
    return bool(uwsgi and is_host() and uwsgi.worker_id() == 0 and uwsgi.masterpid() in (0, os.getpid()))


def call_after_fork(callback: Callable[[], None]) -> None:
    """The program can replace this hook later, as importing uwsgidecorators does."""
    uwsgi = sys.modules["uwsgi"]
    earlier = getattr(uwsgi, "post_fork_hook", None)

    def hook() -> None:
        callback()
        if earlier:
            earlier()

    vars(uwsgi)["post_fork_hook"] = hook
