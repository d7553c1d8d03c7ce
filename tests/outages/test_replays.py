"""Replays outages that configs have caused, and harmless changes. tests/harness/outages/scenarios.py has the table.

Seventeen of the eighteen outages are refused, stopped or rolled back without a person. The other one, wrong-answers, is
published, because nothing that a program reports can show it. All harmless changes stay published through their baking."""

import concurrent.futures
import contextlib
import threading

import pytest

from harness.outages.scenarios import SCENARIOS
from harness.outages.shop import Shop

AT_ONCE = 6  # A replay mostly waits, for up to four minutes.
_starting = threading.Lock()  # Starting ten servers would slow down the other replays if several did so at once.


def replay(scenario, directory):
    """Returns the change, how many instances have loaded it, and the values that are published in the end."""
    with contextlib.closing(Shop(scenario, directory)) as shop:
        with _starting:
            shop.start()
        shop.wait(1.5)  # This is the past with which the instances are compared.
        change = shop.make_change()
        return change, sum(instance.was_reached for instance in shop.instances), shop.published_values()


@pytest.fixture(scope="module")
def replays(request, tmp_path_factory):
    """{name: the future of its replay}, for the selected tests."""
    names = [item.callspec.params["name"] for item in request.session.items if item.path == request.path]
    pool = concurrent.futures.ThreadPoolExecutor(AT_ONCE)
    yield {name: pool.submit(replay, SCENARIOS[name], tmp_path_factory.mktemp(name)) for name in names}
    pool.shutdown(cancel_futures=True)


@pytest.mark.parametrize("name", SCENARIOS)
def test_change_ends_as_the_table_says(replays, name):
    scenario, (change, reached, values) = SCENARIOS[name], replays[name].result()
    print(f"{name}: {change['state']}, and reached {reached} instances: {change.get('stop')}")
    assert change["state"] in scenario.outcomes.split(), change
    if change["state"] == "published":
        assert values == scenario.changed
        assert "stop" not in change or change["stop"]["rollback_withheld"] == "not_cause"
    else:
        assert values == scenario.good
    if scenario.outcomes == "stopped":
        assert reached <= 7, "harm that shows at once must be stopped before the last step"
