"""Runs the operations in the guest, and notes where each lies in the disk's log."""
import http.client
import random
import shlex
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress

from guest import ADDRESS, Guest
from probes import Failure

from .disk import RecordingDisk
from .history import Acknowledgement, History, Phase, value_of
from .members import LEADER, NEVER_MILLIS, SUBJECT, VOTER, Client, Member, election_flags, encode

SHARE, RECORDED, UNRECORDED = "/share", "/mnt", "/var/tmp"
PATIENCE_SECONDS = 900
SEGMENT_BYTES = 64_000_000

FIRST_START, PUTS, DEFRAGMENTATION, ROLLOVER = "first start", "puts", "defragmentation", "WAL rollover"
CONVERSION, RESTORE, RESTORED_START, INSTALL = "conversion", "restore", "start after a restore", "snapshot install"


class Process:
    """A member in the guest. Its log is not on the recorded disk."""

    def __init__(self, guest: Guest, program: str, member: Member, data: str, clustered: bool = False,
                 election_millis: int = 3_000) -> None:
        self.guest = guest
        self.log = f"{UNRECORDED}/{member.name}.log"
        self.client = Client(guest.port(member.port))
        # A short run takes Raft snapshots and drops entries only with such low limits.
        command = [f"{SHARE}/{program}", *member.on(data, clustered).flags(), *election_flags(election_millis),
                   f"--listen-client-urls=http://{ADDRESS}:{member.port}",
                   "--snapshot-count=20", "--snapshot-catchup-entries=5"]
        self.pid = int(shell(guest, f"{shlex.join(command)} >{self.log} 2>&1 </dev/null & echo $!"))

    def wait_until(self, what: str, condition: Callable[[], bool]) -> None:
        deadline = time.monotonic() + PATIENCE_SECONDS
        while not condition():
            if time.monotonic() > deadline or shell(self.guest, f"kill -0 {self.pid} || echo gone"):
                raise Failure(f"a member in the guest did not {what}:\n{shell(self.guest, f'tail {self.log}')}")
            time.sleep(3)

    def ready(self) -> "Process":
        self.wait_until("serve", self.client.serves)
        return self

    def has_logged(self, message: str) -> bool:
        return message in shell(self.guest, f"cat {self.log} || true")

    def wait_for_log(self, message: str) -> None:
        self.wait_until(f"log '{message}'", lambda: self.has_logged(message))

    def signal(self, name: str) -> None:
        shell(self.guest, f"kill -{name} {self.pid}")

    def kill(self) -> None:
        shell(self.guest, f"kill -KILL {self.pid}; while kill -0 {self.pid}; do sleep 0.2; done")


def shell(guest: Guest, command: str) -> str:
    return guest.run(command, PATIENCE_SECONDS).stdout


