"""Runs the commands of the CI jobs in docs/users/pipelines.md, with the variables that their CI system would set."""

import pathlib
import re
import string
import subprocess

import yaml

from harness.node import BINARY, TIMEOUT_FACTOR, environment

PAGE = pathlib.Path(__file__).parents[2] / "docs/users/pipelines.md"


def read_yaml_blocks(heading):
    section = PAGE.read_text().split(f"\n## {heading}\n")[1].split("\n## ")[0]
    return re.findall(r"```yaml\n(.*?)```", section, re.S)


class PrintedJobs:
    """The jobs for staging and prod. `secrets` has the access keys by the names on the page."""

    def __init__(self, node, repository, secrets):
        self.node, self.repository, self.secrets = node, repository, secrets
        self.tools = repository.directory.parent / "tools"
        self.tools.mkdir()
        (self.tools / "config-center").symlink_to(BINARY)
        text = read_yaml_blocks(self.HEADING)[0] + read_yaml_blocks("Staging before production")[self.PROD_BLOCK]
        self.workflow = yaml.safe_load(text.replace("./dev", "./staging"))

    def start(self, job, commit, before=""):
        """Returns the running job. `before` is the commit that main had before the push."""
        self.checkout, commands, variables = self.prepare(job, commit, before)
        variables = environment(self.checkout.parent, CI="true", **variables)
        variables |= {"CONFIG_CENTER_SERVER": self.node.url, "PATH": f"{self.tools}:{variables['PATH']}"}
        variables["XDG_STATE_HOME"] = f"{self.checkout}-state"
        return subprocess.Popen(
            ["bash", "-ec", "\n".join(commands)],
            cwd=self.checkout,
            env=variables,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )

    @staticmethod
    def finish(process, expect=0):
        output = process.communicate(timeout=120 * TIMEOUT_FACTOR)[0]
        assert process.returncode == expect, output
        return output

    def run(self, job, commit, before="", expect=0):
        return self.finish(self.start(job, commit, before), expect)

    def preview(self, branch, expect=0):
        """Returns the Markdown for a pull request of the branch."""
        self.run("preview", branch, expect=expect)
        return (self.checkout / "preview.md").read_text()


class GitHubJobs(PrintedJobs):
    HEADING, PROD_BLOCK = "GitHub Actions", 0

    def prepare(self, job, commit, before):
        definition, git = self.workflow["jobs"][job], self.repository.git
        options = definition["steps"][0]["with"]
        checkout = self.repository.clone(options.get("ref", commit), options.get("fetch-depth", 1))
        git("fetch", "-q", "origin", cwd=checkout)
        if job == "preview":
            git("merge", "-q", "--no-edit", "origin/main", cwd=checkout)
        git("remote", "set-url", "origin", "https://github.com/acme/configs", cwd=checkout)
        contexts = {"github.event.before": before} | {f"secrets.{name}": key for name, key in self.secrets.items()}
        variables = {
            name: re.sub(r"\$\{\{ (\S+) \}\}", lambda match: contexts[match[1]], value)
            for name, value in (self.workflow["env"] | definition["env"]).items()
        }
        variables |= {"GITHUB_REPOSITORY": "acme/configs", "GITHUB_SHA": git("rev-parse", commit)}
        variables |= {"GITHUB_RUN_ID": "7", "GITHUB_BASE_REF": "main", "RUNNER_TEMP": str(checkout)}
        # Posting the comment would need GitHub.
        commands = [step["run"] for step in definition["steps"][1:] if not step["run"].startswith("gh ")]
        return checkout, commands, variables


class GitLabJobs(PrintedJobs):
    HEADING, PROD_BLOCK = "GitLab CI", 1

    def prepare(self, job, commit, before):
        definition = self.workflow[job]
        variables = {
            name: string.Template(value).substitute(self.secrets)
            for name, value in (self.workflow["variables"] | definition["variables"]).items()
        }
        variables |= {
            "CI_PROJECT_URL": self.repository.directory.as_uri(),
            "CI_JOB_URL": "https://git.example/jobs/7",
            "CI_COMMIT_SHA": self.repository.git("rev-parse", commit),
            "CI_COMMIT_BEFORE_SHA": before or "0" * 40,
            "CI_DEFAULT_BRANCH": "main",
            "CI_MERGE_REQUEST_TARGET_BRANCH_NAME": "main",
        }
        return self.repository.clone(commit, int(variables["GIT_DEPTH"])), definition["script"], variables
