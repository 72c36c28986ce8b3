"""Starts a member on a crash state, outside the guest, and reads what it serves."""
import base64
import re
import shutil
import socket
from pathlib import Path

import launcher
from probes import run

from .history import Contents, Row, digest
from .members import CLUSTER, NEVER_MILLIS, SUBJECT, VOTER, Client, Member, election_flags, encode

PATIENCE_SECONDS = 90
# The member's log is JSON, which escapes the quotes.
RESTORE_ADVICE = re.compile(r'holds a restore that was cut off: remove \\?"([^"\\]+)\\?" and restore again')


def require_free_ports() -> None:
    """A member would otherwise contact a process that is no part of the test."""
    for member in CLUSTER:
        for port in (member.port, member.port + 1):
            socket.create_server(("127.0.0.1", port)).close()


class Recovery:
    def __init__(self, share: Path, snapshot: Path, work: Path) -> None:
        self.share, self.snapshot, self.work = share, snapshot, work

    def start(self, program: str, member: Member, data: Path, clustered: bool, election_millis: int) -> launcher.Member:
        server = member.on(data, clustered)
        server.log, server.patience_seconds = self.work / f"{member.name}.log", PATIENCE_SECONDS
        return server.start(self.share / program, *election_flags(election_millis))

    def read(self, data: Path, clustered: bool = False) -> Contents:
        client = Client(SUBJECT.port)
        with self.start("release/bin/etcd-j", SUBJECT, data, clustered, 500) as subject:
            subject.wait_until(client.serves, "it serves")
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
        # It starts first, because it exits if a peer says that it has run before.
        with self.start("etcd", VOTER, empty, True, NEVER_MILLIS) as voter:
            voter.wait_for_log("serving peer traffic")
            return self.read(data, clustered=True)

    def read_unfinished_restore(self, data: Path) -> tuple[Contents, bool]:
        """Also returns whether the restore had to be repeated."""
        # A restore that has left no file is one that has not begun.
        if any(data.glob("*")):
            try:
                return self.read(data), False
            except launcher.Exited as refusal:
                advice = RESTORE_ADVICE.search(str(refusal).splitlines()[-1])
                if not advice or not Path(advice[1]).is_relative_to(data):
                    raise
                shutil.rmtree(advice[1])
        run(self.share / "release/bin/etcdutl-j", "snapshot", "restore", self.snapshot, *SUBJECT.on(data).identity())
        return self.read(data), True
