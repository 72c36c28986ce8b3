"""Spreads the crash states over the phases of a recording, and judges each."""
import http.client
import random
import shutil
import subprocess
import tempfile
from collections import deque
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from pathlib import Path

from guest import GuestError
from probes import Failure

from .disk import read_log
from .history import Contents, History, Phase, violations
from .recording import Recording
from .recovery import Recovery
from .states import Cut, cut_positions, cuts, fingerprint, rebuild
from .workload import CONVERSION, DEFRAGMENTATION, INSTALL, RESTORE, ROLLOVER, SEGMENT_BYTES

ERRORS = (Failure, GuestError, OSError, http.client.HTTPException, subprocess.SubprocessError)


def has(pattern: str) -> Callable[[Path], bool]:
    return lambda data: any(data.glob(pattern))


def last_segment_is_full(data: Path) -> bool:
    return max(data.glob("member/wal/*.wal")).stat().st_size > SEGMENT_BYTES


# A phase also has states from just before and after its operation. These files prove a cut in the middle.
HALF_DONE: dict[str, Callable[[Path], bool]] = {
    CONVERSION: has("member/snap/tmp-convert"),
    DEFRAGMENTATION: has("member/snap/db.tmp*[0-9]"),
    INSTALL: has("member/snap/*.snap.db"),
    RESTORE: has("restoring/member"),
    ROLLOVER: last_segment_is_full,
}


@dataclass
class Result:
    phase: Phase
    remaining: Iterator[Cut]
    cuts: int = 0
    states: int = 0
    half_done: int = 0
    finding: str = ""

    def is_covered(self) -> bool:
        return (self.half_done if self.phase.name in HALF_DONE else self.states) > 0

    def counts(self) -> str:
        half_done = f", {self.half_done} with the operation half done" if self.phase.name in HALF_DONE else ""
        return f"{self.states} distinct states from {self.cuts} cuts{half_done}"


@dataclass
class Check:
    recording: Recording
    recovery: Recovery
    work: Path
    # A phase ends at the first finding that begins with this.
    stop_at: str = ""
    # What each fingerprint served, and whether that took a second restore.
    served: dict[str, tuple[Contents, bool]] = field(default_factory=dict)

    def __post_init__(self) -> None:
        self.log = read_log(self.recording.log)
        self.history = History.load(self.recording.history)

    def run(self, states: int, seed: int, only: str) -> list[Result]:
        """The phases take turns. One that is not yet covered goes on past `states`."""
        results = [Result(phase, cuts(cut_positions(self.log, phase.begin, phase.end), random.Random(seed)))
                   for phase in self.history.phases if only in ("", phase.name)]
        turns = deque(results)
        while turns:
            result = turns.popleft()
            if (len(self.served) < states or not result.is_covered()) and self.next_state(result):
                turns.append(result)
                if len(self.served) % 25 == 0:
                    print(f"checked {len(self.served)} states")
        return results

    def next_state(self, result: Result) -> bool:
        """Judges cuts until one leaves new files. Returns whether the phase can go on."""
        before = result.states
        for cut in result.remaining:
            data = self.work / result.phase.directory
            rebuild(self.recording.blank, self.log, cut, data)
            try:
                self.judge(result, cut, data)
            except ERRORS as failure:
                result.finding = f"{failure}; {cut} is kept in {self.keep(cut, data.name)}"
                print(f"found in {result.phase.name}: {result.finding}")
                if result.finding.startswith(self.stop_at):
                    return False
            if result.states > before:
                return True
        return False

    def judge(self, result: Result, cut: Cut, data: Path) -> None:
        phase, files = result.phase, fingerprint(data)
        result.cuts += 1
        restoring = phase.name == RESTORE and cut.position < phase.end
        if files not in self.served:
            result.states += 1
            result.half_done += phase.name in HALF_DONE and HALF_DONE[phase.name](data)
            if restoring:
                self.served[files] = self.recovery.read_unfinished_restore(data)
            elif phase.name == INSTALL:
                self.served[files] = self.recovery.read_follower(data), False
            else:
                self.served[files] = self.recovery.read(data), False
        # Known files are judged again, because more may have been acknowledged before this cut.
        contents, restored_again = self.served[files]
        if restored_again and not restoring:
            raise Failure("a restore that had finished must be repeated")
        if found := list(violations(self.history.puts[phase.directory], cut.position, contents)):
            raise Failure(found[0] + (f", and {len(found) - 1} more" if found[1:] else ""))

    def keep(self, cut: Cut, directory: str) -> Path:
        """The state is rebuilt, because the member has changed it."""
        folder = Path(tempfile.mkdtemp(prefix=f"failed-{cut.position}-", dir=self.recording.folder))
        rebuild(self.recording.blank, self.log, cut, folder / directory)
        for log in self.work.glob("*.log"):
            shutil.copy(log, folder / f"last-{log.name}")
        return folder
