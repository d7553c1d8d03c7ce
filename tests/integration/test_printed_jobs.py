"""The GitHub and GitLab jobs of docs/users/pipelines.md, in a repository that two teams share."""

import pytest

from harness.changes import CHANGES, review
from harness.client import log_in
from harness.errors import has_reason
from harness.git_repository import Repository
from harness.printed_jobs import GitHubJobs, GitLabJobs

pytestmark = pytest.mark.ci


def in_both(application, content):
    return {f"{environment}/{application}/a.yaml": content for environment in ("staging", "prod")}


@pytest.mark.parametrize("system", [GitHubJobs, GitLabJobs])
def test_one_team_holds_up_no_other(system, make_node, tmp_path):
    node = make_node()
    admin = log_in(node)
    admin.put("/v1/users/zhang", {"password": "password of zhang"}, expect=201)
    admin.post("/v1/users/zhang/grants", {"role": "publisher"}, expect=200)
    reviewer = log_in(node, "zhang", "password of zhang")
    keys = {
        "PUBLISHER": {"environment": "staging", "role": "publisher"},
        "READER": {"environment": "staging", "role": "viewer", "secrets": False},
        "PROD_PUBLISHER": {"environment": "prod", "role": "publisher"},
    }
    secrets = {
        f"CONFIG_CENTER_{name}": admin.post("/v1/keys", key, expect=201).json()["key"] for name, key in keys.items()
    }
    # A repository without access files needs no keys for them.
    secrets |= {"CONFIG_CENTER_AUDITOR": "", "CONFIG_CENTER_ADMIN": ""}
    repository = Repository(tmp_path / "git")
    jobs = system(node, repository, secrets)

    def value(environment, application):
        return admin.read(f"{environment}/{application}/default/a.yaml").body.decode()

    def approve(application):
        review(reviewer, admin.items(CHANGES, application=application, state="open")[0])

    first = repository.commit("First", in_both("cart", "pool: 1\n") | in_both("billing", "retries: 1\n"))
    for job in "access", "publish", "prune-access", "outcome", "prod":
        jobs.run(job, first, "0" * 40)
    assert value("prod", "cart") == "pool: 1\n"

    # A hotfix that Git lacks fails neither the preview nor the jobs of another team.
    admin.publish("staging/cart/default/a.yaml", b"pool: 5\n")
    repository.git("checkout", "-qb", "retries")
    second = repository.commit("More retries", in_both("billing", "retries: 2\n"))
    repository.git("checkout", "-q", "main")
    preview = jobs.preview("retries")
    assert "`retries`: `1` → `2`" in preview and "cart" not in preview
    repository.git("merge", "-q", "retries")
    for job in "publish", "outcome", "prod":
        jobs.run(job, second, first)
    assert (value("prod", "billing"), value("staging", "cart")) == ("retries: 2\n", "pool: 5\n")
    third = repository.commit("Take over the hotfix", {"staging/cart/a.yaml": "pool: 5\n"})
    jobs.run("publish", third, second)

    # While cart waits for its review in staging, billing passes it, and reaches prod alone.
    admin.put("/v1/environments/staging", {"approvals": 1}, expect=200)
    fourth = repository.commit("Larger pool", in_both("cart", "pool: 9\n"))
    jobs.run("publish", fourth, third)
    fifth = repository.commit("Even more retries", in_both("billing", "retries: 3\n"))
    jobs.run("publish", fifth, fourth)
    waiting = jobs.start("outcome", fourth, third)
    approve("billing")
    jobs.run("outcome", fifth, fourth)
    jobs.run("prod", fifth, fourth)
    assert (value("prod", "billing"), value("prod", "cart")) == ("retries: 3\n", "pool: 1\n")
    assert any(line.startswith("change ") for line in waiting.stdout)
    approve("cart")
    jobs.finish(waiting)
    jobs.run("prod", fourth, third)
    assert value("prod", "cart") == "pool: 9\n"

    assert has_reason(jobs.run("publish", second, first, expect=1), "pipeline_commit_is_older")
    assert admin.items(CHANGES, state="open") == []
