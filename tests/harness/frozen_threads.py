"""Holds single threads of a node still, as endless work would. A signal can only stop all of them."""

import contextlib
import ctypes
import os
import pathlib
import time

import pytest

_PTRACE_DETACH, _PTRACE_SEIZE, _PTRACE_INTERRUPT = 17, 0x4206, 0x4207
_WAIT_FOR_THREADS = 0x40000000  # __WALL


def _ptrace(request, thread_id):
    libc = ctypes.CDLL(None, use_errno=True)
    if libc.ptrace(ctypes.c_long(request), ctypes.c_long(thread_id), None, None) != 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


def _is_asleep(thread):
    return (thread / "stat").read_text().rpartition(")")[2].split()[0] == "S"


def _count_runs(thread):
    return int((thread / "schedstat").read_text().split()[2])


def _freeze(thread):
    """Catches it in its sleep, because a running thread may hold a lock that others need."""
    thread_id = int(thread.name)
    while True:
        runs = _count_runs(thread)
        if _is_asleep(thread):
            try:
                _ptrace(_PTRACE_SEIZE, thread_id)
            except PermissionError:
                pytest.skip("this user may not trace its child processes")
            _ptrace(_PTRACE_INTERRUPT, thread_id)
            os.waitpid(thread_id, _WAIT_FOR_THREADS)
            if _count_runs(thread) <= runs + 1 and not (thread / "syscall").read_text().startswith("-1"):
                return
            _ptrace(_PTRACE_DETACH, thread_id)
        time.sleep(0.01)


@contextlib.contextmanager
def frozen_threads(node, *names):
    """Freezes all threads with these names. Each name must be in use."""
    threads = {name: [] for name in names}
    for thread in pathlib.Path(f"/proc/{node.process.pid}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # The thread has ended.
            threads.get((thread / "comm").read_text().strip(), []).append(thread)
    assert all(threads.values()), threads
    with contextlib.ExitStack() as frozen:
        for name in names:
            for thread in threads[name]:
                _freeze(thread)
                frozen.callback(_ptrace, _PTRACE_DETACH, int(thread.name))
        yield
