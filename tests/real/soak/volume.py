"""A directory with a quota, its judge, and the operator who keeps that judge running on one of two hosts."""
import collections
import errno
import json
import re
import signal
import sys
import threading
import time
import traceback
from collections.abc import Callable
from pathlib import Path

from judge import Record
from judge_main import EXIT_ERROR, JUDGES
from lab import Host, Lab
from losses import UNTOLD, Loss, Symptom
from processes import Command, Process, all_processes, descendants, send, text_of
from timeline import HANG_S, Effect, Failure, Hang

QUOTA = "bytes=1GiB"
SUSPECT_S = 15
# The end of a session frees the files that are open and have no name. PostgreSQL keeps such files.
REMOVED_FILES_FREED = "open files are lost"
QUOTA_REFUSES = "written back: disk quota exceeded"
REFUSED_WRITE = "written data is lost: .*(no space|quota|permission)"
# Full disks explain each errno.
EFFECT_OF_ERRNO = {errno.EDQUOT: Effect.QUOTA, errno.ETIMEDOUT: Effect.OUTAGE, errno.EHOSTUNREACH: Effect.OUTAGE,
                   errno.ECONNRESET: Effect.OUTAGE}


class Run:
    """One start of a judge. Like a container, it has its own process ids and System V memory.

    It keeps the kernel's wall clock, because e2fsck compares that with the times that the kernel has written.
    """

    def __init__(self, volume: "Volume") -> None:
        self.volume = volume
        self.host = volume.host
        self.dir = volume.dir / str(len(volume.runs))
        self.killed = False
        self.mount_count = self.host.mount_count
        self.dir.mkdir(parents=True)
        self.record = Record(self.dir)
        flags = {"fresh": not volume.runs_on(self.host), "synchronous": not self.host.is_fast,
                 "interrupted": volume.is_interrupted}
        for name in filter(flags.get, flags):
            self.record.flag(name)
        self.command = Command(*self.host.machine.entry(), "unshare", "--pid", "--ipc", "--fork", sys.executable, "-B",
                               Path(__file__).with_name("judge_main.py"), volume.name, self.host.path,
                               self.dir, volume.seed, log=self.dir / "log")

    def processes(self) -> list[Process]:
        return [] if self.command.ended() else descendants(self.command.pid)

    def acknowledged_count(self) -> int:
        return self.record.count("acknowledged")

    def has_its_mount(self) -> bool:
        return self.host.in_service and self.host.mount_count == self.mount_count

    def cause_of_error(self, effects: Effect) -> str | None:
        """A fault with one of these effects during the step that failed, if it fits the mount and the errno."""
        timeline = self.volume.timeline
        if self.host.is_hard:
            effects &= ~Effect.OUTAGE
        if number := text_of(self.dir / "errno"):
            effects &= EFFECT_OF_ERRNO.get(int(number), Effect.FULL_DISKS) | Effect.FULL_DISKS
        return timeline.likely_cause(self.volume.name, effects, timeline.time_of(self.dir / "step"),
                                     timeline.time_of(self.dir / "error"))

    def reports(self, losses: list[Loss]) -> bool:
        """Whether the run's error is one that these losses imply. SIGBUS leaves no symptoms, and has no errno."""
        text = text_of(self.dir / "symptoms")
        symptoms = [Symptom(*pair) for pair in json.loads(text)] if text else [Symptom(UNTOLD, False)]
        return any(loss.explains(symptom, self.record.run_number, JUDGES[self.volume.name].kernel_writes)
                   for loss in losses for symptom in symptoms)

    def check_answers(self) -> None:
        if wrong := text_of(self.dir / "wrong"):
            raise Failure(f"{wrong} ({self})")

    def __str__(self) -> str:
        return f"run {self.dir.name} on {self.host.name}"

    def kill(self) -> bool:
        """Returns whether all processes have ended."""
        self.killed = True
        send(self.processes(), signal.SIGKILL)
        return self.command.ended()

    def end(self) -> None:
        self.volume.wait("the killed program to exit", self.kill)
        judge = JUDGES[self.volume.name]
        self.volume.wait("the kernel to release the files", lambda: judge.release(self.host.path, self.dir))
        self.command.file.close()


