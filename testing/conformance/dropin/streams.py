"""Runs a generated command line as a process, with a pipe, a closed pipe, a terminal or a full device on each stream."""
import contextlib
import os
import platform
import pty
import select
import subprocess
import time
import tty
from pathlib import Path
from typing import NamedTuple

from grammar import Line
from sandbox import ENVIRONMENT

LIMIT_SECONDS = 60
NEVER_ENDED = -2
READ_OF_STDIN = {"x86_64": "0 0x0 ", "aarch64": "63 0x0 "}[platform.machine()]
END_OF_INPUT = b"\x04" * 8


class Result(NamedTuple):
    status: int  # as a shell reports it
    out: str
    err: str
    echo: str = ""  # what the terminal showed of the typed input


def open_stream(kind: str, is_input: bool) -> tuple[int, int | None]:
    """Returns the program's descriptor, and the other end if there is one."""
    if kind == "full device":
        # As an input, it fails each read.
        return os.open("/dev/full", os.O_WRONLY), None
    if kind == "terminal":
        other, own = pty.openpty()
        if not is_input:
            tty.setraw(own)
        return own, other
    own, other = os.pipe() if is_input else reversed(os.pipe())
    if kind == "closed pipe":
        os.close(other)
        return own, None
    return own, other


def waits_for_input(pid: int) -> bool:
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        return any(path.read_text().startswith(READ_OF_STDIN) for path in Path(f"/proc/{pid}/task").glob("*/syscall"))
    return False


def read(descriptor: int) -> bytes:
    # A terminal reports its end as an error.
    with contextlib.suppress(OSError):
        return os.read(descriptor, 1 << 16)
    return b""


def execute(program: Path, line: Line) -> Result:
    own, (keyboard, out, err) = zip(*(open_stream(kind, at == 0) for at, kind in enumerate(line.streams)), strict=True)
    if line.streams[0] == "pipe":
        os.write(keyboard, line.stdin.encode())
        os.close(keyboard)
        keyboard = None
    process = subprocess.Popen([program, *line.arguments], env=ENVIRONMENT | line.variables, stdin=own[0], stdout=own[1], stderr=own[2])
    for descriptor in own:
        os.close(descriptor)
    received = {descriptor: b"" for descriptor in (out, err, keyboard) if descriptor is not None}
    unfinished, must_type, deadline = set(received), keyboard is not None, time.monotonic() + LIMIT_SECONDS
    while (process.poll() is None or unfinished) and time.monotonic() < deadline:
        # Like a person, this types only when asked. The program has then had its chance to turn off the echo.
        if must_type and waits_for_input(process.pid):
            os.write(keyboard, line.stdin.encode() + END_OF_INPUT)
            must_type = False
        for descriptor in select.select(unfinished, [], [], 0.05 if unfinished else 0.002)[0]:
            part = read(descriptor)
            received[descriptor] += part
            if not part:
                unfinished.remove(descriptor)
    status = process.poll()
    process.kill()
    process.wait()
    for descriptor in received:
        os.close(descriptor)
    return Result(NEVER_ENDED if status is None else 128 - status if status < 0 else status,
                  *(received.get(descriptor, b"").decode("latin-1") for descriptor in (out, err, keyboard)))
