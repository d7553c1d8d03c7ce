"""Changes with the default steps, for simulated fleets behind HAProxy. Bad contents must stop, and harmless ones
must not. Who got a content is known from the records of the fleets, and what a node serves from requests to it."""

import collections
import concurrent.futures
import contextlib
import itertools
import random
import statistics
import threading
import time

from common import BUILD, CONTENT, Measurement, format_rate, log_progress, ratio, use_binary
from harness.accounts import make_key
from harness.client import Client, config_path, log_in
from harness.cluster.cluster import Cluster
from harness.cluster.network import LoopbackNetwork
from harness.fleet import Crash, Fleet, RefuseConfig, content, format_timeline, parse_value, run_async
from harness.fleet_clients import WATCHING_CLIENTS, LongPoll
from harness.load_balancer import LoadBalancer
from harness.node import Node, free_port, wait_until
from harness.stepped_rollout import SteppedRollout, retry_request
from worst_minute import seconds_per_request

STEPS = 4  # of the default plan
SMALL_FLEETS = 39  # beside the large one, for harmless changes
GRACE_SECONDS = 300  # seconds beyond the planned time, after which steps count as stuck


class Installation:
    """Three nodes with default timeouts behind HAProxy, and the fleets that use them."""

    def __init__(self, directory, options):
        self.options, self._numbers, self._closing = options, itertools.count(1), contextlib.ExitStack()
        self.cluster = Cluster(
            directory,
            network=LoopbackNetwork(),
            raft_election_timeout="1s",
            raft_heartbeat_interval="100ms",
            server_drain="2s",
            server_trusted_proxies="127.0.0.1",
            protocols_nacos="true",
        )
        self._closing.callback(self.cluster.close)
        grpc_ports = [node.settings.setdefault("protocols_nacos_grpc_port", free_port()) for node in self.cluster]
        self.cluster.start()
        self.balancer = LoadBalancer(directory / "balancer", [node.port for node in self.cluster], grpc_ports)
        self._closing.callback(self.balancer.close)
        self.admin = Client(self.balancer.start(), self.cluster.token, validate=False)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self._closing.close()

    def fleet(self, libraries, count, on_bad=None):
        """Of a new application, whose config has the value "old". Its instances are starting."""
        application = f"app{next(self._numbers)}"
        address = f"prod/{application}/default/application.properties"
        self.admin.publish(address, content("old"))
        token = make_key(self.admin, application, environment="prod")["key"]
        self.cluster.wait_caught_up()
        seed = f"{self.options.seed}/{application}"
        fleet = Fleet(self.balancer.port, address, token, libraries, on_bad, self.balancer.grpc_port, seed)
        self._closing.callback(fleet.close)
        run_async(fleet.scale(count)).result()
        return fleet

    def steps(self, fleet, value):
        return SteppedRollout(self.admin, fleet.config_address, value, f"{self.options.step}s")

    def deadline(self, steps):
        return steps.started_at + STEPS * self.options.step + GRACE_SECONDS

    def all_serve(self, fleet, value, member=None):
        """Whether each running node has this value for that instance, or as the published one."""
        headers = {"X-Config-Instance": member} if member else {}
        for node in self.cluster:
            with contextlib.closing(self.cluster.client(node.number)) as client, contextlib.suppress(OSError):
                if parse_value(client.get(config_path(fleet.config_address), headers=headers).text) != value:
                    return False
        return True


def warm_up(fleet):
    """Until its instances have run for some seconds."""
    fleet.start(0)
    time.sleep(5)


def parallel_map(function, items):
    with concurrent.futures.ThreadPoolExecutor(len(items)) as threads:
        return list(threads.map(function, items))


# --- bad contents ---


def failure_modes(options):
    return {
        "is refused": RefuseConfig(),
        "ends it at once": Crash(),
        "ends it after 0.3 s": Crash(after=(0.3, 0.3)),
        "ends it after some seconds": Crash(after=(0.5, options.step * 2 / 3)),
        "ends it, and it comes back elsewhere": Crash(after=(0.3, 0.3), moves=True),
        "ends it for good": Crash(after=(0, 2), restart=None),
    }


# `delay`: the longest time from the harm of an instance until all nodes had the old content for it, less its pause if it
# has ended.
Trial = collections.namedtuple("Trial", "description is_refusal is_stopped reached max_concurrent delay seconds")


