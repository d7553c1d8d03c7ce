"""A stand-in for Nacos 2.5.1 or 3.0.3. Reads and lists are as the real 2.5.1 answered; histories, users and the
version 3 follow the sources of their controllers.

A location is "NAMESPACE_ID/GROUP/DATA_ID", with an empty ID for the namespace `public`."""

import dataclasses
import datetime
import fnmatch
import hashlib
import itertools
import json

from harness.fake_server import NOT_FOUND, FakeServer

# Nacos stores passwords as bcrypt.
HASHES = {
    "nacos": "$2a$04$abcdefghijklmnopqrstuuerq2hHYn1VxA37rxH0csAKT9iwwjCWS",
    "order123": "$2a$04$abcdefghijklmnopqrstuuApRI4orv5lP0cjlMhuqHG2Ws469akGi",
    "pay123": "$2a$04$abcdefghijklmnopqrstuuQjqNN3qHXCDVBjp6S5EzwkOwMLuAFAy",
}

# {path below /nacos: what it is}. Version 3 keeps only the read and the login of version 1.
PATHS = {
    2: {
        "/v1/auth/users/login": "login",
        "/v1/auth/login": "login",
        "/v1/console/namespaces": "namespaces",
        "/v1/cs/configs": "read",
        "/v1/cs/history": "history",
        "/v1/cs/listener": "listeners",
        "/v2/core/loader/current": "connections",
        "/v1/auth/users": "users",
        "/v1/auth/roles": "roles",
        "/v1/auth/permissions": "permissions",
    },
    3: {
        "/v3/auth/user/login": "login",
        "/v1/auth/users/login": "login",
        "/v3/admin/core/namespace/list": "namespaces",
        "/v1/cs/configs": "read",
        "/v3/client/cs/config": "client",
        "/v3/admin/cs/config": "detail",
        "/v3/admin/cs/config/list": "list",
        "/v3/admin/cs/config/beta": "beta",
        "/v3/admin/cs/history": "history",
        "/v3/admin/cs/history/list": "history",
        "/v3/admin/cs/listener": "listeners",
        "/v3/admin/core/loader/current": "connections",
        "/v3/auth/user/list": "users",
        "/v3/auth/role/list": "roles",
        "/v3/auth/permission/list": "permissions",
    },
}


def md5_hex(text):
    return hashlib.md5(text.encode()).hexdigest()


@dataclasses.dataclass
class Config:
    content: str
    type: str = "text"
    desc: str | None = None
    app_name: str = ""
    key: str = ""  # the encryptedDataKey of an encrypted content
    plain: str | None = None  # what the server makes of that content, if it has the plugin
    beta: tuple | None = None  # ("10.0.0.7,10.0.0.8", content)
    tags: dict = dataclasses.field(default_factory=dict)  # {tag: content}; no list shows them
    modified: int = 0
    author: str = ""


