"""The features of the five libraries, with the programs of tests/conformance."""

import contextlib
import functools

from common import cpu_seconds
from features.meter import Cost, measure_process, read_memory, wait_until_idle
from features.scene import Scene, feature
from features.shapes import SHAPES, Shape
from harness import ROOT
from harness.conformance.application import Application
from harness.conformance.subjects import LIBRARIES, Program, build

# The server merges, so a library sees little of a format. The list fills a field, and the others are unused keys.
_SHAPES = [
    *(shape for shape in SHAPES if str(shape) in ("yaml", "properties", "yaml, one wide map")),
    Shape("json", "a list of hosts", '"$word-$value"', None, '{"hosts": [', ",\n", "]}\n"),
]


@functools.cache
def build_program(library):
    return build(library, ROOT / "build/bench-libraries", OPTIMIZE="1")


class Libraries(Scene):
    shapes, usual_size = _SHAPES, 95_000

    def prepare(self):
        self.document = self.make_document(self.size)

    def publish(self, application, greeting, **query):
        self.document = self.document.edit()
        self.admin.publish(application.config_address(f"data.{self.shape.format}"), self.document.text, **query)
        self.admin.publish(application.config, f"greeting: '{greeting}'\n")

    def start(self, library, application, home):
        """Returns a program that has its values. The caller closes it."""
        variables = {"CONFIG_CENTER_SERVER": self.node.url, "CONFIG_CENTER_TOKEN": application.access_key["key"]}
        command = [build_program(library), application.path, "--restart-key", "hosts"]
        program = Program(library, command, home, variables)
        self.resources.callback(program.process.kill)
        assert program.next()["greeting"] == "first", program.log()
        wait_until_idle(program.process.pid)
        return program

    @contextlib.contextmanager
    def run_library(self, library, step, **query):
        """Measures the start. Yields the application and the program."""
        application, home = Application(self.admin), self.directory / self.make_name()
        self.publish(application, "first", **query)
        with self.measure(step, library) as costs:
            program = self.start(library, application, home)
            costs["client"] = Cost(cpu_seconds(program.process.pid), read_memory(program.process.pid)["VmHWM"])
        yield application, program
        program.process.stdin.close()
        program.wait_for_exit(0)

    @contextlib.contextmanager
    def measure_change(self, step, program):
        with self.measure(step, program.name) as costs, measure_process(program.process.pid) as costs["client"]:
            yield
        # A garbage collector keeps its heap, so the increase says little about a change.
        costs["client"].peak_bytes = read_memory(program.process.pid)["VmHWM"]

    @feature("library")
    def start_and_change(self):
        for library in LIBRARIES:
            with self.run_library(library, "start") as (application, program), self.measure_change("change", program):
                self.admin.publish(application.config, "greeting: second\n")
                assert program.next()["greeting"] == "second", program.log()

    @feature("library with secrets", lambda shape: shape is SHAPES[0])
    def refuse_with_secrets(self):
        for library in LIBRARIES:
            with (
                self.run_library(library, "start", secret="true") as (application, program),
                self.measure_change("refusal", program),
            ):
                self.admin.publish(application.config, f"greeting: 'refuse: bad {self.document.latest_value}'\n")
                application.wait_state([program], "refused", "***")
