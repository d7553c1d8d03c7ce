"""The Java client of Nacos follows a counter that is published again and again, and publishes each value back."""

import queue
import subprocess
import threading
import time

from harness import TESTS
from harness.public_clients import java, run

COUNTER, ECHO = (f"/v1/configs/dev/follower/default/{name}" for name in ("counter", "echo"))


def tls_options(directory, ca_file):
    """The system properties of docs/users/nacos.md."""
    store = directory / "trust.p12"
    run("keytool", "-importcert", "-noprompt", "-file", ca_file, "-keystore", store, "-storepass", "public")
    return [
        f"-Djavax.net.ssl.trustStore={store}",
        "-Djavax.net.ssl.trustStorePassword=public",
        "-Dnacos.remote.client.rpc.tls.enable=true",
        f"-Dnacos.remote.client.rpc.tls.trustCollectionChainPath=file:{ca_file}",
    ]


class NacosFollower:
    """At the end of its `with` block, the client must have heard and published every value, in order. `request(method,
    path, body)` sends a request as the administrator, and returns the body. `server` begins with https:// for TLS."""

    def __init__(self, directory, version, server, password, ca_file, request):
        command = java(directory, "nacos", TESTS / "nacos_clients/NacosFollower.java", f"-Dnacos.version={version}")
        command += [f"-D{name}={directory}" for name in ("user.home", "JM.LOG.PATH", "JM.SNAPSHOT.PATH")]
        command += tls_options(directory, ca_file) if server.startswith("https://") else []
        self._command = [*command, "NacosFollower", server, "follower", "admin", password]
        self._request, self._received, self._stopping = request, queue.Queue(), threading.Event()
        self.count, self.max_latency, self._failure = 0, 0.0, None

    def _read(self):
        for line in self._process.stdout:  # libraries write there, too
            if line.startswith("heard "):
                self._received.put(line.strip())

    def _count(self):
        """Publishes the next value, and returns the seconds until the client has published it back."""
        self.count += 1
        self._request("PUT", COUNTER, b"%d" % self.count)
        started_at = time.monotonic()
        assert self._received.get(timeout=120) == f"heard {self.count} true"
        return time.monotonic() - started_at

    def _run(self):
        try:
            while not self._stopping.wait(0.1):
                self.max_latency = max(self.max_latency, self._count())
            self._count()
        except Exception as error:
            self._failure = error

    def __enter__(self):
        self._request("PUT", COUNTER, b"0")
        self._process = subprocess.Popen(self._command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        threading.Thread(target=self._read, daemon=True).start()
        try:
            assert self._received.get(timeout=120) == "heard 0 true"
        except BaseException:
            self._process.kill()
            raise
        self._thread = threading.Thread(target=self._run)
        self._thread.start()
        return self

    def __exit__(self, *_):
        self._stopping.set()
        self._thread.join()
        self._process.kill()
        self._process.wait()
        print(f"Nacos: {self.count} changes; the longest took {self.max_latency:.2f} s", flush=True)
        assert self._failure is None, f"change {self.count}: {self._failure!r}"
        assert self._request("GET", ECHO, None) == b"%d" % self.count
