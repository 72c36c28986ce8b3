"""What the drop-in checks share: private namespaces, members on the default ports, and counting."""
import base64
import contextlib
import http.client
import json
import os
import socket
import subprocess
import sys
import tempfile
import time
import traceback
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any, NoReturn

ROOT = Path(os.environ.get("DROPIN_ROOT") or Path(__file__).resolve().parents[3])
URL = "http://127.0.0.1:2379"
PATIENCE_SECONDS = 120
# No endpoint, proxy or credential of the caller reaches a program.
ENVIRONMENT = {name: os.environ[name] for name in ("PATH", "HOME", "JAVA_HOME", "ETCDJ_JAVA_OPTIONS") if name in os.environ}
ENVIRONMENT["ETCDJ_START_CACHE"] = "read"


def isolate() -> None:
    """Runs this script again with a network, mounts and processes of its own, or fails.

    A default or mistyped address can then reach only what the script has started, and nothing outlives it."""
    if os.environ.get("DROPIN_ISOLATED") != "1":
        os.environ["DROPIN_ISOLATED"] = "1"
        user = ["--map-root-user"] if os.geteuid() else []
        os.execvp("unshare", ["unshare", *user, "--net", "--pid", "--mount-proc", "--kill-child", sys.executable, "-B", *sys.argv])
    if os.getpid() != 1 or subprocess.check_output(["ip", "-o", "link", "show", "up"]):
        sys.exit("this is no new namespace: unset DROPIN_ISOLATED")
    subprocess.check_call(["ip", "link", "set", "lo", "up"])
    socket.setdefaulttimeout(PATIENCE_SECONDS)


def encode(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def fetch(path: str, body: bytes | None = None, port: int = 2379) -> tuple[int, bytes]:
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port)) as connection:
        connection.request("GET" if body is None else "POST", path, body)
        response = connection.getresponse()
        return response.status, response.read()


def call(method: str, **request: Any) -> dict[str, Any]:
    status, response = fetch("/v3/" + method, json.dumps(request).encode())
    assert status == 200, response
    return json.loads(response)


def put(key: str = "k") -> None:
    call("kv/put", key=encode(key), value=encode("v"))


def has_key() -> bool:
    return "kvs" in call("kv/range", key=encode("k"))


def wait_for(condition: Callable[[], Any]) -> None:
    deadline = time.monotonic() + PATIENCE_SECONDS
    while not condition():
        assert time.monotonic() < deadline, "out of time"
        time.sleep(0.1)


def run(*command: Any, status: int = 0, **variables: str) -> str:
    """Returns both outputs of a command that must end with this status."""
    done = subprocess.run(command, env=ENVIRONMENT | variables, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, errors="replace", timeout=PATIENCE_SECONDS)
    assert done.returncode == status, f"status {done.returncode}: {done.stdout[-1500:]}"
    return done.stdout


@contextlib.contextmanager
def member(*command: Any, **variables: str) -> Iterator[subprocess.Popen]:
    """Runs a member that serves at URL, and writes its output to the file `log`."""
    with open("log", "w") as log:
        process = subprocess.Popen(command, env=ENVIRONMENT | variables, stdout=log, stderr=log)

    def serves() -> bool:
        assert process.poll() is None, f"status {process.returncode}: {Path('log').read_text()[-1500:]}"
        with contextlib.suppress(OSError):
            return fetch("/health")[0] == 200
        return False

    try:
        wait_for(serves)
        yield process
    finally:
        process.terminate()
        process.wait()


def finish(passed: int, failed: int) -> NoReturn:
    print(f"{passed} passed, {failed} failed")
    sys.exit(1 if failed or not passed else 0)


def run_checks(scope: dict[str, Any], wanted: list[str]) -> NoReturn:
    """Runs each function check_NAME, or the wanted names, in an empty working directory."""
    names = wanted or [name.removeprefix("check_") for name in scope if name.startswith("check_")]
    failed = 0
    for name in names:
        with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
            try:
                scope["check_" + name]()
                print("ok", name, flush=True)
            except (AssertionError, OSError, subprocess.SubprocessError):
                failed += 1
                print("FAILED", name, traceback.format_exc(), flush=True)
    finish(len(names) - failed, failed)
