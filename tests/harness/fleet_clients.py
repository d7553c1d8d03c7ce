"""The client libraries of a simulated fleet. Each sends the requests of a real one, with its pauses and its retries.

follow() reads the config, passes each value to `process.take()`, and waits for changes until it is cancelled. `pause` is
the longest time in seconds between two waits of a healthy client."""

import asyncio
import base64
import hashlib
import hmac
import json
import re
import struct
import time
import urllib.parse

from harness import nacos_grpc as h2
from harness.client import config_path
from harness.fleet import parse_value

FAILURES = (OSError, EOFError)  # of a request; they include timeouts and unexpected statuses


class Connection:
    """A persistent connection of HTTP/1.1 from the address of a process."""

    def __init__(self, process, headers):
        self._process, self._headers, self._reader, self._writer = process, headers, None, None

    async def send(self, path, method="GET", body="", headers=None, expect=(200, 304)):
        """Returns the status and the headers. Like Go and Java, it repeats a request once if a used connection ends."""
        fields = {"Host": "127.0.0.1", **self._headers(path), **(headers or {})}
        if body:
            fields["Content-Length"] = len(body)
        lines = "".join(f"{name}: {value}\r\n" for name, value in fields.items())
        while True:
            is_used = self._writer is not None
            if not is_used:
                self._reader, self._writer = await self._process.connect(self._process.fleet.port)
            try:
                self._writer.write(f"{method} {path} HTTP/1.1\r\n{lines}\r\n{body}".encode())
                first, *rest = (await self._reader.readuntil(b"\r\n\r\n")).decode().strip().split("\r\n")
                break
            except FAILURES:
                self.close()
                if not is_used:
                    raise
        if (status := int(first[9:12])) not in expect:
            self.close()
            raise ConnectionError(f"status {status}")
        return status, {name.lower(): value.strip() for name, _, value in (line.partition(":") for line in rest)}

    async def chunk(self):
        """The next part of a chunked body; empty at its end."""
        try:
            size = int(await self._reader.readuntil(b"\r\n"), 16)
            return (await self._reader.readexactly(size + 2))[:-2].decode()
        except FAILURES:
            self.close()
            raise

    async def request(self, path, *arguments, **kwargs):
        """Returns the status, the headers and the body."""
        status, headers = await self.send(path, *arguments, **kwargs)
        body = ""
        if "transfer-encoding" in headers:
            while part := await self.chunk():
                body += part
        elif status not in (204, 304):
            body = (await self._reader.readexactly(int(headers["content-length"]))).decode()
        if headers.get("connection") == "close":
            self.close()
        return status, headers, body

    def close(self):
        if self._writer:
            self._process.disconnect(self._writer)
        self._writer = None


class Library:
    agent = ""  # User-Agent
    pause = 1
    is_named = False  # it sends X-Config-Instance; otherwise its address identifies it
    reports = False  # also what it has applied. Any program can report a refusal

    def __init__(self, process):
        self.process, self.config_address, self.token = process, process.fleet.config_address, process.fleet.token
        self.environment, self.application, self.cluster, self.name = self.config_address.split("/")
        self.reads, self.waits = Connection(process, self.headers), Connection(process, self.headers)
        self.revision = None  # of its content, if the protocol has one

    def headers(self, path):
        return self.native_headers()

    def native_headers(self):
        headers = {"User-Agent": self.agent}
        if self.token:
            headers["Authorization"] = f"Bearer {self.token}"
        if self.is_named:
            headers["X-Config-Instance"] = self.process.name
        return headers

    async def follow(self):
        await self.retry_request(self.read, 1)
        while True:
            await self.retry_request(self.wait, self.pause)

    async def retry_request(self, request, pause):
        while True:
            try:
                return await request()
            except FAILURES as error:
                self.process.log_event(f"fails to {request.__name__}: {error!r:.60}")
                await asyncio.sleep(pause)

    async def report(self, state, reason):
        """Repeats it each minute, until it is cancelled."""
        named = {"address": self.config_address} | ({"revision": self.revision} if self.revision else {})
        body = json.dumps({"state": state, "reason": reason, "configs": [named]})
        connection = Connection(self.process, lambda _: self.native_headers() | {"Content-Type": "application/json"})

        async def report():
            try:
                await connection.request("/v1/instances/reports", "POST", body, expect=[204])
            finally:
                connection.close()

        while True:
            await self.retry_request(report, 1)
            await asyncio.sleep(60)


