"""Runs commands and HTTP requests that have to succeed, and waits for conditions.

    wait_for("the key is there", lambda: run("etcdctl", "get", "key"))
"""
import http.client
import json
import os
import subprocess
import time
from collections.abc import Callable

PATIENCE_SECONDS = int(os.environ.get("CHART_PATIENCE", "180"))


class Failure(Exception):
    pass


def run(*command: object, stdin: str | None = None) -> str:
    """The output of a command that has to succeed."""
    words = [str(word) for word in command]
    done = subprocess.run(words, input=stdin, capture_output=True, text=True, timeout=PATIENCE_SECONDS)
    if done.returncode != 0:
        raise Failure(f"{' '.join(words)}\n{done.stdout}{done.stderr}")
    return done.stdout


def wait_for(what: str, condition: Callable[[], object]) -> None:
    """A network error counts as "not yet"."""
    end = time.monotonic() + PATIENCE_SECONDS
    error = ""
    while time.monotonic() < end:
        try:
            if condition():
                return
        except (OSError, http.client.HTTPException) as e:
            error = f": {e!r}"
        time.sleep(0.2)
    raise Failure(f"timed out waiting until {what}{error}")


def call(connection: http.client.HTTPConnection, path: str, token: str = "", body: object = None) -> bytes:
    """A GET, or with a body a POST. Any status but 200 is an HTTPException."""
    try:
        connection.request("GET" if body is None else "POST", path, None if body is None else json.dumps(body),
                           {"Authorization": token} if token else {})
        response = connection.getresponse()
        content = response.read()
    except (OSError, http.client.HTTPException):
        connection.close()
        raise
    if response.status != 200:
        raise http.client.HTTPException(f"{response.status} {content.decode()}")
    return content
