"""The requests of the soak: a little of everything, at a steady rate. Each step removes what it adds, or replaces it."""

import collections
import contextlib
import hashlib
import itertools
import json
import socket
import time
import urllib.parse

from company import (
    FLAGS,
    MAIN,
    MESSAGES,
    PLAIN,
    ROUTES,
    SECRET,
    Company,
    Request,
    config_address,
    format_time,
    forwarded_for,
)
from harness.accounts import make_key
from harness.changes import change_path, start_gray
from harness.client import Client, config_path, draft_path, log_in, releases_path
from harness.nacos_grpc import NacosGrpc
from harness.node import ADMIN_PASSWORD
from harness.zip_files import make_zip

APPLICATIONS = 20
ENVIRONMENTS = ("dev", "staging", "prod")
SUCCESS_STATUSES = (200, 201, 204)
TEMPORARY = "temporary-"  # the beginning of the names of users, applications and environments that are deleted again
IDLE_SECONDS = 90  # seconds until a client that has stopped reading is gone
TCP_REPAIR = 19  # from linux/tcp.h

# Seconds between two steps of each kind. A node keeps 1,000 ended access keys: they are reached in the first hour.
PERIODS = {
    "publish": 1,
    "read": 2,
    "vanish": 2,
    "access_key": 3,
    "secret": 10,
    "save_draft": 10,
    "gray_release": 10,
    "reviewed_change": 10,
    "search": 10,
    "audit": 10,
    "import_configs": 20,
    "rollback": 20,
    "compare": 30,
    "environment": 20,
    "application": 30,
    "user": 40,
    "log_in_again": 120,
}


