import asyncio
import ctypes
import multiprocessing
import os
import queue
import socket
import threading
from pathlib import Path

import pytest
from conftest import TIMEOUT

import config_center

forks = pytest.mark.filterwarnings("ignore:.*is multi-threaded:DeprecationWarning")


def run(coroutine):
    asyncio.run(asyncio.wait_for(coroutine, TIMEOUT))


def test_the_version_is_that_of_the_package():
    assert f'\nversion = "{config_center.__version__}"' in (Path(__file__).parents[1] / "pyproject.toml").read_text()


@pytest.mark.parametrize(
    "options",
    [
        {"token": "secret\r\nX-Injected: 1"},
        {"instance": "a\nX-Injected: 1"},
        {"labels": ["a\rb"]},
        {"servers": "http://user:secret@host"},
        {"servers": "http://host?token=secret"},
        {"servers": ["ftp://host"]},
        {"servers": "http://host:port"},
        {"token_file": "/missing"},
        {"servers": "https://host", "ca_file": "/missing"},
        {"start_timeout": 0},
    ],
)
def test_invalid_options(options):
    with pytest.raises(config_center.SettingsError) as error:
        config_center.open("prod/shop", dict, **options)
    assert "secret" not in str(error.value)


def test_a_misspelled_option():
    with pytest.raises(TypeError, match="'server'"):
        config_center.open("prod/shop", dict, server="http://host")


def test_the_start_timeout_covers_dns(monkeypatch):
    ended = threading.Event()

    def hang(*_, flags=0, **__):
        if not flags:
            ended.wait()
        raise socket.gaierror

    monkeypatch.setattr(socket, "getaddrinfo", hang)
    with pytest.raises(config_center.UnavailableError, match="timed out"):
        config_center.open("prod/shop", dict, servers="http://config", start_timeout=0.05)
    ended.set()


def test_close_ends_the_thread_during_a_wait(server):
    server.publish(n=1)
    with config_center.open("prod/shop", dict) as config:
        server.wait_for(applied="1")
    for thread in threading.enumerate():
        if thread.name.startswith("config-center"):
            thread.join(TIMEOUT)
            assert not thread.is_alive()
    assert config.value == {"n": 1}


def test_a_slow_listener_blocks_neither_reads_nor_subscriptions(server):
    server.publish(n=1)
    entered, release, seen = threading.Event(), threading.Event(), []
    with config_center.open("prod/shop", dict) as config:
        config.on_change(lambda value: value["n"] == 2 and (entered.set(), release.wait()))
        server.publish(n=2)
        assert entered.wait(TIMEOUT)
        config.on_change(seen.append)
        assert config.value == {"n": 2}
        release.set()
        server.wait_for(applied="2")
    assert seen == [{"n": 2}]


def test_asyncio_opens_and_follows_without_blocking_the_loop(server):
    async def main():
        opening = asyncio.create_task(config_center.open_async("prod/shop", dict))
        await asyncio.to_thread(server.wait_for)
        server.publish(n=1)
        async with await opening as config:
            values = config.watch()
            assert await anext(values) == {"n": 1}
            server.publish(n=2)
            assert await anext(values) == {"n": 2}
            end = asyncio.ensure_future(anext(values, "end"))
        assert await end == "end"

    run(main())


def test_cancelling_ends_the_start(server):
    async def main():
        opening = asyncio.create_task(config_center.open_async("prod/shop", dict, start_timeout=10 * TIMEOUT))
        await asyncio.to_thread(server.wait_for)
        opening.cancel()
        with pytest.raises(asyncio.CancelledError):
            await opening

    run(main())  # also waits for the thread of the start


@forks
def test_a_child_follows_on_its_own_connection(server):
    def child():
        assert [changes.get(timeout=TIMEOUT) for _ in range(2)] == [{"n": 1}, {"n": 2}]
        config.close()

    server.publish(n=1)
    changes = queue.SimpleQueue()
    with config_center.open("prod/shop", dict) as config:
        config.on_change(changes.put)
        [parent] = server.wait_for(applied="1")
        process = multiprocessing.get_context("fork").Process(target=child, daemon=True)
        process.start()
        assert server.wait_for(2, applied="1")[1]["port"] != parent["port"]
        server.publish(n=2)
        process.join(TIMEOUT)
        assert process.exitcode == 0
        server.publish(n=3)
        server.wait_for(applied="3", port=parent["port"])


def test_a_child_of_a_fork_without_hooks_follows_once_it_reads_the_value(server):
    server.publish(n=1)
    changes = queue.SimpleQueue()
    with config_center.open("prod/shop", dict) as config:
        config.on_change(changes.put)
        server.wait_for(applied="1")
        if not (pid := ctypes.PyDLL(None).fork()):
            try:
                os._exit([config.value, *(changes.get(timeout=TIMEOUT) for _ in range(2))][-1]["n"])
            finally:
                os._exit(1)
        server.publish(n=2)
        assert os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]) == 2


@forks
def test_a_fork_during_a_listener_leaves_no_lock_held_and_loses_no_change(server):
    def slow(value):
        if os.getpid() == parent and value["n"] == 2:
            entered.set()
            release.wait()

    def child():
        assert [changes.get(timeout=TIMEOUT) for _ in range(3)] == [{"n": 1}, {"n": 2}, {"n": 3}]

    server.publish(n=1)
    parent, entered, release, changes = os.getpid(), threading.Event(), threading.Event(), queue.SimpleQueue()
    with config_center.open("prod/shop", dict) as config:
        config.on_change(slow)
        config.on_change(changes.put)
        server.publish(n=2)
        assert entered.wait(TIMEOUT)
        process = multiprocessing.get_context("fork").Process(target=child, daemon=True)
        process.start()
        server.publish(n=3)
        process.join(TIMEOUT)
        release.set()
    assert process.exitcode == 0