def try_bad_content(installation, fleet, description, value):
    steps, delays = installation.steps(fleet, value), {}
    is_refusal = isinstance(fleet.on_bad, RefuseConfig)

    def probe(is_last):
        for member, events in list(fleet.failures_by_value.get(value, {}).items()):
            if member not in delays and (is_last or installation.all_serve(fleet, "old", member)):
                failures_by_value, process = events[:2][-1]  # one that starts again at once is lost with its second end
                delays[member] = time.time() - failures_by_value - (0 if is_refusal else process.library.pause)

    while not (outcome := steps.outcome()) and time.time() < installation.deadline(steps):
        for _ in range(4):
            probe(False)
            time.sleep(0.25)
    seconds = time.time() - steps.started_at
    probe(outcome != "stopped")
    if outcome == "stopped":
        wait_until(lambda: installation.all_serve(fleet, "old"), "the old content is published")
        probe(True)
    elif outcome == "published":
        retry_request(installation.admin, "PUT", config_path(fleet.config_address), content("old"))
    else:
        steps.stop()
    trial = Trial(
        description,
        is_refusal,
        outcome == "stopped",
        len(fleet.recipients(value)),
        fleet.max_concurrent.get(value, 0),
        max(delays.values(), default=0),
        seconds,
    )
    is_invalid = (
        not trial.is_stopped or trial.reached > 2 or trial.max_concurrent > 1 or trial.delay > (5 if is_refusal else 10)
    )
    log_progress(
        f"  {description}: {outcome or 'stuck'} after {seconds:.1f} s, reached {trial.reached}, delay {trial.delay:.1f} s: "
        f"{steps.reason}" + f"\n{fleet.timeline(steps.started_at, 30)}" * is_invalid
    )
    fleet.wait_all_have("old")
    return trial


def summarize_trials(fleets, trials):
    def slowest(is_refusal):
        trial = max((item for item in trials if item.is_refusal == is_refusal), key=lambda item: item.delay)
        return trial.description, "", trial.delay

    seconds = [trial.seconds for trial in trials]
    return [
        Measurement(
            f"{fleets}: of {len(trials)} bad contents, not stopped",
            f"after {statistics.median(seconds):.0f} s (median), {max(seconds):.0f} s at most",
            "",
            sum(not trial.is_stopped for trial in trials),
            maximum=0,
        ),
        Measurement(
            f"{fleets}: from a refusal until all nodes serve the old content", *slowest(True), maximum=5, unit="s"
        ),
        Measurement(
            f"{fleets}: the same from a loss, beyond the client's usual pause", *slowest(False), maximum=10, unit="s"
        ),
    ]


def measure_bad(directory, options):
    """One large fleet of all protocols gets one bad content after the other."""
    trials, fleets = [], f"{options.instances:,} instances"
    with Installation(directory / "bad", options) as installation:
        fleet = installation.fleet(WATCHING_CLIENTS, options.instances)
        for number, (description, failure) in enumerate(failure_modes(options).items()):
            run_async(fleet.scale(options.instances)).result()
            warm_up(fleet)
            fleet.on_bad = failure
            trials.append(try_bad_content(installation, fleet, description, f"bad-{number}"))
    maximum = max(trial.reached for trial in trials)
    share = 100 * maximum / options.instances
    reached = Measurement(
        f"{fleets}: the most that ever get a bad content", str(maximum), "", share, maximum=2, unit="%"
    )
    return [reached, *summarize_trials(fleets, trials)]


def measure_three(directory, options):
    """A fleet of three for each client and each harm, all at the same time."""
    with Installation(directory / "three", options) as installation:
        fleets = [
            (installation.fleet([library], 3, failure), f"{library.__name__}, {description}")
            for library in WATCHING_CLIENTS
            for description, failure in failure_modes(options).items()
        ]
        parallel_map(lambda item: warm_up(item[0]), fleets)
        trials = parallel_map(lambda item: try_bad_content(installation, *item, "bad"), fleets)
    description = "3 instances: the most that"
    return [
        Measurement(
            f"{description} have a bad content at a time",
            "",
            "",
            max(trial.max_concurrent for trial in trials),
            maximum=1,
        ),
        Measurement(f"{description} ever get it", "", "", max(trial.reached for trial in trials), maximum=2),
        *summarize_trials("3 instances", trials),
    ]


