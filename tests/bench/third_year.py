"""What operations cost in the installation of company.py. Times are processor time of the node unless a row says
"elapsed", so other load matters little.

With --against, the bars are the goals of 1.1.0 against commit 60b940f4. Without it they are guards."""

import contextlib
import functools
import json
import multiprocessing
import os
import random
import shutil
import statistics
import time
import typing

import growth
import start
from browser import Browser
from common import (
    CLIENTS,
    SIZE,
    Measurement,
    cpu_seconds,
    format_rate,
    log_progress,
    parameter_name,
    ratio,
    run_http_load,
    thread_seconds,
    use_binary,
)
from company import MAIN, PLAIN, SHARED, Builder, Company, Request, config_address, format_time, forwarded_for, send_all
from harness.client import Client, log_in
from harness.node import ADMIN_PASSWORD, Node, wait_until
from installations import SETTINGS, Installation, programs, wait_idle

APPLICATIONS = 3000  # the size that the guards are for
RARE_VALUE = {"in": "all", "q": "timeout=99999"}
ABSENT_WORD = {"in": "all", "q": "no.such.key"}
TWO_ENVIRONMENTS = {"left": "staging", "right": "prod"}


class Figure(typing.NamedTuple):
    """A result of one program. With `goal`, the row is its ratio to the other build, if there is one."""

    description: str
    value: float
    unit: str = "ms"
    guard: float | None = None  # the most for the value
    goal: float | None = None  # the most for the ratio
    note: str = ""

    def text(self):
        return f"{self.value:,.{0 if self.value >= 100 else 2}f} {self.unit}" + (f" ({self.note})" if self.note else "")

    def bar(self, other=None):
        if other and self.goal:
            figure = self.value / other.value if other.value > 0 else float("inf")
            return Measurement(self.description, self.text(), other.text(), figure, maximum=self.goal, unit="×")
        measurement = Measurement(self.description, self.note, "", self.value, maximum=self.guard, unit=self.unit)
        measurement.before = other.value if other else None
        return measurement


def collect_samples(measure, times, budget):
    """The results of several calls. Stops early when their sum is above the budget, so slow requests run once."""
    results = []
    while len(results) < times and sum(results) < budget:
        results.append(measure())
    return results


class AgedInstallation(Installation):
    def __init__(self, directory, options, binary):
        def fill(admin):
            return Builder(admin, Company(options.applications, options.seed)).build()

        super().__init__(directory, options, binary, f"{options.applications}-applications-seed-{options.seed}", fill)
        self.company = Company(options.applications, options.seed)
        self.scale = max(1, options.applications / APPLICATIONS)  # of guards for work on everything
        self.admin = None  # while the node runs

    def seconds(self):
        return cpu_seconds(self.node.process.pid)

    def log_seconds(self):
        """Of the thread that applies all changes. Publishes wait while it works."""
        return thread_seconds(self.node.process.pid, "cc-log")

    def measure_once(self, action, clock):
        before = clock()
        action()
        time.sleep(0.005)  # the kernel adds the time of a thread when it stops running
        return (clock() - before) * 1000

    def cost(self, action):
        """The median processor time, in milliseconds."""
        costs = collect_samples(lambda: self.measure_once(action, self.seconds), times=5, budget=1500)
        if costs[0] > 2 * statistics.median(costs) + 5:
            log_progress(f"  the next figure had {costs[0]:.0f} ms at its first request")
        return statistics.median(costs)

    def measure_get(self, path, client=None):
        return self.cost(lambda: (client or self.admin).get(path, expect=200))

    def compares_in_pages(self):
        operation = self.admin.get("/openapi.json", expect=200).json()["paths"]["/v1/compare"]["get"]
        return "cursor" in json.dumps(operation["parameters"]).lower()


def compare_builds(measure):
    """Makes a measurement of `measure(installation, directory, options)`, which yields the Figures of one program."""

    def figures(directory, options, binary, use_recorded):
        installation = AgedInstallation(directory, options, binary)
        record = installation.directory / f"{measure.__name__}.json"
        if use_recorded and record.exists():
            return [Figure(*item) for item in json.loads(record.read_text())]
        installation.admin, results = installation.start(), []
        for figure in measure(installation, directory / installation.directory.name, options):
            log_progress(f"  {binary}: {figure.description}: {figure.text()}")
            results.append(figure)
        if installation.node.process:
            installation.node.stop()
        record.write_text(json.dumps(results))
        return results

    @functools.wraps(measure)
    def both(directory, options):
        sides = [
            figures(directory, options, binary, options.recorded and number > 0)
            for number, binary in enumerate(programs(options))
        ]
        return [ours.bar(*theirs) for ours, *theirs in zip(*sides, strict=True)]

    return both


