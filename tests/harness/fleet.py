"""A simulated fleet: the instances of one application, each with its own address in 127.0.0.0/8. It records who got
which content, so tests need not believe the server. All fleets share one thread.

The config has one line, value=WORD. A word that begins with "bad" harms the instances, in the way that the fleet is given.
"""

import asyncio
import dataclasses
import functools
import itertools
import random
import threading
import time

from harness.node import wait_until


def content(value):
    return f"value={value}\n"


def parse_value(text):
    return text.strip().removeprefix("value=")


@functools.cache
def _loop():
    loop = asyncio.new_event_loop()
    threading.Thread(target=loop.run_forever, daemon=True).start()
    return loop


def run_async(coroutine, after=0):
    """Runs it in the thread of the fleets, after these seconds. Returns a future."""

    async def run():
        await asyncio.sleep(after)
        return await coroutine

    return asyncio.run_coroutine_threadsafe(run(), _loop())


def format_timeline(events, since, limit):
    """Lines for the last of these (time, text)."""
    events = sorted(event for event in events if event[0] >= since)
    lines = [
        f"    {time.strftime('%T', time.gmtime(at))}.{int(at % 1 * 1000):03} {text}" for at, text in events[-limit:]
    ]
    return "\n".join([f"    ({len(events) - limit} earlier events)"] * (len(events) > limit) + lines)


@dataclasses.dataclass(frozen=True)
class RefuseConfig:
    """The instance reports a refusal, and lives on."""

    reason: str = "the pool must not be empty"


@dataclasses.dataclass(frozen=True)
class Crash:
    """The process ends, and its supervisor may start it again."""

    after: tuple = (0, 0)  # seconds: the least and the most
    restart: float | None = 2  # seconds until then; None: never
    moves: bool = False  # it comes back with another name and address


class Process:
    """One run of an instance's program, from its start to its end."""

    def __init__(self, fleet, library, name, address):
        self.fleet, self.name, self.address = fleet, name, address
        self.value, self.has_waited, self.is_running = None, False, True
        self._tasks, self._writers, self._reporting = set(), set(), None
        self.library = library(self)
        self.log_event(f"starts: {library.__name__}")
        self.spawn(self.library.follow())

    @property
    def member(self):
        """What a gray release calls it."""
        return self.name if self.library.is_named else self.address

    def log_event(self, event):
        self.fleet.events.append((time.time(), f"{self.member} {event}"))

    # --- for its library ---

    def spawn(self, coroutine):
        """A task that ends with the process."""
        task = self.fleet.spawn(coroutine)
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)
        return task

    async def connect(self, port):
        reader, writer = await asyncio.open_connection("127.0.0.1", port, local_addr=(self.address, 0))
        self._writers.add(writer)
        return reader, writer

    def disconnect(self, writer):
        self._writers.discard(writer)
        writer.transport.abort()

    def mark_waiting(self):
        self.has_waited = True

    def take(self, value):
        if value == self.value:
            return
        self.value, failure = value, self.fleet.on_bad if value.startswith("bad") else None
        self.log_event(f"gets {value}")
        self.fleet.record(self)
        if self._reporting:
            self._reporting.cancel()
        if isinstance(failure, Crash):
            if not (seconds := self.fleet.random.uniform(*failure.after)):
                self._crash(value)
                raise asyncio.CancelledError
            asyncio.get_running_loop().call_later(seconds, self._crash, value)
        if isinstance(failure, RefuseConfig):
            self.fleet.record_failure(self, value, "refuses")
            self._reporting = self.spawn(self.library.report("refused", failure.reason))
        elif self.library.reports:
            self._reporting = self.spawn(self.library.report("applied", ""))

    # --- its end ---

    def _crash(self, value):
        if self.is_running:
            self.fleet.record_failure(self, value, "crashes")
            self.end()
            if (failure := self.fleet.on_bad).restart is not None:
                self.fleet.spawn(self.fleet.relaunch(self, failure.restart, failure.moves, failure.moves))

    def end(self):
        self.is_running = False
        self.fleet.processes.remove(self)
        for task in self._tasks:
            task.cancel()
        for writer in list(self._writers):
            self.disconnect(writer)


