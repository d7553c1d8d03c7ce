"""The data of a large company in its third year, and the requests that build it.

Each application has 5 configs in 4 environments, and 80 later releases. The numbers of users, access keys, schemas, change
requests, gray releases and subscriptions grow with the number of applications."""

import asyncio
import datetime
import json
import random
import re
import time
import typing

from common import log_progress, parameter_name
from harness.client import config_path, draft_path, log_in
from harness.node import ADMIN_PASSWORD

ENVIRONMENTS = ("dev", "test", "staging", "prod")
MAIN, ROUTES, FLAGS, MESSAGES = "application.yml", "routes.yaml", "flags.json", "messages.properties"
SECRET = "db.properties"
PLAIN = (MAIN, ROUTES, FLAGS, MESSAGES)
NAMES = (*PLAIN, SECRET)
SHARED = "application"  # the application of the shared configs
SUBJECTS = (
    "order payment stock search cart user price mail report ledger route audit media risk tax fleet claim quote policy card"
).split()
PARTS = "cache queue pool retry batch client server limit export gateway".split()
WORDS = SUBJECTS + PARTS
SETTINGS = "enabled timeout max-size url retries interval region owner threads topic".split()
SECTIONS = 9000  # of about 150 bytes each. A config has a range of them
TEAMS = 30
CONNECTIONS = 24
SCHEMA = {"type": "object", "required": ["service"], "properties": {"tuning0": {"type": "integer", "minimum": 0}}}


def format_time(seconds):
    moment = datetime.datetime.fromtimestamp(seconds, datetime.UTC)
    return moment.isoformat(timespec="milliseconds").replace("+00:00", "Z")


def config_address(environment, application, name):
    return f"{environment}/{application}/default/{name}"