def build(directory, options):
    for binary in programs(options):
        AgedInstallation(directory, options, binary)
    return []


# --- requests for everything ---


@compare_builds
def measure_search(installation, directory, options):
    def search(query, minimum, maximum):
        found = installation.admin.items("/v1/configs", **query)
        assert minimum <= len(found) <= maximum, f"{query} finds {len(found)} configs"

    cost = installation.cost(lambda: search(RARE_VALUE, 0, 0))
    yield Figure("search everywhere for timeout=99999", cost, guard=300 * installation.scale, goal=0.01)
    cost = installation.cost(lambda: search(ABSENT_WORD, 0, 0))
    yield Figure("search everywhere for a word that is nowhere", cost, guard=100 * installation.scale, goal=0.05)
    # An empty index would meet the two bars above.
    present = {"in": "all", "q": f"//{installation.company.measured}.prod.internal"}
    cost = installation.cost(lambda: search(present, len(PLAIN), len(PLAIN) + 1))
    yield Figure("search everywhere for a value of one application", cost)


def comparison_pages(client, limit):
    """Yields the configs of each page. `limit` is None for a program without pages."""
    query = TWO_ENVIRONMENTS | {"limit": limit}
    while True:
        page = client.get("/v1/compare", query=query, expect=200).json()
        yield page["configs"]
        if "next" not in page:
            return
        query["cursor"] = page["next"]


@compare_builds
def measure_compare(installation, directory, options):
    def compare(limit, only_first=False):
        """The cost, and what the answers had."""
        counts = []

        def request():
            pages = comparison_pages(installation.admin, limit)
            counts.append(len(next(pages)) if only_first else sum(map(len, pages)))

        return installation.cost(request), f"{counts[0]:,} configs"

    if installation.compares_in_pages():
        first, whole = compare(100, only_first=True), compare(1000)
    else:
        first = whole = compare(None)
    yield Figure("compare two environments: the first page", first[0], guard=400, goal=0.02, note=first[1])
    yield Figure("compare two environments: all", whole[0], guard=6000 * installation.scale, goal=0.3, note=whole[1])


@compare_builds
def measure_audit(installation, directory, options):
    company = installation.company
    since = format_time(time.time() - 1)  # not a whole minute: that could include the end of the build
    for description, query, client in (
        ("of the last minute", f"from={since}&limit=1000", installation.admin),
        ("of an application", f"target=prod/{company.measured}", installation.log_in(company.developer)),
        ("of a user", f"actor={company.idle_user}", installation.admin),
    ):
        yield Figure(
            f"audit log {description}", installation.measure_get(f"/v1/audit?{query}", client), guard=20, goal=0.02
        )


# --- commits ---


def measure_publish_stalls(installation, changes):
    """Makes these changes in order, five times. Returns {what: median milliseconds of the log thread}."""
    costs = {description: [] for description in changes}
    for _ in range(5):
        for description, change in changes.items():
            costs[description].append(installation.measure_once(change, installation.log_seconds))
            time.sleep(0.1)
    return {f"{subject}: publishes wait": statistics.median(value) for subject, value in costs.items()}


@compare_builds
def measure_access(installation, directory, options):
    admin, user, keys = installation.admin, f"/v1/users/new{time.time_ns()}", []
    scope = {"application": installation.company.measured}
    changes = {
        "create an access key": lambda: keys.append(admin.post("/v1/keys", scope, expect=201)),
        "revoke an access key": lambda: admin.delete(f"/v1/keys/{keys.pop().json()['id']}", expect=(200, 204)),
        "create a user": lambda: admin.put(user, {"password": ADMIN_PASSWORD}, expect=201),
        "grant a role": lambda: admin.post(f"{user}/grants", scope | {"role": "viewer"}, expect=(200, 201)),
        "delete a user": lambda: admin.delete(user, expect=(200, 204)),
    }
    for description, cost in measure_publish_stalls(installation, changes).items():
        yield Figure(description, cost, guard=3, goal=0.1)


