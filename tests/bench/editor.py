"""Measures typing in the console's editor. It needs Chromium: script/bootstrap console."""

import statistics

from browser import Browser
from common import Measurement
from harness.client import Client, log_in
from harness.node import ADMIN_PASSWORD, Node, wait_until

KEYS = 20  # in each round
SECOND_LINE = 'document.querySelectorAll(".cm-line")[1]?.textContent'


def large_document():
    """Whole lines of YAML, a little below 1 MiB."""
    text = "".join(f"service-{number}:\n  port: {number}\n  enabled: true\n" for number in range(26_000))
    return text[: text.rindex("\n", 0, 1_040_000) + 1]


def milliseconds_per_key(browser, tab):
    """Types at the cursor, which is at the end of the second line."""
    expected = browser.evaluate(tab, SECOND_LINE) + "1" * KEYS
    before = browser.processor_seconds(tab)
    for _ in range(KEYS):
        browser.press(tab, "1", ord("1"), text="1")
    wait_until(lambda: browser.evaluate(tab, SECOND_LINE) == expected, "the editor shows what was typed")
    return (browser.processor_seconds(tab) - before) * 1000 / KEYS


def measure_typing(directory, options):
    node = Node(directory / "typing").start()
    log_in(node, validate=False).publish("dev/shop/default/large.yaml", large_document())
    login = {"username": "admin", "password": ADMIN_PASSWORD}
    session = Client(node, validate=False).post(
        "/v1/session", login, headers={"X-Requested-With": "config-center-console"}, expect=200
    )
    with Browser(directory / "typing-browser") as browser:
        profile = browser.new_profile(node.url, session.headers["Set-Cookie"])
        tab = browser.open(profile, f"{node.url}/console/apps/shop/dev/default/large.yaml")
        wait_until(lambda: browser.evaluate(tab, SECOND_LINE), "the editor shows the document")
        browser.evaluate(tab, 'document.querySelector(".cm-content").focus()')
        browser.press(tab, "ArrowDown", 40)
        browser.press(tab, "End", 35)
        browser.start_timing(tab)
        per_key = statistics.median(milliseconds_per_key(browser, tab) for _ in range(options.rounds))
    node.stop()
    description = "processor time of the browser for a key, in a document of 1 MiB"
    return [Measurement(description, f"{per_key:.1f} ms", "", per_key, maximum=50, unit="ms")]


MEASUREMENTS = {"typing": measure_typing}
