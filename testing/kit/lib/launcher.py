"""Starts and stops members of etcd-j or etcd for a Python script. members.sh does that for the shell.

    with Member(work, 27300).start(ETCD_J, "--snapshot-count=100") as member:
        member.wait_for_log(READY)
        run("etcdctl", "--endpoints", member.url, "put", "key", "value")

    three = [Member(work, 27300 + 2 * n, f"m{n}", cluster_at(27300, 3)).start(ETCD_J) for n in range(3)]
"""
import contextlib
import subprocess
import time
from collections.abc import Callable
from pathlib import Path
from typing import Self

from probes import PATIENCE_SECONDS, Failure

ETCD_J = Path(__file__).resolve().parents[3] / "bin/etcd-j"
READY = "ready to serve client requests"


class Exited(Failure):
    """The member exited while a test waited for it."""


def cluster_at(port: int, size: int) -> dict[str, str]:
    """The peer URLs of m0, m1 and so on, which take two ports each."""
    return {f"m{n}": f"http://127.0.0.1:{port + 2 * n + 1}" for n in range(size)}


class Member:
    """A data directory, and the process that last ran on it. A test may change the attributes before a start."""

    process: subprocess.Popen[bytes]
    patience_seconds: float = PATIENCE_SECONDS

    def __init__(self, folder: Path, port: int, name: str = "default", cluster: dict[str, str] | None = None) -> None:
        """`cluster` has the URL that the peers dial for each name. Without it, the member keeps etcd's default IDs."""
        self.name, self.cluster = name, cluster
        self.data, self.log = folder / name, folder / f"{name}.log"
        self.url, self.peer_url = f"http://127.0.0.1:{port}", f"http://127.0.0.1:{port + 1}"

    def identity(self) -> list[str]:
        """The flags that a member and a restore have in common."""
        if not self.cluster:
            return [f"--data-dir={self.data}"]
        return [f"--data-dir={self.data}", f"--name={self.name}",
                f"--initial-advertise-peer-urls={self.cluster.get(self.name, self.peer_url)}",
                "--initial-cluster=" + ",".join(f"{name}={url}" for name, url in self.cluster.items())]

    def flags(self) -> list[str]:
        return [*self.identity(), f"--listen-client-urls={self.url}", f"--advertise-client-urls={self.url}",
                f"--listen-peer-urls={self.peer_url}"]

    def start(self, program: str | Path | list[str], *flags: str, env: dict[str, str] | None = None) -> Self:
        """It does not wait. `flags` override the member's own."""
        return self.spawn([*(program if isinstance(program, list) else [str(program)]), *self.flags(), *flags], env)

    def spawn(self, command: list[str], env: dict[str, str] | None = None) -> Self:
        """Runs any command as this member's process, with an empty log."""
        with self.log.open("wb") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=env)
        return self

    def output(self) -> str:
        return self.log.read_text(errors="replace")

    def wait_until(self, condition: Callable[[], object], what: str = "the condition holds") -> Self:
        """A network error counts as "not yet". A failure ends with the last lines of the log."""
        deadline = time.monotonic() + self.patience_seconds
        while True:
            # It is read first, so that the condition is tried once more after an exit.
            status = self.process.poll()
            with contextlib.suppress(OSError):
                if condition():
                    return self
            if status is not None or time.monotonic() > deadline:
                ending = "\n".join(self.output().strip().splitlines()[-5:])
                if status is not None:
                    raise Exited(f"{self.name} exited with {status}:\n{ending}")
                raise Failure(f"{self.name}: timed out waiting until {what}:\n{ending}")
            time.sleep(0.05)

    def wait_for_log(self, text: str) -> Self:
        return self.wait_until(lambda: text in self.output(), f"it logs [{text}]")

    def stop(self) -> None:
        self.process.terminate()
        self.process.wait(self.patience_seconds)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.kill()
