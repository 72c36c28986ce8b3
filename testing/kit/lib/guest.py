"""A Debian guest in QEMU, with its own kernel, systemd and container engine.

The CPU is emulated, so no KVM is needed and programs run many times slower. The guest cannot open a connection
to anything outside itself.
"""
import contextlib
import os
import socket
import subprocess
import tempfile
import time
from collections.abc import Sequence
from pathlib import Path
from typing import Self

ADDRESS = "10.0.2.15"
BOOT_SECONDS = 900
# Most of these turn off work that is slow under emulation, or checks that a starved CPU would fail.
KERNEL_OPTIONS = ("console=ttyS0 quiet net.ifnames=0 lsm=apparmor mitigations=off nokaslr audit=0 init_on_alloc=0 "
                  "cryptomgr.notests nowatchdog tsc=reliable no_timer_check")
# With these QEMU options, the guest's clock advances by a nanosecond for each instruction, and in real time only while
# the guest is idle. Timeouts in the guest then hold as on a slow machine, however busy this one is.
INSTRUCTION_CLOCK = ("-icount", "shift=0,sleep=on")


class GuestError(Exception):
    """The guest did not boot, or a command in it failed."""


def build() -> Path:
    """Returns the folder that build-guest describes. The first call on a machine takes minutes."""
    return Path(subprocess.check_output([Path(__file__).with_name("build-guest")], text=True).strip())


def free_ports(count: int) -> list[int]:
    with contextlib.ExitStack() as stack:
        return [stack.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1] for _ in range(count)]


