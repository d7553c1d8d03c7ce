"""Answers with its process ID and the greeting."""

import os

import config_center

config = config_center.open(os.environ["APPLICATION"], dict)
__import__(os.environ.get("IMPORT", "os"))


def application(request, respond):
    respond("200 OK", [])
    return [f"{os.getpid()} {config.value['greeting']}".encode()]
