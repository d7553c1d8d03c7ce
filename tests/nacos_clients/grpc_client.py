"""nacos-sdk-python 3, by gRPC: SERVER GROUP USER PASSWORD. After "ready" it waits for a change of app.yaml, then for its removal."""

import asyncio
import os
import sys

from v2.nacos import ClientConfigBuilder, ConfigParam, NacosConfigService

server, group, user, password = sys.argv[1:]


def assert_equal(got, expected):
    assert got == expected, f"{got!r}, not {expected!r}"


def config(name, **kwargs):
    return ConfigParam(data_id=name, group=group, **kwargs)


async def main():
    settings = ClientConfigBuilder().server_address(server).namespace_id("dev").username(user).password(password)
    client = await NacosConfigService.create_config_service(settings.log_dir(".").cache_dir(".").build())
    assert_equal(await client.get_config(config("app.yaml")), "greeting: 你好\r\n")
    assert_equal(await client.get_config(config("none")), "")
    assert_equal(await client.publish_config(config("written", content="1")), True)
    assert_equal(await client.get_config(config("written")), "1")
    assert_equal(await client.remove_config(config("written")), True)
    received = asyncio.Queue()

    async def listener(tenant, data_id, config_group, content):
        if content != "greeting: 你好\r\n":  # the first event is the current content
            await received.put(content)

    await client.add_listener("app.yaml", group, listener)
    print("ready", flush=True)
    await asyncio.to_thread(input)
    assert_equal(await asyncio.wait_for(received.get(), 60), "greeting: bye\n")
    assert_equal(await client.remove_config(config("app.yaml")), True)
    assert_equal(await asyncio.wait_for(received.get(), 60), "")
    print("done", flush=True)
    os._exit(0)  # its tasks never end


asyncio.run(main())
