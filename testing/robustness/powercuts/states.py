"""Chooses power cuts in a disk's log, and rebuilds the files that each cut leaves."""
import random
import shutil
import subprocess
import zlib
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from probes import Failure, run

from .disk import FLUSH, Record

BLOCK_BYTES = 4096


@dataclass(frozen=True)
class Cut:
    """The power fails after `position` records. A block written since the last flush survives by chance."""
    position: int
    survival: float
    seed: int


def cut_positions(log: list[Record], begin: int, end: int) -> list[int]:
    """The moments just before each flush, from `begin` to the first one that is not before `end`.

    An earlier moment adds nothing: the disk may hold the same blocks, and no more puts are acknowledged.
    The same holds for a flush that follows another, of which a restore sends hundreds.
    """
    positions: list[int] = []
    for position in range(begin, len(log) + 1):
        if position == len(log) or log[position] == FLUSH:
            if position >= end:
                return [*positions, position]
            if log[position - 1] != FLUSH:
                positions.append(position)
    return positions


def cuts(positions: list[int], seeded: random.Random) -> Iterator[Cut]:
    """Begins with the worst case for the finished operation. Each round then visits all positions."""
    yield Cut(positions[-1], 0, 0)
    for survival in (0.5, 0, 0.8, 0.3):
        for position in seeded.sample(positions, len(positions)):
            yield Cut(position, survival, seeded.getrandbits(32))


def surviving_writes(log: list[Record], cut: Cut) -> Iterator[Record]:
    flushed = cut.position
    while flushed > 0 and log[flushed - 1] != FLUSH:
        flushed -= 1
    yield from (record for record in log[:flushed] if record != FLUSH)
    seeded = random.Random(cut.seed)
    for record in log[flushed:cut.position]:
        for start in range(0, len(record.data), BLOCK_BYTES):
            if seeded.random() < cut.survival:
                yield Record(record.offset + start, record.data[start:start + BLOCK_BYTES])


def make_file_system(image: Path) -> None:
    """Without lazy initialization the kernel does not fill the log with zeroed inode tables."""
    run("mke2fs", "-q", "-t", "ext4", "-T", "default", "-b", BLOCK_BYTES, "-N", 1024,
        "-E", "lazy_itable_init=0", image, "2G")


def copy_image(source: Path, target: Path) -> None:
    run("cp", "--sparse=always", source, target)


def rebuild(blank: Path, log: list[Record], cut: Cut, directory: Path) -> None:
    """Replaces `directory` by the disk's top-level directory of the same name, if the cut leaves one."""
    image = directory.with_suffix(".img")
    copy_image(blank, image)
    with image.open("r+b") as disk:
        for record in surviving_writes(log, cut):
            disk.seek(record.offset)
            disk.write(record.data)
    # A mount would replay the journal too, and repair nothing else. Status 1 says that something changed.
    replay = subprocess.run(["e2fsck", "-y", "-E", "journal_only", image], capture_output=True, text=True)
    if replay.returncode not in (0, 1):
        raise Failure(f"e2fsck cannot replay the journal: {replay.stdout}{replay.stderr}")
    shutil.rmtree(directory, ignore_errors=True)
    dump = subprocess.run(["debugfs", "-R", f"rdump /{directory.name} .", image.name],
                          cwd=directory.parent, capture_output=True, text=True, check=True)
    # debugfs exits with 0 after an error. Its first line is its version.
    for line in dump.stderr.splitlines()[1:]:
        if not line.startswith(f"/{directory.name}: File not found") and "changing ownership" not in line:
            raise Failure(f"debugfs cannot read the files: {line}")
    image.unlink()


def fingerprint(directory: Path) -> str:
    """Lock tables and the history for `doctor` hold no data, so they do not make a state distinct."""
    lines = [directory.name]
    for path in sorted(directory.rglob("*")):
        if path.name == "history" or path.name.endswith("lock"):
            continue
        checksum = 0
        if path.is_file():
            with path.open("rb") as file:
                while part := file.read(1 << 18):
                    checksum = zlib.crc32(part, checksum)
        lines.append(f"{path.relative_to(directory)} {checksum}")
    return "\n".join(lines)
