"""Everyday events around a change, and the verdict that each must get. tests/outages/test_verdicts.py plays them.

Times are in steps, and rates in requests per step. A step stands for a minute."""

import dataclasses
import logging
import signal
from collections.abc import Callable

from harness.outages.scenarios import nothing


@dataclasses.dataclass(frozen=True)
class Config:
    greeting: str = "hello"
    page_size: int = 20
    password: str = "right"  # It is only read at the start.


HARMLESS, BREAKS_REQUESTS, BREAKS_STARTS = Config(greeting="welcome"), Config(page_size=0), Config(password="wrong")


@dataclasses.dataclass(frozen=True)
class Story:
    name: str
    verdict: str  # the states in which the change may end
    kinds: str = ""  # that its stop may have
    changed: Config = HARMLESS
    size: int = 4
    spared: int = 0  # how many instances, at least, must never get the change
    past: float = 2  # how long the instances run before the change
    bake_time: str = "1h"
    events: Callable = nothing  # gets the Stage, once the change has begun
    # With a page of metrics, the agent reads it and writes the config to a file. Otherwise the library does all.
    page: Callable | None = None  # gets the counts of good requests, of failed ones, and of probes
    # These get the Service of service.py.
    rate: Callable = lambda service: 100
    fails: Callable = lambda service: service.config.page_size == 0 or service.sees("outage")
    seconds: Callable = lambda service: 0.01  # that a request takes


def outage(begin, duration, after=nothing):
    def events(stage):
        after(stage)
        stage.wait(begin)
        stage.begin("outage")
        stage.wait(duration)
        stage.end("outage")

    return events


def baking(stage):
    stage.wait_for_steps()
    stage.wait(0.5)


def deploy(keeps_names):
    def events(stage):
        baking(stage)
        stage.begin("new-version")
        for old in list(stage.instances):
            if keeps_names:
                old.restart()
            else:
                stage.add(1)
                stage.remove(old)
            stage.wait(0.25)
        stage.wait(2)

    return events


def warm_up(steps):
    return lambda service: 1.2 if service.is_new_version and service.age() < steps else 0.01


def later(steps, event):
    return lambda stage: (stage.wait(steps), stage.begin(event))


def scale(stage):
    stage.begin("new-version")
    canary = stage.canary()
    stage.wait(0.4)
    stage.add(3)
    stage.remove(canary, signal.SIGKILL)
    stage.wait(1.2)
    for instance in stage.instances[-2:]:
        stage.remove(instance)
    baking(stage)
    stage.add(4)
    stage.wait(1)
    for instance in stage.instances[:5]:
        stage.remove(instance)
        stage.wait(0.1)


def restart_the_node_twice(stage):
    stage.wait(0.5)
    stage.restart_node()
    baking(stage)
    stage.restart_node()


def restart_all_after_baking(stage):
    stage.wait_for_steps()
    stage.wait(1.5)
    for instance in stage.instances:
        instance.process.terminate()
        stage.wait(0.3)


def exit_with_a_message(service):
    if service.config.page_size == 0:
        raise SystemExit("page_size must be positive")
    return 100


def log_the_failure(service):
    if service.config.page_size == 0:
        logging.getLogger("shop").error("an order has failed")
    return False


def ruby_page(good, failed, _):
    return f"""http_server_request_duration_seconds_count{{path="/order"}} {good + failed}.0
http_server_requests_total{{code="200",path="/order"}} {good}.0
http_server_requests_total{{code="500",path="/order"}} {failed}.0
"""


def grpc_page(good, failed, _):
    return f"""grpc_server_handled_total{{grpc_code="OK",grpc_service="shop.Shop"}} {good}
grpc_server_handled_total{{grpc_code="INTERNAL",grpc_service="shop.Shop"}} {failed}
"""


def spring_page(good, _, probes):
    return f"""http_server_requests_seconds_count{{status="200",uri="/order"}} {good}
http_server_requests_seconds_count{{status="200",uri="/actuator/health/**"}} {probes}
"""


UNEVEN_RATES = (10, 600, 60, 30, 0)
CRASHES = "restarting lost"  # It depends on whether the server sees the next process before it misses the last.

# fmt: off
STORIES = {story.name: story for story in [
    # Harmless changes.
    Story("short-outage-while-baking", "published", events=outage(0, 0.4, after=baking)),
    Story("only-instance-meets-an-outage", "published", size=1, events=outage(0.2, 0.75)),
    Story("buggy-deployment-while-baking", "published", events=deploy(keeps_names=False),
          fails=lambda service: service.is_new_version and service.one_in(3)),
    Story("slow-starts-under-new-names", "published", events=deploy(keeps_names=False), seconds=warm_up(1.5)),
    Story("slow-starts-under-the-old-names", "published", events=deploy(keeps_names=True), seconds=warm_up(1.5)),
    Story("uneven-traffic", "published", size=5, events=later(1.5, "night"),
          rate=lambda service: UNEVEN_RATES[service.number] / (3 if service.sees("night") else 1),
          fails=lambda service: service.one_in(100)),
    Story("traffic-falls-before-the-last-step", "published", size=5, events=later(1.5, "night"),
          rate=lambda service: 15 if service.sees("night") else 150),
    Story("autoscaler-kills-the-canary", "published", events=scale, seconds=warm_up(0.5)),
    Story("only-node-restarts-twice", "published", events=restart_the_node_twice,
          fails=lambda service: service.one_in(20)),

    # Bad changes that leave little to compare.
    Story("only-instance-fails", "stopped", "failing", BREAKS_REQUESTS, size=1),
    Story("few-requests-all-fail", "stopped rolled_back", "failing", BREAKS_REQUESTS, size=3, past=6,
          rate=lambda service: 2),
    Story("no-request-before-the-change", "rolled_back", "failing", BREAKS_REQUESTS, size=2,
          events=lambda stage: (stage.wait_for_steps(), stage.begin("morning")),
          rate=lambda service: 100 * service.sees("morning")),

    # Bad changes that fail no request in the library's sight.
    Story("program-exits-with-a-message", "stopped", CRASHES, BREAKS_REQUESTS, spared=2,
          rate=exit_with_a_message),
    Story("errors-are-logged-behind-successes", "paused", "logging", BREAKS_REQUESTS, size=3, fails=log_the_failure),
    Story("worker-only-logs-its-failures", "paused", "logging", BREAKS_REQUESTS, size=3,
          rate=lambda service: 30, fails=log_the_failure, seconds=lambda service: None),
    Story("status-only-in-a-counter", "stopped", "failing", BREAKS_REQUESTS, size=3, page=ruby_page),
    Story("grpc-calls-fail", "stopped", "failing", BREAKS_REQUESTS, size=3, page=grpc_page),
    Story("only-probes-are-left", "stopped", "idle", BREAKS_REQUESTS, size=3, page=spring_page,
          rate=lambda service: 60 if service.config.page_size else 0),
    Story("canary-restarts-with-a-wrong-password", "stopped", CRASHES, BREAKS_STARTS, size=3,
          events=lambda stage: stage.canary().process.terminate()),
    Story("wrong-password-waits-for-a-start", "rolled_back", CRASHES, BREAKS_STARTS, size=3, bake_time="12s",
          events=restart_all_after_baking),
]}
# fmt: on
