"""Prepares the guest's files and its disk, and makes a recording."""
import base64
import shutil
from pathlib import Path

from guest import Guest
from probes import Failure, run

from .disk import RecordingDisk
from .members import LEADER, SUBJECT, VOTER
from .planted import plant
from .states import copy_image, make_file_system
from .workload import RECORDED, SHARE, Workload


class Recording:
    """The files of a recording. The history is written last, so it marks a complete one."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.blank = folder / "blank.img"
        self.log = folder / "disk.log"
        self.snapshot = folder / "snapshot.db"
        self.history = folder / "history.json"


def make_share(share: Path, releases: Path, oracle: Path) -> None:
    archives = list(releases.glob("etcd-j-*-linux-x86_64.tar.gz"))
    if len(archives) != 1:
        raise Failure(f"expected one etcd-j-*-linux-x86_64.tar.gz in {releases}, found {len(archives)}")
    (share / "release").mkdir(parents=True)
    run("tar", "-xf", archives[0], "--strip-components=1", "-C", share / "release")
    for program in ("etcd", "etcdctl"):
        shutil.copy(oracle / program, share)


def record(recording: Recording, share: Path, work: Path, planted: bool) -> None:
    server = plant(share, SHARE) if planted else "release/bin/etcd-j"
    recording.folder.mkdir(parents=True, exist_ok=True)
    recording.blank.unlink(missing_ok=True)
    make_file_system(recording.blank)
    copy_image(recording.blank, work / "live.img")
    disk = RecordingDisk(work / "live.img", recording.log, work / "nbd")
    with Guest(work / "guest", share, [SUBJECT.port, LEADER.port, VOTER.port], disk.qemu_options()) as guest:
        workload = Workload(guest, disk, server)
        guest.run(f"mount -t ext4 /dev/vdc {RECORDED}")
        if planted:
            workload.put_after_writeback(workload.start())
        else:
            workload.install_snapshot()
            workload.convert()
            recording.snapshot.write_bytes(base64.b64decode(workload.restore()))
            member = workload.start()
            workload.put_steadily(member)
            workload.defragment(member)
            # It comes last, because each later state would have to replay its 64 MB.
            workload.roll_over(member)
            member.kill()
    workload.history.save(recording.history)
