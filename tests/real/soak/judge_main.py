"""One run of a judge: recovers, compares the data with the record, and commits until an error.

    judge_main.py JUDGE MOUNT RUN_DIR SEED

The file RUN_DIR/stop ends the run. It reports in RUN_DIR/wrong and RUN_DIR/error.
"""
import itertools
import os
import random
import sys
import time
import traceback
from collections.abc import Callable
from pathlib import Path

from judge import SLOTS, Judge, ProgramError, Record, Wrong, decode, sync_path, value_of
from judge_ext4 import Ext4
from judge_git import Git
from judge_lmdb import Lmdb
from judge_postgres import Postgres
from judge_sqlite import Sqlite, SqliteWal

JUDGES: dict[str, type[Judge]] = {
    "sqlite": Sqlite,
    "postgres": Postgres,
    "sqlite-wal": SqliteWal,
    "lmdb": Lmdb,
    "ext4": Ext4,
    "git": Git,
}
EXIT_ERROR = 3
NUMBERS_PER_RUN = 1_000_000
VERIFY_INTERVAL_S = 15
STEPS_AFTER_ERROR = 3


class Trial:
    def __init__(self, judge: Judge) -> None:
        self.judge = judge
        self.record = Record(judge.run_dir)
        self.counter = itertools.count(int(judge.run_dir.name) * NUMBERS_PER_RUN + 1)
        self.newest: dict[int, int] = {}  # by slot: no older transaction may show there
        self.verified_s = 0.0

    def read_slot(self, slot: int) -> int:
        value = self.judge.value(slot)
        number = decode(value or b"")
        if value is not None and (number % SLOTS != slot or value != value_of(number)):
            raise Wrong(f"slot {slot} has {len(value)} bytes that no transaction wrote")
        if number < self.newest.get(slot, 0):
            raise Wrong(f"slot {slot} has transaction {number or 'none'} instead of {self.newest[slot]}")
        return number

    def verify(self) -> None:
        acknowledged = self.record.of_all_runs("acknowledged")
        found = sorted(self.judge.numbers())
        if lost := sorted(acknowledged.difference(found)):
            raise Wrong(f"{len(lost)} of {len(acknowledged)} acknowledged transactions are lost, such as {lost[:5]}")
        if len(self.record.of_all_runs("attempted").intersection(found)) != len(found):
            raise Wrong("a transaction is listed twice, or was never attempted")
        self.newest = {number % SLOTS: number for number in found}
        for slot in range(SLOTS):
            number = self.read_slot(slot)
            if self.judge.transactional and number != self.newest.get(slot, 0):
                raise Wrong(f"slot {slot} has transaction {number}, which is not listed")
        self.judge.check()
        self.verified_s = time.monotonic()

    def commit(self) -> None:
        number = next(self.counter)
        self.record.add("attempted", number)
        self.judge.commit(number)
        self.record.add("acknowledged", number)
        self.newest[number % SLOTS] = number

    def read(self) -> None:
        self.read_slot(self.judge.chance.randrange(SLOTS))

    def start(self) -> None:
        if self.judge.run_dir.name == "0":
            self.judge.create()
            sync_path(self.judge.mount)
        self.judge.start()
        self.verify()

    def work(self) -> None:
        while not (self.judge.run_dir / "stop").exists():
            self.commit()
            self.read()
            if self.judge.chance.random() < 0.1:
                self.judge.maintain()
            if time.monotonic() > self.verified_s + VERIFY_INTERVAL_S:
                self.verify()

    def succeeds(self, action: Callable[[], None]) -> bool:
        expected: tuple[type[Exception], ...] = (Wrong, ProgramError, OSError, *self.judge.errors)
        try:
            action()
            return True
        except expected as error:
            traceback.print_exc()
            is_wrong = isinstance(error, Wrong) or self.judge.proves_damage(error)
            report = self.judge.run_dir / ("wrong" if is_wrong else "error")
            if not report.exists():
                report.write_text(" ".join(str(error).split())[:300] or repr(error))
            if is_wrong:
                os._exit(EXIT_ERROR)
            return False

    def play(self) -> bool:
        if not self.succeeds(self.start):
            return False
        if self.succeeds(self.work):
            return self.succeeds(self.judge.stop)
        # The clients of a database try again before an operator arrives.
        until_s = time.monotonic() + 5
        for action in (self.read, self.commit) * STEPS_AFTER_ERROR:
            if self.judge.transactional and time.monotonic() < until_s:
                self.succeeds(action)
        return False


def main(name: str, mount: str, run_dir: str, seed: str) -> None:
    chance = random.Random(f"{seed} {name} {Path(run_dir).name}")
    trial = Trial(JUDGES[name](Path(mount), Path(run_dir), chance))
    os._exit(0 if trial.play() else EXIT_ERROR)


if __name__ == "__main__":
    main(*sys.argv[1:])
