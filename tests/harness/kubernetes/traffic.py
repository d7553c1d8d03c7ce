"""Publishers and watchers of each protocol that use the Service of a release. No request is repeated."""

import hashlib
import itertools
import threading
import time
import urllib.parse

from harness.client import Client, config_path, releases_path
from harness.cluster.followers import APP, Apollo, Consul, Nacos, Spring, parse_number
from harness.kubernetes.kube import eventually
from harness.nacos_grpc import NacosGrpc

PAUSE = 0.1  # seconds between two requests of a client
FORM = {"Content-Type": "application/x-www-form-urlencoded"}
NACOS_NAME = {"dataId": "application.properties", "group": "shop"}  # of APP
VALUES = {"settings": {"security": {"anonymous_read": True}}}  # the watchers do not log in


class Native:
    def __init__(self):
        self.revision = 0

    def read(self, fetch):
        read = fetch(config_path(APP), after=self.revision, wait="10s")
        if read.status == 200:
            self.revision = read.revision
            yield "X-Config-Stale" not in read.headers, parse_number(read.text)


class NacosGrpcWatcher:
    """Keeps its connection until the node tells it to use another one."""

    def __init__(self, release):
        self.release, self.connection, self.text = release, None, ""

    def read(self, _):
        # After an error, the next call connects again.
        grpc, self.connection = self.connection or NacosGrpc(self.release.host, self.release.port + 1000, None), None
        listened = {"configListenContexts": [{**NACOS_NAME, "md5": hashlib.md5(self.text.encode()).hexdigest()}]}
        if not grpc.request("ConfigBatchListenRequest", listened)["changedConfigs"] and "dataId" not in grpc.push():
            return grpc.close()
        while grpc.pushed:  # what arrived during the requests
            if "dataId" not in grpc.push():
                return grpc.close()
        read = grpc.request("ConfigQueryRequest", NACOS_NAME)
        assert read["success"], read
        self.connection, self.text = grpc, read["content"]
        yield False, parse_number(self.text)  # the protocol does not say whether it is the latest


def publish_natively(client, address, text):
    client.publish(address, text)


def publish_as_consul(client, key, text):
    assert client.put(f"/v1/kv/{key}", text, expect=200).json() is True


def publish_as_nacos(client, key, text):
    form = urllib.parse.urlencode({"group": "shop", "dataId": key.rpartition("/")[2], "content": text})
    client.post("/nacos/v1/cs/configs", form, query={"accessToken": client.token}, headers=FORM, expect=200)


class Traffic:
    """Runs during its `with` block. At the end each watcher must get the last change, none may have seen an old value
    after a new one, and each pod must have every acknowledged change. Unless `allow_failures`, no request may have failed."""

    _numbers = itertools.count(1)  # they also grow from one test to the next
    # An entry of conntrack can outlive a pod, and then sends a new connection from the same port to that pod.
    _source_ports = itertools.cycle(range(11_000, 30_000))

    def __init__(self, release, allow_failures=False):
        self.release, self.allow_failures, self.token = release, allow_failures, release.admin.token
        self.failures, self.regressions, self.requests = [], [], itertools.count()
        self.acknowledged = {APP: [], "dev/shop/default/other.properties": []}  # key → [(time, number)]
        self._followers = [Native(), Apollo(), Consul(), Nacos(), NacosGrpcWatcher(release), Spring()]
        self._seen = {type(follower).__name__: 0 for follower in self._followers}
        self._publishers_stop, self._watchers_stop = threading.Event(), threading.Event()

    def __enter__(self):
        self.release.admin.publish(APP, f"n={next(self._numbers)}\n")
        # One publisher keeps its connection, and the other one reaches another pod each time.
        self._publishers = [self._start(self._publish, key, key == APP) for key in self.acknowledged]
        for follower in self._followers:
            self._start(self._watch, follower)
        self.wait_for_progress()
        return self

    def __exit__(self, failed, *_):
        try:
            if not failed:
                self.wait_for_progress()
            self._publishers_stop.set()
            for thread in self._publishers:
                thread.join()
            if not failed:
                self._check()
        finally:
            self._publishers_stop.set()
            self._watchers_stop.set()

    def wait_for_progress(self):
        """Waits until both publishers have made changes, and each watcher has got one of them."""
        number = next(self._numbers)
        published = self.acknowledged.values()
        eventually(lambda: all(release and release[-1][1] > number for release in published), "changes are accepted")
        self._wait_seen(number)

    def max_write_gap(self):
        """Seconds between two acknowledged changes of one publisher."""
        return max(b - a for item in self.acknowledged.values() for (a, _), (b, _) in itertools.pairwise(item))

    def check_nothing_lost(self, release, pods=None):
        for pod in pods or release.pods:
            client = Client(release.node(pod), self.token, validate=False)
            # A new pod is ready before it reaches the leader, because DNS can still give the addresses of old pods.
            eventually(
                lambda client=client: client.get(releases_path(APP), query={"consistency": "strong"}).status != 503,
                f"{pod} reaches the leader",
            )
            for address, changes in self.acknowledged.items():
                stored = {
                    item["sha256"] for item in client.items(releases_path(address), limit=1000, consistency="strong")
                }
                lost = [n for _, n in changes if hashlib.sha256(b"n=%d\n" % n).hexdigest() not in stored]
                assert not lost, f"{pod} has lost acknowledged changes of {address}"

    def _check(self):
        self._wait_seen(self.acknowledged[APP][-1][1])
        print(
            f"{next(self.requests)} requests, {len(self.failures)} failed; "
            f"{sum(map(len, self.acknowledged.values()))} changes, longest pause {self.max_write_gap():.2f} s"
        )
        assert not self.regressions
        assert self.allow_failures or not self.failures, "\n".join(self.failures[:20])
        self.release.namespace.wait_ready(*self.release.pods)
        self.check_nothing_lost(self.release)

    def _wait_seen(self, number):
        for name in self._seen:
            eventually(lambda: self._seen[name] >= number, f"the watcher {name} gets change {number}")

    @staticmethod
    def _start(target, *arguments):
        thread = threading.Thread(target=target, args=arguments, daemon=True)
        thread.start()
        return thread

    def _repeat(self, name, stop, request):
        while not stop.wait(PAUSE):
            next(self.requests)
            try:
                request()
            except Exception as error:
                self.failures.append(f"{time.strftime('%T')} {name}: {error!r}")

    def _publish(self, key, keeps_connection):
        client = Client(self.release, self.token, validate=False, timeout=15)
        protocols = itertools.cycle([publish_natively, publish_as_consul, publish_as_nacos])

        def publish():
            if not keeps_connection:
                client.close()
                client.source_address = "", next(self._source_ports)
            number = next(self._numbers)
            next(protocols)(client, key, f"n={number}\n")
            self.acknowledged[key].append((time.monotonic(), number))

        self._repeat(key, self._publishers_stop, publish)

    def _watch(self, follower):
        client, name = Client(self.release, validate=False, timeout=90), type(follower).__name__

        def fetch(path, form=None, headers=None, **query):
            return client.send("POST" if form else "GET", path, form, query=query, headers=headers, expect=(200, 304))

        def read():
            for is_latest, number in follower.read(fetch):
                if is_latest and number < self._seen[name]:
                    self.regressions.append(f"{name} got {number} after {self._seen[name]}")
                self._seen[name] = max(number, self._seen[name])

        self._repeat(name, self._watchers_stop, read)
