"""The rules that all commands share: verbs, times, suggestions, and no empty answer to a typing mistake.

Most tests walk over the commands of --help, so they include a new command."""

import datetime
import json
import re
import subprocess

import pytest

from harness import ROOT, TESTS
from harness.client import config_path
from harness.command import Command, collect_help, parse_subcommands
from harness.errors import has_reason
from harness.node import ADMIN_PASSWORD, BINARY

ADDRESS = "prod/shop/default/application.yaml"
CONTENT = b"# the pool\npool:\n  size: 5\n  hosts: [a, b]\nname: shop\n"


@pytest.fixture(scope="module")
def run(tmp_path_factory, node, admin):
    """The command line of the administrator, in a time zone eight hours ahead of UTC."""
    admin.publish(ADDRESS, CONTENT)
    command = Command(tmp_path_factory.mktemp("home"), node, TZ="Asia/Shanghai")
    command("login", "--username", "admin", "--password-stdin", input=ADMIN_PASSWORD)
    return command


@pytest.fixture(scope="module")
def all_commands(run):
    return collect_help(run)


def parse_arguments(text):
    """The value names of the arguments, and whether each is required."""
    usage = re.search(r"^Usage: .*\[OPTIONS\](.*)$", text, re.M)[1]
    return [(word.strip("[]."), not word.startswith("[")) for word in usage.split()]


def parse_options(text, value_name):
    return re.findall(rf"^  (?:-\w,)?(--[\w-]+)\S* (?:{value_name})\b", text, re.M)


def transpose_letters(word):
    return word[0] + word[2] + word[1] + word[3:]


# --- help ---


def test_every_command_has_help_with_examples(all_commands):
    assert len(all_commands) > 40
    for path, text in all_commands.items():
        examples = text.partition("\nExamples:\n")[2]
        assert re.search(rf"(^|[ (])config-center ([^|]* )?{' '.join(path)}\b", examples, re.M), path


def test_every_command_is_run_by_a_test(all_commands):
    source = "".join(path.read_text() for path in TESTS.glob("*/test_*.py"))
    source = re.sub(r",\s+", ", ", source)  # the formatter gives each argument of a long call its own line
    for path in all_commands:
        words = ", ".join(f'"{word}"' for word in path)
        assert words in source, f"config-center {' '.join(path)} is run nowhere"


def test_reference_lists_every_command_as_the_help_describes_it(all_commands):
    result = subprocess.run([ROOT / "script/command_list", BINARY], capture_output=True, text=True)
    assert result.returncode == 0, result.stdout + result.stderr
    for page in ("docs/reference/cli.md", "docs/zh/reference/cli.md"):
        listed = re.findall(r"^\| `([a-z -]+)` \|", (ROOT / page).read_text(), re.M)
        assert sorted(listed) == sorted(" ".join(path) for path in all_commands)


def test_help_names_only_packages_of_this_version(all_commands):
    versions = re.findall(r"config-center[_-](\d+\.\d+\.\d+)", "".join(all_commands.values()))
    assert set(versions) == {(ROOT / "VERSION").read_text().strip()}


def test_help_begins_with_the_start_and_has_a_group_for_each_directory(run):
    start, *groups = re.findall(r"^(\S.*):$", run("--help").stdout, re.M)
    assert start == "Start here"
    directories = [path.parent for path in ROOT.glob("src/cli/*/README.md")]
    libraries = [path.parent for path in ROOT.glob("src/cli/*/CMakeLists.txt")]
    assert {group.lower() for group in groups} == {path.name for path in directories if path not in libraries}


def test_help_lists_all_commands_at_the_top(run):
    listed = parse_subcommands(run("--help").stdout)
    assert sorted(listed) == sorted(line.split("\t")[0] for line in run("__complete", "").stdout.splitlines())


@pytest.mark.parametrize("language", ["C", "zh_CN.UTF-8"])
@pytest.mark.parametrize("command", [(), ("apply",)])
def test_help_fits_one_screen(tmp_path, language, command):
    lines = Command(tmp_path, LANG=language)(*command, "--help").stdout.splitlines()
    assert len(lines) <= 40
    assert max(len(line.encode("gb18030")) for line in lines) <= 110  # a Chinese character has two bytes and columns


