"""A program that saves by rename and never syncs, as editors and scripts do. The list and each slot are files.

Beside it, an unrelated process holds a lock on the same mount, and writes files of its own.
"""
import contextlib
import errno
import fcntl
import itertools
import os
import time
import traceback
from pathlib import Path
from typing import NoReturn

from judge import SLOTS, Judge, ProgramError, Wrong, value_of

SLOT_DIRS = 3  # the order of changes must also hold between directories
CARGO = bytes(range(256)) * 100
NEIGHBOUR_PAUSE_S = 0.2
EXIT_WRONG = 255  # of the neighbour; other statuses are errno values


def write_file(path: Path, data: bytes) -> None:
    fd = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o644)
    try:
        while data:
            data = data[os.write(fd, data):]
    finally:
        try:
            os.close(fd)
        except OSError as error:
            if error.errno == errno.EDQUOT:
                raise Wrong(f"a quota has refused data of {path.name} that write(2) had accepted") from error
            raise


def save(path: Path, data: bytes) -> None:
    write_file(path.with_suffix(".new"), data)
    path.with_suffix(".new").rename(path)


class Saver(Judge):
    transactional = False
    syncs = False
    pause_s = 0.1  # so short that the saves are a burst, which a fast mount delegates (H19)
    reports_errno = True
    list_file = "list"
    lock_file = "neighbour/lock"

    def slot_path(self, slot: int) -> Path:
        return self.mount / f"slots{slot % SLOT_DIRS}" / str(slot)

    def cargo_paths(self) -> list[Path]:
        return [self.slot_path(slot).with_name("cargo") for slot in range(SLOT_DIRS)]

    def create(self) -> None:
        for path in self.mount / self.lock_file, *map(self.slot_path, range(SLOT_DIRS)):
            path.parent.mkdir()
        save(self.mount / self.list_file, b"")
        save(self.cargo_paths()[0], CARGO)

    def start(self) -> None:
        self.listed: list[int] = []
        self.neighbour = os.fork()
        if self.neighbour == 0:
            self.be_neighbour()

    def write_under_lock(self) -> None:
        path = self.mount / self.lock_file
        fd = os.open(path, os.O_RDWR | os.O_CREAT, 0o644)
        fcntl.flock(fd, fcntl.LOCK_EX)
        for count in itertools.count():
            data = b"%20d" % count
            os.pwrite(fd, data, 0)
            write_file(path.with_name("state"), data)
            time.sleep(NEIGHBOUR_PAUSE_S)
            found = os.pread(fd, len(data), 0), path.with_name("state").read_bytes()
            if found != (data, data):
                raise Wrong(f"the neighbour wrote {count}, and read {found}")
            if (self.run_dir / "stop").exists():
                return

    def be_neighbour(self) -> NoReturn:
        try:
            self.write_under_lock()
        except Exception as error:
            traceback.print_exc()
            os._exit(getattr(error, "errno", None) or EXIT_WRONG)
        os._exit(0)

    def check_neighbour(self, wait_flags: int) -> None:
        pid, status = os.waitpid(self.neighbour, wait_flags) if self.neighbour else (0, 0)
        if pid == 0:
            return
        self.neighbour, code = 0, os.waitstatus_to_exitcode(status)
        if code == EXIT_WRONG:
            raise Wrong("the neighbour with the lock got a wrong answer; see the log")
        if code > 0:
            raise OSError(code, f"{os.strerror(code)} in the neighbour with the lock")
        if code < 0:
            raise ProgramError(f"the neighbour with the lock got signal {-code}")

    def commit(self, number: int) -> None:
        self.pause()
        listed = self.numbers()
        save(self.slot_path(number % SLOTS), value_of(number))
        listed = [*listed, number]
        save(self.mount / self.list_file, b"".join(b"%d\n" % each for each in listed))
        self.listed = listed

    def numbers(self) -> list[int]:
        content = (self.mount / self.list_file).read_bytes()
        if not all(word.isdigit() for word in content.split()):
            raise Wrong(f"the list has {len(content)} bytes that no transaction wrote")
        found = [int(word) for word in content.split()]
        if found[:len(self.listed)] != self.listed:
            raise Wrong(f"the list went back from {len(self.listed)} to {len(found)} transactions")
        self.listed = found
        self.check_neighbour(os.WNOHANG)
        return found

    def value(self, slot: int) -> bytes | None:
        try:
            return self.slot_path(slot).read_bytes()
        except FileNotFoundError:
            return None

    def find_cargo(self) -> Path:
        for path in self.cargo_paths():
            with contextlib.suppress(FileNotFoundError):
                if path.read_bytes() == CARGO:
                    return path
        raise Wrong("a file was copied and then removed, and no whole copy is left")

    def check(self) -> None:
        self.find_cargo()

    def maintain(self) -> None:
        """Moves a file to another directory, as `gzip <a >b && rm a` does."""
        old = self.find_cargo()
        write_file(self.chance.choice([path for path in self.cargo_paths() if path != old]), CARGO)
        old.unlink()

    def stop(self) -> None:
        self.check_neighbour(0)
