"""Outages, each reduced to what its config did to a process, and harmless changes in troubled times.

Only the mechanisms follow the public reports; the numbers are ours. Times are in steps, and a step stands for a minute."""

import dataclasses
import random
import time
from collections.abc import Callable

STEP_SECONDS = 12


def nothing(*_):
    pass


@dataclasses.dataclass(frozen=True)
class Scenario:
    name: str
    outcomes: str  # the states in which the change may end, or "refused" if it must not even begin
    good: dict = dataclasses.field(default_factory=lambda: {"greeting": "hello"})
    changed: dict | None = dataclasses.field(default_factory=lambda: {"greeting": "welcome"})  # None deletes it
    config: str = "shop.json"  # which gets the changed values
    via: str = "library"  # or "agent", whose file the server watches, or "run", whose variables it reads
    restarts: bool = True  # whether a supervisor starts a server again
    labels: Callable = lambda number: ""
    meanwhile: Callable = nothing  # gets the Shop, and runs beside the change
    # These get the Server of server.py and its config.
    start: Callable = nothing
    listener: Callable = nothing
    background: Callable = nothing  # four times a second
    is_healthy: Callable = lambda server, config: True
    status: Callable = lambda server, config: 200  # of a request


def crash_without_quota(server, config):
    return server.crash() if config.policy["quota"] is None else 200


def lack_hosts(server, config):
    return 200 if random.randrange(10) < (config.hosts or 4) else 503


def reopen_pool(server, config):
    server.pool = None
    server.pool = {"db-1": ["a connection"]}[config.database]


def restart_after_the_steps(shop):
    shop.wait_for_event("published")
    shop.wait(2)
    for instance in shop.instances:
        instance.process.terminate()
        shop.wait(0.3)


def deploy(shop):
    for old in list(shop.instances):
        shop.add_instance()
        shop.remove_instance(old)
        shop.wait(0.3)


def scale_in(shop):
    shop.wait(2.3)
    for instance in shop.instances[-4:]:
        shop.remove_instance(instance)


def fail_the_database(begin, duration):
    def meanwhile(shop):
        shop.wait(begin)
        (shop.directory / "outage").touch()
        shop.wait(duration)
        (shop.directory / "outage").unlink()

    return meanwhile


def need_the_database(server, config):
    return 503 if server.sees("outage") else 200


QUOTA, NO_QUOTA = {"policy": {"quota": 100}}, {"policy": {"quota": None}}
FEATURES = [f"feature-{number}" for number in range(120)]
OLDER = (2, 5, 8)  # the instances that run the older version

