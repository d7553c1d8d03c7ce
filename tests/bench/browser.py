"""Tabs of the console in Chromium, which is driven by its DevTools protocol over two pipes."""

import itertools
import json
import os
import select
import shutil
import subprocess

from harness.node import KILL_WITH_PARENT, wait_until

FLAGS = [
    "--headless",
    "--no-sandbox",
    "--disable-gpu",
    "--disable-dev-shm-usage",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-background-timer-throttling",
    "--disable-renderer-backgrounding",
    "--force-prefers-reduced-motion",
    "--process-per-site",  # one renderer for each profile, to save memory
    "--window-size=1280,800",
    "--remote-debugging-pipe",
]
IS_DRAWN = """Boolean(document.querySelector("main")?.innerText)
  && !document.querySelector("input[type=password], .mantine-Skeleton-root")"""


def find_chromium():
    found = os.environ.get("CHROMIUM") or shutil.which("chromium-headless-shell") or shutil.which("chromium")
    assert found, "chromium is not in PATH: run script/bootstrap, or set CHROMIUM"
    return found


class Browser:
    """Runs until the end of the block."""

    def __init__(self, directory):
        directory.mkdir(parents=True)
        self._numbers, self._received = itertools.count(1), b""
        on_3_and_4 = ["sh", "-c", 'exec "$@" 3<&0 4>&1 </dev/null >&2', "sh"]  # where Chromium expects the pipes
        with open(directory / "log", "wb") as log:
            self._process = subprocess.Popen(
                [*KILL_WITH_PARENT, *on_3_and_4, find_chromium(), *FLAGS, f"--user-data-dir={directory}"],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=log,
                bufsize=0,
            )

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self._process.stdin.close()  # Chromium exits then
        try:
            self._process.wait(60)
        except subprocess.TimeoutExpired:
            self._process.kill()

    def _next_message(self):
        while b"\0" not in self._received:
            assert select.select([self._process.stdout], [], [], 600)[0], "Chromium does not answer"
            part = self._process.stdout.read(65536)
            assert part, "Chromium has ended"
            self._received += part
        message, _, self._received = self._received.partition(b"\0")
        return json.loads(message)

    def _call(self, method, tab=None, **parameters):
        call = {"id": next(self._numbers), "method": method, "params": parameters} | ({"sessionId": tab} if tab else {})
        self._process.stdin.write(json.dumps(call).encode() + b"\0")
        while (message := self._next_message()).get("id") != call["id"]:
            pass  # an event
        assert "error" not in message, f"{method}: {message['error']}"
        return message["result"]

    def new_profile(self, url, cookie):
        """A profile has its own connections and shared workers. `cookie` is the value of a header Set-Cookie."""
        profile = self._call("Target.createBrowserContext")["browserContextId"]
        name, _, value = cookie.partition(";")[0].partition("=")
        self._call("Storage.setCookies", browserContextId=profile, cookies=[{"name": name, "value": value, "url": url}])
        return profile

    def open(self, profile, url):
        """Returns the tab, without waiting for its page."""
        target = self._call("Target.createTarget", url="about:blank", browserContextId=profile)["targetId"]
        tab = self._call("Target.attachToTarget", targetId=target, flatten=True)["sessionId"]
        self._call("Page.navigate", tab, url=url)
        return tab

    def evaluate(self, tab, expression):
        return self._call("Runtime.evaluate", tab, expression=expression, returnByValue=True)["result"].get("value")

    def press(self, tab, key, code, text=""):
        """`code` is the virtual key code, and `text` what the key types."""
        for event in ("keyDown", "keyUp"):
            self._call("Input.dispatchKeyEvent", tab, type=event, key=key, windowsVirtualKeyCode=code, text=text)

    def start_timing(self, tab):
        self._call("Performance.enable", tab, timeDomain="threadTicks")

    def processor_seconds(self, tab):
        """Of the tab's main thread, since start_timing()."""
        metrics = self._call("Performance.getMetrics", tab)["metrics"]
        return next(metric["value"] for metric in metrics if metric["name"] == "TaskDuration")

    def wait_rendered(self, tab):
        wait_until(lambda: self.evaluate(tab, IS_DRAWN), "a page of the console shows its data", 120)