class Volume(threading.Thread):
    """Only this thread starts programs and mounts. A fault that needs that adds to `orders`."""

    def __init__(self, lab: Lab, name: str, hosts: list[Host], seed: int) -> None:
        super().__init__(name=name, daemon=True)
        self.lab = lab
        self.timeline = lab.timeline
        self.seed = seed
        self.dir = lab.dir / "judges" / name
        self.host, self.spare = hosts
        self.runs: list[Run] = []
        self.orders: collections.deque[Callable[[], None]] = collections.deque(maxlen=2)
        self.marked_files: set[str] = set()  # a backup has found lost mapped data in them (Q14)
        self.restarts: collections.Counter[str] = collections.Counter()
        self.progress = 0
        self.progress_s = self.timeline.now_s()
        self.last_error = ""
        self.is_interrupted = False  # for the next run; see Record
        self.is_stopped = False  # the mount of self.host
        self.stop_count = 0
        self.logged_losses = 0  # of that mount; check_log() has judged them
        self.unreported: list[Loss] = []  # no commit has followed them, so one call may still fail (F11)
        self.unexplained_loss = ""  # it fails the judge at the end, so that the program can show the harm
        self.failure = ""
        self.finishing = False

    def wait(self, what: str, done: Callable[[], object]) -> None:
        self.timeline.wait(what, done, self.name)

    def acknowledged_count(self) -> int:
        return sum(run.acknowledged_count() for run in self.runs)

    def may_hang(self) -> bool:
        """If so, nobody kills its mount or its program, because that could hide the hang."""
        return self.timeline.calm_s(self.progress_s, self.name) > SUSPECT_S

    def runs_on(self, host: Host) -> list[Run]:
        """Those since the host last mounted."""
        return [run for run in self.runs if run.host is host and run.mount_count == host.mount_count]

    def note_power_cut(self) -> None:
        """From now on, the cluster may have only a prefix of what the programs did on this mount."""
        for run in self.runs_on(self.host):
            run.record.flag("cut")
        self.is_interrupted = True

    def cause_of_loss(self, more: Effect = Effect(0)) -> str | None:
        """A fault since the last commit that allows the mount to lose accepted changes."""
        effects = Effect.FULL_DISKS | (Effect.CONFLICT if self.host.is_fast else Effect(0))
        return self.timeline.likely_cause(self.name, effects | more, self.progress_s)

    def check_log(self) -> None:
        for line in self.host.new_losses():
            self.logged_losses += 1
            self.unreported.append(Loss(line, len(self.runs) - 1))
            more = Effect.OUTAGE if line.endswith(REMOVED_FILES_FREED) else Effect(0)
            if line.endswith(QUOTA_REFUSES) and JUDGES[self.name].maps_for_writing:
                more = Effect.QUOTA
            if not self.unexplained_loss and not self.cause_of_loss(more):
                self.unexplained_loss = f"{self.host.name} logs a loss that no fault allows: {line}"
                self.timeline.say(f"  {self.unexplained_loss}")

    def end_stop(self) -> None:
        """Uses both repairs in turn."""
        if self.stop_count % 2 == 0:
            self.unmount()
            self.host.mount()
            return
        self.host.remount()
        self.check_log()
        self.is_stopped = False
        self.logged_losses, self.unreported = 0, []
        self.restarts["remount"] += 1
        self.timeline.say(f"  {self.host.name} is remounted in place")

    def accept_zeros(self, name: str) -> None:
        """Follows the backup's advice. If that fails, the next backup names the file again."""
        effects = Effect.FULL_DISKS | Effect.QUOTA | Effect.CONFLICT
        if not JUDGES[self.name].maps_for_writing or not self.timeline.likely_cause(self.name, effects, 0):
            raise Failure(f"{name} has the mark of lost mapped data, which no fault allows")
        path = self.host.path / name
        if self.timeline.finish(Command(*self.host.machine.entry(), "truncate", "-c", "-r", path, path), self.name):
            self.timeline.say(f"  {self.host.name} accepts zeros for the lost data of {name}")

    def start_program(self) -> None:
        if self.is_stopped:
            self.end_stop()
        self.runs.append(Run(self))
        self.is_interrupted = False

    def explain_error(self, run: Run) -> str:
        """Returns the fault that allows the run's error."""
        if self.host.has_stopped():
            self.is_stopped = True
            self.stop_count += 1
            self.note_power_cut()
            if re.search(REFUSED_WRITE, reason := self.host.stop_reason()):
                raise Failure(f"the error of one file has stopped the mount: {reason} ({run})")
            if self.host.is_fast and (cause := self.cause_of_loss()):
                return f"{cause} (mount stopped)"
            raise Failure(f"the mount has stopped without a cause: {self.last_error} ({run})")
        # A call that fails in these ways may have happened or not, and the program cannot clean up.
        self.is_interrupted = bool(run.cause_of_error(Effect.OUTAGE | Effect.FULL_DISKS))
        if cause := run.cause_of_error(Effect.OUTAGE | Effect.QUOTA | Effect.FULL_DISKS):
            return cause
        if run.reports(self.unreported):
            self.unreported, self.is_interrupted = [], True
            return "an earlier loss"
        raise Failure(f"an error that no fault allows: {self.last_error} ({run})")

    def end_program(self) -> str | None:
        """Kills what is left of the program. If it had an error, returns the fault that explains it."""
        run = self.runs[-1]
        status = None if run.killed else run.command.poll()
        run.check_answers()
        if status not in (None, 0, EXIT_ERROR, -signal.SIGBUS):
            raise Failure(f"the judge ended with status {status}: {run.command.output()[-500:]}")
        cause = None
        if status:
            self.last_error = text_of(run.dir / "error") or "SIGBUS"
            cause = self.explain_error(run)
        run.end()
        return cause

    def unmount(self) -> None:
        """A soft mount may give up its last changes in an outage, and a fast one may stop now. Both say so."""
        self.check_log()
        if not self.host.unmount() and not self.is_stopped:
            if self.cause_of_loss(Effect(0) if self.host.is_hard else Effect.OUTAGE):
                self.note_power_cut()
            elif not self.host.reports_only_files(self.logged_losses):  # old losses that no program was told of
                raise Failure(f"the unmount of {self.host.name} reports a loss that no fault allows")
        self.is_stopped = False
        self.logged_losses, self.unreported = 0, []

    def stop_program(self) -> bool:
        """Returns whether the program has shut down without an error."""
        (self.runs[-1].dir / "stop").touch()
        self.wait("the program to stop", self.runs[-1].command.ended)
        return self.end_program() is None

    def boot(self) -> None:
        self.host.new_losses()  # of its earlier mount
        self.logged_losses, self.unreported = 0, []
        self.host.mount()
        self.progress_s = self.timeline.now_s()
        self.start_program()

    def boot_spare(self) -> None:
        self.host, self.spare = self.spare, self.host
        self.boot()

    def move(self) -> None:
        self.stop_program()
        self.unmount()
        self.boot_spare()

    def supervise(self) -> None:
        """One step: restarts the program after an error, and notices a hang."""
        time.sleep(0.3)
        run = self.runs[-1]
        count = self.acknowledged_count()
        if count > self.progress:
            self.unreported = []
        self.check_log()
        if count > self.progress:
            self.progress, self.progress_s, self.last_error = count, self.timeline.now_s(), ""
        if self.timeline.calm_s(self.progress_s, self.name) > HANG_S:
            raise self.timeline.hang(f"no commit of {self.name} in {HANG_S} s without a fault: "
                                     f"{self.last_error or 'the program hangs'}")
        if not run.command.ended():
            return
        repeated = bool(self.last_error)
        cause = self.end_program()
        if not self.host.is_running():
            raise Failure(f"the mount of {self.host.name} has ended")
        if repeated and not self.is_stopped:
            time.sleep(2)
        elif cause:
            self.restarts[cause] += 1
            self.timeline.say(f"  {self.host.name} restarts its program after {cause}: {self.last_error}")
        self.start_program()

    def await_commit(self) -> None:
        """A run commits only after it has checked all data."""
        run, count = self.runs[-1], self.runs[-1].acknowledged_count()
        while self.runs[-1].acknowledged_count() <= (count if self.runs[-1] is run else 0):
            self.supervise()

    def operate(self) -> None:
        self.lab.insist("mkdir", "-p", f"/{self.name}")
        self.lab.insist("quota", "set", f"/{self.name}", QUOTA)
        self.boot()
        while not self.finishing:
            self.supervise()
            while self.marked_files:
                self.accept_zeros(self.marked_files.pop())
            if self.orders and not self.may_hang() and self.runs[-1].acknowledged_count():
                self.orders.popleft()()
        # The last check runs on the other host, which has nothing in its caches.
        self.await_commit()
        self.move()
        self.await_commit()
        while not self.stop_program():
            self.start_program()
            self.await_commit()
        self.unmount()
        if self.unexplained_loss:
            raise Failure(self.unexplained_loss)

    def run(self) -> None:
        try:
            self.operate()
        except Exception as error:
            self.failure = str(error) if isinstance(error, Failure) else traceback.format_exc()
            report = f"  {self.name} FAILS: {self.failure}"
            if isinstance(error, Hang):
                programs = [p for run in self.runs for p in run.processes()]
                programs += [p for p in all_processes() if p.name in ("umount", "ls")]
                mounts = self.host.processes() + self.spare.processes()
                report += "".join(error.stacks.get(p.pid, "") for p in programs + mounts)
            self.timeline.say(report)
            for run in self.runs:
                run.kill()
            self.host.power_off()
            self.spare.power_off()
