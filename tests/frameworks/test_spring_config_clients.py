"""Clients of Spring Cloud Config that pass values on as they come: the text "false" would be true."""

import json
import pathlib

import pytest

from harness.frameworks.center import SHOP
from harness.public_clients import run

HERE = pathlib.Path(__file__).resolve().parent
VALUES = {
    "greeting": "hallo",
    "hosts": ["a", "b"],
    "payments": {"enabled": False, "name": "7", "rate": 0.5, "retries": 3},
}


@pytest.fixture
def address(center):
    payments = "payments: {enabled: false, name: '7', rate: 0.5, retries: 3}\n"
    center.publish(SHOP + "application.yml", "greeting: hello\nhosts: [a, b]\n" + payments)
    center.publish(SHOP + "application-eu.yml", "greeting: hallo\n")
    center.publish(SHOP + "nginx.conf", "worker_processes 2;\n")
    return f"{center.url}/spring/prod"


def assert_values_and_types(values):
    assert json.dumps(values, sort_keys=True) == json.dumps(VALUES, sort_keys=True)  # False == 0 in Python


def test_spring_boot_binds_typed_values_to_a_map(center, address, start_jvm):
    properties = {
        "spring.application.name": "shop",
        "spring.config.import": f"configserver:{address}",
        "spring.cloud.config.token": center.key(),
    }
    types = start_jvm("spring", properties).send_query("payments")
    assert types == "{enabled=Boolean, name=String, rate=Double, retries=Integer}"


def test_cloud_config_client_for_node(center, address, npm):
    assert_values_and_types(json.loads(run("node", "--no-warnings", npm / "spring.js", address, center.key())))


@pytest.mark.parametrize("label", [["default"], []], ids=["default", "its own label master"])
def test_config_client_for_python(center, address, python, label):
    values, file = json.loads(run(python, HERE / "python/spring.py", address, center.key(), *label).splitlines()[-1])
    assert_values_and_types(values)
    assert file == "worker_processes 2;\n"