class Company:
    """Names and contents, which follow from the seed."""

    def __init__(self, applications, seed):
        self.rng = rng = random.Random(seed)
        self.applications = [f"{rng.choice(SUBJECTS)}-{rng.choice(PARTS)}-{number}" for number in range(applications)]
        self.measured = self.applications[0]  # its configs have the same size in each company
        self.users = [f"user{number}" for number in range(max(applications // 3, 12))]
        self.publishers = self.users[:8]  # for all applications
        self.developer, self.idle_user = self.users[8:10]  # for the measured one. The second makes no request
        self._sections = {"yaml": [], "properties": [], "json": []}
        for number in range(SECTIONS):
            self._add_section(f"{rng.choice(WORDS)}{number}")
        self._ranges = {(app, name): self._choose_range(name) for app in [*self.applications, SHARED] for name in NAMES}
        self._ranges |= {(app, MESSAGES): range(6500) for app in self.applications[250::500]}  # nearly 1 MB
        self._ranges |= {(self.measured, name): range(100, 120) for name in NAMES}
        self._versions = {}

    def _add_section(self, section):
        values = {setting: self._choose_value(setting) for setting in self.rng.sample(SETTINGS, 7)}
        pairs = list(values.items())
        self._sections["yaml"].append(f"{section}:\n" + "".join(f"  {name}: {value}\n" for name, value in pairs))
        self._sections["properties"].append("".join(f"{section}.{name}={value}\n" for name, value in pairs[:6]))
        self._sections["json"].append(f' "{section}": {json.dumps(values)},\n')

    def _choose_value(self, setting):
        if setting == "url":
            return f"http://{self.rng.choice(WORDS)}.internal/v{self.rng.randrange(9)}"
        if setting in ("region", "owner", "topic"):
            return self.rng.choice(WORDS)
        return self.rng.randrange(1, 5000)

    def _choose_range(self, name):
        """Most configs are small."""
        chance = self.rng.random()
        if chance < 0.6 or name in (FLAGS, SECRET):
            minimum, maximum = 1, 10
        elif chance < 0.94:
            minimum, maximum = 10, 60
        elif chance < 0.997:
            minimum, maximum = 60, 300
        else:
            minimum, maximum = 300, 2000
        count = int(minimum * (maximum / minimum) ** self.rng.random())
        first = self.rng.randrange(SECTIONS - count)
        return range(first, first + count)

    def smaller_yaml(self, application):
        return min(MAIN, ROUTES, key=lambda name: len(self._ranges[application, name]))

    def next_content(self, environment, application, name):
        """One line differs from the previous content of this config."""
        key = config_address(environment, application, name)
        version = self._versions[key] = self._versions.get(key, 0) + 1
        own = {"service": application, "endpoint": f"http://{application}.{environment}.internal"}
        own |= {f"tuning{number}": 100 + max(0, version - (version - number) % 4) for number in range(4)}
        kind = {FLAGS: "json", MESSAGES: "properties", SECRET: "properties"}.get(name, "yaml")
        sections = self._ranges[application, name]
        body = "".join(self._sections[kind][sections.start : sections.stop])
        if kind == "json":
            return "{\n" + body + " " + json.dumps(own, separators=(",\n ", ": "))[1:-1] + "\n}\n"
        separator = ": " if kind == "yaml" else "="
        return body + "".join(f"{setting}{separator}{value}\n" for setting, value in own.items())

    def next_edits(self, environment, application, name):
        """The next content, as the field `edits` of a change has it."""
        content = self.next_content(environment, application, name)
        return [{"address": config_address(environment, application, name), "content": content}]

    def next_configs(self, environments, application, names, address_member="address"):
        """The next contents, as the field `configs` of a request has them."""
        return [
            {
                address_member: config_address(environment, application, name),
                "content": self.next_content(environment, application, name),
            }
            for environment in environments
            for name in names
        ]


class Request(typing.NamedTuple):
    method: str
    path: str
    body: dict | str = ""
    token: str | None = None  # None: that of the client
    headers: dict | None = None

    def encoded(self, token=None):
        is_json = isinstance(self.body, dict)
        body = (json.dumps(self.body) if is_json else self.body).encode()
        headers = {
            "Host": "127.0.0.1",
            "Authorization": f"Bearer {self.token or token}",
            "Content-Type": "application/json" if is_json else "application/octet-stream",
            "Content-Length": len(body),
            **(self.headers or {}),
        }
        lines = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
        return f"{self.method} {self.path} HTTP/1.1\r\n{lines}\r\n".encode() + body


def forwarded_for(number):
    """The header of a proxy that gives a client the address with this number."""
    return {"X-Forwarded-For": f"10.{number >> 16 & 255}.{number >> 8 & 255}.{number & 255}"}


async def exchange(reader, writer, request):
    """The status and the body of the response."""
    writer.write(request)
    head = await reader.readuntil(b"\r\n\r\n")
    length = re.search(rb"(?i)content-length: (\d+)", head)
    return int(head[9:12]), await reader.readexactly(int(length[1]) if length else 0)


def send_all(client, requests, allow_failures=False):
    """Returns the bodies of the successful responses, in order. Uses many connections, so that changes share their
    syncs, and does not parse headers as Client does, which would take a large part of the time."""
    numbered, bodies = enumerate(requests), {}

    async def send():
        reader, writer = await asyncio.open_connection(client.node.host, client.node.port)
        for number, request in numbered:
            for _ in range(300):
                status, body = await exchange(reader, writer, request.encoded(client.token))
                if status != 429 or allow_failures:
                    break
                await asyncio.sleep(0.2)
            assert status < 300 or allow_failures, f"{request.method} {request.path}: {status} {body[:300]}"
            if status < 300:
                bodies[number] = body
        writer.close()

    async def send_together():
        await asyncio.gather(*(send() for _ in range(CONNECTIONS)))

    asyncio.run(send_together())
    return [bodies[number] for number in sorted(bodies)]


class Builder:
    """Fills an empty node. `facts` has what the measurements need and cannot derive from the seed."""

    def __init__(self, admin, company):
        self.admin, self.company, self.rng, self.applications = admin, company, company.rng, company.applications
        self.address_member = parameter_name(admin, "address")
        self.tokens = []  # of the publishers
        self.facts = {}

    def build(self):
        started_at = time.monotonic()
        for step in (
            self.add_applications,
            self.add_users,
            self.add_schemas,
            self.add_configs,
            self.add_history,
            self.add_reviewed_changes,
            self.add_drafts_and_gray_releases,
            self.add_keys_and_subscriptions,
        ):
            step()
            log_progress(f"  {time.monotonic() - started_at:4.0f} s: {step.__name__.replace('_', ' ')}")
        return self.facts

    def send(self, requests, **kwargs):
        return send_all(self.admin, requests, **kwargs)

    def add_applications(self):
        self.send(Request("PUT", f"/v1/environments/{environment}", {}) for environment in ENVIRONMENTS)
        has_teams = self.admin.get("/v1/teams").status == 200  # builds before 1.0.0 have departments and owners
        if has_teams:
            self.send(Request("PUT", f"/v1/teams/team{number}", {}) for number in range(TEAMS))

        def application(number, name):
            team, owner = f"team{number % TEAMS}", self.company.users[number // 3 % len(self.company.users)]
            fields = {"team": team} if has_teams else {"department": team, "owner": owner}
            return Request("PUT", f"/v1/applications/{name}", fields | {"description": f"The service {name}"})

        self.send(application(number, name) for number, name in enumerate(self.applications))

    def add_users(self):
        company, others = self.company, self.company.users[10:]
        self.send(Request("PUT", f"/v1/users/{user}", {"password": ADMIN_PASSWORD}) for user in company.users)
        grants = [(user, {"role": "publisher"}) for user in company.publishers]
        grants += [(user, {"role": "viewer"}) for user in others[::2]]
        for user in (company.developer, company.idle_user):
            grants.append((user, {"role": "publisher", "application": company.measured}))
        for number, application in enumerate(self.applications):
            user = others[number // 3 % len(others)]
            grants += [(user, {"role": role, "application": application}) for role in ("publisher", "secrets")]
        self.send(Request("POST", f"/v1/users/{user}/grants", grant) for user, grant in grants)
        self.tokens = [log_in(self.admin.node, user, validate=False).token for user in company.publishers]

    def add_schemas(self):
        schemas = [
            Request("PUT", f"/v1/schemas/*/{app}/*/{MAIN}", json.dumps(SCHEMA)) for app in self.applications[::2]
        ]
        self.facts["refused_schemas"] = len(schemas) - len(self.send(schemas, allow_failures=True))

    def publish(self, environment, application, name, token=None):
        path = (
            f"{config_path(config_address(environment, application, name))}?comment=ticket+{self.rng.randrange(99999)}"
        )
        if name == SECRET:
            path += "&secret=true"
        return Request("PUT", path, self.company.next_content(environment, application, name), token)

    def deploy(self, application, names):
        """One commit in all environments, as a pipeline makes it."""
        configs = self.company.next_configs(ENVIRONMENTS, application, names, self.address_member)
        return Request("POST", "/v1/configs?comment=deployment", {"configs": configs}, self.rng.choice(self.tokens))

    def add_configs(self):
        self.send(self.publish(environment, SHARED, MAIN) for environment in ENVIRONMENTS)
        self.send(self.publish(environment, app, SECRET) for app in self.applications for environment in ENVIRONMENTS)
        self.send(self.deploy(app, PLAIN) for app in self.applications)

    def later_releases(self, count):
        """A few applications have most of them."""
        for _ in range(count // 9):
            application = self.applications[1 + int((len(self.applications) - 1) * self.rng.random() ** 2)]
            name = self.company.smaller_yaml(application)
            yield self.publish(self.rng.choice(ENVIRONMENTS), application, name, self.rng.choice(self.tokens))
            yield self.deploy(application, (FLAGS, SECRET))

    def add_history(self):
        measured = self.company.measured
        for part in range(10):
            if part == 5:
                self.facts["halfway"] = format_time(time.time())
            if part < 6:
                self.send(
                    self.publish(environment, measured, name, self.tokens[0])
                    for environment in ENVIRONMENTS
                    for name in NAMES
                )
            self.send(self.later_releases(len(self.applications) * 8))

    def open_changes(self, environment, applications):
        def proposal(application):
            edits = self.company.next_edits(environment, application, ROUTES)
            body = {"title": f"Routes of {application}", "edits": edits}
            return Request("POST", "/v1/changes", body, self.rng.choice(self.tokens[1:]))

        return [json.loads(body) for body in self.send(map(proposal, applications))]

    def add_reviewed_changes(self):
        for first in range(0, len(self.applications), 1000):  # an author can have 200 open ones
            reviews, publishes = [], []
            for opened in self.open_changes("prod", self.applications[first : first + 1000 : 2]):
                path, seen = f"/v1/changes/{opened['number']}", {"If-Match": f'"{opened["revision"]}"'}
                reviews.append(Request("POST", f"{path}/reviews", {"verdict": "approve"}, self.tokens[0], seen))
                publishes.append(Request("POST", f"{path}/publish", {}))
            self.send(reviews)
            self.send(publishes)
        self.facts["open_change"] = self.open_changes("staging", self.applications[:10000:10])[0]["number"]

    def add_drafts_and_gray_releases(self):
        def save_draft(application):
            content = self.company.next_content("dev", application, FLAGS)
            return Request(
                "PUT", draft_path(config_address("dev", application, FLAGS)), content, self.rng.choice(self.tokens)
            )

        def begin_gray(application):
            content = self.company.next_content("prod", application, FLAGS)
            edit = {"address": config_address("prod", application, FLAGS), "content": content}
            return Request("POST", "/v1/changes", {"edits": [edit], "targeting": {"percent": 10}})

        self.send(map(save_draft, self.applications[1::3]))
        self.send(map(begin_gray, self.applications[::15]))

    def add_keys_and_subscriptions(self):
        def key(environment, application):
            return Request("POST", "/v1/keys", {"environment": environment, "application": application})

        created = self.send(key("prod", app) for app in self.applications)
        self.facts["keys"] = [json.loads(body)["key"] for body in created]
        two_thirds = self.applications[: len(self.applications) * 2 // 3]
        self.send(key(self.rng.choice(ENVIRONMENTS[:3]), app) for app in two_thirds)
        # No measurement changes prod, so the address gets no request.
        hook = {"environment": "prod", "form": "webhook", "address": "http://127.0.0.1:9/"}
        self.send(
            Request("PUT", f"/v1/notifications/subscriptions/{app}", hook | {"application": app})
            for app in self.applications[1::3]
        )