# fmt: off
SCENARIOS = {scenario.name: scenario for scenario in [
    # Google Cloud, June 2025: a policy with a blank field ends the process, also after each restart.
    Scenario("crash-loop", "stopped", QUOTA, NO_QUOTA, status=crash_without_quota),
    # Cloudflare, March 2013: a rule uses up all memory within moments, and the machine stays down.
    Scenario("memory-runs-out", "stopped", {"length": 1500}, {"length": 100_000}, restarts=False,
             background=lambda server, config: config.length > 65535 and server.age() > 0.3 and server.crash()),
    # Meta, October 2021: the change cuts the network, and with it the way to take it back.
    Scenario("cut-off", "stopped", {"links": ["east", "west"]}, {"links": []},
             background=lambda server, config: config.links or server.vanish()),
    # Cloudflare, November 2025: a generated list doubles, and passes a fixed limit.
    Scenario("file-doubles", "stopped", {"features": FEATURES}, {"features": FEATURES * 2},
             status=lambda server, config: 500 if len(config.features) > 200 else 200),
    # Cloudflare, December 2025: a rule is switched off, which only the older version cannot handle.
    Scenario("older-version-fails", "stopped", {"rule": {"action": "test"}}, {"rule": {"off": True}},
             labels=lambda number: "version=1" if number in OLDER else "version=2",
             status=lambda server, config: 500 if server.number in OLDER and "action" not in config.rule else 200),
    # Cloudflare, July 2019: a rule keeps each request busy until its caller gives up.
    Scenario("costly-rule", "stopped", {"rules": ["cheap"]}, {"rules": ["cheap", "costly"]},
             status=lambda server, config: time.sleep(STEP_SECONDS / 4 if "costly" in config.rules else 0) or 200),
    # GitHub, August 2024: the hosts run, but fail their health check, so the router sends them nothing.
    Scenario("health-check-fails", "stopped", {"allowed": ["application", "router"]}, {"allowed": ["application"]},
             is_healthy=lambda server, config: "router" in config.allowed),
    # Google Compute Engine, April 2016: a generated list of addresses is empty. Traffic ceases, without any error.
    Scenario("list-emptied", "stopped", {"blocks": ["10.1.0.0/16", "10.2.0.0/16"]}, {"blocks": []},
             listener=lambda server, config: server.announce(bool(config.blocks))),
    # AWS Seoul, November 2018: a setting for capacity is removed, and its default is far too low.
    Scenario("key-removed", "stopped", {"region": "north", "hosts": 10}, {"region": "north"}, status=lack_hosts),
    # Google's blob store, March 2019: each instance asks more of a shared service, which gives way once nine do.
    # That begins in the last step, so the verdict can come just before or just after its end.
    Scenario("overload-at-the-end", "stopped rolled_back", {"lookups": 10}, {"lookups": 20},
             listener=lambda server, config: server.put_load(config.lookups),
             status=lambda server, config: 503 if random.random() < 0.3 and server.total_load() > 180 else 200),
    # Azure Front Door, October 2025: work in the background ends the process minutes later, after the last step.
    Scenario("late-crash", "rolled_back", {"layout": 1}, {"layout": 2},
             background=lambda server, config:
                 config.layout == 2 and server.age() > 5 and server.sees("published") and server.crash()),
    # Google Search, January 2009: one entry of a block list matches everything. Each answer is quick, has status 200,
    # and is wrong. Neither health nor metrics show that, so THIS OUTAGE IS PUBLISHED.
    Scenario("wrong-answers", "published", {"blocked": ["/bad"]}, {"blocked": ["/bad", "/"]}),

    # Everyday mistakes, and other ways into a program.
    Scenario("wrong-type", "stopped", {"pool": 10}, {"pool": "ten"}),
    Scenario("config-deleted", "refused", changed=None),
    Scenario("listener-fails", "stopped", {"database": "db-1"}, {"database": "db-l"},
             listener=reopen_pool, status=lambda server, config: 200 if server.pool else 500),
    Scenario("new-config-overrides", "stopped", QUOTA, NO_QUOTA, config="application.json", status=crash_without_quota),
    Scenario("crash-beside-the-agent", "stopped", QUOTA, NO_QUOTA, via="agent", status=crash_without_quota),
    Scenario("next-start-fails", "rolled_back", {"certificate": "shop.pem"}, {"certificate": "shop.pen"},
             start=lambda server, config: config.certificate == "shop.pem" or server.crash(),
             meanwhile=restart_after_the_steps),

    # Harmless changes, which must not be blamed for what happens around them.
    Scenario("harmless-in-a-deployment", "published", meanwhile=deploy),
    Scenario("harmless-in-a-scale-in", "published", meanwhile=scale_in),
    Scenario("harmless-with-usual-errors", "published",
             status=lambda server, config: random.choices([200, 500, 404], [85, 5, 10])[0]),
    Scenario("harmless-while-a-database-fails", "published", meanwhile=fail_the_database(0.2, 0.5),
             is_healthy=lambda server, config: not server.sees("outage"),
             status=need_the_database),
    Scenario("harmless-in-an-outage-until-the-last-step", "published", meanwhile=fail_the_database(1.3, 3),
             status=need_the_database),
    Scenario("harmless-in-an-outage-while-baking", "published", meanwhile=fail_the_database(4.7, 2.5),
             status=need_the_database),
    Scenario("harmless-on-a-bad-host", "published",
             status=lambda server, config:
                 500 if server.number == 0 and config.greeting != "hello" and random.random() < 0.3 else 200),
    Scenario("harmless-cure", "published", {"hosts": 2}, {"hosts": 6}, status=lack_hosts),
    Scenario("harmless-with-restarts", "published", via="run"),
]}
# fmt: on