def publish_again(installation, environment, application):
    """Publishes a content that no earlier run has published."""
    content = installation.company.next_content(environment, application, MAIN) + f"serial: {time.time_ns()}\n"
    installation.admin.publish(config_address(environment, application, MAIN), content)


def measure_publishes(directory, options):
    """On copies, because the load would double the state."""
    sides = []
    for number, binary in enumerate(programs(options)):
        node = Node(directory / f"publishes-{number}", **SETTINGS)
        shutil.copytree(AgedInstallation(directory, options, binary).node.data, node.data)
        with use_binary(binary):
            sides.append((node, log_in(node.start(), validate=False).token, []))
    os.sync()
    load = ("--connections", CLIENTS, "--size", SIZE, "--duration", f"{options.seconds}s")
    for number in range(options.rounds):
        for node, token, rates in reversed(sides) if number % 2 else sides:
            for side, _, _ in sides:
                wait_idle(side)  # the index of one side must not slow down the other
            rates.append(run_http_load(node, token, "publish", *load)["per_second"])
        log_progress("  publishes: " + ", the other ".join(f"{rates[-1]:,.0f}/s" for _, _, rates in sides))
    for node, _, _ in sides:
        node.kill()
    description, rates = f"publish, {SIZE} bytes, {CLIENTS} clients", [rates for _, _, rates in sides]
    if not options.against:
        return [Measurement(description, "", "", statistics.median(rates[0]), minimum=1000, unit="/s")]
    return [Measurement(description, *map(format_rate, rates), ratio(*rates), minimum=0.9, unit="×")]


# --- the console ---


def request_count(node):
    return sum(count for name, count in node.metrics().items() if name.startswith("config_center_http_requests_total"))


def run_publish_load(installation, seconds, rng):
    """Publishes once a second, each time in any application. Returns the node's milliseconds and requests per second."""
    requests = request_count(installation.node)
    started_at, before = time.monotonic(), installation.seconds()
    for second in range(1, seconds + 1):
        publish_again(installation, "dev", rng.choice(installation.company.applications))
        time.sleep(max(0, started_at + second - time.monotonic()))
    used, elapsed = installation.seconds() - before, time.monotonic() - started_at
    return used * 1000 / elapsed, (request_count(installation.node) - requests) / elapsed


def open_tabs(installation, browser, count):
    """Each profile of the browser has one tab of each kind, and its own application."""
    pages = ("/", "/apps", "/apps/{}", "/audit", "/apps/{}?tab=connect")
    login = {"username": "admin", "password": ADMIN_PASSWORD}
    session = Client(installation.node, validate=False).post(
        "/v1/session", login, headers={"X-Requested-With": "config-center-console"}, expect=200
    )
    cookie, tabs = session.headers["Set-Cookie"], []
    profiles = [browser.new_profile(installation.node.url, cookie) for _ in range(0, count, len(pages))]
    for number, page in enumerate(pages):  # Connect is the last, because its polls can keep an old build busy
        opened = [
            browser.open(profile, f"{installation.node.url}/console{page.format(application)}")
            for _, profile, application in zip(
                range(number, count, len(pages)), profiles, installation.company.applications
            )
        ]
        for tab in opened:
            browser.wait_rendered(tab)
        tabs += opened
        log_progress(f"  {len(tabs)} tabs are open")
    return tabs


@compare_builds
def measure_tabs(installation, directory, options):
    seconds, rng = 6 * options.seconds, random.Random(options.seed)
    alone, own_requests = run_publish_load(installation, seconds, rng)
    with Browser(directory / "browser") as browser:
        tabs = open_tabs(installation, browser, options.tabs)
        run_publish_load(installation, 2 * options.seconds, rng)  # until the first requests of the pages have ended
        with_tabs, requests = run_publish_load(installation, seconds, rng)
        for tab in tabs:
            browser.wait_rendered(tab)  # it has not crashed, and is still logged in
    installation.node.kill()  # it may still work for the tabs
    yield Figure(
        f"{options.tabs} idle tabs, one publish a second",
        with_tabs - alone,
        "ms/s",
        guard=2 * options.tabs,
        goal=0.05,
        note=f"{requests - own_requests:.1f} requests/s; without tabs {alone:.1f} ms/s",
    )


# --- a bounded request beside long ones ---


def request_forever(client, path, query):
    """Follows all pages, and begins again."""
    os.nice(19)  # only the work of the node shall delay the rollback
    cursor = None
    while True:
        response = client.get(path, query=query | {"cursor": cursor}, expect=(200, 429))
        if response.status == 200:
            cursor = response.json().get("next")
        else:
            time.sleep(0.05)


