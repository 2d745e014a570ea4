"""What all judges share: their data, their record, and the interface of a program.

A transaction has a number. It adds that number to a list, and replaces the value of one slot.
The number determines both the slot and the value. Numbers grow, also from one run to the next.
"""
import abc
import os
import random
import subprocess
import time
from collections.abc import Collection
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from losses import Symptom, symptoms_in
from processes import text_of

SLOTS = 12
NUMBER_BYTES = 8
NUMBERS_PER_RUN = 1_000_000


class Wrong(Exception):
    """The program got an answer that a stopped disk cannot explain."""


class ProgramError(Exception):
    """The program or its checker failed. If a stopped disk is the reason, a restart cures that."""


def encode(number: int) -> bytes:
    return number.to_bytes(NUMBER_BYTES, "big")


def decode(data: bytes) -> int:
    return int.from_bytes(data[:NUMBER_BYTES], "big")


def value_of(number: int) -> bytes:
    """Some values fit into a log entry, and others need a chunk."""
    chance = random.Random(number)
    return encode(number) + chance.randbytes(chance.randrange(chance.choice((500, 20_000, 150_000))))


def execute(*words: object, complaint: bytes | None = None, **options: Any) -> bytes:
    """The child closes copies of all open files, which commits their data. So have none open on raftfs.

    A complaint on standard error is a failure, whatever the exit status.
    """
    result = subprocess.run([str(word) for word in words], capture_output=True, **options)
    if result.returncode != 0 or (complaint and complaint in result.stderr):
        output = (result.stderr + result.stdout[:2000]).decode(errors="replace")
        raise ProgramError(f"{Path(str(words[0])).name} {words[1]}: status {result.returncode}: {output}")
    return result.stdout


def sync_path(path: Path) -> None:
    fd = os.open(path, os.O_RDONLY)
    try:
        os.fsync(fd)
    finally:
        os.close(fd)


class Record:
    """What a run has done, in files outside raftfs.

    The judge adds numbers to these states:
        attempted, acknowledged
        seen         it has found them in the list
        durable      all that it has acknowledged or seen up to this number survives a power cut

    The operator sets these flags:
        fresh        the run is the first on its mount, so it begins with the cluster's state
        synchronous  its mount commits each change of a name, and each close
        interrupted  a command of the run before may have ended halfway
        cut          its mount has ended as in a power cut
    """

    def __init__(self, run_dir: Path) -> None:
        self.dir = run_dir
        self.run_number = int(run_dir.name)

    def add(self, state: str, *numbers: int) -> None:
        with open(self.dir / state, "a") as file:
            file.writelines(f"{number}\n" for number in numbers)

    def numbers(self, state: str) -> set[int]:
        return {int(line) for line in text_of(self.dir / state).split("\n")[:-1]}

    def count(self, state: str) -> int:
        return text_of(self.dir / state).count("\n")

    def flag(self, name: str) -> None:
        (self.dir / name).touch()

    def has(self, name: str) -> bool:
        return (self.dir / name).exists()

    def history(self) -> list["Record"]:
        """This run and the earlier ones. A run that was taken over must see nothing of later ones."""
        return [Record(self.dir.with_name(str(number))) for number in range(self.run_number + 1)]

    def promises(self) -> list["Promise"]:
        """What this run must find."""
        return [Promise(run.run_number, run.numbers("acknowledged") | run.numbers("seen"),
                        max(run.numbers("durable"), default=0) if run.has("cut") and run.dir != self.dir else None)
                for run in self.history()]


@dataclass
class Promise:
    """The transactions that one run has made or seen."""
    run_number: int
    known: set[int]
    durable: int | None  # after a power cut, the last one that must survive; else all must

    def owed(self, found: Collection[int]) -> set[int]:
        """A power cut leaves a prefix: a part of a transaction that survives needs all that the run knew before it."""
        if self.durable is None:
            return self.known
        last = max((number for number in found if number // NUMBERS_PER_RUN == self.run_number), default=0)
        return {number for number in self.known if number <= self.durable or number < last}


class Judge(abc.ABC):
    """A program with its files in `mount`. `run_dir` is local, and new for each run."""

    errors: tuple[type[Exception], ...] = ()  # of its library
    transactional = True  # list and slot change atomically, and the program may continue after an error
    syncs = True  # a commit survives a power cut on each kind of mount
    maintenance_syncs = False  # maintain() makes all earlier commits durable
    maps_for_writing = False  # a full quota may then refuse its pages, which write(2) has not accepted (Q10)
    reports_errno = False  # its errors have the errno of the call that failed
    kernel_writes = False  # through a mapping or a loop device
    list_file = ""  # below the mount: the list as decimal numbers, if other clients can read it
    lock_file = ""  # below the mount: a file that is locked while the program runs
    pause_s = 0.25

    def __init__(self, mount: Path, run_dir: Path, chance: random.Random) -> None:
        self.mount = mount
        self.run_dir = run_dir
        self.record = Record(run_dir)
        self.chance = chance

    def pause(self) -> None:
        """Paces the load. Call it between a write and its sync, so that faults meet unsynced data."""
        time.sleep(self.chance.uniform(0, 2 * self.pause_s))

    @abc.abstractmethod
    def create(self) -> None:
        """Makes the files, before the first fault."""

    @abc.abstractmethod
    def start(self) -> None:
        """Recovers as after a power cut. It must not repair damage."""

    @abc.abstractmethod
    def commit(self, number: int) -> None:
        """Its return acknowledges the transaction."""

    @abc.abstractmethod
    def numbers(self) -> list[int]:
        """The list of transactions."""

    @abc.abstractmethod
    def value(self, slot: int) -> bytes | None:
        """None if the slot is empty."""

    @abc.abstractmethod
    def check(self) -> None:
        """Runs the program's own checker."""

    @abc.abstractmethod
    def maintain(self) -> None:
        """Occasional larger work, which changes neither list nor slots."""

    def stop(self) -> None:
        """Shuts down in order."""

    def proves_damage(self, error: Exception) -> bool:
        """Whether only wrong data can cause this error."""
        return False

    def symptoms(self, error: Exception) -> list[Symptom]:
        """The failed calls that may be behind this error. Without one, no earlier loss explains it."""
        return symptoms_in(str(error))

    @staticmethod
    def release(mount: Path, run_dir: Path) -> bool:
        """Frees what outlives the processes of a run. It must not block, and is repeated until it returns True."""
        return True
