"""Stand-ins for Apollo 2.5.2 on MySQL, with its default settings. Reads of clients, lists and exports are as the real
server answered; histories, branches and the portal follow the sources of its controllers.

A location is "APPLICATION/CLUSTER/NAMESPACE". Keys are dicts, in their order; a text is {"content": TEXT}."""

import base64
import dataclasses
import datetime
import hashlib
import hmac
import itertools
import json
import time
import zipfile

from harness.fake_server import NOT_FOUND, FakeServer

BRANCH = "20250101120000-5c0e7f3b2a190d84"  # Apollo keeps a gray release as a cluster with such a name


def namespace_format(name):
    ending = name.rpartition(".")[2]
    return ending if ending in ("yml", "yaml", "json", "xml", "txt") else "properties"


def signature_headers(application, secret, target, timestamp=None):
    """The headers of a client with an access key."""
    timestamp = timestamp or str(int(time.time() * 1000))
    digest = hmac.new(secret.encode(), f"{timestamp}\n{target}".encode(), hashlib.sha1).digest()
    return {"Authorization": f"Apollo {application}:{base64.b64encode(digest).decode()}", "Timestamp": timestamp}


def escape_property(text):
    """For a file of properties."""
    return text.translate({ord(item): "\\" + item for item in "\\=:#!"} | {ord("\n"): "\\n"})


def paginate(items, query):
    page, size = int(query.get("page", 0)), int(query.get("size", 20))
    return items[page * size : (page + 1) * size]


@dataclasses.dataclass
class Namespace:
    items: dict = dataclasses.field(default_factory=dict)
    releases: list = dataclasses.field(default_factory=list)  # the latest first
    rules: list | None = None  # of its branch; None: it has none
    gray_keys: dict | None = None  # None: the branch was never released
    instances: set = dataclasses.field(default_factory=set)  # {(appId, cluster, data center, address)}, as spelled

    def latest(self):
        return next((release for release in self.releases if not release["isAbandoned"]), None)

    def keys(self):
        return self.latest() and json.loads(self.latest()["configurations"])

    def branch_keys(self):
        return None if self.gray_keys is None else (self.keys() or {}) | self.gray_keys

    def resolve_keys(self, application, query):
        matches = any(
            rule["clientAppId"].lower() == application.lower()
            and (
                {"*", query.get("ip")} & {*rule["clientIpList"]}
                or {"*", query.get("label")} & {*rule["clientLabelList"]}
            )
            for rule in self.rules or []
        )
        return self.branch_keys() if matches and self.gray_keys is not None else self.keys()

    def listed_items(self):
        return [
            {"key": key, "type": 0, "value": value, "comment": "", "lineNum": line}
            for line, (key, value) in enumerate(self.items.items(), 1)
        ]


