"""What it costs a node that idle processes report their health and their counts with each long poll."""

import asyncio
import concurrent.futures
import itertools
import json
import secrets

from common import Measurement, cpu_seconds
from harness.accounts import make_key
from harness.client import log_in
from harness.node import Node
from harness.raw_http import request

WATCHERS = 10_000
WAIT_SECONDS = 10  # as in our libraries
MEASURED_SECONDS = 3 * WAIT_SECONDS
PATH = "/v1/merged/prod/shop/default"


async def measure_load(port, pid, token, count, is_reporting):
    """Returns the processor seconds of the node, and the number of polls that it has answered in that time."""
    polls = 0

    async def watch(number):
        nonlocal polls
        await asyncio.sleep(number * WAIT_SECONDS / count)  # The polls of a real fleet do not end all at once.
        reader, writer = await asyncio.open_connection("127.0.0.1", port)
        body, process = {}, {"id": secrets.token_hex(8), "says_goodbye": True, "healthy": True}
        for turn in itertools.count():
            if is_reporting:
                body["process"] = process | {"requests": {"completed": 500 * turn, "failed": 2 * turn, "slow": turn}}
            headers = {"X_Config_Instance": f"shop-{number}", "Content_Type": "application/json"}
            writer.write(request("POST", PATH, token, json.dumps(body).encode(), **headers))
            head = (await reader.readuntil(b"\r\n\r\n")).lower()
            assert head.startswith(b"http/1.1 204" if turn else b"http/1.1 200"), head
            if not turn:
                length = int(head.partition(b"content-length:")[2].split()[0])
                cursor = json.loads(await reader.readexactly(length))["cursor"]
                body = {"after": cursor, "applied": cursor, "wait": f"{WAIT_SECONDS}s"}
            polls += 1

    async with asyncio.TaskGroup() as group:
        watchers = [group.create_task(watch(number)) for number in range(count)]
        await asyncio.sleep(2 * WAIT_SECONDS)
        seconds, polls = cpu_seconds(pid), 0
        await asyncio.sleep(MEASURED_SECONDS)
        seconds = cpu_seconds(pid) - seconds
        for watcher in watchers:
            watcher.cancel()
        return seconds, polls


def run_load(*arguments):
    return asyncio.run(measure_load(*arguments))


def measure_idle(directory, options):
    """Both sides have a node of their own and run at the same time, so that background load affects them alike."""
    count, nodes, loads = 1000 if options.quick else WATCHERS, [], []
    for is_reporting in (True, False):
        nodes.append(node := Node(directory / f"idle-{len(nodes)}").start())
        admin = log_in(node, validate=False)
        admin.publish("prod/shop/default/application.yaml", "pool: 8")
        loads.append((node.port, node.process.pid, make_key(admin, "shop")["key"], count, is_reporting))
    with concurrent.futures.ProcessPoolExecutor(2) as pool:
        ours, theirs = pool.map(run_load, *zip(*loads))
    for node in nodes:
        node.stop()
    return [
        Measurement(
            f"{count:,} idle processes that report their work: processor time in {MEASURED_SECONDS} s, against plain watchers",
            *(f"{seconds:.2f} s for {polls:,} polls" for seconds, polls in (ours, theirs)),
            ours[0] / theirs[0],
            maximum=1.3,
            unit="×",
        )
    ]
