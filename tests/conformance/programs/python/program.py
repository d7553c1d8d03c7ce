"""The program of tests/conformance/README.md."""

import argparse
import json
import logging
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from dataclasses import asdict, dataclass, field, make_dataclass
from typing import Any

import config_center


@dataclass(frozen=True)
class Pool:
    size: int = 1


@dataclass(frozen=True)
class Shop:
    greeting: str = ""
    pool: Pool = Pool()
    hosts: list[str] = field(default_factory=list)


output_lock = threading.Lock()
releases = threading.Semaphore(0)


def check(shop: Shop) -> None:
    if shop.greeting == "throw in check":
        raise RuntimeError("the check failed")
    if shop.greeting.startswith("refuse: "):
        raise ValueError(shop.greeting.removeprefix("refuse: "))
    if shop.pool.size < 1:
        raise ValueError("pool.size must be positive")


def show(shop: Shop) -> None:
    with output_lock:
        print(json.dumps(asdict(shop), separators=(",", ":")), flush=True)


def listener(shop: Shop) -> None:
    show(shop)
    if shop.greeting in ("wait in listener", "wait and throw"):
        releases.acquire()
    if shop.greeting in ("throw in listener", "wait and throw"):
        raise RuntimeError("the listener failed")


def obey(config: config_center.Client[Shop], command: str) -> None:
    match command.split():
        case ["request", seconds, outcome]:
            config.record_request(float(seconds), outcome == "failed")
        case ["healthy", healthy]:
            config.set_healthy(healthy == "true")
        case ["log", level]:
            getattr(logging.getLogger("shop"), level)("a job has failed")
        case ["release"]:
            releases.release()
        case ["exit", status]:
            sys.exit(int(status))


@dataclass(frozen=True)
class Item:
    name: str = "default"
    maxItems: int = -1


# Each type of vectors.toml, with its default.
FIELDS = {
    "string": (str, "default"),
    "bool": (bool, False),
    "int": (int, -1),
    "float": (float, -1.0),
    "list<string>": (list[str], []),
    "list<int>": (list[int], []),
    "list<bool>": (list[bool], []),
    "map<string>": (dict[str, str], {}),
    "map<int>": (dict[str, int], {}),
    "struct": (Item, Item()),
    "list<struct>": (list[Item], []),
    "any": (Any, None),
}


def read_vector(application: str, type_name: str, *configs: str) -> dict[str, Any]:
    annotation, default = FIELDS[type_name]
    holder = make_dataclass("Holder", [("value", annotation, field(default_factory=lambda: default))])
    try:
        config: config_center.Client[Any]
        with config_center.open(application, holder, configs=list(configs)) as config:
            return {"value": str(config.value.value)} if type_name == "float" else asdict(config.value)
    except config_center.RefusedError as error:
        return {"refused": str(error)}


def main() -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument("application")
    parser.add_argument("--start-timeout", type=float, default=argparse.SUPPRESS)
    parser.add_argument("--profile", action="append", dest="profiles")
    parser.add_argument("--config", action="append", dest="configs")
    parser.add_argument("--restart-key", action="append", dest="restart_keys")
    parser.add_argument("--resolve", action="store_true")
    logging.basicConfig(level=logging.INFO)
    if "--vectors" in sys.argv:
        for line in sys.stdin:
            print(json.dumps(read_vector(sys.argv[1], *line.split())), flush=True)
        return
    try:
        config = config_center.open(type=Shop, check=check, **vars(parser.parse_args()))
    except config_center.Error as error:
        sys.exit(str(error))
    with ThreadPoolExecutor(4) as threads:
        config.on_change(listener)
        for command in sys.stdin:
            obey(config, command)
            show(list(threads.map(lambda _: config.value, range(4)))[-1])
    config.close()


main()
