"""Long polls that wait in the background of a test."""

import threading

from harness.client import Client, config_path
from harness.node import TIMEOUT_FACTOR, wait_until


class BackgroundCall:
    """Runs a call on a thread. result() waits for it and raises its exception."""

    def __init__(self, call):
        self._outcome = None
        self._thread = threading.Thread(target=self._run, args=(call,), daemon=True)
        self._thread.start()

    def _run(self, call):
        try:
            self._outcome = (call(), None)
        except BaseException as error:
            self._outcome = (None, error)

    def running(self):
        return self._thread.is_alive()

    def result(self, seconds=60):
        self._thread.join(seconds * TIMEOUT_FACTOR)
        assert not self._thread.is_alive(), "nothing has come"
        value, error = self._outcome
        if error:
            raise error
        return value


def watcher_count(node):
    return node.metrics()["config_center_watchers"]


def wait_for_watchers(node, count):
    wait_until(lambda: watcher_count(node) == count, f"{count} watchers wait")


def poll(node, admin, address, after, wait="60s"):
    return BackgroundCall(
        lambda: Client(node, admin.token).get(config_path(address), query={"after": after, "wait": wait})
    )
