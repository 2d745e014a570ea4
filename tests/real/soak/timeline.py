"""When each fault was active, and for which volume. That decides what an error or a wait means."""
import contextlib
import enum
import math
import os
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path

from processes import Command, all_processes, stacks, text_of

HANG_S = 90 * int(os.environ.get("SOAK_SLOWDOWN", 1))  # the longest wait; time under a fault does not count
AFTERMATH_S = 30  # a fault explains errors for this long: sessions end, and TCP retransmits


class Failure(Exception):
    """raftfs has broken its contract."""


class Hang(Failure):
    """Takes the stacks at once, because the exception ends the faults of its thread."""

    def __init__(self, text: str) -> None:
        super().__init__(text)
        self.stacks = {p.pid: "\n" + stacks([p]) for p in all_processes()}


class Effect(enum.Flag):
    """What a fault may do to programs."""
    OUTAGE = enum.auto()  # calls on a soft mount time out; those on a hard mount only wait
    QUOTA = enum.auto()  # calls that need room fail with EDQUOT
    FULL_DISKS = enum.auto()  # calls fail, accepted data is lost, and a fast mount stops
    CONFLICT = enum.auto()  # a fast mount stops, because another client has changed its directory


@dataclass
class Period:
    fault: str
    effect: Effect
    volume: str | None  # None: the whole cluster
    start_s: float
    end_s: float = math.inf


class Timeline:
    """Shared by all threads."""

    def __init__(self) -> None:
        self.origin_s = time.monotonic()
        self.periods: list[Period] = []
        self.printing = threading.Lock()
        self.describe: Callable[[], str] = str  # the state of the cluster
        self.hang_reports: list[str] = []

    def now_s(self) -> float:
        return time.monotonic() - self.origin_s

    def time_of(self, path: Path) -> float:
        """When a local file was last changed, or now if it does not exist."""
        return self.now_s() - (time.time() - path.stat().st_mtime if path.exists() else 0)

    def say(self, text: str) -> None:
        with self.printing:
            print(f"{time.strftime('%T', time.gmtime())} {self.now_s():6.1f}  {text}", flush=True)

    @contextlib.contextmanager
    def during(self, fault: str, effect: Effect, volume: str | None = None) -> Iterator[None]:
        period = Period(fault, effect, volume, self.now_s())
        self.periods.append(period)
        try:
            yield
        finally:
            period.end_s = self.now_s()

    def mark(self, fault: str, effect: Effect, volume: str | None) -> None:
        self.periods.append(Period(fault, effect, volume, self.now_s(), self.now_s()))

    def periods_since(self, since_s: float, volume: str | None) -> list[Period]:
        return [p for p in self.periods if p.volume in (None, volume) and p.end_s >= since_s]

    def likely_cause(self, volume: str, effects: Effect, since_s: float, until_s: float = math.inf) -> str | None:
        """A fault with one of these effects in that time. Those of the volume come before those of nodes."""
        recent = [p for p in self.periods_since(since_s - AFTERMATH_S, volume)
                  if p.effect & effects and p.start_s <= until_s]
        return max(recent, key=lambda p: (p.volume is not None, p.end_s)).fault if recent else None

    def calm_s(self, since_s: float, volume: str | None) -> float:
        """The time since since_s in which no fault was active."""
        total_s = 0.0
        for period in self.periods_since(since_s, volume):
            total_s += max(0, period.start_s - since_s)
            since_s = max(since_s, period.end_s)
        return total_s + max(0, self.now_s() - since_s)

    def hang(self, text: str) -> Hang:
        """A host that is too busy looks like a hang, so the report has its load."""
        error = Hang(text)
        load = text_of(Path("/proc/loadavg")).partition(" ")[0]
        self.hang_reports.append(f"at {self.now_s():.1f} s, with a load of {load}: {text}\n{self.describe()}")
        return error

    def wait(self, what: str, done: Callable[[], object], volume: str | None = None, limit_s: int = HANG_S) -> None:
        start_s = self.now_s()
        while not done():
            if self.calm_s(start_s, volume) > limit_s:
                raise self.hang(f"hang: waited {limit_s} s without a fault for {what}")
            time.sleep(0.2)

    def finish(self, command: Command, volume: str | None = None) -> bool:
        """Waits for the command, and returns whether it succeeded."""
        self.wait(repr(command.args), command.ended, volume)
        return command.returncode == 0