def test_help_names_the_page_with_the_options_of_every_command(run):
    assert "config-center help options" in run("--help").stdout
    assert "config-center help options" in run("get", "--help").stdout
    assert "--server URL" in run("help", "options").stdout


BELOW = {
    "user": "whoami, logout",
    "app": "mapping, mapping set",
    "node": "health",
    "cluster": "status, probe, archive, archive verify, edge status, encryption rotate",
    "backup": "restore",
    "deploy": "playground, topology init, check, plan, verify, start, stop, restart, reload, logs, scale out, "
    "failover database, maintenance run, exec, diagnose, destroy, monitoring query, container write, "
    "kubernetes secret",
}
OLD_WORDS = {
    "compare staging prod": "diff",
    f"blame {ADDRESS}": "explain",
    "seal prod/shop": "secret encrypt",
    "unseal prod/shop": "secret decrypt",
    "import prod ./prod": "apply SOURCE --to PREFIX",
    "verify-import prod http://nacos --from nacos": "migrate verify",
    "apply http://nacos --to prod --from nacos": "migrate",
    "role list": "user roles",
    "version": "--version",
    "config check config.yaml": "node settings check",
    "monitoring metrics": "node metrics",
    "deploy": "deploy apply",
    "deploy --package a.deb": "deploy apply",
    "deployment": "deploy",
    **{f"deployment {item}": f"deploy {item}" for item in ("list", "show", "rollback", "backup", "restore", "unlock")},
    **{words: f"{group} {words}" for group, all_words in BELOW.items() for words in all_words.split(", ")},
}


@pytest.mark.parametrize("language, hint", [("C", 'did you mean "{}"?'), ("zh_CN.UTF-8", "您是否想输入“{}”？")])
def test_an_old_word_fails_and_names_the_new_command(tmp_path, language, hint):
    command = Command(tmp_path, LANG=language)
    for old, new in OLD_WORDS.items():
        assert hint.format(new) in command(*old.split(), expect=2).stderr, old


@pytest.mark.parametrize(
    "words, hint",
    [
        ("config get", "For configs: config-center get"),
        ("maintenance run --data-dir .", "config-center node maintenance"),
        ("status", "config-center deploy verify"),
        ("logs", "config-center history"),
        ("check", "config-center lint"),
        ("add user li", 'did you mean "user add"?'),
        ("delete user li", "config-center user delete"),
        ("get applications", "config-center app list"),
        ("user craete list", 'did you mean "add"?'),
        ("approve 1", 'did you mean "change approve"?'),
        ("revert", 'did you mean "rollback"?'),
        ("environments", 'did you mean "env"?'),
        ("help pubish", 'did you mean "publish"?'),
        ("secret", "available: encrypt, decrypt"),
        ("secret frobnicate", "available: encrypt, decrypt"),
        ("key add shop --env prod", 'did you mean "--environment"?'),
        ("keys", 'did you mean "key"?'),
        ("list --key-file client.key", 'did you mean "--cert-key-file"?'),
        (f"get {ADDRESS} --sealed", 'did you mean "--encrypted"?'),
        ("list -limit 1", 'did you mean "--limit"?'),
        ("list -o jsno", 'did you mean "json"?'),
        ("change list --state opne", 'did you mean "open"?'),
        ("app mapping delete nacos-gruop a --yes", 'did you mean "nacos-group"?'),
        ("get prod/shop/application", "environment/application/cluster/name"),
        ("diff prod/shop/application 1..2", "environment/application/cluster/name"),
        (f"explain {ADDRESS} --profiles eu", "KEY is required"),
        (f"explain {ADDRESS} --instance shop-3", "--instance requires key"),
        ("audit --action publish", 'did you mean "config.publish"?'),
        ("audit --action config.publsh", 'did you mean "config.publish"?'),
        ("audit --action config.publsh --export -", 'did you mean "config.publish"?'),
        ("audit --outcome emergency", 'did you mean "--emergency"?'),
        ("audit --outcome denied", 'did you mean "permission_denied"?'),
        ("audit --outcome success", "available: done, "),
        ("audit --since 1h --until 2h", "the period is empty"),
    ],
)
def test_wrong_usage_reports_what_was_probably_meant(run, words, hint):
    assert hint in run(*words.split(), expect=2).stderr


