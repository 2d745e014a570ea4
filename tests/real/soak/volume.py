"""A directory with a quota, its judge, and the operator who keeps that judge running on one of two hosts."""
import collections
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
from processes import Command, Process, all_processes, descendants, send, text_of
from timeline import HANG_S, Failure, Hang

QUOTA = "bytes=1GiB"
SUSPECT_S = 15


class Run:
    """One start of a judge. Like a container, it has its own process ids and System V memory."""

    def __init__(self, volume: "Volume") -> None:
        self.volume = volume
        self.host = volume.host
        self.dir = volume.dir / str(len(volume.runs))
        self.killed = False
        self.dir.mkdir(parents=True)
        self.command = Command("unshare", "--pid", "--ipc", "--fork", sys.executable, "-B",
                               Path(__file__).with_name("judge_main.py"), volume.name, self.host.path,
                               self.dir, volume.seed, log=self.dir / "log")

    def processes(self) -> list[Process]:
        return [] if self.command.ended() else descendants(self.command.pid)

    def acknowledged_count(self) -> int:
        return Record(self.dir).own_count("acknowledged")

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
        self.restarts: collections.Counter[str] = collections.Counter()
        self.progress = 0
        self.progress_s = self.timeline.now_s()
        self.last_error = ""
        self.failure = ""
        self.finishing = False

    def wait(self, what: str, done: Callable[[], object]) -> None:
        self.timeline.wait(what, done, self.name)

    def acknowledged_count(self) -> int:
        return sum(run.acknowledged_count() for run in self.runs)

    def may_hang(self) -> bool:
        """If so, nobody kills its mount or its program, because that could hide the hang."""
        return self.timeline.calm_s(self.progress_s, self.name) > SUSPECT_S

    def start_program(self) -> None:
        self.runs.append(Run(self))

    def check_answers(self) -> None:
        run = self.runs[-1]
        if wrong := text_of(run.dir / "wrong"):
            raise Failure(f"{wrong} (run {run.dir.name} on {run.host.name})")

    def end_program(self) -> str | None:
        """Kills what is left of the program. If it had an error, returns the fault that explains it."""
        run = self.runs[-1]
        status = None if run.killed else run.command.poll()
        self.check_answers()
        if status not in (None, 0, EXIT_ERROR, -signal.SIGBUS):
            raise Failure(f"the judge ended with status {status}: {run.command.output()[-500:]}")
        cause = None
        if status:
            self.last_error = text_of(run.dir / "error") or "SIGBUS"
            cause = self.timeline.likely_cause(self.name)
            if cause is None:
                raise Failure(f"error without a fault: {self.last_error} (run {run.dir.name} on {run.host.name})")
        run.end()
        return cause

    def stop_program(self) -> bool:
        """Returns whether the program has shut down without an error."""
        (self.runs[-1].dir / "stop").touch()
        self.wait("the program to stop", self.runs[-1].command.ended)
        return self.end_program() is None

    def boot(self) -> None:
        self.host.mount()
        self.progress_s = self.timeline.now_s()
        self.start_program()

    def boot_spare(self) -> None:
        self.host, self.spare = self.spare, self.host
        self.boot()

    def move(self) -> None:
        self.stop_program()
        self.host.unmount()
        self.boot_spare()

    def supervise(self) -> None:
        """One step: restarts the program after an error, and notices a hang."""
        time.sleep(0.3)
        run = self.runs[-1]
        if (count := self.acknowledged_count()) > self.progress:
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
        if repeated:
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
            if self.orders and not self.may_hang() and self.runs[-1].acknowledged_count():
                self.orders.popleft()()
        # The last check runs on the other host, which has nothing in its caches.
        self.await_commit()
        self.move()
        self.await_commit()
        while not self.stop_program():
            self.start_program()
            self.await_commit()
        self.host.unmount()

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
