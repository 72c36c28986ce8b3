"""Points Docker's clients at an engine: this machine's, or one in the guest."""
import contextlib
import json
import os
import shutil
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from checks import PATIENCE_SECONDS, run
from guest import INSTRUCTION_CLOCK, Guest, build, free_ports

# The client ports of the manual and of docker/compose.yaml.
DEFAULT_PORTS = [2379, 2389, 2399]
# Testcontainers lets the engine choose a port, and expects the same number on this machine.
CHOSEN_PORTS = range(27100, 27108)
PORT_RANGE = "/proc/sys/net/ipv4/ip_local_port_range"


@dataclass(frozen=True)
class Engine:
    # The name of the image, container, volume and compose project that the checks may create and delete.
    name: str
    # Three ports for containers to publish, and the ports of 127.0.0.1 at which this machine reaches them.
    published: list[int]
    reachable: list[int]
    guest: Guest | None = None

    def load(self, archive: Path) -> None:
        if self.guest:
            # The guest reads its disk much faster than it decrypts ssh.
            self.guest.run(f"docker load -i /share/{archive.name}", PATIENCE_SECONDS)
        else:
            docker("load", "-i", archive)


def docker(*arguments: object) -> str:
    return str(run("docker", *arguments)).strip()


def succeeds(*command: str) -> bool:
    try:
        return subprocess.run(command, capture_output=True, timeout=30).returncode == 0
    except (FileNotFoundError, subprocess.TimeoutExpired):
        return False


@contextlib.contextmanager
def of_machine() -> Iterator[Engine]:
    """The manual's names and ports may be in use here, so the checks get others."""
    ports = free_ports(len(DEFAULT_PORTS))
    yield Engine(f"etcd-j-check-{os.getpid()}", ports, ports)


@contextlib.contextmanager
def of_guest(work: Path, archive: Path) -> Iterator[Engine]:
    """Changes this process's environment, so that every client that it starts uses the guest's engine."""
    share = work / "share"
    share.mkdir()
    shutil.copy(archive, share)
    with Guest(work, share, qemu_options=INSTRUCTION_CLOCK) as guest:
        # Docker reads the range only once, and other programs need a larger one.
        guest.run(f"usual=$(cat {PORT_RANGE}) && echo {CHOSEN_PORTS[0]} {CHOSEN_PORTS[-1]} >{PORT_RANGE} && "
                  f"systemctl start docker && echo $usual >{PORT_RANGE}", PATIENCE_SECONDS)
        ports = free_ports(len(DEFAULT_PORTS))
        for outside, inside in zip([*ports, *CHOSEN_PORTS], [*DEFAULT_PORTS, *CHOSEN_PORTS], strict=True):
            guest.tunnel(outside, inside)
        guest.tunnel(work / "docker.sock", Path("/run/docker.sock"))
        _use_own_clients(work / "clients", work / "docker.sock")
        yield Engine("etcd-j", DEFAULT_PORTS, ports, guest)


def _use_own_clients(folder: Path, socket: Path) -> None:
    tools = build() / "tools/usr"
    folder.mkdir()
    (folder / "docker").symlink_to(tools / "bin/docker")
    (folder / "config.json").write_text(json.dumps({"cliPluginsExtraDirs": [f"{tools}/libexec/docker/cli-plugins"]}))
    for variable in [name for name in os.environ if name.startswith(("DOCKER_", "BUILDX_"))]:
        del os.environ[variable]
    os.environ.update(PATH=f"{folder}:{os.environ['PATH']}", DOCKER_CONFIG=str(folder), DOCKER_HOST=f"unix://{socket}")