@pytest.mark.parametrize(
    "words, message",
    [
        ("list --limit 1 --limit 2", "--limit can be used only once"),
        ("list --limit", "--limit requires a value"),
        ("list --content=maybe", '--content: invalid value "maybe"'),
        ("env set dev --production --no-production", "--production cannot be used with --no-production"),
        ("deploy check --package /missing.deb", "--package: file not found: /missing.deb"),
        ("deploy check --package /", "--package: / is a directory, not a file"),
    ],
)
def test_a_misused_option_is_explained_in_plain_words(run, words, message):
    assert message in run(*words.split(), expect=2).stderr


def test_an_unknown_audit_action_lists_its_group_or_examples(run):
    related = run("audit", "--action", "config.xxxxxxxxxxxx", expect=2).stderr
    assert "config.publish" in related and "config.delete" in related and "node." not in related
    examples = run("audit", "--action", "xxxxxxxxxxxx", expect=2).stderr
    assert examples.count(" config.") == 1 and examples.count(" node.") == 1


def test_every_mistyped_command_gets_a_suggestion(run, all_commands):
    for *group, name in sorted({path[:length] for path in all_commands for length in (1, len(path))}):
        if len(name) > 2 and transpose_letters(name) != name:
            assert f'did you mean "{name}"?' in run(*group, transpose_letters(name), expect=2).stderr


# --- verbs ---

VERBS = {
    "add": ["create", "put"],
    "list": ["ls"],
    "show": ["get"],
    "set": ["update"],
    "delete": ["remove", "rm", "revoke"],
}
# Where the usual term is another one.
OTHER_VERBS = {
    ("backup", "create"): "add",
    ("cluster", "remove"): "delete",
    ("change", "update"): "set",
    ("user", "revoke"): None,  # a role
    ("team", "revoke"): None,
}


def test_help_shows_only_the_standard_verbs(all_commands):
    others = {word for words in VERBS.values() for word in words}
    assert {path for path in all_commands if len(path) > 1 and path[-1] in others} == set(OTHER_VERBS)


def test_every_verb_also_accepts_the_others(run, all_commands):
    for (*group, verb), text in all_commands.items():
        if not group:
            continue
        for other in filter(None, VERBS.get(verb) or [OTHER_VERBS.get((*group, verb))]):
            if (*group, other) not in all_commands:
                assert run(*group, other, "--help").stdout == text, (*group, other)


def test_other_verbs_run_the_command(run):
    run("user", "create", "remove", "--generate")
    assert run.json("user", "get", "remove")["name"] == "remove"
    run("user", "rm", "remove", "--yes")
    run("key", "revoke", run.json("key", "create", "shop", "--environment", "dev")["id"], "--yes")
    assert run("ls", "prod/shop").stdout == run("list", "prod/shop").stdout
    assert "--expires" in run("__complete", "key", "create", "--ex").stdout


# --- times ---

# What a command needs besides its time.
WITH_TIME = {
    ("history",): [],
    ("audit",): [],
    ("diff",): ["prod/shop"],
    ("rollback",): ["prod/shop", "--dry-run"],
    ("change", "publish"): ["999", "--yes"],
    ("key", "add"): ["shop", "--environment", "dev", "--dry-run"],
}
TIMES = ["2999-01-02", "2999-01-02T03:04", "2999-01-02 03:04:05", "2999-01-02T03:04:05.678Z", "2999-01-02T03:04+08:00"]


def test_every_option_with_a_time_accepts_the_same_forms(run, all_commands):
    options = [
        (path, item) for path, text in all_commands.items() for item in parse_options(text, r"(?:REVISION\|)?TIME")
    ]
    assert {path for path, _ in options} == set(WITH_TIME)
    for path, option in options:
        assert '"soon" is not a valid time; use' in run(*path, *WITH_TIME[path], option, "soon", expect=2).stderr
        for time in (*TIMES, "2999-01-02 03:04 Europe/Berlin", "1h"):
            with run.start(*path, *WITH_TIME[path], option, time) as process:
                assert "valid time" not in process.communicate()[1], (path, option, time)


@pytest.mark.parametrize(
    "time", ["2099-01-02", "2099-01-02T00:00", "2099-01-01T16:00Z", "2099-01-01 17:00 Europe/Berlin"]
)
def test_a_time_without_a_zone_is_local(run, time):
    assert (
        run.json("key", "add", "shop", "--all-environments", "--expires", time)["expires_at"]
        == "2099-01-01T16:00:00.000Z"
    )