class LongPoll(Library):
    agent, is_named = "shop/1.0", True

    async def read(self, query=""):
        status, headers, body = await self.waits.request(config_path(self.config_address) + query)
        if status == 200:
            self.revision = int(headers["x-config-revision"])
            self.process.take(parse_value(body))

    async def wait(self):
        self.process.mark_waiting()
        await self.read(f"?after={self.revision}&wait=50s")


class Reporter(LongPoll):
    reports = True


class Reader(LongPoll):
    """It never waits, and reads again four times a second."""

    async def wait(self):
        self.process.mark_waiting()
        await asyncio.sleep(0.25)
        await self.read()


class EventStream(LongPoll):
    """Reads after each event, and connects again after the three seconds of an EventSource."""

    pause = 3

    async def wait(self):
        headers = {"Accept": "text/event-stream", "Last-Event-ID": self.revision}
        await self.reads.send(config_path(self.config_address), headers=headers)
        self.process.mark_waiting()
        while part := await self.reads.chunk():
            if "data:" in part:
                await self.retry_request(self.read, 1)
        await asyncio.sleep(self.pause)


class Apollo(Library):
    pause = 2

    def __init__(self, process):
        super().__init__(process)
        self.base, self.namespace = f"/apollo/{self.environment}", self.name.removesuffix(".properties")
        self.namespace_path = f"{self.application}/{self.cluster}/{self.namespace}"
        self.notification, self.release = -1, ""

    def headers(self, path):
        now = str(int(time.time() * 1000))
        signature = base64.b64encode(hmac.digest((self.token or "").encode(), f"{now}\n{path}".encode(), "sha1"))
        authorization = f"Apollo {self.application}:{signature.decode()}"
        return {"User-Agent": self.agent, "Authorization": authorization, "Timestamp": now}

    async def poll(self, **query):
        """The notification, or None."""
        known = json.dumps([{"namespaceName": self.namespace, "notificationId": self.notification}])
        query = urllib.parse.urlencode(
            query | {"appId": self.application, "cluster": self.cluster, "notifications": known}
        )
        if self.notification != -1:
            self.process.mark_waiting()
        status, _, body = await self.waits.request(f"{self.base}/notifications/v2?{query}")
        return json.loads(body)[0] if status == 200 else None

    async def read_release(self, **query):
        """Returns whether it is another one."""
        query = urllib.parse.urlencode({"ip": self.process.address} | query)
        status, _, body = await self.reads.request(f"{self.base}/configs/{self.namespace_path}?{query}")
        if status == 200:
            response = json.loads(body)
            self.release = response["releaseKey"]
            self.process.take(response["configurations"]["value"])
        return status == 200


class ApolloJava(Apollo):
    """apollo-client 2.4. After a notification it reads and polls at the same time. It tries a read twice, and then waits
    for the next notification or for its refresh after five minutes."""

    agent = "Java/17.0.12"

    async def follow(self):
        await self.retry_request(self.read_release, 1)
        notified, messages, backoff = asyncio.Event(), {}, 1

        async def refresh():
            while True:
                timer = asyncio.get_running_loop().call_later(300, notified.set)
                await notified.wait()
                timer.cancel()
                notified.clear()
                for _ in range(2):
                    try:
                        await self.read_release(releaseKey=self.release, messages=json.dumps(messages))
                        break
                    except FAILURES as error:
                        self.process.log_event(f"fails to read: {error!r:.60}")
                        await asyncio.sleep(1)

        self.process.spawn(refresh())
        await asyncio.sleep(2)
        while True:
            started_at = time.monotonic()
            try:
                if notifications := await self.poll(ip=self.process.address):
                    self.notification, messages = notifications["notificationId"], notifications["messages"]
                    notified.set()
                backoff = 1
                await asyncio.sleep(started_at + 0.5 - time.monotonic())  # two polls a second at most
            except FAILURES as error:
                self.process.log_event(f"fails to wait, and pauses {backoff} s: {error!r:.60}")
                await asyncio.sleep(backoff)
                backoff = min(2 * backoff, 120)


