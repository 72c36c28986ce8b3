"""The identities of the members, which are the same in the guest and outside it, and a client for them."""
import base64
import http.client
import json
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import launcher
from probes import call


@dataclass(frozen=True)
class Member:
    name: str
    port: int

    @property
    def peer_url(self) -> str:
        return f"http://127.0.0.1:{self.port + 1}"

    def on(self, data: str | Path, clustered: bool = False) -> launcher.Member:
        cluster = {each.name: each.peer_url for each in (CLUSTER if clustered else [self])}
        member = launcher.Member(Path(), self.port, self.name, cluster)
        member.data = Path(data)
        return member


def election_flags(millis: int) -> list[str]:
    return [f"--election-timeout={millis}", f"--heartbeat-interval={millis // 10}",
            f"--initial-election-tick-advance={str(millis != NEVER_MILLIS).lower()}"]


# The longest election timeout, for a member that is not meant to campaign.
NEVER_MILLIS = 50_000

# The ports are fixed because a data directory stores the peer URLs.
SUBJECT, LEADER, VOTER = CLUSTER = Member("subject", 26710), Member("leader", 26712), Member("voter", 26714)


def encode(data: bytes) -> str:
    return base64.b64encode(data).decode()


class Client:
    """One connection to the JSON API. It never sends a request again."""

    def __init__(self, port: int) -> None:
        self.connection = http.client.HTTPConnection("127.0.0.1", port, timeout=120)

    def post(self, path: str, **fields: object) -> Any:
        return json.loads(call(self.connection, f"/v3/{path}", body=fields))

    def put(self, key: str, value: bytes) -> int:
        return int(self.post("kv/put", key=encode(key.encode()), value=encode(value))["header"]["revision"])

    def serves(self) -> bool:
        """The read is linearizable, so it waits for a leader and for the replay of the WAL."""
        try:
            return bool(self.post("kv/range", key=encode(b"ready")))
        except (OSError, http.client.HTTPException):
            return False

    def metric(self, name: str) -> float:
        lines = call(self.connection, "/metrics").decode().splitlines()
        return next(float(line.split()[1]) for line in lines if line.startswith(f"{name} "))