@contextlib.contextmanager
def long_requests(installation):
    """Two users search and two compare. Each is a process, so that it does not hold the interpreter's lock here."""
    comparison = TWO_ENVIRONMENTS | {"limit": 1000 if installation.compares_in_pages() else None}
    requests = [("/v1/configs", RARE_VALUE), ("/v1/compare", comparison)] * 2
    processes = [
        multiprocessing.get_context("fork").Process(target=request_forever, args=(installation.log_in(user), *request))
        for user, request in zip(installation.company.publishers, requests)
    ]
    try:
        for process in processes:
            process.start()
        time.sleep(1)
        yield
        assert all(item.is_alive() for item in processes), "a search or a comparison has failed"
    finally:
        for process in processes:
            process.kill()
            process.join()


@compare_builds
def measure_rollback(installation, directory, options):
    application = installation.company.measured
    query = {parameter_name(installation.admin, "scope"): f"test/{application}", "to": installation.facts["halfway"]}
    address_member = parameter_name(installation.admin, "address")

    def milliseconds():
        configs = installation.company.next_configs(["test"], application, PLAIN, address_member)
        installation.admin.post("/v1/configs", {"configs": configs}, expect=(200, 201))  # what the rollback undoes
        time.sleep(0.1)
        started_at = time.monotonic()
        installation.admin.post("/v1/rollback", query=query, expect=200)
        return (time.monotonic() - started_at) * 1000

    alone = statistics.median(collect_samples(milliseconds, times=21, budget=5000))
    with long_requests(installation):
        beside = statistics.median(collect_samples(milliseconds, times=21, budget=5000))
    installation.node.kill()  # an old build does not end requests whose caller is gone
    description = "a rollback beside four searches and comparisons, against alone, elapsed"
    yield Figure(description, beside / alone, "×", guard=2, note=f"{beside:,.1f} ms, alone {alone:.1f} ms")


@compare_builds
def measure_stalls(installation, directory, options):
    admin = installation.admin
    query = {parameter_name(admin, "scope"): "staging", "to": installation.facts["halfway"]}
    before = installation.log_seconds()
    revision = admin.post("/v1/rollback", query=query, expect=200).json()["revision"]
    cost = (installation.log_seconds() - before) * 1000
    admin.post(f"/v1/revisions/{revision}/rollback", expect=200)  # for the next run with --keep
    yield Figure("the rollback of an environment: publishes wait", cost, guard=300 * installation.scale)

    # The last step of a rotation rewrites this file. Asking for its status would scan the whole state each time.
    marker = installation.node.data / "only-key"
    marker.unlink(missing_ok=True)
    admin.post("/v1/encryption/rotate", expect=200)
    waits = []

    def publish_until_retired():
        address, content = f"test/{installation.company.measured}/default/serial.txt", str(time.time_ns())
        waits.append(installation.measure_once(lambda: admin.publish(address, content), time.monotonic))
        return marker.exists()

    wait_until(publish_until_retired, "the old key is retired", 600 * installation.scale)
    yield Figure("the slowest publish during a key rotation, elapsed", max(waits), guard=250 * installation.scale)


# --- sizes, and the start ---


@compare_builds
def measure_size(installation, directory, options):
    installation.node.stop()
    state, index = (
        sum(file.stat().st_size for file in installation.node.data.glob(pattern)) / 1e6
        for pattern in ("state.db*", "index.db*")
    )
    note = f"index {index:,.0f} MB"
    yield Figure("size of the state", state + index, "MB", guard=800 * installation.scale, goal=1.5, note=note)


def measure_start(directory, options):
    if options.against:
        return start.compare_start(directory, options, maximum=0.5)
    return start.measure_start(directory, options)


# --- other requests ---


def start_instances(installation):
    """Ten for each application, each with its own address. Returns how many belong to the measured one: a twentieth."""
    applications = installation.company.applications

    def read(number):
        index = 0 if number % 20 == 0 else 1 + number % (len(applications) - 1)
        path = f"/spring/prod/{applications[index]}/default"
        return Request("GET", path, token=installation.facts["keys"][index], headers=forwarded_for(number))

    numbers = range(10 * len(applications))
    send_all(installation.admin, map(read, numbers))
    return len(numbers[::20])


