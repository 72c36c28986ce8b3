"""Prints a line for each check of a Python script, and the counts that .ci/run reads. checks.sh does that for the shell.

    report = Report()
    with report.script() as work:
        report.check("a put succeeds", run("etcdctl", "put", "key", "value") == "OK\\n")
"""
import contextlib
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from http.client import HTTPException
from pathlib import Path
from typing import NoReturn

from probes import Failure

# What counts as a failed check. Any other exception is a fault of the script.
ERRORS = (Failure, OSError, HTTPException, subprocess.SubprocessError)


class Report:
    def __init__(self) -> None:
        self.passed = self.failed = self.skipped = 0

    def ok(self, text: str) -> None:
        self.passed += 1
        print(f"ok {text}", flush=True)

    def fail(self, text: str) -> None:
        self.failed += 1
        print(f"FAILED {text}", flush=True)

    def skip(self, reason: object) -> None:
        self.skipped += 1
        print(f"skipped: {reason}", flush=True)

    def check(self, text: str, holds: object) -> None:
        (self.ok if holds else self.fail)(text)

    def require(self, text: str, holds: object, found: object = "") -> None:
        """A check that the later ones depend on, so its failure ends the script."""
        if not holds:
            raise Failure(f"{text}\n{found}")
        self.ok(text)

    def finish(self) -> NoReturn:
        """A run without any check fails too."""
        print(f"{self.passed} passed, {self.failed} failed" + (f", {self.skipped} skipped" if self.skipped else ""))
        sys.exit(1 if self.failed or not self.passed + self.skipped else 0)

    @contextlib.contextmanager
    def script(self) -> Iterator[Path]:
        """Gives a temporary folder, and finishes afterwards. An error prints the ends of the logs in that folder."""
        # SIGTERM would otherwise leave processes and files behind.
        signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
        with tempfile.TemporaryDirectory() as folder:
            work = Path(folder)
            try:
                yield work
            except ERRORS as error:
                for log in sorted([*work.glob("*.log"), *work.glob("*/*.log")]):
                    print(f"the end of {log.relative_to(work)}:", *log.read_text(errors="replace").splitlines()[-12:], sep="\n")
                self.fail(str(error))
        self.finish()