class FakeApollo(FakeServer):
    """The config service and the admin service of one environment, on one port.

    `released`: {location: keys, or None if it was never released}. `public`: {namespace: its owner}."""

    def __init__(self, released=(), public=(), secrets=()):
        super().__init__()
        self.public, self.applications, self.access_keys = dict(public), {}, {}
        self.namespaces = {}  # {application: {(cluster, name): Namespace}}
        self.numbers = itertools.count(1)
        for location, keys in dict(released).items():
            self.namespace(location)
            if keys is not None:
                self.release(location, keys)
        for application, secret in dict(secrets).items():
            self.add_access_key(application, secret)

    # --- what people do in the portal ---

    def add_application(self, application, name=None, department=("TEST1", "Sales"), owner="apollo"):
        described = {"appId": application, "name": name or application, "ownerName": owner}
        self.applications[application] = described | {"orgId": department[0], "orgName": department[1]}
        self.namespaces.setdefault(application, {("default", "application"): Namespace()})

    def add_access_key(self, application, secret, enabled=True, observe_only=False):
        key = {"id": next(self.numbers), "secret": secret, "appId": application, "mode": int(observe_only)}
        self.access_keys.setdefault(application, []).append(key | {"enabled": enabled})

    def namespace(self, location):
        """Creates it. Each cluster has all namespaces that its application defines; a linked one only where linked."""
        application, cluster, name = location.split("/")
        if application not in self.applications:
            self.add_application(application)
        own = self.namespaces[application]
        if (cluster, name) not in own:
            own[cluster, name] = Namespace()
            for item in itertools.product(self.list_clusters(application), self.owned_namespaces(application)):
                own.setdefault(item, Namespace())
        return own[cluster, name]

    def edit(self, location, keys):
        self.namespace(location).items = dict(keys)

    def release(self, location, keys, by="apollo", title="release", comment=""):
        self.edit(location, keys)
        number = next(self.numbers)
        release = {"id": number, "releaseKey": str(number), "name": title, "comment": comment, "isAbandoned": False}
        release |= self.stamp("Created", by, number) | self.stamp("LastModified", by, number)
        self.namespace(location).releases.insert(0, release | {"configurations": json.dumps(keys)})

    def roll_back(self, location, by="apollo"):
        """The items stay as they are."""
        self.namespace(location).latest().update(self.stamp("LastModified", by, next(self.numbers)), isAbandoned=True)

    def start_gray_release(self, location, keys, addresses=(), labels=(), application=None):
        """`keys`: only the changed ones; None if the branch is not released."""
        rule = {"clientIpList": list(addresses), "clientLabelList": list(labels)}
        self.namespace(location).rules = [rule | {"clientAppId": application or location.split("/")[0]}]
        self.namespace(location).gray_keys = keys

    def end_gray_release(self, location):
        self.namespace(location).rules = self.namespace(location).gray_keys = None

    def export(self, file):
        with zipfile.ZipFile(file, "w") as out:
            for application, described in self.applications.items():
                out.writestr(f"apollo/{application}/app.metadata", json.dumps(described))
                for definition in self.definitions(application):
                    out.writestr(f"{application}+{definition['name']}.appnamespace.metadata", json.dumps(definition))
                for (cluster, name), namespace in self.namespaces[application].items():
                    is_text, items = namespace_format(name) != "properties", namespace.listed_items()
                    path = f"apollo/{application}/DEV/{application}+{cluster}+{name}{'' if is_text else '.properties'}"
                    out.writestr(path, "" if is_text and not items else json.dumps(items))
        return file

    @staticmethod
    def stamp(event, by, minutes):
        """The server is in China. Its first change was at 2025-01-01T00:01Z, and each further one a minute later."""
        when = datetime.datetime(2025, 1, 1, 8) + datetime.timedelta(minutes=minutes)
        return {f"dataChange{event}By": by, f"dataChange{event}Time": f"{when.isoformat()}.000+0800"}

    def list_clusters(self, application):
        return list(dict.fromkeys(cluster for cluster, _ in self.namespaces[application]))

    def owned_namespaces(self, application):
        names = dict.fromkeys(name for _, name in self.namespaces[application])
        return [name for name in names if self.public.get(name, application) == application]

    def definitions(self, application):
        return [
            {"name": name, "appId": application, "format": namespace_format(name), "isPublic": name in self.public}
            | {"comment": "default app namespace" if name == "application" else f"about {name}"}
            for name in self.owned_namespaces(application)
        ]

    def handle(self, request):
        match request.parts:
            case ["services", _]:
                return 200, [{"appName": "apollo", "instanceId": "apollo", "homepageUrl": f"{self.url}/"}]
            case ["configs" | "configfiles", *_, application, cluster, name]:
                return self.handle_client(request, application, cluster, name)
            case ["apps"]:
                return 200, paginate(list(self.applications.values()), request.query)
            case ["apps", application, *rest] if application in self.applications:
                return self.handle_admin(request, application, rest)
            case ["apps", application] if application.lower() in self.applications:
                return 200, self.applications[application.lower()]
            case ["instances", "by-namespace"]:
                return self.handle_instances(request.query)
        return NOT_FOUND

    # --- the config service ---

    def find_release(self, owner, application, cluster, name, query):
        """The cluster unless it is `default`, then the data center, then `default`. No name depends on capitals."""
        own = next((all for key, all in self.namespaces.items() if key.lower() == owner.lower()), {})
        for expected in ([] if cluster == "default" else [cluster]) + [query.get("dataCenter", ""), "default"]:
            for location, namespace in own.items():
                is_requested = [part.lower() for part in location] == [expected.lower(), name.lower()]
                if is_requested and (keys := namespace.resolve_keys(application, query)) is not None:
                    namespace.instances.add(
                        (application, cluster, query.get("dataCenter", ""), query.get("ip", "127.0.0.1"))
                    )
                    return keys
        return None

    def resolve_keys(self, application, cluster, name, query):
        name = name.removesuffix(".properties")
        owners = [owner for key, owner in self.public.items() if key.lower() == name.lower()] + [application]
        found = [self.find_release(owner, application, cluster, name, query) for owner in owners]
        found = [keys for keys in found if keys is not None]
        return {key: value for keys in found for key, value in keys.items()} if found else None

    def is_allowed(self, request, application):
        keys = next((all for name, all in self.access_keys.items() if name.lower() == application.lower()), [])
        valid = [
            signature_headers(application, key["secret"], request.target, request.headers["Timestamp"])["Authorization"]
            for key in keys
            if key["enabled"] and key["mode"] == 0
        ]
        return not valid or request.headers["Authorization"] in valid

    def handle_client(self, request, application, cluster, name):
        if not self.is_allowed(request, application):
            return 401, {"status": 401}
        keys = self.resolve_keys(application, cluster, name, request.query)
        if keys is None:
            return NOT_FOUND
        match request.parts[:-3]:
            case ["configs"]:
                names = {"appId": application, "cluster": cluster, "namespaceName": name}
                return 200, names | {"configurations": keys, "releaseKey": "1"}
            case ["configfiles", "json"]:
                return 200, keys
            case ["configfiles", "raw"] if namespace_format(name) != "properties":
                return 200, keys["content"]
        return 200, "".join(f"{escape_property(key)}={escape_property(value)}\n" for key, value in keys.items())

    # --- the admin service; it sends an empty body for what does not exist ---

    def handle_instances(self, query):
        namespace = self.namespaces[query["appId"]].get((query["clusterName"], query["namespaceName"]), Namespace())
        members = "appId", "clusterName", "dataCenter", "ip"
        instances = [dict(zip(members, instance, strict=True)) for instance in sorted(namespace.instances)]
        return 200, {"content": paginate(instances, query), "total": len(instances)}

    def handle_admin(self, request, application, parts):
        own = self.namespaces[application]
        match parts:
            case []:
                return 200, self.applications[application]
            case ["appnamespaces"]:
                return 200, self.definitions(application)
            case ["accesskeys"]:
                return 200, self.access_keys.get(application, [])
            case ["clusters"]:
                return 200, [
                    {"name": item, "appId": application, "parentClusterId": 0}
                    for item in self.list_clusters(application)
                ]
            case ["clusters", cluster, "namespaces"]:
                return 200, [
                    {"appId": application, "clusterName": c, "namespaceName": n} for c, n in own if c == cluster
                ]
            case ["clusters", branch, "namespaces", name, "releases", "latest"] if branch.startswith(BRANCH):
                keys = own[branch.removeprefix(BRANCH), name].branch_keys()
                return 200, "" if keys is None else {"name": "gray", "configurations": json.dumps(keys)}
            case ["clusters", cluster, "namespaces", name, *rest] if (cluster, name) in own:
                branch = {"appId": application, "clusterName": BRANCH + cluster, "namespaceName": name}
                return self.handle_namespace(own[cluster, name], branch, rest, request.query)
        return NOT_FOUND

    @staticmethod
    def handle_namespace(namespace, branch, parts, query):
        match parts:
            case ["items"]:
                return 200, namespace.listed_items()
            case ["releases", "latest"]:
                return 200, namespace.latest() or ""
            case ["releases", "all"]:
                return 200, paginate(namespace.releases, query)
            case ["branches"]:
                return 200, "" if namespace.rules is None else branch
            case ["branches", name, "rules"]:
                return 200, {"branchName": name, "ruleItems": namespace.rules} if namespace.rules else ""
        return NOT_FOUND