def other_reads(installation):
    """{what: path} of an administrator, and of a developer of one application."""
    app, halfway = installation.company.measured, installation.facts["halfway"]
    key, changes = config_address("prod", app, MAIN), "/v1/changes?limit=30"
    rejections = f"action=config.read&outcome=permission_denied&from={format_time(time.time() - 1)}&limit=1"
    address, scope = (parameter_name(installation.admin, name) for name in ("address", "scope"))
    admin_reads = {
        "configs of an application": f"/v1/configs?application={app}&limit=1000",
        "history of a config": f"/v1/releases/{key}",
        "blame": f"/v1/blame/{key}",
        "explain": f"/v1/explain/prod/{app}/default?key=tuning0",
        "compare an application": f"/v1/compare?left=staging/{app}&right=prod/{app}",
        "rollback of an application: preview": f"/v1/rollback?{scope}=prod/{app}&to={halfway}",
        "export of an application": f"/v1/export/prod/{app}",
        "search in an application": f"/v1/configs?application={app}&in=all&q=no.such.key",
        "an open change": f"/v1/changes/{installation.facts['open_change']}",
        "open changes of an application": f"/v1/changes?application={app}&state=open",
        "changes in progress of an application": f"/v1/changes?application={app}&state=in_progress",
        "status of the cluster": "/v1/cluster",
        "recent changes": changes,
        "recent changes of an application": f"{changes}&application={app}",
        "recent changes of an environment": f"{changes}&environment=prod",
        "recent changes of a user who made none": f"{changes}&author={installation.company.idle_user}",
        "recent changes until a time": f"{changes}&until={halfway}",
        "audit log: the first page": "/v1/audit",
        "search everywhere, by name": "/v1/configs?q=no.such.key",
        "count the instances of the shared config": f"/v1/instances/counts?{address}={config_address('prod', SHARED, MAIN)}",
    }
    developer_reads = {
        "applications of a developer": "/v1/applications?limit=1000",
        "changes that wait for a developer": "/v1/changes?waiting=true&limit=1000",
        "search by a developer of one application": "/v1/configs?in=all&q=no.such.key",
        "audit log: the latest refusal, as the page Connect asks": f"/v1/audit?target=prod/{app}&{rejections}",
    }
    return admin_reads, developer_reads


@compare_builds
def measure_others(installation, directory, options):
    admin, app = installation.admin, installation.company.measured
    yield Figure("applications whose schema was refused", installation.facts["refused_schemas"], "", guard=0)
    started = start_instances(installation)
    query = {parameter_name(admin, "address"): config_address("prod", app, MAIN)}
    counted = sum(count["instances"] for count in admin.items("/v1/instances/counts", **query))
    yield Figure("instances of the largest application that are not counted", started - counted, "", guard=0)
    for client, reads in zip((admin, installation.log_in(installation.company.developer)), other_reads(installation)):
        for description, path in reads.items():
            yield Figure(description, installation.measure_get(path, client))
    for description, path in (
        ("applications", "/v1/applications"),
        ("users", "/v1/users"),
        ("access keys", "/v1/keys"),
    ):
        yield Figure(f"all {description}", installation.cost(lambda: admin.items(path, limit=1000)))
    promotion = {"from": f"staging/{app}", "to": "prod", "dry_run": True}
    yield Figure(
        "promote an application: preview", installation.cost(lambda: admin.post("/v1/promote", promotion, expect=200))
    )
    yield Figure("publish", installation.cost(lambda: publish_again(installation, "dev", app)))
    new = f"/v1/applications/new{time.time_ns()}"
    changes = {
        "create an application": lambda: admin.put(new, {}, expect=201),
        "delete an application": lambda: admin.delete(new, expect=(200, 204)),
    }
    for description, cost in measure_publish_stalls(installation, changes).items():
        yield Figure(description, cost)
    yield Figure("size of /metrics", len(installation.node.metrics_page()) / 1000, "kB", guard=200)
    yield Figure("anonymous memory after these requests", installation.node.resident_bytes() / 2**20, "MiB")


MEASUREMENTS = {
    "build": build,
    "size": measure_size,
    "search": measure_search,
    "compare": measure_compare,
    "audit": measure_audit,
    "access": measure_access,
    "tabs": measure_tabs,
    "rollback": measure_rollback,
    "publishes": measure_publishes,
    "start": measure_start,
    "others": measure_others,
    "stalls": measure_stalls,
    "soak": growth.measure_soak,
}
