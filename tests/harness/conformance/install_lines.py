"""The lines of the pages that install our libraries, the programs beside them, and a web server to install from."""

import contextlib
import functools
import http.server
import re
import threading
from collections.abc import Iterator
from pathlib import Path

from harness import ROOT

CONNECT = "docs/users/connect.md"
HEADINGS = {"cpp": "C++", "go": "Go", "python": "Python", "node": "Node.js", "java": "Java"}
# The file for a block of code, by the language of its fence.
FILES = {
    "cmake": "CMakeLists.txt",
    "cpp": "main.cc",
    "go": "main.go",
    "python": "main.py",
    "js": "main.mjs",
    "java": "Main.java",
}


def blocks(page: str, heading: str) -> list[tuple[str, str]]:
    """(language, text) of each block of code in a section."""
    section = (ROOT / page).read_text().partition(f"\n## {heading}\n")[2].partition("\n## ")[0]
    return re.findall(r"^```(\w+)\n(.*?)^```", section, re.S | re.M)


def write_program(language: str, directory: Path) -> tuple[str, str]:
    """Writes the files of a section of CONNECT. Returns its commands that install, and those that start the program."""
    *steps, (_, start) = blocks(CONNECT, HEADINGS[language])
    for kind, text in steps:
        if kind in FILES:
            (directory / FILES[kind]).write_text(text)
    return "".join(text for kind, text in steps if kind == "sh"), start


class FilesWithoutListings(http.server.SimpleHTTPRequestHandler):
    def list_directory(self, path: object) -> None:
        self.send_error(404)


@contextlib.contextmanager
def serve_directory(directory: Path) -> Iterator[str]:
    """Yields its URL, which has a path like that of a shared web server."""
    handler = functools.partial(FilesWithoutListings, directory=directory.parent)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}/{directory.name}"
        finally:
            server.shutdown()