class MixedWorkload:
    """Has a method for each name in PERIODS. A step uses one node, which the seed chooses."""

    def __init__(self, cluster, seed, receiver):
        self.cluster, self.company = cluster, Company(APPLICATIONS, seed)
        self.rng, self._serials = self.company.rng, itertools.count()
        self._clients = [cluster.client(node.number, timeout=30) for node in cluster]
        self._silent = collections.deque()  # (since when, socket)
        self.admin = self._clients[0]
        self._fill(receiver)
        self.log_in_again()

    def _fill(self, receiver):
        self._keys = {}  # of the applications in prod
        for application in self.company.applications:
            self.admin.put(f"/v1/applications/{application}", {}, expect=SUCCESS_STATUSES)
            configs = self.company.next_configs(ENVIRONMENTS, application, PLAIN)
            self.admin.post("/v1/configs", {"configs": configs}, expect=SUCCESS_STATUSES)
            self._keys[application] = make_key(self.admin, application, environment="prod")["key"]
        self.admin.put("/v1/users/author", {"password": ADMIN_PASSWORD}, expect=SUCCESS_STATUSES)
        self.admin.post("/v1/users/author/grants", {"role": "publisher"}, expect=SUCCESS_STATUSES)
        hook = {"environment": "prod", "form": "webhook", "address": receiver}
        self.admin.put("/v1/notifications/subscriptions/prod", hook, expect=SUCCESS_STATUSES)

    def step(self, name):
        self.admin, self.app = self.rng.choice(self._clients), self.rng.choice(self.company.applications)
        self.env = self.rng.choice(ENVIRONMENTS)
        getattr(self, name)()

    def _next(self, name):
        """The key and the next content of a config of this step's application."""
        return config_address(self.env, self.app, name), self.company.next_content(self.env, self.app, name)

    def _new_name(self):
        return f"{TEMPORARY}{next(self._serials)}"

    def _temporary(self, path):
        """The names in this list that are to be deleted: also those that a failed step has left."""
        return [item["name"] for item in self.admin.items(path) if item["name"].startswith(TEMPORARY)]

    def _import(self, environment, names):
        files = {f"default/{name}": self.company.next_content(self.env, self.app, name) for name in names}
        self.admin.post(f"/v1/import/{environment}/{self.app}?force=true", make_zip(files), expect=200)

    # --- configs ---

    def publish(self):
        self.admin.publish(*self._next(self.rng.choice((MAIN, MESSAGES))))

    def import_configs(self):
        self._import(self.env, (MAIN, MESSAGES))
        self.admin.get(f"/v1/export/{self.env}/{self.app}", expect=200)

    def secret(self):
        address, content = self._next(SECRET)
        self.admin.publish(address, content, secret="true")
        self.admin.read(address)  # the audit log records the reveal

    def save_draft(self):
        address, content = self._next(ROUTES)
        self.admin.put(draft_path(address), content, query={"force": "true"}, expect=SUCCESS_STATUSES)
        if self.rng.random() < 0.5:
            self.admin.publish(address, b"", **{"from": "draft"})
        else:
            self.admin.delete(draft_path(address), expect=SUCCESS_STATUSES)

    def gray_release(self):
        key, content = self._next(FLAGS)
        change = start_gray(self.admin, key, content, percent=10)
        self.admin.post(change_path(change, self.rng.choice(("publish", "stop"))), {}, expect=SUCCESS_STATUSES)

    def reviewed_change(self):
        body = {"title": "Routes", "edits": self.company.next_edits(self.env, self.app, ROUTES)}
        author = {"Authorization": f"Bearer {self._author}"}
        opened = self.admin.post("/v1/changes", body, headers=author, expect=201).json()
        path, seen = f"/v1/changes/{opened['number']}", {"If-Match": f'"{opened["revision"]}"'}
        self.admin.post(f"{path}/reviews", {"verdict": "approve"}, headers=seen, expect=200)
        self.admin.post(f"{path}/publish", {}, expect=200)

    def rollback(self):
        self.admin.publish(*self._next(MAIN))  # retention may have removed all older releases
        revision = self.admin.publish(*self._next(MAIN))["revision"]
        self.admin.post(f"/v1/revisions/{revision}/rollback", expect=200)

    def environment(self):
        name = self._new_name()
        self.admin.put(f"/v1/environments/{name}", {}, expect=201)
        self._import(name, PLAIN)
        self.admin.read(config_address(name, self.app, MAIN))
        for environment in self._temporary("/v1/environments"):
            for config in self.admin.items("/v1/configs", environment=environment):
                self.admin.delete(config_path(config["address"]), expect=SUCCESS_STATUSES)
            self.admin.delete(f"/v1/environments/{environment}", expect=SUCCESS_STATUSES)

    def application(self):
        name = self._new_name()
        self.admin.put(f"/v1/applications/{name}", {}, expect=201)
        self.admin.publish(config_address(self.env, name, MAIN), f"service: {name}\n")
        for application in self._temporary("/v1/applications"):
            self.admin.delete(f"/v1/applications/{application}?with_configs=true", expect=SUCCESS_STATUSES)

    # --- access ---

    def access_key(self):
        access_key = make_key(self.admin, self.app, environment="prod")
        path = config_path(config_address("prod", self.app, MAIN))
        self.admin.get(path, headers={"Authorization": f"Bearer {access_key['key']}"}, expect=200)
        self.admin.delete(f"/v1/keys/{access_key['id']}", expect=SUCCESS_STATUSES)
        self.admin.get(path, headers={"Authorization": f"Bearer {access_key['key']}"}, expect=401)

    def user(self):
        name = self._new_name()
        self.admin.put(f"/v1/users/{name}", {"password": ADMIN_PASSWORD}, expect=201)
        self.admin.post(
            f"/v1/users/{name}/grants", {"role": "viewer", "application": self.app}, expect=SUCCESS_STATUSES
        )
        with contextlib.closing(log_in(self.admin.node, name, validate=False)) as client:
            client.read(config_address(self.env, self.app, MAIN))
            client.post("/v1/logout", expect=SUCCESS_STATUSES)
        for user in self._temporary("/v1/users"):
            self.admin.delete(f"/v1/users/{user}", expect=SUCCESS_STATUSES)

    def log_in_again(self):
        """Logins expire during the run, so that the nodes can forget those that have ended."""
        with contextlib.closing(log_in(self.admin.node, validate=False)) as admin:
            for client in self._clients:
                client.token = admin.token
        with contextlib.closing(log_in(self.admin.node, "author", validate=False)) as author:
            self._author = author.token

    # --- queries ---

    def search(self):
        word = self.rng.choice(("timeout=99999", f"absent{next(self._serials)}", self.app))
        self.admin.items("/v1/configs", q=word, **{"in": "all"})

    def compare(self):
        suffix = self.rng.choice(("", f"/{self.app}"))
        self.admin.get(f"/v1/compare?left=staging{suffix}&right=prod{suffix}", expect=200)

    def audit(self):
        filters = ({"from": format_time(time.time() - 60)}, {"target": f"{self.env}/{self.app}"}, {"actor": "author"})
        self.admin.get("/v1/audit", query=self.rng.choice(filters), expect=200)
        self.admin.get("/v1/changes?limit=30", expect=200)
        self.admin.get(releases_path(config_address(self.env, self.app, MAIN)), expect=200)

    # --- clients of the protocols ---

    def _new_instance(self):
        """The headers of a program that the nodes have not seen yet."""
        return forwarded_for(next(self._serials))

    def read(self):
        paths = (
            config_path(config_address("prod", self.app, MAIN)),
            f"/v1/merged/prod/{self.app}/default",
            f"/spring/prod/{self.app}/default",
            f"/apollo/prod/configs/{self.app}/default/messages",
            f"/v1/kv/{config_address('prod', self.app, MAIN)}",
        )
        with contextlib.closing(Client(self.admin.node, self._keys[self.app], validate=False, timeout=30)) as client:
            client.get(self.rng.choice(paths), headers=self._new_instance(), expect=200)

    def vanish(self):
        """A client begins to wait, and never reads or writes again."""
        while self._silent and self._silent[0][0] < time.monotonic() - IDLE_SECONDS:
            drop(self._silent.popleft()[1])
        waits = (self._long_poll, self._event_stream, self._apollo, self._consul, self._nacos_http, self._nacos_grpc)
        connection = self.rng.choice(waits)(config_address("prod", self.app, MESSAGES), self._keys[self.app])
        self._silent.append((time.monotonic(), connection))

    def _send(self, path, token, headers=None, form=None):
        request = Request("POST" if form else "GET", path, form or "", token, self._new_instance() | (headers or {}))
        connection = socket.create_connection((self.admin.node.host, self.admin.node.port), timeout=30)
        connection.sendall(request.encoded())
        return connection

    def _long_poll(self, address, token):
        return self._send(f"{config_path(address)}?after={self.admin.read(address).revision}&wait=50s", token)

    def _event_stream(self, address, token):
        return self._send(config_path(address), token, {"Accept": "text/event-stream"})

    def _apollo(self, key, token):
        def path(notification):
            known = json.dumps([{"namespaceName": "messages", "notificationId": notification}])
            query = urllib.parse.urlencode({"appId": self.app, "cluster": "default", "notifications": known})
            return f"/apollo/prod/notifications/v2?{query}"

        [latest] = self.admin.get(path(-1), expect=200).json()
        return self._send(path(latest["notificationId"]), token)

    def _consul(self, key, token):
        index = self.admin.get(f"/v1/kv/{key}", expect=200).headers["X-Consul-Index"]
        return self._send(f"/v1/kv/{key}?index={index}&wait=50s", token)

    def _md5(self, address):
        return hashlib.md5(self.admin.read(address).content).hexdigest()

    def _nacos_http(self, key, token):
        listened = f"{MESSAGES}\2{self.app}\2{self._md5(key)}\2prod\1"
        form = urllib.parse.urlencode({"Listening-Configs": listened, "accessToken": token})
        headers = {"Content-Type": "application/x-www-form-urlencoded", "Long-Pulling-Timeout": 30000}
        return self._send("/nacos/v1/cs/configs/listener", token, headers, form)

    def _nacos_grpc(self, key, token):
        node = self.admin.node
        client = NacosGrpc(node.host, node.settings["protocols_nacos_grpc_port"], token)
        listened = {"dataId": MESSAGES, "group": self.app, "tenant": "prod", "md5": self._md5(key)}
        response = client.request("ConfigBatchListenRequest", {"listen": True, "configListenContexts": [listened]})
        assert response["resultCode"] == 200, response
        client.received.close()
        return client.socket


def drop(connection):
    """As root, closes it without sending a packet, as if its machine had lost power."""
    with contextlib.suppress(OSError):
        connection.setsockopt(socket.IPPROTO_TCP, TCP_REPAIR, 1)
    connection.close()
