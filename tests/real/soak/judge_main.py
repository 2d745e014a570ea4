"""One run of a judge: recovers, compares the data with the record, and commits until an error.

    judge_main.py JUDGE MOUNT RUN_DIR SEED

The file RUN_DIR/stop ends the run. It reports in RUN_DIR/wrong and RUN_DIR/error, and the errno in RUN_DIR/errno.
RUN_DIR/symptoms has the failed calls (losses.py). RUN_DIR/step is touched when a step begins, until the first error.
"""
import itertools
import json
import os
import random
import sys
import time
import traceback
from collections.abc import Callable
from pathlib import Path

from judge import NUMBERS_PER_RUN, SLOTS, Judge, ProgramError, Promise, Wrong, decode, sync_path, value_of
from judge_ext4 import Ext4
from judge_git import Git
from judge_lmdb import Lmdb
from judge_postgres import Postgres
from judge_saver import Saver
from judge_sqlite import Sqlite, SqliteWal

JUDGES: dict[str, type[Judge]] = {
    "sqlite": Sqlite,
    "postgres": Postgres,
    "sqlite-wal": SqliteWal,
    "lmdb": Lmdb,
    "ext4": Ext4,
    "git": Git,
    "saver": Saver,
    "laptop": Saver,
}
SHARED = "laptop"  # its hosts mount without `exclusive`, so their delegations make the changes of others wait
EXIT_ERROR = 3
VERIFY_INTERVAL_S = 15
STEPS_AFTER_ERROR = 3


class Trial:
    def __init__(self, judge: Judge) -> None:
        self.judge = judge
        self.record = judge.record
        self.counter = itertools.count(self.record.run_number * NUMBERS_PER_RUN + 1)
        self.last = 0  # acknowledged
        self.newest: dict[int, int] = {}  # by slot: no older transaction may show there
        self.verified_s = 0.0

    def read_slot(self, slot: int) -> int:
        value = self.judge.value(slot)
        number = decode(value or b"")
        if value is not None and (number % SLOTS != slot or value != value_of(number)):
            raise Wrong(f"slot {slot} has {len(value)} bytes that no transaction wrote")
        if number < self.newest.get(slot, 0):
            raise Wrong(f"slot {slot} has transaction {number or 'none'} instead of {self.newest[slot]}")
        if not self.judge.transactional:  # else it may be part of a transaction that has failed
            self.newest[slot] = number
        return number

    def verify(self) -> None:
        promises = self.record.promises()
        found = sorted(self.judge.numbers())
        attempted = {number for run in self.record.history() for number in run.numbers("attempted")}
        if len(attempted.intersection(found)) != len(found):
            raise Wrong("a transaction is listed twice, or was never attempted")
        self.require(promises, found, found)
        listed = {number % SLOTS: number for number in found}
        self.newest = {slot: max(listed.get(slot, 0), self.newest.get(slot, 0)) for slot in range(SLOTS)}
        in_slots = [self.read_slot(slot) for slot in range(SLOTS)]
        for slot, number in enumerate(in_slots):
            if self.judge.transactional and number != listed.get(slot, 0):
                raise Wrong(f"slot {slot} has transaction {number}, which is not listed")
        self.require(promises, found, in_slots)
        self.record.add("seen", *sorted(set(found) - promises[-1].known))
        self.judge.check()
        self.verified_s = time.monotonic()

    @staticmethod
    def require(promises: list[Promise], listed: list[int], survivors: list[int]) -> None:
        owed = {number for promise in promises for number in promise.owed(survivors)}
        if lost := sorted(owed.difference(listed)):
            raise Wrong(f"{len(lost)} of {len(owed)} transactions that must exist are lost, such as {lost[:5]}")

    def commit(self) -> None:
        number = next(self.counter)
        self.record.add("attempted", number)
        self.judge.commit(number)
        if self.judge.syncs or self.record.has("synchronous"):
            self.record.add("durable", number)
        self.record.add("acknowledged", number)
        self.last = number
        self.newest[number % SLOTS] = number

    def read(self) -> None:
        self.read_slot(self.judge.chance.randrange(SLOTS))

    def maintain(self) -> None:
        self.judge.maintain()
        if self.judge.maintenance_syncs:
            self.record.add("durable", self.last)

    def step(self, action: Callable[[], None]) -> None:
        self.record.flag("step")
        action()

    def start(self) -> None:
        if self.record.run_number == 0:
            self.judge.create()
            sync_path(self.judge.mount)
        self.step(self.judge.start)
        self.step(self.verify)
        if self.record.has("fresh"):
            self.record.add("durable", self.record.run_number * NUMBERS_PER_RUN)

    def work(self) -> None:
        while not self.record.has("stop"):
            self.step(self.commit)
            self.step(self.read)
            if self.judge.chance.random() < 0.1:
                self.step(self.maintain)
            if time.monotonic() > self.verified_s + VERIFY_INTERVAL_S:
                self.step(self.verify)

    def succeeds(self, action: Callable[[], object]) -> bool:
        expected: tuple[type[Exception], ...] = (Wrong, ProgramError, OSError, *self.judge.errors)
        try:
            action()
            return True
        except expected as error:
            traceback.print_exc()
            is_wrong = isinstance(error, Wrong) or self.judge.proves_damage(error)
            report = self.judge.run_dir / ("wrong" if is_wrong else "error")
            if not report.exists():
                if self.judge.reports_errno and isinstance(error, OSError):
                    report.with_name("errno").write_text(str(error.errno))
                report.with_name("symptoms").write_text(json.dumps(self.judge.symptoms(error)))
                report.write_text(" ".join(str(error).split())[:300] or repr(error))
            if is_wrong:
                os._exit(EXIT_ERROR)
            return False

    def play(self) -> bool:
        if not self.succeeds(self.start):
            return False
        if self.succeeds(self.work):
            return self.succeeds(self.judge.stop)
        # The clients of a database try again before an operator arrives. An error permits no older state.
        until_s = time.monotonic() + 5
        for action in (self.read, self.commit) * STEPS_AFTER_ERROR:
            if self.judge.transactional and time.monotonic() < until_s:
                self.succeeds(action)
        if self.judge.list_file:
            self.judge.pause()
            self.succeeds(self.judge.numbers)
        return False


def main(name: str, mount: str, run_dir: str, seed: str) -> None:
    chance = random.Random(f"{seed} {name} {Path(run_dir).name}")
    trial = Trial(JUDGES[name](Path(mount), Path(run_dir), chance))
    os._exit(0 if trial.play() else EXIT_ERROR)


if __name__ == "__main__":
    main(*sys.argv[1:])
