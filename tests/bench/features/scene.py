"""What the tables of features are made of: a scene is a node with data of one size, and its features are calls to it."""

import contextlib
import dataclasses
import itertools
from collections.abc import Callable

from features.meter import measure_process, request_seconds, run_measured, wait_until_settled
from features.shapes import YAML, Document, make_word
from harness.client import log_in
from harness.command import Command
from harness.node import Node

CHANGE_NUMBER = '"change":'  # the response to a publish has one only if it has changed something


@dataclasses.dataclass(frozen=True)
class Feature:
    name: str
    run: Callable
    applies_to: Callable
    max_publishes: float | None


def feature(name, applies_to=lambda shape: True, max_publishes=None):
    """Marks a method of a scene as a feature. The method must be repeatable, and must not depend on other features.

    With `max_publishes`, each of its calls may take the node's CPU time of that many calls of the feature "publish"."""
    return lambda method: Feature(name, method, applies_to, max_publishes)


class Scene:
    """A subclass fills the node in prepare(). Calls of `admin` and `command` prepare; those of http() and cli() are measured.

    Each measured call names a text that its result `shows`, so that a call which does nothing cannot be a fast one."""

    shapes = (YAML,)  # there is a scene for each
    usual_size = None
    unit = None  # what the size counts, unless it is the bytes of a document

    def __init__(self, directory, shape, size, random):
        self.directory, self.shape, self.size, self.random = directory, shape, size, random
        self.resources = contextlib.ExitStack()
        self._numbers = itertools.count()
        self._costs, self._is_warm_up = {}, False

    @classmethod
    def list_features(cls, shape):
        return [member for member in vars(cls).values() if isinstance(member, Feature) and member.applies_to(shape)]

    @classmethod
    def describe(cls, shape):
        return cls.unit or str(shape)

    def __enter__(self):
        with self.resources:
            node = Node(self.directory / "node", server_timeout="5m")
            self.node = self.resources.enter_context(contextlib.closing(node)).start()
            self.admin = log_in(self.node, validate=False)
            self.admin.timeout = 300
            self.admin.close()
            self.command = Command(self.directory / "home", self.node, CONFIG_CENTER_TOKEN=self.admin.token)
            self.prepare()
            self.resources = self.resources.pop_all()
        return self

    def __exit__(self, *_):
        self.resources.close()

    def prepare(self):
        raise NotImplementedError

    def run(self, feature, is_warm_up=False):
        """Returns {(step, interface): {"node": Cost, "client": Cost}}. A warm-up does not wait for the node to settle."""
        self._costs, self._is_warm_up = {}, is_warm_up
        feature.run(self)
        return self._costs

    # --- inputs ---

    def make_name(self):
        return f"{make_word(self.random, 4)}{next(self._numbers):06}"

    def make_document(self, size_bytes=250):
        return Document.generate(self.shape, self.random, size_bytes)

    def write_files(self, directory, files):
        """Writes {name: text} below the commands' working directory."""
        for name, text in files.items():
            path = self.command.home / directory / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(text.encode())
        return directory

    def write_file(self, name, text):
        self.write_files(".", {name: text})
        return name

    # --- measured calls ---

    @contextlib.contextmanager
    def measure(self, step, interface, clock=request_seconds):
        """Measures the node during the block. Yields the costs, to which the block can add that of a "client"."""
        assert (step, interface) not in self._costs, f"two calls are named {step!r}"
        costs = self._costs[step, interface] = {}
        if not self._is_warm_up:
            wait_until_settled(self.node.process.pid)
        with measure_process(self.node.process.pid, clock) as costs["node"]:
            yield costs

    def http(self, method, path, body=None, *, shows, step="", interface="HTTP", headers=None, **query):
        with self.measure(step, interface):
            response = self.admin.send(method, path, body, query=query, headers=headers, expect=(200, 201, 202, 204))
        assert_shows(response.content, shows)
        return response

    def cli(self, *arguments, shows, step="", expect=0, command=None, cwd=None):
        command = command or self.command
        with self.measure(step, "CLI") as costs:
            costs["client"], output = run_measured(
                [command.program, *arguments], expect, cwd=cwd or command.home, env=command.environment()
            )
        assert_shows(output, shows)
        return output


def assert_shows(output, text):
    assert str(text).encode() in output, f"the result lacks {text!r}: {output[:600].decode(errors='replace')}"
