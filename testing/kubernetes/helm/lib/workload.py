"""A client that writes to the ready pods without a pause, through the JSON API, and remembers what was acknowledged."""
import base64
import http.client
import itertools
import json
import ssl
import threading
import time
from typing import Any

from node import Node, Pod
from probes import Failure, call


def encode(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


class Session:
    """One connection to one pod. With a user it logs in first."""

    def __init__(self, pod: Pod, tls: ssl.SSLContext | None, user: tuple[str, str] | None) -> None:
        self.pod = pod
        self.connection = (http.client.HTTPSConnection(pod.address, pod.ports["client"], timeout=10, context=tls) if tls
                           else http.client.HTTPConnection(pod.address, pod.ports["client"], timeout=10))
        self.token = ""
        if user:
            self.token = self.post("auth/authenticate", name=user[0], password=user[1])["token"]

    def post(self, path: str, **fields: object) -> Any:
        return json.loads(call(self.connection, f"/v3/{path}", self.token, fields))


class Writer:
    def __init__(self, node: Node, tls: ssl.SSLContext | None, user: tuple[str, str] | None,
                 prefix: str = "/app/") -> None:
        self.node, self.tls, self.user, self.prefix = node, tls, user, prefix
        self.acknowledged: dict[str, int] = {}  # the revision of each key, which is written once
        self.longest_pause = 0.0
        self.stopped = threading.Event()
        self.thread = threading.Thread(target=self.write, daemon=True)
        self.thread.start()

    def write(self) -> None:
        sessions: dict[Pod, Session] = {}
        last = time.monotonic()
        for number in itertools.count():
            if self.stopped.wait(0.02):
                return
            if not (pods := self.node.ready_pods()):
                continue
            pod, key = pods[number % len(pods)], encode(f"{self.prefix}{number}")
            try:
                sessions[pod] = sessions.get(pod) or Session(pod, self.tls, self.user)
                self.acknowledged[key] = int(sessions[pod].post("kv/put", key=key, value=key)["header"]["revision"])
            except (OSError, http.client.HTTPException):
                sessions.pop(pod, None)
                continue
            now = time.monotonic()
            self.longest_pause, last = max(self.longest_pause, now - last), now

    def verify(self, sessions: list[Session]) -> int:
        """Every member has every acknowledged write, and the same history. Returns the number of writes."""
        acknowledged = self.acknowledged.copy()
        hashes = set()
        for session in sessions:
            rows = session.post("kv/range", key=encode("/app/"), range_end=encode("/app0")).get("kvs", [])
            stored = {row["key"]: int(row["mod_revision"]) for row in rows if row["value"] == row["key"]}
            if lost := [key for key, revision in acknowledged.items() if stored.get(key) != revision]:
                raise Failure(f"{session.pod.name} lacks {len(lost)} of {len(acknowledged)} acknowledged writes")
            hashes.add(session.post("maintenance/hashkv", revision=max(acknowledged.values()))["hash"])
        if len(hashes) != 1:
            raise Failure(f"the members' hashes differ: {hashes}")
        return len(acknowledged)
