"""Tells a planned end of the process from a crash, without changing how the process ends."""

import _thread
import atexit
import functools
import os
import signal
import sys
import threading
import time
from collections.abc import Callable
from typing import Any

from . import _uwsgi
from ._errors import cancellation_errors

GOODBYE_TIMEOUT = 1.0

_goodbyes: set[Callable[[float, bool], None]] = set()
_forking = threading.local()


def add(goodbye: Callable[[float, bool], None]) -> None:
    """Calls it at a planned end, with a time.monotonic() deadline and whether the end is known to be clean."""
    _goodbyes.add(goodbye)
    # Process 1 ignores a signal without a handler, and uWSGI has handlers that Python does not see.
    if _in_main_thread() and _sigterm_handler() == signal.SIG_DFL and os.getpid() != 1 and not _uwsgi.is_host():
        signal.signal(signal.SIGTERM, _on_sigterm)


def remove(goodbye: Callable[[float, bool], None]) -> None:
    _goodbyes.discard(goodbye)
    if not _goodbyes and _in_main_thread() and _sigterm_handler() is _on_sigterm:
        signal.signal(signal.SIGTERM, signal.SIG_DFL)


def sees_sigterm() -> bool:
    """Whether an end by SIGTERM will call the goodbyes. A program's own handler is expected to lead to an exit."""
    handler = _sigterm_handler()
    if handler is _on_sigterm:
        return True
    if not callable(handler) or _uwsgi.is_host():
        return False
    # This finds the usual way around an exit: the handler restores the default action, and calls os.kill.
    return "kill" not in getattr(getattr(handler, "__code__", None), "co_names", ())


def is_failing(error: BaseException | None = None) -> bool:
    """Whether the process is ending with an error, or would if nothing caught this one."""
    if isinstance(error, SystemExit):
        return not _is_success(error.code)
    if error is not None and not isinstance(error, (GeneratorExit, *cancellation_errors())):
        return True
    return is_exiting() and _has_failed()


def is_exiting() -> bool:
    """Whether the main thread has ended, as it has during atexit. That may have been by sys.exit(1)."""
    return not threading.main_thread().is_alive()


def _has_failed() -> bool:
    """Whether an uncaught exception has ended the main thread. Python does not reveal the status of an exit."""
    return hasattr(sys, "last_value")


def _is_success(status: object) -> bool:
    return status in (None, 0, 128 + signal.SIGTERM)


def _in_main_thread() -> bool:
    return threading.current_thread() is threading.main_thread()


def _sigterm_handler() -> object:
    return signal.getsignal(signal.SIGTERM)


def _say_goodbyes(*, is_clean: bool = True) -> None:
    """Uses a native thread: this one can hold any lock, and gevent would run other greenlets while it waits for I/O."""
    if not _goodbyes:
        return
    deadline = time.monotonic() + GOODBYE_TIMEOUT

    def run() -> None:
        for goodbye in _goodbyes.copy():
            goodbye(deadline, is_clean)
        done.release()

    original = getattr(sys.modules.get("gevent.monkey"), "get_original", lambda _, name: getattr(_thread, name))
    done = original("_thread", "allocate_lock")()
    done.acquire()
    try:
        original("_thread", "start_new_thread")(run, ())
    except RuntimeError:  # Python 3.12 starts no thread during atexit.
        run()
    done.acquire(timeout=GOODBYE_TIMEOUT)


def _on_sigterm(number: int, _: object) -> None:
    if _sigterm_handler() is not _on_sigterm:
        return  # The program's handler calls the one that it has replaced.
    signal.signal(number, signal.SIG_DFL)
    try:
        _say_goodbyes()
    finally:
        os.kill(os.getpid(), number)


def _on_raise_signal(number: int) -> None:
    # After its shutdown, uvicorn restores the default action, and raises the signal again.
    if number == signal.SIGTERM and _sigterm_handler() == signal.SIG_DFL:
        _say_goodbyes()


def _call_before(module: Any, name: str, hook: Callable[..., object]) -> None:
    if original := getattr(module, name, None):

        @functools.wraps(original)
        def wrapper(*args: Any, **kwargs: Any) -> Any:
            try:
                hook(*[*args, *kwargs.values()][:1])
            finally:
                original(*args, **kwargs)

        wrapper.__module__ = module.__name__  # for pickle
        setattr(module, name, wrapper)


def _before_fork() -> None:
    # Python discards the signals that a child gets before its hooks have run. The kernel keeps a blocked one.
    if _sigterm_handler() is _on_sigterm:
        _forking.mask = signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])


def _after_fork() -> None:
    if (mask := vars(_forking).pop("mask", None)) is not None:
        signal.pthread_sigmask(signal.SIG_SETMASK, mask)


# The children of multiprocessing and uvicorn skip atexit.
_call_before(os, "_exit", lambda status: _say_goodbyes() if _is_success(status) else None)
_call_before(signal, "raise_signal", _on_raise_signal)
atexit.register(lambda: None if _has_failed() else _say_goodbyes(is_clean=False))
if hasattr(os, "register_at_fork"):  # not on Windows
    os.register_at_fork(before=_before_fork, after_in_parent=_after_fork, after_in_child=_after_fork)