# --- harmless contents ---


class Faults:
    """Disturbs the nodes and HAProxy, in turn and with pauses of one or two steps, until the end of the block."""

    def __init__(self, installation):
        self.events = []  # (time, text)
        self._group, self._balancer, self._admin = installation.cluster, installation.balancer, installation.admin
        self._random, self._step = random.Random(installation.options.seed), installation.options.step
        self._stopping = threading.Event()
        self._thread = concurrent.futures.ThreadPoolExecutor(1)  # nodes end with the thread that has started them

    def __enter__(self):
        self._running = self._thread.submit(self._run)
        return self

    def __exit__(self, *_):
        self._stopping.set()
        try:
            self._running.result()
        finally:
            self._group.stop()
            self._thread.shutdown()

    def _run(self):
        faults = [self._restart_nodes, self._restart_balancer, self._kill_leader, self._kill_follower]
        self._random.shuffle(faults)
        for fault in itertools.cycle(faults):
            if self._stopping.wait(self._random.uniform(1, 2) * self._step):
                return
            fault()

    def _log_event(self, text):
        self.events.append((time.time(), text))
        log_progress(f"  {time.strftime('%T', time.gmtime())} {text}")

    def _restart_nodes(self):
        for node in self._group:
            self._log_event(f"node {node.number} restarts")
            node.restart()
            self._group.wait_caught_up()
            time.sleep(2)  # HAProxy must find it ready

    def _restart_balancer(self):
        self._log_event("HAProxy restarts")
        self._balancer.kill()
        time.sleep(1)
        self._balancer.start()

    def _kill(self, number, role):
        self._log_event(f"node {number}, {role}, is killed for 5 s")
        self._group[number].kill()
        time.sleep(5)
        self._group[number].start()
        self._group.wait_caught_up()

    def _kill_leader(self):
        self._kill(self._group.wait_leader(), "the leader")

    def _kill_follower(self):
        self._kill(self._random.choice(sorted(set(self._group.nodes) - {self._group.wait_leader()})), "a follower")


