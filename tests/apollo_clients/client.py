"""apollo-client-python: client.py META_SERVER APPLICATION SECRET. After "ready" it waits for a change of the key greeting."""

import os
import sys
import time

from apollo import apollo_client

client = apollo_client.ApolloClient(
    config_url=sys.argv[1],
    app_id=sys.argv[2],
    namespaces=["application", "rules.yaml"],
    secret=sys.argv[3],
    enable_scheduled_updates=False,
    enable_long_pool_updates=True,
    auto_update_enabled=True,
    enable_dotenv=False,
)
assert client.get_value("greeting") == "你好, world"
assert client.get_value("nothing", "fallback") == "fallback"
assert "port: 8080" in client.get_value("content", namespace="rules.yaml")
print("ready", flush=True)
sys.stdin.readline()
until = time.monotonic() + 60
while client.get_value("greeting") != "bye":
    assert time.monotonic() < until, "no change is heard"
    time.sleep(0.05)
print("done", flush=True)
os._exit(0)
