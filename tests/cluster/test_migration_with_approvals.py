"""Whole servers move into three nodes, through a follower, and into an environment that needs approvals."""

from harness.client import Client, releases_path
from harness.command import Command
from harness.migration_samples import (
    PAY_SECRET,
    PROD,
    edit,
    read_as_apollo,
    read_as_nacos,
    sample_apollo,
    sample_nacos,
)
from harness.node import free_port


def guarded_cluster(make_cluster, tmp_path):
    cluster = make_cluster(start=False, protocols_nacos="true")
    for node in cluster:
        node.settings["protocols_nacos_grpc_port"] = free_port()
    cluster.start()
    leader = cluster[cluster.wait_leader()]
    follower = next(node for node in cluster if node is not leader)
    cli = Command(tmp_path / "home", follower, CONFIG_CENTER_TOKEN=cluster.token)
    cli("env", "set", "prod", "--approvals", "1")
    return cluster, cli, tmp_path / "move.yaml"


def test_apollo_moves_only_with_the_reason_of_an_emergency(make_cluster, tmp_path):
    cluster, cli, plan = guarded_cluster(make_cluster, tmp_path)
    with sample_apollo() as old:
        cli(
            "migrate",
            "plan",
            old.url,
            "--from",
            "apollo",
            "--user",
            "apollo",
            "--password-stdin",
            "--plan",
            plan,
            input="admin",
        )
        edit(plan, "to: fat", "to: staging")
        assert "--emergency" in cli("migrate", "run", plan, expect=1).stderr
        assert cli.json("app", "list") == []
        cli("migrate", "run", plan, "--emergency", "reviewed plan")
    cluster.wait_caught_up()
    for node in cluster:
        assert read_as_apollo(node, "prod", "shop/default/application?label=blue")["pool"] == "50"
        assert read_as_apollo(node, "prod", "pay/default/application.yml") == 401
        assert "4711" in read_as_apollo(node, "prod", "pay/default/application.yml", PAY_SECRET)["content"]
        latest, first = Client(node, cluster.token).items(releases_path("prod/shop/default/application.properties"))
        assert (latest["emergency"], first["author"]) == ("reviewed plan", "apollo/zhang")


def test_nacos_moves_with_its_mappings_and_passwords(make_cluster, tmp_path):
    cluster, cli, plan = guarded_cluster(make_cluster, tmp_path)
    with sample_nacos() as old:
        cli(
            "migrate",
            "plan",
            old.url,
            "--from",
            "nacos",
            "--user",
            "nacos",
            "--password-stdin",
            "--plan",
            plan,
            input="nacos",
        )
        edit(plan, ": common\n", ": application\n")
        cli("migrate", "run", plan, "--password-stdin", "--emergency", "reviewed plan", input="nacos")
    cluster.wait_caught_up()
    for node in cluster:
        assert read_as_nacos(node, f"{PROD}/DEFAULT_GROUP/order.yml", "order", "order123") == "db: of-prod\n"
        assert read_as_nacos(node, f"{PROD}/DEFAULT_GROUP/pay-prod.yml", "order", "order123") == 403