class Agollo(Apollo):
    """agollo 4.4. Its polls have no `ip`. It keeps its old notification if the read after a new one is answered with
    304: from then on each poll returns at once, and it asks every two seconds."""

    agent = "Go-http-client/1.1"

    async def read(self):
        path = f"{self.base}/configfiles/json/{self.namespace_path}?&ip={self.process.address}&label="
        self.process.take(json.loads((await self.reads.request(path))[2])["value"])

    async def wait(self):
        await asyncio.sleep(2)
        if (notifications := await self.poll()) and await self.read_release(releaseKey=self.release, label=""):
            self.notification = notifications["notificationId"]

    async def follow(self):
        await self.retry_request(self.read, 2)
        while True:
            await self.retry_request(self.wait, 30)


class NacosHttp(Library):
    """nacos-client 1.4."""

    agent, pause = "Nacos-Java-Client:v1.4.8", 2

    def headers(self, path):
        return {"User-Agent": self.agent}

    async def read(self):
        query = {"dataId": self.name, "group": self.application, "tenant": self.environment, "accessToken": self.token}
        body = (await self.reads.request("/nacos/v1/cs/configs?" + urllib.parse.urlencode(query)))[2]
        self.md5 = hashlib.md5(body.encode()).hexdigest()
        self.process.take(parse_value(body))

    async def wait(self):
        listened = f"{self.name}\2{self.application}\2{self.md5}\2{self.environment}\1"
        form = urllib.parse.urlencode({"Listening-Configs": listened, "accessToken": self.token})
        headers = {"Content-Type": "application/x-www-form-urlencoded", "Long-Pulling-Timeout": 30000}
        self.process.mark_waiting()
        if (await self.waits.request("/nacos/v1/cs/configs/listener", "POST", form, headers))[2].strip():
            await self.read()


