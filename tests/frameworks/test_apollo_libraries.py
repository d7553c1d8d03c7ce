"""The libraries of Apollo that tests/apollo_clients does not use."""

import pathlib

from harness.frameworks.center import SHOP
from harness.node import free_port

HERE = pathlib.Path(__file__).resolve().parent
CONFIG = SHOP + "application.properties"


def test_pyapollo_follows_a_change(make_center, start, python):
    port = free_port()
    center = make_center(protocols_apollo_port=port, protocols_apollo_environment="prod")
    center.publish(CONFIG, "greeting=你好\n")
    client = start(python, HERE / "python/apollo.py", f"http://127.0.0.1:{port}", center.key(), "copies")
    client.wait_for_value("你好")
    center.publish(CONFIG, "greeting=hi\n")
    client.wait_for_value("hi")
