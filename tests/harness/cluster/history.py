"""The history that the checker checks: operations of clients and their results."""

import dataclasses
import hashlib
import json
import math

ABSENT = "absent"  # as a precondition: only when the config does not exist

# The result of an operation. A failed one had no effect, because its precondition was not met or there was nothing to
# delete.
# An unknown one can take effect at any time after its start, or never.
OK, FAILED, UNKNOWN = "ok", "failed", "unknown"


def digest(content):
    """A short representation of a content in a history."""
    return hashlib.sha256(content).hexdigest()


@dataclasses.dataclass(slots=True, frozen=True)
class Release:
    """A version of a config, or its deletion, which has the deleted version and no content."""

    address: str
    release_number: int
    revision: int
    content: str | None
    operation: str | None = None  # the operation that created it; the recorder puts it into the comment


@dataclasses.dataclass(slots=True)
class Operation:
    """One operation of one client, including retries with the same request ID. The fields depend on the kind:

    publish  content, precondition → version, revision
    delete   precondition → version, revision; failed: there was nothing to delete
    read     strong → version, revision, content (None: deleted, or never published if the revision is 0)
    read_at  the same from any node, which must have the revision `after`; 0: no condition
    watch    one config, or a prefix that ends with "/": changes after `after`; `until`: complete up to this revision
    """

    id: str
    client: int
    kind: str
    address: str
    start: float
    end: float = math.inf
    outcome: str = UNKNOWN
    content: str | None = None
    precondition: int | str | None = None  # the revision that it must have, or ABSENT
    release_number: int | None = None
    revision: int | None = None
    after: int = 0
    until: int | None = None
    changes: list[Release] = dataclasses.field(default_factory=list)
    node: int | None = None  # the node that answered
    run: int | None = None  # and in which run, from a start to its end; None: not known
    unchanged: bool = False  # each response said that nothing was changed, and never will be

    @property
    def mutates(self):
        return self.kind in ("publish", "delete")

    def __str__(self):
        requested = {
            "content": abbreviate(self.content) if self.kind == "publish" else None,
            "if": self.precondition,
            "after": self.after or None,
        }
        reported = {
            "version": self.release_number,
            "revision": self.revision,
            "until": self.until,
            "node": self.node,
            "content": abbreviate(self.content) if self.kind in ("read", "read_at") else None,
            "changes": [(c.address, c.revision) for c in self.changes] if self.kind == "watch" else None,
        }
        words = [f"{name} {value}" for name, value in {**requested, **reported}.items() if value is not None]
        end = "…" if self.end == math.inf else f"{self.end:.4f}"
        return (
            f"{self.kind} {self.address} by client {self.client} at {self.start:.4f}–{end}: {self.outcome}"
            f"{', ' if words else ''}{', '.join(words)} [{self.id}]"
        )


def abbreviate(content):
    return content[:12] if content else content


def save(file, operations, final):
    """A line for each operation and each release, so that a verdict can be looked into later."""
    with open(file, "w") as out:
        for kind, values in (
            ("operation", operations),
            ("release", (r for releases in final.values() for r in releases)),
        ):
            for value in values:
                out.write(json.dumps({kind: dataclasses.asdict(value)}) + "\n")


def load(file):
    """Reads (operations, final) from a file of save()."""
    operations, final = [], {}
    with open(file) as lines:
        for line in lines:
            ((kind, fields),) = json.loads(line).items()
            if kind == "release":
                final.setdefault(fields["address"], []).append(Release(**fields))
            else:
                fields["changes"] = [Release(**change) for change in fields["changes"]]
                operations.append(Operation(**fields))
    return operations, final