def test_a_duration_of_a_future_time_counts_from_now(run):
    key = run.json("key", "add", "shop", "--all-environments", "--expires", "2h")
    left = datetime.datetime.fromisoformat(key["expires_at"]) - datetime.datetime.fromisoformat(key["created"])
    assert abs(left.total_seconds() - 7200) < 600


def test_freeze_times_are_written_like_other_times(run):
    run("env", "add", "frozen", "--freeze", "2099-01-02 08:00/2099-01-03 sale", "--freeze", "1h/2h release")
    freezes = {freeze["reason"]: freeze for freeze in run.json("env", "show", "frozen")["freezes"]}
    assert freezes.keys() == {"sale", "release"}
    assert (freezes["sale"]["from"], freezes["sale"]["until"]) == (
        "2099-01-02T00:00:00.000Z",
        "2099-01-02T16:00:00.000Z",
    )


def test_env_list_shows_approvals_steps_and_freeze_times(run):
    weekly, once = "Fri 16:00-Mon 08:00 Europe/Berlin", "2099-01-02T00:00:00.000Z/2099-01-03T00:00:00.000Z"
    run("env", "add", "strict", "--approvals", "2", "--steps", "default", "--freeze", weekly, "--freeze", once)
    [row] = [line for line in run("env", "list").stdout.splitlines() if line.startswith("strict ")]
    assert row.split()[1] == "2" and "50%" in row and weekly in row and once in row


def test_history_and_audit_have_the_same_options_for_a_period(run):
    for start, end in (("--since", "--until"), ("--from", "--to")):
        assert run.json("audit", start, "1h") and run.json("history", start, "1h")["changes"]
        assert not run.json("audit", end, "1h") and not run.json("history", end, "1h")["changes"]


# --- names ---


def test_no_command_that_reads_a_place_responds_to_a_mistyped_one(run, all_commands):
    # These write, wait, or need no server.
    others = {("backup", "export"), ("secret", "encrypt"), ("secret", "decrypt"), ("watch",), ("promote",)}
    values = {"WORDS": "pool", "DIR|ZIP": "out"}
    extra = {("diff",): ["--left-at", "1"], ("explain",): ["pool.size"], ("rollback",): ["--to", "1h"]}
    scopes = {"PREFIX", "SCOPE", "CONFIG|PREFIX"}
    tried = 0
    for path, text in all_commands.items():
        arguments = parse_arguments(text)
        if path in others or not scopes & {name for name, _ in arguments}:
            continue
        at = next(index for index, (name, _) in enumerate(arguments) if name in scopes)
        for scope in ("prdo/shop", "prod/shpo"):
            words = [
                scope if index == at else values[name]
                for index, (name, required) in enumerate(arguments)
                if required or index == at
            ]
            result = run(*path, *words, *extra.get(path, []), expect=1)
            assert result.stderr.endswith('; did you mean "prod/shop"?\n') and not result.stdout, (path, result.stderr)
        tried += 1
    assert tried >= 12


@pytest.mark.parametrize(
    "words, meant",
    [
        ("list prod/shpo -o json", "prod/shop"),
        ("list production", "prod"),
        ("list prod/shop/defualt", "prod/shop/default"),
        ("list prod/shop/application", "prod/shop/default/application"),
        ("instances prod/shop/default/application", ADDRESS),
        ("get prod/shop/default/application.yml", ADDRESS),
        ("get prod/shpo --merged", "prod/shop"),
        ("history prod/shop/defualt/application.yaml", ADDRESS),
        ("set prod/shpo/default/application.yaml a=1", ADDRESS),
        (f"set {ADDRESS} pool.szie=1", "pool.size"),
        (f"set {ADDRESS} --unset pool.szie", "pool.size"),
        (f"get {ADDRESS} pool.szie", "pool.size"),
        ("promote prod/shop stagign", "staging"),
        ("env show prdo", "prod"),
        ("app show shpo", "shop"),
        ("app set shop --parser pyyalm", "pyyaml"),
        ("user show admni", "admin"),
        ("user grant admin viewer --environment prdo", "prod"),
        ("notify add a --address http://localhost --event delete,publsh", "publish"),
        ("audit --target prod/shpo", "prod/shop"),
        ("audit --target prdo", "prod"),
    ],
)
def test_a_mistyped_name_gets_a_suggestion(run, words, meant):
    error = run(*words.split(), expect=1).stderr
    message = json.loads(error)["error"]["message"] if "-o json" in words else error.removesuffix("\n")
    assert message.endswith(f'; did you mean "{meant}"?')


