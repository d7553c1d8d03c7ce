"""nacos-sdk-python 2, by HTTP: SERVER GROUP USER PASSWORD. After "ready" it waits for a change of app.yaml, then for its removal."""

import multiprocessing
import os
import queue
import sys

import nacos

server, group, user, password = sys.argv[1:]


def assert_equal(got, expected):
    assert got == expected, f"{got!r}, not {expected!r}"


if __name__ == "__main__":
    client = nacos.NacosClient(server, namespace="dev", username=user, password=password, logDir=".")
    client.set_options(no_snapshot=True)
    assert_equal(client.get_config("app.yaml", group), "greeting: 你好\r\n")
    assert_equal(client.get_config("none", group), None)
    assert_equal(client.publish_config("written", group, "1"), True)
    assert_equal(client.get_config("written", group), "1")
    assert_equal(client.remove_config("written", group), True)
    received = queue.Queue()
    client.add_config_watcher("app.yaml", group, lambda change: received.put(change["content"]))
    print("ready", flush=True)
    input()
    assert_equal(received.get(timeout=60), "greeting: bye\n")
    assert_equal(client.remove_config("app.yaml", group), True)
    assert_equal(received.get(timeout=60), None)
    print("done", flush=True)
    for child in multiprocessing.active_children():
        child.kill()
    os._exit(0)  # its polls never end