class NacosGrpc(Library):
    """nacos-client 2.5. It checks an idle connection every five seconds."""

    agent, md5 = "Nacos-Java-Client:v2.5.2", None

    async def follow(self):
        self.named = {"dataId": self.name, "group": self.application, "tenant": self.environment}
        self.attempts = 0
        while True:
            try:
                await self.session()
            except FAILURES as error:
                self.process.log_event(f"loses its connection: {error!r:.60}")
            self.attempts += 1
            await asyncio.sleep(min(0.1 * self.attempts, 5))

    async def session(self):
        reader, self.writer = await self.process.connect(self.process.fleet.grpc_port)
        self.stream, self.responses, self.pushes = 1, asyncio.Queue(), asyncio.Queue()
        receiving = self.process.spawn(self.receive(reader))
        try:
            self.writer.write(h2.PREFACE + h2.headers_frame(1, "/BiRequestStream/requestBiStream"))
            self.send(1, "ConnectionSetupRequest", {"clientVersion": self.agent, "labels": {"module": "config"}})
            if self.md5 is None:
                await self.read()
            await self.listen()
            self.attempts = 0
            while await self.handle_push():
                pass
        finally:
            receiving.cancel()
            self.process.disconnect(self.writer)

    async def handle_push(self):
        """Returns False if the client must connect again."""
        try:
            async with asyncio.timeout(5):
                push = await self.next_message(self.pushes)
        except TimeoutError:
            await self.request("HealthCheckRequest", {})
            return True
        kind = re.search(rb"(ConfigChangeNotify|ClientDetection|ConnectReset)Request", push)[1].decode()
        self.send(1, kind + "Response", {"resultCode": 200, "requestId": h2.decode_json(push).get("requestId", "")})
        if kind == "ConfigChangeNotify":
            await self.listen()
        return kind != "ConnectReset"

    async def read(self):
        response = await self.request("ConfigQueryRequest", self.named)
        self.md5 = response["md5"]
        self.process.take(parse_value(response["content"]))

    async def listen(self):
        while True:
            body = {"listen": True, "configListenContexts": [self.named | {"md5": self.md5}]}
            if not (await self.request("ConfigBatchListenRequest", body))["changedConfigs"]:
                return self.process.mark_waiting()
            await self.read()

    def send(self, stream, kind, body, flags=0):
        self.writer.write(h2.frame(h2.DATA, flags, stream, h2.payload(kind, body, {"accessToken": self.token})))

    async def request(self, kind, body):
        self.stream += 2
        self.writer.write(h2.headers_frame(self.stream, "/Request/request"))
        self.send(self.stream, kind, body, h2.END_STREAM)
        async with asyncio.timeout(12):  # four attempts of three seconds
            response = h2.decode_json(await self.next_message(self.responses))
        if response["resultCode"] != 200:
            raise ConnectionError(f"error {response['errorCode']}")
        return response

    @staticmethod
    async def next_message(messages):
        if (message := await messages.get()) is None:
            raise ConnectionError("the connection has ended")
        return message

    async def receive(self, reader):
        parts = {}
        try:
            while True:
                length, kind, flags, stream = struct.unpack(">IBBI", b"\0" + await reader.readexactly(9))
                content = await reader.readexactly(length)
                if kind in (h2.SETTINGS, h2.PING) and not flags & h2.ACK:
                    self.writer.write(h2.frame(kind, h2.ACK, 0, content if kind == h2.PING else b""))
                if kind == h2.DATA:
                    data = parts.pop(stream, b"") + content
                    while len(data) >= (end := 5 + int.from_bytes(data[1:5], "big")):
                        (self.pushes if stream == 1 else self.responses).put_nowait(data[:end])
                        data = data[end:]
                    if data:
                        parts[stream] = data
                if stream == 1 and kind in (h2.DATA, h2.HEADERS) and flags & h2.END_STREAM:
                    raise EOFError
        except FAILURES:
            self.responses.put_nowait(None)
            self.pushes.put_nowait(None)


class Consul(Library):
    """Blocking queries for one key, as consul-template sends them."""

    agent = "Go-http-client/1.1"

    def headers(self, path):
        return {"User-Agent": self.agent, "X-Consul-Token": self.token}

    async def query(self, path):
        """Returns the index and the value."""
        _, headers, body = await self.waits.request(path)
        [encoded] = [entry["Value"] for entry in json.loads(body) if entry["Key"] == self.config_address]
        return headers["x-consul-index"], parse_value(base64.b64decode(encoded).decode())

    async def read(self, query=""):
        self.index, value = await self.query(f"/v1/kv/{self.config_address}{query}")
        self.process.take(value)

    async def wait(self):
        self.process.mark_waiting()
        await self.read(f"?index={self.index}&wait=60000ms")


class SpringConsul(Consul):
    """Spring Cloud Consul watches a directory, with a second between its queries, and reads it again after a change."""

    agent = "Apache-HttpClient/4.5.14 (Java/17.0.12)"

    async def read(self):
        self.prefix = f"/v1/kv/{self.environment}/{self.application}/?recurse"
        self.index, value = await self.query(self.prefix)
        self.process.take(value)

    async def wait(self):
        await asyncio.sleep(1)
        self.process.mark_waiting()
        if (await self.query(f"{self.prefix}&wait=55s&index={self.index}"))[0] != self.index:
            await self.read()


WATCHING_CLIENTS = [LongPoll, Reporter, EventStream, ApolloJava, Agollo, NacosHttp, NacosGrpc, Consul, SpringConsul]
