"""Starts a member on a crash state, outside the guest, and reads what it serves."""
import base64
import re
import shutil
import socket
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from probes import Failure, run

from .history import Contents, Row, digest
from .members import CLUSTER, NEVER_MILLIS, SUBJECT, VOTER, Client, Member, encode

PATIENCE_SECONDS = 90
# The member's log is JSON, which escapes the quotes.
RESTORE_ADVICE = re.compile(r'holds a restore that was cut off: remove \\?"([^"\\]+)\\?" and restore again')


class Exited(Failure):
    """The member ended before it served."""


def require_free_ports() -> None:
    """A member would otherwise contact a process that is no part of the test."""
    for member in CLUSTER:
        for port in (member.port, member.port + 1):
            socket.create_server(("127.0.0.1", port)).close()


class Recovery:
    def __init__(self, share: Path, snapshot: Path, work: Path) -> None:
        self.share, self.snapshot, self.work = share, snapshot, work

    def log(self, member: Member) -> Path:
        return self.work / f"{member.name}.log"

    @contextmanager
    def running(self, program: str, member: Member, flags: list[str], ready: Callable[[], bool]) -> Iterator[None]:
        with self.log(member).open("wb") as log:
            process = subprocess.Popen([str(self.share / program), *flags], stdout=log, stderr=log)
        try:
            deadline = time.monotonic() + PATIENCE_SECONDS
            while not ready():
                if process.poll() is not None:
                    said = self.log(member).read_text().strip().rpartition("\n")[2]
                    raise Exited(f"{member.name} exited with {process.returncode}: {said}")
                if time.monotonic() > deadline:
                    raise Failure(f"{member.name} did not serve within {PATIENCE_SECONDS} s")
                time.sleep(0.05)
            yield
        finally:
            process.kill()
            process.wait()

    def read(self, data: Path, clustered: bool = False) -> Contents:
        client = Client(SUBJECT.port)
        flags = SUBJECT.flags(data, clustered, "127.0.0.1", 500)
        with self.running("release/bin/etcd-j", SUBJECT, flags, client.serves):
            found = client.post("kv/range", key=encode(b"\0"), range_end=encode(b"\0")).get("kvs", [])
            rows = {base64.b64decode(row["key"]).decode(errors="replace"):
                    Row(digest(base64.b64decode(row.get("value", ""))), int(row["mod_revision"]), int(row["version"]))
                    for row in found}
            return Contents(rows, client.put("after the cut", b"x"))

    def read_follower(self, data: Path) -> Contents:
        """An etcd without data gives the member a quorum, and has nothing to heal it with.

        --force-new-cluster would drop the last entries, which the member has but does not know to be committed.
        """
        empty = self.work / VOTER.name
        shutil.rmtree(empty, ignore_errors=True)
        flags = VOTER.flags(empty, True, "127.0.0.1", NEVER_MILLIS)
        # It starts first, because it exits if a peer says that it has run before.
        with self.running("etcd", VOTER, flags, lambda: "serving peer traffic" in self.log(VOTER).read_text()):
            return self.read(data, clustered=True)

    def read_unfinished_restore(self, data: Path) -> tuple[Contents, bool]:
        """Also returns whether the restore had to be repeated."""
        # A restore that has left no file is one that has not begun.
        if any(data.glob("*")):
            try:
                return self.read(data), False
            except Exited as refusal:
                advice = RESTORE_ADVICE.search(str(refusal))
                if not advice or not Path(advice[1]).is_relative_to(data):
                    raise
                shutil.rmtree(advice[1])
        run(self.share / "release/bin/etcdutl-j", "snapshot", "restore", self.snapshot, *SUBJECT.identity(data))
        return self.read(data), True
