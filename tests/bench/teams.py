"""Measures a read and a publish by a member of a team: with 300 teams and 5,000 users, and with one of each."""

import concurrent.futures

from common import CLIENTS, CONTENT, SIZE, Measurement, format_rate, log_progress, ratio, run_http_load, wrk
from harness.client import Client, config_path, log_in
from harness.node import Node

ADDRESS, PASSWORD = "dev/app0/default/read.txt", "a password for the benchmark"
LOAD_APPLICATION = "config-center-bench"


def populate_teams(node, teams, users):
    """Fills the node, and returns the token of a member of the first team."""
    admin = log_in(node, validate=False)
    for number in range(teams):
        path = f"/v1/teams/team{number}"
        admin.put(path, {}, expect=201)
        admin.post(path + "/grants", {"role": "publisher", "team": f"team{number}"}, expect=200)
        admin.post(path + "/members", {"group": f"group{number}"}, expect=200)
        admin.put(path + "/rules/prod", {"approvals": 2}, expect=200)
        admin.put(f"/v1/applications/app{number}", {"team": f"team{number}"}, expect=201)

    def add_users(numbers):
        client = Client(node, admin.token, validate=False)
        for number in numbers:
            client.put(f"/v1/users/user-{number}", {"password": PASSWORD}, expect=201)
            client.post(f"/v1/teams/team{number % teams}/members", {"user": f"user-{number}"}, expect=200)

    # Each password takes the time of its hash.
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        list(pool.map(add_users, (range(0, users, 2), range(1, users, 2))))
    admin.put(f"/v1/applications/{LOAD_APPLICATION}", {"team": "team0"}, expect=201)
    admin.post("/v1/teams/team0/members", {"user": "user-0", "admin": True}, expect=200)
    admin.publish(ADDRESS, CONTENT)
    return log_in(node, "user-0", PASSWORD, validate=False).token


def measure_teams(directory, options):
    small, large = Node(directory / "one-team").start(), Node(directory / "many-teams").start()
    tokens = {small: populate_teams(small, 1, 1), large: populate_teams(large, 300, 5000)}
    load = ("--connections", CLIENTS, "--size", SIZE, "--duration", f"{options.seconds}s")
    rates = {
        "read": lambda node: wrk(node.url + config_path(ADDRESS), options.seconds, tokens[node]),
        "publish": lambda node: run_http_load(node, tokens[node], "publish", *load)["per_second"],
    }
    measurements = []
    for description, rate in rates.items():
        one, many = [], []
        for _ in range(options.rounds):
            one.append(rate(small))
            many.append(rate(large))
            log_progress(f"  {description}: {many[-1]:,.0f}/s, with one team {one[-1]:,.0f}/s")
        title = f"cost of a {description} with 300 teams and 5,000 users, against one of each"
        measurements.append(
            Measurement(title, format_rate(many), format_rate(one), ratio(one, many), maximum=1.05, unit="×")
        )
    small.stop()
    large.stop()
    return measurements


MEASUREMENTS = {"teams": measure_teams}
