"""Reads and writes image archives without an engine."""
import hashlib
import io
import json
import re
import subprocess
import tarfile
from pathlib import Path

from checks import run


def name_of(archive: Path) -> str:
    return str(json.loads(run("tar", "-xOf", archive, "./manifest.json"))[0]["RepoTags"][0])


def unpack_layer(archive: Path, index: int, folder: Path) -> None:
    layer = json.loads(run("tar", "-xOf", archive, "./manifest.json"))[0]["Layers"][index]
    folder.mkdir()
    run("bash", "-o", "pipefail", "-c", 'tar -xOf "$0" "./$1" | tar -xpzC "$2"', archive, layer, folder)


def write(archive: Path, name: str, program: Path, *arguments: str) -> None:
    """Writes an image that has only a program and its libraries, and runs it with `arguments`."""
    # ldd fails for a statically linked program, and prints no path.
    libraries = re.findall(r"(/\S+) \(0x", subprocess.run(["ldd", program], capture_output=True, text=True).stdout)
    layer = _tar({f"bin/{program.name}": program.read_bytes()} | {path[1:]: Path(path).read_bytes() for path in libraries})
    config = {"os": "linux", "architecture": "amd64",
              "config": {"Env": ["PATH=/bin"], "Entrypoint": [program.name, *arguments]},
              "rootfs": {"type": "layers", "diff_ids": [f"sha256:{hashlib.sha256(layer).hexdigest()}"]}}
    manifest = [{"Config": "config.json", "RepoTags": [name], "Layers": ["layer.tar"]}]
    archive.write_bytes(_tar({"layer.tar": layer, "config.json": json.dumps(config).encode(),
                              "manifest.json": json.dumps(manifest).encode()}))


def _tar(files: dict[str, bytes]) -> bytes:
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w") as tar:
        for name, content in files.items():
            entry = tarfile.TarInfo(name)
            entry.size, entry.mode = len(content), 0o755
            tar.addfile(entry, io.BytesIO(content))
    return packed.getvalue()