def test_no_filter_by_a_person_responds_to_a_mistyped_one(run, all_commands):
    filters = [
        (path, match)
        for path, text in all_commands.items()
        for match in re.findall(r"^  (--author|--actor) ", text, re.M)
    ]
    assert len(filters) >= 3
    run("user", "add", "idle", "--generate")
    for path, option in filters:
        assert 'did you mean "admin"?' in run(*path, option, "admni", expect=1).stderr
        run(*path, option, "idle")


def test_names_that_may_exist_later_get_a_warning(run):
    for words in (
        "user grant admin viewer --application shpo --dry-run",
        "watch prod/shpo --timeout 1ms",
        "key add shpo --environment dev",
    ):
        assert re.search(r'warning: .*"shpo".*; did you mean "(prod/)?shop"\?', run(*words.split()).stderr)
    run("app", "delete", "shpo", "--yes")  # the access key has created it


def test_a_response_from_the_default_cluster_warns_of_a_mistyped_one(run):
    for words in ("get prod/shop/defualt --merged", "explain prod/shop/defualt pool.size"):
        result = run(*words.split())
        assert "pool.size" in result.stdout and 'did you mean "prod/shop/default"?' in result.stderr


def test_explain_names_the_nearest_key(run):
    assert "Similar:   pool.size" in run("explain", "prod/shop", "pool.szie", expect=1).stdout


def test_right_names_still_get_an_empty_response(run):
    for words in ("list staging/shop/default", "list prod/shop/default/app -s nothing", f"change list {ADDRESS}"):
        assert run.json(*words.split()) == []
    assert run.json("audit", "--action", "node.remove", "--outcome", "timeout", "--target", "staging") == []


def test_deleted_names_are_found_in_audit_and_history(run, admin, make_user, app, address):
    user = make_user("publisher")
    user.publish(address, b"a: 1\n")
    admin.delete(config_path(address), expect=200)
    run("app", "delete", app, "--yes")
    run("user", "delete", user.name, "--yes")
    for words in (
        ("audit", "--actor", user.name, "--target", f"dev/{app}"),
        ("history", f"dev/{app}", "--author", user.name),
    ):
        assert "application.yaml" in run(*words).stdout
        assert "match" in run(*words, "--until", "1h").stdout


def test_suggestions_reveal_nothing_and_cause_no_rejection(run, admin, make_user, tmp_path, node):
    reader = Command(tmp_path, node, CONFIG_CENTER_TOKEN=make_user("viewer", application="shop").token)
    name = reader.json("user", "whoami")["name"]
    assert 'did you mean "admin"?' in reader("history", "--author", "admni", expect=1).stderr
    assert 'did you mean "prod/shop/default"?' in reader("list", "prod/shop/defualt", expect=1).stderr
    assert run.json("audit", "--actor", name, "--outcome", "permission_denied") == []

    def responses():
        tries = (
            "list prod/vault",
            "list prod/valut",
            "app cluster list prod/vault",
            "history --author hidden",
            "history --author hiddne",
        )
        return [reader(*attempt.split(), expect=1).stderr for attempt in tries]

    before = responses()
    admin.publish("prod/vault/default/a.yaml", b"a: 1\n")
    run("user", "add", "hidden", "--generate")
    assert responses() == before
    assert 'did you mean "prod/shop"?' in reader("list", "prod/shpo", expect=1).stderr


# --- single values, and the previous version ---


def test_get_prints_one_value_or_the_keys_below_it(run):
    assert run("get", ADDRESS, "pool.size").stdout == "5\n"
    assert run("get", ADDRESS, "pool.hosts").stdout == "pool.hosts[0]=a\npool.hosts[1]=b\n"
    assert run("get", "prod/shop", "--merged", "name").stdout == "shop\n"
    assert run.json("get", ADDRESS, "pool.size") == {"address": ADDRESS, "name": "pool.size", "value": "5"}


