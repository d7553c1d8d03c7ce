"""The measurements that docs/PERFORMANCE.md shows. `script/bench --write` replaces them, and leaves the text alone."""

import re

from harness import ROOT

PATH = ROOT / "docs/PERFORMANCE.md"

# The title of each row on the page, and the description of its measurement.
PEER_ROWS = {
    "Reads, spread over all configs": "{peer}: reads spread over all configs",
    "CPU time of such a read": "{peer}: reads spread over all configs: CPU time of each",
    "Publishes, 16 connections": "{peer}: publishes, 16 connections",
    "Publishes, one connection": "{peer}: publishes, one connection",
    "Three nodes: publishes, 16 connections": "{peer}, three nodes: publishes, 16 connections",
    "Three nodes: publishes, one connection": "{peer}, three nodes: publishes, one connection",
    "A change reaches 2,000 listeners": "{peer}: a change reaches 2,000 listeners",
    "Resident memory when empty": "{peer}: resident memory when empty",
    "Resident memory after all loads": "{peer}: resident memory after all loads",
    "Restart, until the last config is read": "{peer}: restart, until the last config is read",
}
SERVER_ROWS = {
    "Reads, against nginx's `return 200`": "read, 64 connections, against nginx `return 200`",
    "Reads, against etcd's Range": "read, 64 connections, against etcd's Range",
    "Publishes, against etcd's Put": "publish, 256 bytes, 64 clients, fsync, against etcd's Put",
    "Three nodes: publishes, against three of etcd": (
        "three nodes: publish, 256 bytes, 64 clients over all of them, fsync, against three of etcd's Put"
    ),
    "CPU time of a merged read, against nginx with the same bytes": (
        "processor time of a read, against nginx with the same bytes: /v1, merged"
    ),
}
LOAD_ROWS = {
    "Anonymous memory for each of 15,000 long polls": "15,000 waiting long polls: anonymous memory of each",
    "One publish answers all of them": "15,000 waiting long polls: all answered after one publish",
    "From a start after `kill -9` to the first read, with 500,000 configs": (
        "ready and a first read after kill -9 with 500,000 configs of 256 bytes"
    ),
    "From `kill -9` of the leader to the next write, median of 50": (
        "three nodes: kill -9 of the leader to the next acknowledged write, median of 50"
    ),
    "A wiped node is back with 100,000 configs, under writes": (
        "three nodes: one is wiped, and back with 100,000 configs, identical, while the others take writes"
    ),
}
ROLLOUT_ROWS = {
    "1,000 instances: the largest share that gets a bad change": "1,000 instances: the most that ever get a bad content",
    "1,000 instances: from a refusal until all nodes serve the old content": (
        "1,000 instances: from a refusal until all nodes serve the old content"
    ),
    "1,000 instances: the same from a crash, beyond the client's usual pause": (
        "1,000 instances: the same from a loss, beyond the client's usual pause"
    ),
    "1,000 instances: bad changes that are not stopped, of 6": "1,000 instances: of 6 bad contents, not stopped",
    "3 instances: bad changes that are not stopped, of 54": "3 instances: of 54 bad contents, not stopped",
    "Harmless changes that need a person, of 200": (
        r"200 harmless changes during deployments, scaling and \d+ restarts: not published without a person"
    ),
}


def find(results, description):
    """`description` is a regular expression."""
    for measurement in results:
        if re.fullmatch(description, measurement.description):
            return measurement
    raise LookupError(f"{PATH.name} shows a measurement that this run does not have: {description}")


def both_sides(measurement):
    return [measurement.ours, measurement.theirs]


def peer_tables(results):
    """Yields the heading of each section and the rows of its table."""

    def cells(description, peer):
        return both_sides(find(results, description.format(peer=peer)))

    yield (
        "Compared with r-nacos and Consul",
        [[title, *cells(name, "r-nacos"), *cells(name, "Consul")] for title, name in PEER_ROWS.items()],
    )


def default_tables(results):
    yield (
        "Compared with nginx and etcd",
        [[title, *both_sides(find(results, name))] for title, name in SERVER_ROWS.items()],
    )
    for heading, rows in (("Load and recovery", LOAD_ROWS), ("Rollouts", ROLLOUT_ROWS)):
        yield heading, [[title, find(results, name).cells()["result"]] for title, name in rows.items()]


def replace_block(text, introduction, prefix, lines):
    """Replaces the lines that begin with `prefix` and follow the regular expression `introduction`."""
    found = re.search(rf"{introduction}((?:{re.escape(prefix)}.*\n)+)", text)
    if not found:
        raise LookupError(f"{PATH.name} has nothing to replace after {introduction}")
    return text[: found.start(1)] + "".join(f"{prefix}{line}\n" for line in lines) + text[found.end(1) :]


def write(results, machine, is_peers):
    """Replaces the tables of this run, and the lines about its machine."""
    command = "script/bench --peers" if is_peers else "script/bench"
    text = replace_block(PATH.read_text(), f"`{command}` ran on:\n\n", "* ", machine)
    for heading, rows in (peer_tables if is_peers else default_tables)(results):
        column_titles = rf"## {heading}\n(?:.*\n)*?\| --- .*\n"
        text = replace_block(text, column_titles, "| ", [" | ".join(row) + " |" for row in rows])
    PATH.write_text(text)
