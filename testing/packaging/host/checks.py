"""What engine, deb and kubelet share: their report, their waits, and etcd's own client."""
import contextlib
import functools
import signal
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable, Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
sys.path.insert(0, str(ROOT / "testing/kit/lib"))
import probes  # noqa: E402
import report as shared  # noqa: E402
from guest import GuestError  # noqa: E402

# The limit of one command or wait. Three members take minutes to start in the guest.
PATIENCE_SECONDS = probes.PATIENCE_SECONDS = 1200
Failure, run = probes.Failure, probes.run
ERRORS = (GuestError, *shared.ERRORS)


class Report(shared.Report):
    def equal(self, name: str, expected: object, found: object) -> None:
        if expected == found:
            self.ok(name)
        else:
            self.fail(f"{name}: expected {expected!r}, found {found!r}")

    def reaches(self, name: str, expected: object, probe: Callable[[], object]) -> None:
        """Later checks depend on this one, so a timeout ends the part."""
        wait_for(name, expected, probe)
        self.ok(name)

    @contextlib.contextmanager
    def part(self, name: str, logs: Callable[[], str] = str) -> Iterator[None]:
        """An error ends this part only. `logs` is printed if anything in it failed."""
        failed_before = self.failed
        try:
            yield
        except ERRORS as error:
            self.fail(f"{name}: {error}")
            self.skip(f"the rest of {name}, after that failure")
        if self.failed > failed_before:
            with contextlib.suppress(*ERRORS):
                print(logs(), flush=True)


@contextlib.contextmanager
def script(name: str) -> Iterator[tuple[Report, Path]]:
    """Gives a report and a temporary folder. At the end, it prints the counts and exits."""
    # SIGTERM would otherwise leave disks and containers behind.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    report = Report()
    with tempfile.TemporaryDirectory(prefix=f"etcd-j-{name}-") as work, report.part(name):
        yield report, Path(work)
    report.finish()


def wait_for(what: str, expected: object, probe: Callable[[], object]) -> None:
    """An error counts as "not yet". Probes are rare, because they compete with the member for the guest's CPU."""
    deadline = time.monotonic() + PATIENCE_SECONDS
    while True:
        try:
            found = probe()
        except ERRORS as error:
            found = error
        if found == expected:
            return
        if time.monotonic() > deadline:
            raise Failure(f"{what}: expected {expected!r}, found {found!r} after {PATIENCE_SECONDS} s")
        time.sleep(3)


def release_file(folder: Path, pattern: str) -> Path:
    found = list(folder.glob(pattern))
    if len(found) != 1:
        raise Failure(f"expected one {pattern} in {folder}, found {len(found)}")
    return found[0].resolve()


def fetch(port: int, path: str) -> str:
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(f"http://127.0.0.1:{port}{path}", timeout=120) as response:
        return str(response.read().decode())


@functools.cache
def oracle() -> Path:
    """Returns the folder with etcd's own programs."""
    return Path(subprocess.check_output([ROOT / "testing/kit/oracle/build"], text=True).strip())


class Etcdctl:
    """etcd's client for one port of 127.0.0.1. It runs outside the guest, so its timeouts are long."""

    def __init__(self, port: int, *options: str) -> None:
        self._command = [oracle() / "etcdctl", f"--endpoints=127.0.0.1:{port}", "--dial-timeout=3m",
                         "--command-timeout=3m", "--keepalive-timeout=3m", *options]

    def __call__(self, *arguments: object) -> str:
        return str(run(*self._command, *arguments)).strip()

    def get(self, key: str) -> str:
        return self("get", "--print-value-only", key)
