#!/usr/bin/python3 -IS
"""`config-center agent` as a program under test: see ../../README.md. $AGENT is the binary.

The agent writes a JSON file. This script starts it, and is also its check (--check) and its command (--print)."""

import json
import os
import sys


def decode(file):
    with open(file, encoding="utf-8") as text:
        values = json.load(text)
    greeting, size, hosts = values.get("greeting", ""), values.get("pool", {}).get("size", 1), values.get("hosts", [])
    if type(size) is not int:
        sys.exit("pool.size is not an integer")
    if size < 1:
        sys.exit("pool.size must be positive")
    if greeting == "throw in check":
        os.abort()
    greeting = greeting if isinstance(greeting, str) else json.dumps(greeting)
    return {"greeting": greeting, "pool": {"size": size}, "hosts": hosts}


def show(file, output="/proc/self/fd/1"):
    with open(output, "a") as lines:
        lines.write(json.dumps(decode(file)) + "\n")


def list_configs(application, names):
    parts = application.split("/")
    environment, application, *cluster = parts if len(parts) > 1 else [os.environ["CONFIG_CENTER_ENVIRONMENT"], *parts]
    if names:
        return [f"{environment}/{application}/default/{name}" for name in names]
    own = [f"{environment}/{application}/{item}/" for item in ["default", *cluster]]
    return [f"{environment}/application/default/", *own]


def main():
    # The check and the command run for each change, and start faster without these.
    import argparse
    import signal
    import subprocess
    import tempfile
    import time

    parser = argparse.ArgumentParser()
    parser.add_argument("application")
    parser.add_argument("--start-timeout", type=float, default=10)
    parser.add_argument("--profile", action="append", default=[])
    parser.add_argument("--config", action="append")
    parser.add_argument("--resolve", action="store_true")
    options = parser.parse_args()

    directory = tempfile.mkdtemp(dir=".")
    file, ready, settings = (os.path.abspath(f"{directory}/{name}") for name in ("values.json", "ready", "agent.json"))
    agent = ["setpriv", "--pdeathsig", "KILL", "--", os.environ["AGENT"], "agent", "--config", settings]
    agent += ["--start-timeout", f"{int(options.start_timeout * 1000)}ms"]

    def write_settings(**kwargs):
        configs = list_configs(options.application, options.config)
        output = {"path": file, "configs": configs, "format": "json", "check": [sys.argv[0], "--check"], **kwargs}
        with open(settings, "w") as text:
            json.dump({"profiles": options.profile, "files": [output]}, text)

    # Only with --once does a failed start end the agent. An init container is used in the same way.
    write_settings()
    if subprocess.run([*agent, "--once"], stdin=subprocess.DEVNULL).returncode:
        return 1
    write_settings(command=[sys.argv[0], "--print", file, f"/proc/{os.getpid()}/fd/1"])
    with subprocess.Popen([*agent, "--ready-file", ready], stdin=subprocess.DEVNULL) as process:
        while not os.path.exists(ready):
            if process.poll() is not None:
                return 1
            time.sleep(0.02)
        show(file)
        for _ in sys.stdin:
            show(file)
        process.send_signal(signal.SIGTERM)
    return process.returncode


if sys.argv[1] == "--check":
    decode(os.environ["CONFIG_CENTER_FILE"])
elif sys.argv[1] == "--print":
    show(*sys.argv[2:])
else:
    sys.exit(main())