class Workload:
    def __init__(self, guest: Guest, disk: RecordingDisk, server: str) -> None:
        """`server` is the member's launcher, relative to the share."""
        self.guest, self.disk, self.server = guest, disk, server
        self.history = History()
        self.directory = ""

    def use(self, directory: str) -> str:
        """The phases and puts that follow belong to this data directory. Returns its path."""
        self.directory = directory
        self.history.puts[directory] = {}
        return f"{RECORDED}/{directory}"

    @contextmanager
    def phase(self, name: str) -> Iterator[None]:
        begin, began = self.disk.position, time.monotonic()
        yield
        self.history.phases.append(Phase(name, self.directory, begin, self.disk.position))
        print(f"recorded {name}: positions {begin} to {self.disk.position}, {time.monotonic() - began:.0f} s")

    def put(self, process: Process, count: int) -> dict[str, Acknowledgement]:
        """Puts new keys until `count` are acknowledged. A slow guest lets some time out."""
        puts = self.history.puts[self.directory]
        acknowledged: dict[str, Acknowledgement] = {}
        deadline = time.monotonic() + PATIENCE_SECONDS
        while len(acknowledged) < count:
            key = f"{self.directory}/{len(puts)}"
            puts[key] = None
            try:
                revision = process.client.put(key, value_of(key))
                puts[key] = acknowledged[key] = Acknowledgement(revision, self.disk.position)
            except (OSError, http.client.HTTPException):
                if time.monotonic() > deadline:
                    raise
                process.ready()
        return acknowledged

    def require_from(self, position: int, puts: dict[str, Acknowledgement]) -> None:
        """For puts that were acknowledged without this data directory, and reach it later."""
        for key, ack in puts.items():
            self.history.puts[self.directory][key] = Acknowledgement(ack.revision, position)

    def start(self) -> Process:
        data = self.use("alone")
        with self.phase(FIRST_START):
            member = Process(self.guest, self.server, SUBJECT, data).ready()
            self.put(member, 1)
        return member

    def put_steadily(self, member: Process) -> None:
        """Each put gives a distinct state, whereas the other phases give fewer on a faster machine."""
        with self.phase(PUTS):
            self.put(member, 200)

    def put_after_writeback(self, member: Process) -> None:
        """For a WAL that is not synced. `sync` does what the kernel would do within half a minute.

        Without it the store would be ahead of the WAL in most states, and a member refuses to start on those.
        """
        with self.phase(PUTS):
            for _ in range(10):
                shell(self.guest, "sync; sleep 1")
                self.put(member, 1)

    def defragment(self, member: Process) -> None:
        """Puts go on meanwhile, because the new file must take over those too."""
        client = Client(self.guest.port(SUBJECT.port))
        with self.phase(DEFRAGMENTATION), ThreadPoolExecutor() as pool:
            for _ in range(2):
                response = pool.submit(client.post, "maintenance/defragment")
                while not response.done():
                    self.put(member, 1)
                    time.sleep(0.2)
                response.result()
                self.put(member, 1)
        member.wait_for_log("finished defragmenting directory")

    def roll_over(self, member: Process) -> None:
        def left_bytes() -> int:
            return SEGMENT_BYTES - int(member.client.metric("etcd_disk_wal_write_bytes_total"))

        # The branch that a transaction does not take fills the WAL and leaves the store small.
        while (excess := left_bytes() - 8_000) > 0:
            filler = {"key": encode(b"filler"), "value": encode(random.randbytes(min(excess, 1_000_000)))}
            with suppress(http.client.HTTPException):
                for _ in range(max(1, excess // 1_001_000)):
                    member.client.post("kv/txn", failure=[{"request_put": filler}])
            if left_bytes() - 8_000 == excess:
                raise Failure("the transactions do not fill the WAL")
        self.require_segments(1)
        with self.phase(ROLLOVER):
            while left_bytes() > 0:
                self.put(member, 1)
            self.put(member, 2)
        self.require_segments(2)

    def require_segments(self, count: int) -> None:
        segments = shell(self.guest, f"ls {RECORDED}/{self.directory}/member/wal/*.wal").split()
        if len(segments) != count:
            raise Failure(f"expected {count} WAL segments, found {segments}")

    def convert(self) -> None:
        """etcd is killed, so its last puts may be in its WAL only."""
        data = self.use("converted")
        etcd = Process(self.guest, "etcd", SUBJECT, data).ready()
        self.put(etcd, 50)
        etcd.kill()
        with self.phase(CONVERSION):
            member = Process(self.guest, self.server, SUBJECT, data).ready()
            self.put(member, 2)
        member.wait_for_log("converted etcd's store")
        member.kill()

    def restore(self) -> str:
        """Returns the snapshot file in base64, so that the check can repeat the restore."""
        data, snapshot = self.use("restored"), f"{UNRECORDED}/snapshot.db"
        etcd = Process(self.guest, "etcd", SUBJECT, f"{UNRECORDED}/source").ready()
        self.require_from(0, self.put(etcd, 50))
        shell(self.guest, f"{SHARE}/etcdctl --endpoints={ADDRESS}:{SUBJECT.port} --dial-timeout=2m"
                          f" snapshot save {snapshot}")
        etcd.kill()
        with self.phase(RESTORE):
            shell(self.guest, shlex.join([f"{SHARE}/release/bin/etcdutl-j", "snapshot", "restore", snapshot,
                                          *SUBJECT.on(data).identity()]))
        with self.phase(RESTORED_START):
            member = Process(self.guest, self.server, SUBJECT, data).ready()
            self.put(member, 2)
        member.kill()
        return shell(self.guest, f"base64 {snapshot}")

    def install_snapshot(self) -> None:
        """While the third voter is down, each acknowledgement says that the subject has the whole log."""
        def etcd(member: Member, election_millis: int) -> Process:
            return Process(self.guest, "etcd", member, f"{UNRECORDED}/{member.name}", True, election_millis)

        data = self.use("follower")
        member = Process(self.guest, self.server, SUBJECT, data, True, NEVER_MILLIS)
        # etcd dials a missing peer so often that it would take most of the emulated CPU.
        member.wait_for_log("serving peer traffic")
        leader, voter = etcd(LEADER, 10_000), etcd(VOTER, NEVER_MILLIS)
        member.ready()
        voter.kill()
        # With more the voter would need a snapshot too, and etcd keeps all entries for 30 s after sending one.
        self.put(leader, 6)

        # The leader restarts, or the paused member would find the entries in its socket buffers.
        member.signal("STOP")
        leader.kill()
        leader, voter = etcd(LEADER, 10_000), etcd(VOTER, NEVER_MILLIS)
        missed = self.put(leader.ready(), 60)
        if member.has_logged("receiving database snapshot"):
            raise Failure("the member got a snapshot before it fell behind")
        with self.phase(INSTALL):
            member.signal("CONT")
            voter.kill()
            (first,) = self.put(leader, 1).values()
            self.require_from(first.position, missed)
            if not member.has_logged("receiving database snapshot"):
                raise Failure("the member caught up without a snapshot")
            member.wait_for_log("applied snapshot")
            self.put(leader, 2)
        member.kill()
        leader.kill()