def operation(fleet, size, planned):
    """What an operator does with the fleet during a change: a description, and a coroutine."""
    rng = fleet.random
    if len(fleet.processes) != size or rng.random() < 0.25:
        count = size if len(fleet.processes) != size else rng.choice([size * 3 // 2, size * 2 // 3])
        random_order = rng.random() < 0.5
        return f"scales from {len(fleet.processes)} to {count}", fleet.scale(count, random_order)
    seconds, order = rng.uniform(0.3, 1.2) * planned, rng.choice(["oldest", "youngest", "random"])
    mode, options = rng.choice(
        [
            ("with surge", {"surge": True}),
            ("with new names", {}),
            ("with the same names", {"new_names": False}),
            ("in place", {"new_names": False, "new_addresses": False}),
        ]
    )
    return f"is deployed {mode} in {seconds:.0f} s, order {order}", fleet.deploy(seconds, order, **options)


def try_harmless_content(installation, faults, fleet, size, value):
    """Returns how long it took, in planned times; None if it needs a person. The operation begins before or after it."""
    planned = STEPS * installation.options.step
    description, coroutine = operation(fleet, size, planned)
    lead = fleet.random.uniform(-0.6, 0.2) * planned
    started_at = time.time()
    operating = run_async(coroutine, after=max(0, -lead))
    time.sleep(max(0, lead))
    steps, states = installation.steps(fleet, value), []
    while not (outcome := steps.outcome()) and time.time() < installation.deadline(steps):
        if displayed := steps.last_status:
            state = f"{displayed['audience']}: {displayed.get('problem')}"
            if not states or states[-1][1] != state:
                states.append((time.time(), state))
        time.sleep(1)
    elapsed = (time.time() - steps.started_at) / planned
    if outcome != "published" or elapsed > 2:
        events = list(fleet.events) if size <= 10 else []
        libraries = {type(process.library).__name__ for process in list(fleet.processes)}
        log_progress(
            f"  {fleet.config_address}, {size} instances of {libraries.pop() if len(libraries) == 1 else 'several clients'}, {description}: "
            f"{value} is {outcome or 'stuck'} after {elapsed * planned:.0f} s: {steps.reason}\n"
            + format_timeline(
                [*faults.events, *states, (steps.started_at, "the steps begin"), *events], started_at - 10, 150
            )
        )
    if outcome == "published":
        wait_until(lambda: installation.all_serve(fleet, value), f"all nodes have {value}")
    elif outcome != "stopped":
        steps.stop()
    operating.result()
    return elapsed if outcome == "published" else None


def measure_harmless(directory, options):
    """The large fleet and many small ones take changes at the same time, each one after the other."""
    rng, numbers = random.Random(options.seed), iter(range(options.changes))
    with Installation(directory / "harmless", options) as installation:
        fleets = [(installation.fleet(WATCHING_CLIENTS, options.instances), options.instances)]
        clients = itertools.cycle(
            [*([library] for library in WATCHING_CLIENTS), rng.sample(WATCHING_CLIENTS, len(WATCHING_CLIENTS))]
        )
        for number in range(min(SMALL_FLEETS, options.changes - 1)):
            size = 3 if number % 20 < 10 else 10
            fleets.append((installation.fleet(next(clients), size), size))
        parallel_map(lambda item: warm_up(item[0]), fleets)

        def change(item):
            return [try_harmless_content(installation, faults, *item, f"good-{number}") for number in numbers]

        with Faults(installation) as faults:
            results = collections.defaultdict(list)
            for (_, size), times in zip(fleets, parallel_map(change, fleets)):
                results[size] += times
    every = [elapsed for times in results.values() for elapsed in times]
    published = [elapsed for elapsed in every if elapsed is not None]
    stopped = "; ".join(f"{size:,} instances: {times.count(None)} of {len(times)}" for size, times in results.items())
    description = f"{len(every)} harmless changes during deployments, scaling and {len(faults.events)} restarts"
    return [
        Measurement(
            f"{description}: not published without a person", stopped, "", len(every) - len(published), maximum=0
        ),
        Measurement(
            f"of these: published within twice the planned {STEPS * options.step} s",
            f"{statistics.median(published):.2f} × (median), {max(published):.2f} × at most" if published else "",
            "",
            100 * sum(elapsed <= 2 for elapsed in published) / len(every),
            minimum=95,
            unit="%",
        ),
    ]


# --- what watching costs ---


def measure_costs(directory, options):
    """Against a build without it: the reads of an instance, and the memory of instances that have read and wait."""
    if not options.against:
        log_progress("  left out: it needs --against PROGRAM")
        return []
    address, count, sides = "prod/shop/default/application.properties", 5 * options.instances, []
    for name, binary in (("new", BUILD / "config-center"), ("old", options.against)):
        with use_binary(binary):
            node = Node(directory / f"costs-{name}").start()
        admin = log_in(node, validate=False)
        admin.publish(address, content("old"))
        admin.publish("prod/shop/default/read.txt", CONTENT)
        sides.append((node, make_key(admin, "shop")["key"], []))
    memory = []
    for node, token, _ in sides:
        with contextlib.closing(Fleet(node.port, address, token, [LongPoll]).start(100)) as fleet:
            before = node.resident_bytes()
            warm_up(fleet.start(count))
            memory.append((node.resident_bytes() - before) / count)
    for turn in range(options.rounds * options.seconds):  # of one second each
        for node, token, rates in sides[:: -1 if turn % 2 else 1]:
            url = node.url + config_path("prod/shop/default/read.txt")
            headers = {"Authorization": f"Bearer {token}", "X-Config-Instance": "shop-1"}
            rates.append(1 / seconds_per_request(url, headers, [node.process.pid]))
    for node, _, _ in sides:
        node.stop()
    ours, theirs = (rates for _, _, rates in sides)
    return [
        Measurement(
            "reads of an instance in a second of processor time, against the other build",
            format_rate(ours),
            format_rate(theirs),
            ratio(ours, theirs),
            minimum=0.95,
            unit="×",
        ),
        Measurement(
            f"anonymous memory of each of {count:,} waiting instances, against the other build",
            *(f"{item:,.0f} B" for item in memory),
            memory[0] / memory[1],
            maximum=1.1,
            unit="×",
        ),
    ]


MEASUREMENTS = {"bad": measure_bad, "three": measure_three, "harmless": measure_harmless, "costs": measure_costs}
