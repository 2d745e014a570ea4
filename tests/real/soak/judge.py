"""What all judges share: their data, their record, and the interface of a program.

A transaction has a number. It adds that number to a list, and replaces the value of one slot.
The number determines both the slot and the value. Numbers grow, also from one run to the next.
"""
import abc
import os
import random
import subprocess
import time
from pathlib import Path
from typing import Any

from processes import text_of

SLOTS = 12
NUMBER_BYTES = 8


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


def execute(*words: object, **options: Any) -> bytes:
    """The child closes copies of all open files, which commits their data. So have none open on raftfs."""
    result = subprocess.run([str(word) for word in words], capture_output=True, **options)
    if result.returncode != 0:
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
    """The numbers that were "attempted" and "acknowledged". Each run has its own files, outside raftfs."""

    def __init__(self, run_dir: Path) -> None:
        self.dir = run_dir

    def add(self, state: str, number: int) -> None:
        with open(self.dir / state, "a") as file:
            file.write(f"{number}\n")

    def own_count(self, state: str) -> int:
        return text_of(self.dir / state).count("\n")

    def of_all_runs(self, state: str) -> set[int]:
        return {int(line) for path in self.dir.parent.glob(f"*/{state}") for line in text_of(path).split("\n")[:-1]}


class Judge(abc.ABC):
    """A program with its files in `mount`. `run_dir` is local, and new for each run."""

    errors: tuple[type[Exception], ...] = ()  # of its library
    transactional = True  # list and slot change atomically, and the program may continue after an error
    pause_s = 0.25

    def __init__(self, mount: Path, run_dir: Path, chance: random.Random) -> None:
        self.mount = mount
        self.run_dir = run_dir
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
        """Returns when the transaction is durable."""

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

    @staticmethod
    def release(mount: Path, run_dir: Path) -> bool:
        """Frees what outlives the processes of a run. It must not block, and is repeated until it returns True."""
        return True
