"""Runs something in the background of a test or a load."""

import threading


class PeriodicTask:
    """Does it again and again until the end of the block, with so many seconds between."""

    def __init__(self, interval, action):
        self._interval, self._action, self._stopped = interval, action, threading.Event()
        self._thread = threading.Thread(target=self._run)

    def __enter__(self):
        self._thread.start()

    def __exit__(self, *_):
        self._stopped.set()
        self._thread.join()

    def _run(self):
        while not self._stopped.wait(self._interval):
            self._action()