class FakeNacos(FakeServer):
    """`namespaces`: {ID: name}. As in Nacos, a config can have a namespace that is in no list. With `needs_login`, the
    administrator is nacos, with the password nacos."""

    def __init__(self, namespaces=(), version=2, needs_login=False):
        super().__init__()
        self.namespaces, self.version, self.needs_login = {"": "public"} | dict(namespaces), version, needs_login
        self.configs, self.history = {}, {}  # by (namespace, group, dataId)
        self.users, self.roles, self.permissions = {}, [], []
        self.only_beta = {}  # as Config.beta, for locations that were never published for all
        self.clients = {}  # {address: (labels, the locations to which it listens)}
        self.numbers = itertools.count(1)
        if needs_login:
            self.add_user("nacos", "nacos", "ROLE_ADMIN")

    # --- what people do in the console ---

    def config(self, location):
        return self.configs[tuple(location.split("/"))]

    def publish(self, location, content, by="nacos", **members):
        """The history gets the content before an update, with the author and the time of the update."""
        before = self.configs.get(tuple(location.split("/")))
        config = dataclasses.replace(before or Config(content), content=content, author=by, **members)
        config.modified = self.record(location, "U" if before else "I", before or config, by)
        self.configs[tuple(location.split("/"))] = config

    def publish_for_tag(self, location, tag, content):
        self.config(location).tags[tag] = content
        self.record(location, "I", Config(content), "nacos", f"tag_{tag}")

    def delete(self, location):
        self.record(location, "D", self.configs.pop(tuple(location.split("/"))), "nacos")

    def add_user(self, user, password, *roles):
        self.users[user] = password
        self.roles += [{"role": role, "username": user} for role in roles]

    def permit(self, role, resource, action):
        self.permissions.append({"role": role, "resource": resource, "action": action})

    def record(self, location, operation, config, by, gray=""):
        """The first change was at 2025-01-01T00:01Z, and each further one a minute later."""
        number = next(self.numbers)
        when = datetime.datetime(2025, 1, 1, tzinfo=datetime.UTC) + datetime.timedelta(minutes=number)
        milliseconds = int(when.timestamp() * 1000)
        row = {"id": str(number), "opType": operation.ljust(10), "srcUser": by, "grayName": gray}
        row |= {"extInfo": json.dumps({"type": config.type, "src_user": config.author})}
        row |= {"publishType": "gray" if gray else "formal", "md5": md5_hex(config.content)}
        row |= {"content": config.plain or config.content, "encryptedDataKey": config.key}
        row |= (
            {"modifyTime": milliseconds}
            if self.version == 3
            else {"lastModifiedTime": when.isoformat(timespec="milliseconds")}
        )
        self.history.setdefault(tuple(location.split("/")), []).insert(0, row)
        return milliseconds

    # --- requests ---

    def handle(self, request):
        query, route = request.query, PATHS[self.version].get(request.path.removeprefix("/nacos"))
        if route is None:
            return NOT_FOUND
        if route == "read" and self.version == 2:
            route = (
                "list" if "search" in query else "beta" if "beta" in query else "detail" if "show" in query else route
            )
        namespace, group = ("namespaceId", "groupName") if "/v3/" in request.path else ("tenant", "group")
        tenant = query.get(namespace, "")
        location = "" if tenant == self.namespace_id("") else tenant, query.get(group, ""), query.get("dataId", "")
        if route != "login" and not self.is_allowed(request, location):
            return 403, {"status": 403, "error": "Forbidden", "message": "authorization failed!"}
        return getattr(self, f"handle_{route}")(request, location)

    def is_allowed(self, request, location):
        token = request.headers["accessToken"] or request.query.get("accessToken", "")
        roles = {role["role"] for role in self.roles if f"token-of-{role['username']}" == token}
        readable = [
            permission["resource"]
            for permission in self.permissions
            if permission["role"] in roles and "r" in permission["action"]
        ]
        resource = "{}:{}:config/{}".format(*location)
        return (
            not self.needs_login
            or "ROLE_ADMIN" in roles
            or any(fnmatch.fnmatchcase(resource, pattern) for pattern in readable)
        )

    def namespace_id(self, namespace):
        return namespace or ("public" if self.version == 3 else "")

    def result(self, data):
        return 200, {"code": 0, "message": "success", "data": data} if self.version == 3 else data

    def page(self, request, items, displayed=lambda item: item):
        number, size = int(request.query.get("pageNo", 1)), int(request.query.get("pageSize", 100))
        page = {"totalCount": len(items), "pageNumber": number, "pagesAvailable": -(-len(items) // size)}
        return self.result(
            page | {"pageItems": [displayed(item) for item in items[(number - 1) * size : number * size]]}
        )

    def row(self, location):
        config = self.configs[location]
        row = {"dataId": location[2], "type": config.type, "appName": config.app_name, "md5": None}
        if self.version == 3:
            return row | {"namespaceId": self.namespace_id(location[0]), "groupName": location[1]}
        return row | {"tenant": location[0], "group": location[1], "content": config.content, "encryptedDataKey": None}

    def handle_login(self, request, _):
        user = request.query.get("username")
        if user not in self.users or self.users[user] != request.query.get("password"):
            return (403, "unknown user!") if self.version == 2 else (500, {"message": "No message available"})
        return 200, {"accessToken": f"token-of-{user}", "tokenTtl": 18000, "username": user}

    def handle_namespaces(self, *_):
        listed = [
            {"namespace": self.namespace_id(key), "namespaceShowName": name, "quota": 200, "type": 2 if key else 0}
            | {"configCount": sum(location[0] == key for location in self.configs)}
            for key, name in self.namespaces.items()
        ]
        return 200, {"code": 200 if self.version == 2 else 0, "message": None, "data": listed}

    def handle_list(self, request, location):
        is_all = location[0] == "*" and request.query.get("search") == "blur"
        return self.page(request, [config for config in self.configs if is_all or config[0] == location[0]], self.row)

    def handle_detail(self, _, location):
        config = self.configs.get(location)
        if config is None:
            return NOT_FOUND if self.version == 3 else (200, "")
        detail = {"content": config.plain or config.content, "md5": md5_hex(config.content), "desc": config.desc}
        return self.result(
            self.row(location) | detail | {"encryptedDataKey": config.key, "modifyTime": config.modified}
        )

    def find_beta(self, location):
        return (self.configs[location].beta if location in self.configs else self.only_beta.get(location)) or (
            None,
            None,
        )

    def handle_beta(self, _, location):
        addresses, content = self.find_beta(location)
        if self.version == 2:
            beta = addresses and {"content": content, "betaIps": addresses}
            return 200, {"code": 200, "message": "query beta ok", "data": beta}
        rule = json.dumps({"type": "beta", "version": "1.0.0", "expr": addresses, "priority": 2147483647})
        return self.result({"content": content, "grayRule": rule}) if addresses else NOT_FOUND

    def handle_history(self, request, location):
        rows = self.history.get(location, [])
        if "nid" in request.query:
            return self.result(next(row for row in rows if row["id"] == request.query["nid"]))
        hidden = ["content", "md5", "encryptedDataKey"] + (["grayName"] if self.version == 3 else [])
        return self.page(request, rows, lambda row: row | dict.fromkeys(hidden))

    def handle_users(self, request, _):
        return self.page(request, [{"username": user, "password": HASHES[word]} for user, word in self.users.items()])

    def handle_roles(self, request, _):
        return self.page(request, self.roles)

    def handle_permissions(self, request, _):
        return self.page(request, self.permissions)

    def handle_read(self, request, location):
        config, tag = self.configs.get(location), request.query.get("tag")
        addresses, beta = self.find_beta(location)
        if addresses and request.headers["X-Forwarded-For"] in addresses.split(","):
            config = Config(beta, config.type if config else "text")
        if config is None or (tag and tag not in config.tags):
            return 404, "config data not exist\n"
        content = config.tags.get(tag or request.headers["Vipserver-Tag"], config.content)
        # With the plugin, the text is decrypted, but the MD5 and the key are those of the stored one.
        headers = {"Config-Type": config.type, "Content-MD5": md5_hex(content), "Encrypted-Data-Key": config.key}
        return 200, config.plain or content, headers

    def handle_connections(self, *_):
        return self.result(
            {
                f"1_{address}_5000": {"metaInfo": {"clientIp": address}, "labels": labels}
                for address, (labels, _) in self.clients.items()
            }
        )

    def handle_listeners(self, request, _):
        _, locations = self.clients[request.query["ip"]]
        keys = {"+".join(reversed(location.split("/"))).removesuffix("+"): "" for location in locations}
        return self.result({"listenersStatus" if self.version == 3 else "lisentersGroupkeyStatus": keys})

    def handle_client(self, _, location):
        config = self.configs.get(location)
        if config is None:
            return 200, {"code": 20004, "message": "resource not found", "data": None}
        read = {"content": config.content, "md5": md5_hex(config.content), "contentType": config.type}
        return self.result(read | {"encryptedDataKey": config.key})