class FakePortal(FakeServer):
    """The portal with its own users, for the super administrator `apollo`. `environments`: {name: FakeApollo}."""

    def __init__(self, environments, password="admin"):
        super().__init__()
        self.environments, self.password = environments, password
        self.users, self.roles = {}, {}
        self.add_user("apollo", "apollo")

    def add_user(self, user, name, enabled=True):
        self.users[user] = {"userId": user, "name": name, "email": f"{user}@example.com", "enabled": int(enabled)}

    def assign(self, user, role, scope):
        """`role`: master, modifyRole or releaseRole. `scope`: APP, APP[/envs/ENV]/namespaces/NAME, or
        APP/envs/ENV/clusters/NAME."""
        self.roles.setdefault(scope, {}).setdefault(f"{role}Users", []).append(self.users[user])

    def handle(self, request):
        login = "Basic " + base64.b64encode(f"apollo:{self.password}".encode()).decode()
        if request.parts[0] == "openapi" or request.headers["Authorization"] not in (None, login):
            return 401, {"status": 401}
        if request.headers["Authorization"] is None:
            return 302, "", {"Location": "/signin"}
        match request.parts:
            case ["system-info"]:
                environments = [
                    {"env": name, "active": True, "metaServerAddress": old.url}
                    | {service: [{"homepageUrl": f"{old.url}/"}] for service in ("configServices", "adminServices")}
                    for name, old in self.environments.items()
                ]
                return 200, {"version": "java-2.5.2", "environments": environments}
            case ["users"]:
                return 200, list(self.users.values())
            case ["apps", *scope, "role_users" | "ns_role_users"]:
                return 200, {"appId": scope[0]} | self.roles.get("/".join(scope), {})
        return NOT_FOUND
