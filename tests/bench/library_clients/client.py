"""A program of ../libraries.py: client.py ours|apollo SERVER ACCESS_KEY."""

import dataclasses
import sys
import time
import timeit

READS = 500_000
library, server, key = sys.argv[1:]


def print_value(value):
    print(value, time.time(), flush=True)


if library == "ours":
    import config_center

    @dataclasses.dataclass(frozen=True)
    class Shop:
        greeting: str = ""

    client = config_center.open("prod/shop", Shop, servers=server, token=key)
    client.on_change(lambda shop: print_value(shop.greeting))
    read = "client.value.greeting"
else:
    from apollo.apollo_client import ApolloClient

    client = ApolloClient(
        config_url=f"{server}/apollo/prod",
        app_id="shop",
        namespaces=["application"],
        secret=key,
        enable_long_pool_updates=True,
        auto_update_enabled=True,
        value_change_listeners=[lambda change: print_value(change["value"])],
    )
    print_value(client.get_value("greeting"))
    read = "client.get_value('greeting')"

for _ in sys.stdin:
    print("read", timeit.timeit(read, number=READS, globals=globals()) / READS, flush=True)