class Guest:
    """Boots when it is entered, and is killed when it is left. Changes to its root disk are then discarded.

    work          a folder for this guest alone, which gets its disks and guest.log with the console's output
    share         a folder that the guest sees read-only at /share, as it was at the start, with its modification times
    forwards      ports that `port` makes reachable
    qemu_options  more options; the first `-device virtio-blk-pci` among them is /dev/vdc

    Use it from the main thread: the kernel kills QEMU when the thread that started it exits.
    """

    def __init__(self, work: Path, share: Path | None = None, forwards: Sequence[int] = (),
                 qemu_options: Sequence[str] = ()) -> None:
        self._work = work.resolve()
        self._log = self._work / "guest.log"
        self._share = share
        self._forwards = [22, *forwards]
        self._qemu_options = qemu_options
        self._files = build()
        self._cleanup = contextlib.ExitStack()

    def __enter__(self) -> Self:
        try:
            self._work.mkdir(parents=True, exist_ok=True)
            # A socket's path must be short, and that of the work folder may not be.
            self._control = Path(self._cleanup.enter_context(tempfile.TemporaryDirectory(prefix="guest-"))) / "ssh"
            share_disk = self._make_share_disk()
            self._ports = dict(zip(self._forwards, free_ports(len(self._forwards)), strict=True))
            self._qemu = self._start(self._qemu_command(share_disk))
            self._connect()
        except BaseException:
            self._cleanup.close()
            raise
        return self

    def __exit__(self, *exception: object) -> None:
        self._cleanup.close()

    def run(self, command: str, timeout: float = 600, check: bool = True) -> subprocess.CompletedProcess[str]:
        """Runs a bash command as root. Raises GuestError after `timeout` seconds, or with `check` if it fails."""
        try:
            done = subprocess.run([*self._ssh(), command], stdin=subprocess.DEVNULL, capture_output=True, text=True,
                                  errors="replace", timeout=timeout)
        except subprocess.TimeoutExpired:
            raise GuestError(f"`{command}` did not finish in {timeout} s") from None
        if check and done.returncode != 0:
            raise GuestError(f"`{command}` exited with {done.returncode}\n{done.stdout}{done.stderr}")
        return done

    def port(self, guest_port: int) -> int:
        """Returns the port of 127.0.0.1 that leads to one of `forwards`.

        The server must listen on ADDRESS or 0.0.0.0. QEMU accepts connections even while the server is down.
        """
        return self._ports[guest_port]

    def tunnel(self, outside: int | Path, inside: int | Path) -> None:
        """Connects a port of 127.0.0.1 or a Unix socket to one in the guest, until the next reboot."""
        ends = [f"127.0.0.1:{end}" if isinstance(end, int) else str(end) for end in (outside, inside)]
        subprocess.run(self._ssh("-O", "forward", "-L", ":".join(ends)), check=True)

    def reboot(self) -> None:
        """Shuts down in order, and returns when the next boot accepts commands."""
        boot_id = "cat /proc/sys/kernel/random/boot_id"
        before = self.run(boot_id).stdout
        # `systemctl reboot` would first ask logind, which is masked.
        self.run("systemctl start --no-block --job-mode=replace-irreversibly reboot.target", check=False)
        self._master.wait(BOOT_SECONDS)
        self._connect()
        if self.run(boot_id).stdout == before:
            raise GuestError("the guest did not reboot")

    def _make_share_disk(self) -> Path:
        disk = self._work / "share.img"
        self._cleanup.callback(disk.unlink, missing_ok=True)
        content = ["-d", str(self._share)] if self._share else []
        # The file is sparse, so its size costs nothing.
        subprocess.run(["/sbin/mke2fs", "-q", "-F", "-t", "ext4", "-O", "^has_journal", *content, str(disk), "8G"],
                       check=True, stdout=subprocess.DEVNULL)
        return disk

    def _qemu_command(self, share_disk: Path) -> list[str]:
        tools = self._files / "tools/usr"
        libraries = tools / "lib/x86_64-linux-gnu"
        forwards = "".join(f",hostfwd=tcp:127.0.0.1:{outer}-{ADDRESS}:{inner}" for inner, outer in self._ports.items())
        return [
            # QEMU puts the overlay of snapshot=on into TMPDIR.
            "env", f"TMPDIR={self._work}", f"QEMU_MODULE_DIR={libraries}/qemu",
            f"{libraries}/ld-linux-x86-64.so.2", "--library-path", str(libraries), f"{tools}/bin/qemu-system-x86_64",
            "-L", f"{tools}/share/qemu", "-L", f"{tools}/share/seabios",
            # This CPU lacks AVX, so start caches that depend on the build machine's CPU would fail.
            "-accel", "tcg,tb-size=1024", "-cpu", "Westmere", "-smp", "1", "-m", "3584",
            "-nodefaults", "-display", "none", "-serial", "stdio", "-device", "virtio-rng-pci",
            "-kernel", f"{self._files}/kernel", "-initrd", f"{self._files}/initrd", "-append", KERNEL_OPTIONS,
            "-drive", f"id=root,if=none,format=raw,snapshot=on,file={self._files}/root.img",
            "-device", "virtio-blk-pci,drive=root",
            "-drive", f"id=share,if=none,format=raw,readonly=on,file={share_disk}",
            "-device", "virtio-blk-pci,drive=share",
            "-netdev", f"user,id=net,restrict=on,ipv6=off{forwards}", "-device", "virtio-net-pci,netdev=net,romfile=",
            *self._qemu_options]

    def _start(self, command: list[str]) -> subprocess.Popen[bytes]:
        """Starts a process that cannot outlive this one, even if this one is killed."""
        with self._log.open("ab") as log:
            process = subprocess.Popen(["setpriv", "--pdeathsig", "KILL", *command], stdin=subprocess.DEVNULL,
                                       stdout=log, stderr=log)
        self._cleanup.callback(process.wait)
        self._cleanup.callback(process.kill)
        return process

    def _ssh(self, *options: str) -> list[str]:
        return ["ssh", "-F", os.devnull, "-i", f"{self._files}/key", "-S", str(self._control),
                "-oBatchMode=yes", "-oIdentitiesOnly=yes", "-oLogLevel=FATAL", "-oKexAlgorithms=curve25519-sha256",
                "-oStrictHostKeyChecking=no", f"-oUserKnownHostsFile={os.devnull}",
                "-p", str(self.port(22)), *options, "root@127.0.0.1"]

    def _connect(self) -> None:
        """Opens the connection that all commands share, because each login takes seconds."""
        deadline = time.monotonic() + BOOT_SECONDS
        self._control.unlink(missing_ok=True)
        # Keepalives reveal a connection that a reboot has dropped without closing it.
        command = self._ssh("-M", "-N", "-oConnectTimeout=15", "-oServerAliveInterval=10", "-oServerAliveCountMax=90")
        self._master = self._start(command)
        while not self._control.exists():
            if self._qemu.poll() is not None or time.monotonic() > deadline:
                raise GuestError(f"the guest did not boot\n{self._log.read_text(errors='replace')[-3000:]}")
            if self._master.poll() is not None:
                self._master = self._start(command)
            time.sleep(1)
