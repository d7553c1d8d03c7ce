#!/usr/bin/python3 -IS
"""Replaces systemctl on a machine without systemd, as far as a deployment uses it: services are child processes. It
comes first in PATH, and stores its state in $STAND_IN. It reads the user, the command and the variables of a unit.

While the file $STAND_IN/slow exists, a started service is active at once, but its program runs only after `is-active`
was asked POLLS_UNTIL_READY times. So it becomes ready for a caller that waits, and never for one that does not."""

import os
import pathlib
import pwd
import shlex
import signal
import subprocess
import sys
import time

STATE_DIRECTORY = pathlib.Path(os.environ["STAND_IN"])
DIRECTORIES = [pathlib.Path("/etc/systemd/system"), pathlib.Path("/lib/systemd/system")]
POLLS_UNTIL_READY = 10  # more than a plan asks


def read_unit(unit):
    """{name: [value, …]} of the unit and its drop-in files. An empty value removes earlier ones."""
    files = [directory / unit for directory in DIRECTORIES if (directory / unit).exists()][:1]
    files += sorted(path for directory in DIRECTORIES for path in directory.glob(f"{unit}.d/*.conf"))
    found = {}
    for file in files:
        for line in file.read_text().replace("\\\n", " ").splitlines():
            name, _, value = line.partition("=")
            if line[:1] in "#;[" or not _:
                continue
            found[name.strip()] = [*found.get(name.strip(), []), value.strip()] if value.strip() else []
    return found


def unit_environment(settings):
    variables = {name: value for name, value in os.environ.items() if name in ("PATH", "LANG")}
    for line in settings.get("Environment", []):
        variables.update(part.split("=", 1) for part in shlex.split(line))
    for name in settings.get("EnvironmentFile", []):
        path = pathlib.Path(name.lstrip("-"))
        if path.exists():
            variables.update(part.split("=", 1) for part in shlex.split(path.read_text(), comments=True))
    return variables


def expand_command(line, variables):
    """Expands variables like systemd: $A alone becomes several words, ${A} and $A within a word become one."""
    args = []
    for word in shlex.split(line.lstrip("-+!@:")):
        if word.startswith("$") and not word.startswith("${"):
            args += shlex.split(variables.get(word[1:], ""))
        else:
            for name, value in variables.items():
                word = word.replace("${%s}" % name, value)
            args.append(word)
    return args


def find_pid(unit):
    """Of the process, while it runs."""
    try:
        pid = int((STATE_DIRECTORY / unit).read_text())
        return pid if pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] != "Z" else None
    except (OSError, ValueError):
        return None


def start(unit):
    if find_pid(unit):
        return 0
    settings = read_unit(unit)
    if "ExecStart" not in settings:
        return 5
    variables = unit_environment(settings)
    user = settings.get("User", ["root"])[-1]
    account = pwd.getpwnam(user)
    for directory in settings.get("StateDirectory", []):
        path = pathlib.Path("/var/lib", directory)
        path.mkdir(mode=0o700, exist_ok=True)
        os.chown(path, account.pw_uid, account.pw_gid)
    for line in settings.get("ExecStartPre", []) if unit == "config-center.service" else []:
        identity = {} if line.startswith("+") else {"user": account.pw_uid, "group": account.pw_gid}
        subprocess.run(expand_command(line, variables), env=variables, cwd="/", check=line[0] != "-", **identity)
    command = expand_command(settings["ExecStart"][-1], variables)
    if (STATE_DIRECTORY / "slow").exists():
        held = STATE_DIRECTORY / f"{unit}.held"
        held.write_text("0")
        command = ["sh", "-c", 'while [ -e "$0" ]; do sleep 0.05; done; exec "$@"', held, *command]
    with open(STATE_DIRECTORY / f"{unit}.log", "ab") as log:
        process = subprocess.Popen(
            command,
            env={**variables, "HOME": account.pw_dir},
            cwd="/",
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
            start_new_session=True,
            user=account.pw_uid,
            group=account.pw_gid,
            extra_groups=[],
        )
    (STATE_DIRECTORY / unit).write_text(str(process.pid))
    return 0


def count_poll(unit):
    held = STATE_DIRECTORY / f"{unit}.held"
    if held.exists():
        count = int(held.read_text()) + 1
        held.write_text(str(count))
        if count == POLLS_UNTIL_READY:
            held.unlink()


def stop(unit):
    pid = find_pid(unit)
    if pid:
        os.kill(pid, signal.SIGTERM)
    while find_pid(unit):
        time.sleep(0.02)
    (STATE_DIRECTORY / unit).unlink(missing_ok=True)
    return 0


def reload(unit):
    settings, pid = read_unit(unit), find_pid(unit)
    if not pid:
        return 1
    variables = {**unit_environment(settings), "MAINPID": str(pid)}
    for line in settings["ExecReload"]:
        subprocess.run(
            [word.replace("$MAINPID", str(pid)) for word in shlex.split(line.lstrip("-+"))], env=variables, check=True
        )
    return 0


def show(unit, name):
    print(
        {
            "NRestarts": "0",
            "ActiveState": "active" if find_pid(unit) else "inactive",
            "MainPID": str(find_pid(unit) or 0),
        }.get(name, "")
    )
    return 0


def main(args):
    options = {word for word in args if word.startswith("--")}
    args = [word for word in args if not word.startswith("--")]
    verb, units = args[0], args[1:]
    if verb == "show":
        return show(units[-1], units[1])
    if verb == "is-active":
        for unit in units:
            count_poll(unit)
        states = ["active" if find_pid(unit) else "inactive" for unit in units]
        if "--quiet" not in options:
            print("\n".join(states))
        return 0 if "active" in states else 3
    if verb == "is-failed":  # it was started, and has stopped
        return 0 if any((STATE_DIRECTORY / unit).exists() and not find_pid(unit) for unit in units) else 1
    do = {
        "start": start,
        "stop": stop,
        "reload": reload,
        "restart": lambda unit: stop(unit) or start(unit),
        "reload-or-restart": lambda unit: reload(unit) if find_pid(unit) else start(unit),
    }.get(verb)
    if verb in ("enable", "disable") and "--now" in options:
        do = start if verb == "enable" else stop
    if do is None:
        assert verb in ("enable", "disable", "daemon-reload", "reset-failed"), f"a systemctl that knows no {verb}"
        return 0
    return max((do(unit if "." in unit else unit + ".service") for unit in units), default=0)


sys.exit(main(sys.argv[1:]))