class Fleet:
    """Instances of the config `config_address`, with the access key `token`, that use the `libraries` of fleet_clients.py in turn.
    They connect to `port` and `grpc_port` of 127.0.0.1. Coroutines run with run_async()."""

    def __init__(self, port, key, token, libraries, on_bad=None, grpc_port=None, seed=None):
        self.port, self.grpc_port, self.config_address, self.token, self.on_bad = port, grpc_port, key, token, on_bad
        self.random = random.Random(seed)
        self.processes = []  # those that run, oldest first
        self.events = []  # (time, text)
        self.reached = {}  # {value: the members that ever got it, in this order}
        self.max_concurrent = {}  # {bad value: running processes with it}
        self.failures_by_value = {}  # {bad value: {member: [(time of a refusal or crash, its process)]}}
        self._libraries, self._tasks, self._addresses, self._failure = itertools.cycle(libraries), set(), set(), None

    # --- for tests ---

    def start(self, count):
        """Adds instances, and returns when all wait."""
        run_async(self.scale(len(self.processes) + count)).result()
        self.wait_for(lambda: all(process.has_waited for process in list(self.processes)), "all instances wait")
        return self

    def wait_for(self, predicate, description, seconds=60):
        def check():
            assert self._failure is None, f"the simulation has failed: {self._failure!r}"
            return predicate()

        try:
            return wait_until(check, description, seconds)
        except AssertionError as error:
            raise AssertionError(f"{error}\n{self.timeline()}") from self._failure

    def all_have(self, value):
        return all(process.value == value for process in list(self.processes))

    def wait_all_have(self, value):
        self.wait_for(lambda: self.all_have(value), f"all instances have {value}")

    def recipients(self, value):
        return list(self.reached.get(value, ()))

    def timeline(self, since=0, limit=80):
        return format_timeline(list(self.events), since, limit)

    def close(self):
        async def end():
            for task in self._tasks:
                task.cancel()
            for process in list(self.processes):
                process.end()

        run_async(end()).result()
        assert self._failure is None, f"the simulation has failed: {self._failure!r}"

    # --- what an operator does ---

    async def stop(self, process):
        if process.is_running:
            process.log_event("is stopped")
            process.end()

    async def scale(self, count, random_order=False):
        """Like Kubernetes, it stops the youngest instances first, unless `random_order`."""
        while len(self.processes) < count:
            self._start(next(self._libraries), self._new_name(), self._new_address())
            await asyncio.sleep(0.002)
        while len(self.processes) > count:
            await self.stop(self.random.choice(self.processes) if random_order else self.processes[-1])

    async def deploy(self, seconds, order="oldest", surge=False, new_names=True, new_addresses=True):
        """A rolling deployment of about this duration, in batches of a tenth. `order` is "oldest", "youngest" or
        "random". With `surge`, a new instance starts before its old one ends."""
        old = self.processes[:: -1 if order == "youngest" else 1]
        if order == "random":
            self.random.shuffle(old)
        size = max(1, len(old) // 10)
        batches = [old[first : first + size] for first in range(0, len(old), size)]
        batch_seconds = seconds / len(batches)

        async def replace(process):
            await asyncio.sleep(self.random.uniform(0, 0.1) * batch_seconds)
            gap = self.random.uniform(0.3, 0.9) * batch_seconds
            if surge:
                await self.relaunch(process, 0, True, True)
                await asyncio.sleep(gap)
                await self.stop(process)
            else:
                await self.stop(process)
                await self.relaunch(process, gap, new_names, new_addresses)

        for batch in batches:
            await asyncio.gather(asyncio.sleep(batch_seconds), *map(replace, batch))

    async def relaunch(self, process, seconds, new_name, new_address):
        await asyncio.sleep(seconds)
        name = self._new_name() if new_name else process.name
        self._start(type(process.library), name, self._new_address() if new_address else process.address)

    # --- for its processes ---

    def spawn(self, coroutine):
        def done(task):
            self._tasks.discard(task)
            if not task.cancelled() and task.exception():
                self._failure = task.exception()

        task = asyncio.create_task(coroutine)
        self._tasks.add(task)
        task.add_done_callback(done)
        return task

    def record(self, process):
        value = process.value
        self.reached.setdefault(value, {})[process.member] = None
        if value.startswith("bad"):
            now = sum(item.value == value for item in self.processes)
            self.max_concurrent[value] = max(self.max_concurrent.get(value, 0), now)

    def record_failure(self, process, value, event):
        process.log_event(event)
        self.failures_by_value.setdefault(value, {}).setdefault(process.member, []).append((time.time(), process))

    def _start(self, library, name, address):
        self.processes.append(Process(self, library, name, address))

    def _new_name(self):
        return f"{self.config_address.split('/')[1]}-{self.random.getrandbits(40):010x}"

    def _new_address(self):
        while (address := "127." + ".".join(str(self.random.randint(1, 254)) for _ in range(3))) in self._addresses:
            pass
        self._addresses.add(address)
        return address