def test_get_prints_no_value_of_a_secret_config_without_permission(run, admin, make_user, address, tmp_path, node):
    admin.publish(address, b"password: hunter2\n", secret="true")
    assert run("get", address, "password").stdout == "hunter2\n"
    viewer = Command(tmp_path, node, CONFIG_CENTER_TOKEN=make_user("viewer").token)
    assert has_reason(viewer("get", address, "password", expect=1).stderr, "user_missing_permission_in_scope")


def test_set_removes_keys_and_keeps_the_rest(run, admin, address):
    admin.publish(address, CONTENT)
    run("set", "--unset", "pool.hosts", address, "pool.size=6", "--unset", "name")
    assert run("get", address).stdout == "# the pool\npool:\n  size: 6\n"


def test_set_removes_the_items_that_had_these_indexes(run, admin, address):
    admin.publish(address, "l:\n" + "".join(f"- i{index}\n" for index in range(12)))
    run("set", address, *(f"--unset=l[{index}]" for index in (0, 1, 10, 9)))
    assert run("get", address).stdout == "l:\n" + "".join(f"- i{index}\n" for index in (*range(2, 9), 11))


def test_set_removes_the_last_key_only_with_empty(run, admin, address):
    admin.publish(address, b"a: 1\n")
    assert "--empty" in run("set", address, "--unset", "a", expect=1).stderr
    run("set", address, "--unset", "a", "--empty")


def test_warns_of_what_has_another_effect_than_expected(run, tmp_path, node):
    assert 'did you mean "shop"' in run("secret", "encrypt", "prod/shpo", input="x").stderr.lower()
    log_in = ("login", "--username", "admin", "--password-stdin")
    assert run(*log_in, input=ADMIN_PASSWORD).stderr == ""
    with_token = Command(tmp_path, node, CONFIG_CENTER_TOKEN="another")
    assert "unset CONFIG_CENTER_TOKEN" in with_token(*log_in, input=ADMIN_PASSWORD).stderr


@pytest.mark.parametrize("form", ["table", "json"])
def test_diff_has_an_exit_code_for_versions_files_and_places(run, admin, address, form):
    admin.publish(address, b"a: 1\n")
    admin.publish(address, b"a: 2\n")
    for words, status in (("1..2", 1), ("2..2", 0), ("--file -", 0), (ADDRESS, 1)):
        run("diff", address, *words.split(), "--exit-code", "-o", form, input="a: 2\n", expect=status)
    run("diff", address, "1..2")


def test_apply_needs_a_target_for_all_but_a_directory(run):
    assert "--to is required" in run("apply", "shop.zip", expect=2).stderr
    assert "--to is required" in run("migrate", "import", ".", "--from", "spring", expect=2).stderr


def test_diff_without_a_draft_reports_how_to_compare_versions(run):
    assert "1..2" in run("diff", ADDRESS, expect=1).stderr


def test_rollback_without_a_version_goes_to_the_previous_one(run, admin, address):
    admin.publish(address, b"a: 1\n")
    assert "deleted" in run("rollback", address, expect=2).stdout, "undoing its creation needs a confirmation"
    admin.publish(address, b"a: 2\n")
    admin.publish(address, b"a: 3\n")
    assert "a 3 → 2" in run("rollback", address, "--dry-run").stdout
    run("rollback", address)
    assert "admin has already rolled" in run("rollback", address).stdout
    assert run("get", address, "a").stdout == "2\n"
    admin.delete(config_path(address), expect=200)
    run("rollback", address)
    assert run("get", address, "a").stdout == "2\n"


# --- words for people ---


def test_tables_name_an_access_key_without_its_id(run, node, tmp_path):
    key = run.json("key", "add", "shop", "--environment", "dev", "--role", "publisher", "--name", "configs-ci")
    address = "dev/shop/default/by-key.yaml"
    Command(tmp_path, node, CONFIG_CENTER_TOKEN=key["key"])("publish", address, "--file", "-", input="a: 1\n")
    for words in (("list", "dev/shop"), ("history", address), ("explain", address)):
        output = run(*words).stdout
        assert " configs-ci " in output and key["id"] not in output, words
    assert key["id"] in run("audit", "--target", address).stdout


def test_cluster_status_counts_in_plain_words(run):
    [counts] = re.findall(r"^holds +(.*)", run("cluster", "status").stdout, re.M)
    for count, noun in re.findall(r"(\d+) ([^,]+)", counts):
        assert "_" not in noun and noun.endswith("s") == (count != "1"), counts
