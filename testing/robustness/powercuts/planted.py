"""Builds a member that does not sync its WAL, to show that the check finds a lost write."""
from pathlib import Path

from probes import Failure, run

ROOT = Path(__file__).resolve().parents[3]
SOURCE = ROOT / "wal/src/main/java/dev/etcdj/wal/Wal.java"
# Only the sync before an acknowledgement goes, so segments are still created safely.
ORIGINAL = "syncTail();\n    durableSnapshotIndex ="
REPLACEMENT = "durableSnapshotIndex ="

JAVAC = 'ROOT=$1; shift; . "$ROOT/bin/lib/jdk.sh"; take_jdk25 && exec "$JDK/bin/javac" "$@"'


def edited_source() -> str:
    source = SOURCE.read_text()
    if source.count(ORIGINAL) != 1:
        raise Failure(f"the planted fault needs {ORIGINAL!r} once in {SOURCE}")
    return source.replace(ORIGINAL, REPLACEMENT)


def plant(share: Path, mount_point: str) -> str:
    """Compiles the edited class beside the release, and returns its launcher, relative to `share`."""
    folder = share / "planted"
    folder.mkdir()
    (folder / SOURCE.name).write_text(edited_source())
    jars = [f"release/lib/{jar}" for jar in (share / "release/lib/server.jars").read_text().split()]
    run("bash", "-c", JAVAC, "javac", ROOT, "-J-XX:TieredStopAtLevel=1", "-proc:none", "-nowarn", "-implicit:none",
        "-cp", ":".join(f"{share}/{jar}" for jar in jars), "-d", folder, folder / SOURCE.name)
    class_path = ":".join(f"{mount_point}/{entry}" for entry in [folder.name, *jars])
    launcher = folder / "etcd-j"
    # The last class path wins. The start cache is off, because it holds the original class.
    launcher.write_text(f"#!/bin/sh\nexport ETCDJ_START_CACHE=off ETCDJ_JAVA_OPTIONS='-cp {class_path}'\n"
                        f'exec {mount_point}/release/bin/etcd-j "$@"\n')
    launcher.chmod(0o755)
    return str(launcher.relative_to(share))
