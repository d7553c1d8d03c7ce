"""A harmless change outlasts the trouble around it, and a bad one is found even with little evidence.

tests/harness/outages/stories.py has the table. Unlike the replays, its fleets differ in size, traffic and reports."""

import concurrent.futures
import contextlib
import threading

import pytest

from harness.node import wait_until
from harness.outages.stage import Stage
from harness.outages.stories import STORIES, Config

AT_ONCE = 10  # A story mostly waits, for up to four minutes.
_starting = threading.Lock()  # Starting a fleet would slow down the other stories if several did so at once.


def has_failed(change):
    return change["state"] not in ("rolling_out", "published")


def is_settled(change):
    return has_failed(change) or change.get("evidence", {}).get("experiment", {}).get("result") != "running"


def play(story, directory):
    """Returns the change, once it has its verdict and all instances run the content that goes with it."""
    with contextlib.closing(Stage(story, directory)) as stage:
        with _starting:
            stage.start()
        stage.wait(story.past)
        stage.publish()
        story.events(stage)
        if story.verdict == "published":
            stage.wait_for_steps()
            stage.wait(3)  # A wrong verdict needs this time: one step of poor work, and an experiment.
            change = stage.wait_for(is_settled, "no experiment runs")
        else:
            change = stage.wait_for(has_failed, "the change fails")
        if change["state"] != "paused":
            content = story.changed if change["state"] == "published" else Config()
            wait_until(lambda: all(each.config() == content for each in stage.instances), f"all run with {content}")
        return change


@pytest.fixture(scope="module")
def plays(request, tmp_path_factory):
    """{name: the future of its change}, for the selected tests."""
    names = [item.callspec.params["name"] for item in request.session.items if item.path == request.path]
    pool = concurrent.futures.ThreadPoolExecutor(AT_ONCE)
    yield {name: pool.submit(play, STORIES[name], tmp_path_factory.mktemp(name)) for name in names}
    pool.shutdown(cancel_futures=True)


@pytest.mark.parametrize("name", STORIES)
def test_change_gets_the_verdict_of_the_table(plays, name):
    story, change = STORIES[name], plays[name].result()
    print(f"{name}: {change['state']}: {change.get('stop')}")
    assert change["state"] in story.verdict.split(), change
    if change["state"] != "published":
        assert change["stop"]["kind"] in story.kinds.split()
        assert change["stop"].get("spared_count", 0) >= story.spared
    elif "stop" in change:
        assert change["stop"]["rollback_withheld"] == "not_cause"
