"""Clients that read and publish through the load balancer over persistent connections, and count errors."""

import http.client
import json
import ssl
import threading
import time
import uuid

PAUSE = 0.15  # seconds between the requests of each of the six clients


class Load:
    def __init__(self, address, password, ca_file=None, methods=("GET", "PUT")):
        """Without `ca_file` by plain HTTP."""
        self._address, self._ca_file = address, ca_file
        connection = self._connect()
        connection.request(
            "POST",
            "/v1/login",
            json.dumps({"username": "admin", "password": password}),
            {"Content-Type": "application/json"},
        )
        self._headers = {"Authorization": "Bearer " + json.loads(connection.getresponse().read())["token"]}
        for number in range(3):  # configs for the readers, which are never deleted
            connection.request("PUT", f"/v1/configs/dev/load/default/{number}.txt", b"begun", self._headers)
            connection.getresponse().read()
        self._stopping, self.failures, self.count, self.max_latency = threading.Event(), [], 0, 0.0
        self._lock = threading.Lock()
        self._threads = [
            threading.Thread(target=self._run, args=(number, kind)) for kind in methods for number in range(3)
        ]

    def _connect(self):
        if self._ca_file is None:
            return http.client.HTTPConnection(self._address, timeout=30)
        return http.client.HTTPSConnection(
            self._address, timeout=30, context=ssl.create_default_context(cafile=self._ca_file)
        )

    def _run(self, number, method):
        connection, count = self._connect(), 0
        while not self._stopping.is_set():
            started_at = time.monotonic()
            try:
                headers = dict(self._headers, **{"Idempotency-Key": str(uuid.uuid4())})
                connection.request(
                    method,
                    f"/v1/configs/dev/load/default/{number}.txt",
                    b"%d" % count if method == "PUT" else None,
                    headers,
                )
                response = connection.getresponse()
                body = response.read()
                failure = None if response.status in (200, 201) else (response.status, body[:200])
            except Exception as error:
                failure, connection = repr(error), self._connect()
            elapsed = time.monotonic() - started_at
            with self._lock:
                self.count, self.max_latency = self.count + 1, max(self.max_latency, elapsed)
                if failure:
                    self.failures.append((method, failure))
            count += 1
            self._stopping.wait(PAUSE)

    def __enter__(self):
        for thread in self._threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self._stopping.set()
        for thread in self._threads:
            thread.join()
        print(
            f"{self.count} requests, {len(self.failures)} failed; the longest took {self.max_latency:.2f} s", flush=True
        )
