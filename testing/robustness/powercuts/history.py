"""What the client saw during a recording, and the verdict on what a member serves after a cut."""
import hashlib
import json
import random
from collections.abc import Iterator
from dataclasses import asdict, dataclass, field
from pathlib import Path


def value_of(key: str) -> bytes:
    """The sizes give WAL records within one disk block and across several."""
    seeded = random.Random(key)
    return seeded.randbytes(seeded.randint(1, seeded.choice((200, 3_000, 14_000))))


def digest(value: bytes) -> str:
    return hashlib.sha256(value).hexdigest()


@dataclass(frozen=True)
class Acknowledgement:
    revision: int
    position: int  # From this position of the disk's log on, the member must have the put.


# Each key is put once. None stands for a put whose outcome is unknown.
Puts = dict[str, Acknowledgement | None]


@dataclass(frozen=True)
class Phase:
    """An operation on a data directory, between two positions of the disk's log."""
    name: str
    directory: str
    begin: int
    end: int


@dataclass
class History:
    phases: list[Phase] = field(default_factory=list)
    puts: dict[str, Puts] = field(default_factory=dict)  # by data directory

    def save(self, path: Path) -> None:
        path.write_text(json.dumps(asdict(self)))

    @staticmethod
    def load(path: Path) -> "History":
        saved = json.loads(path.read_text())
        return History([Phase(**phase) for phase in saved["phases"]],
                       {directory: {key: ack and Acknowledgement(**ack) for key, ack in puts.items()}
                        for directory, puts in saved["puts"].items()})


@dataclass(frozen=True)
class Row:
    value_digest: str
    revision: int
    version: int


@dataclass(frozen=True)
class Contents:
    """All that a member serves, and the revision that it gave to one more put."""
    rows: dict[str, Row]
    next_revision: int


LOST = "lost write"


def violations(puts: Puts, position: int, contents: Contents) -> Iterator[str]:
    """A put that was not yet acknowledged at `position` may be missing, but it may not be wrong."""
    for key, ack in puts.items():
        if ack and ack.position <= position and key not in contents.rows:
            yield f"{LOST}: {key} was acknowledged with revision {ack.revision} at position {ack.position}"
    for key, row in contents.rows.items():
        if key not in puts:
            yield f"{key} was never written"
        elif row.version != 1:
            yield f"doubled write: {key} has version {row.version}"
        elif row.value_digest != digest(value_of(key)):
            yield f"{key} has a wrong value"
        elif (ack := puts[key]) and ack.revision != row.revision:
            yield f"{key} has revision {row.revision} instead of {ack.revision}"
    revisions = [*sorted(row.revision for row in contents.rows.values()), contents.next_revision]
    # An empty store is at revision 1.
    for expected, found in enumerate(revisions, start=2):
        if found != expected:
            yield f"revision {found} follows revision {expected - 1}"
            break
