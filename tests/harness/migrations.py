"""Imports with history, as `apply` sends them for another product."""

import json

from harness.zip_files import make_zip


def day(number):
    return f"2025-01-{number:02}T00:00:00.000Z"


def make_history(*contents, author="zhang", **members):
    """A file with its entry in the manifest. Release N is of day N, and the last one is the current one."""
    *earlier, current = (
        {"author": author, "time": day(number), "comment": f"change {number}", "content": content}
        for number, content in enumerate(contents, 1)
    )
    return current.pop("content"), {"format": "yaml", "release": current, "earlier": earlier, **members}


REMOVED = None, {"format": "yaml", "removed": True}


def migrate(client, configs, source="nacos:one", expect=200, **query):
    environment = next(iter(configs)).partition("/")[0]
    named = {key.partition("/")[2]: value for key, value in configs.items()}
    files = {name: content.encode() for name, (content, _) in named.items() if content is not None}
    files[".config-center.json"] = json.dumps({"configs": {name: value[1] for name, value in named.items()}}).encode()
    query |= {"migration": "true", "source": source}
    return client.post(f"/v1/import/{environment}", make_zip(files), query=query, expect=expect).json()
