"""lock_faults.py silent|outage HERE THERE PID...: locks while these processes stand still.

silent: the mount THERE, which loses its session.
outage: the node of the mount THERE; the session lasts.
"""
import contextlib
import errno
import mmap
import os
import signal
import sys
from fcntl import F_WRLCK, flock, lockf
from pathlib import Path

from lock_programs import (EX, HANGS, NB, UN, Program, add_one, end_programs, in_the_way,
                           msync, soon)
from lockers import verdict

NEW = b"of the new owner".ljust(mmap.PAGESIZE)
FILES = 200


def has_stopped(pid):
    try:
        states = {path.read_text().rpartition(")")[2].split()[0]
                  for path in Path(f"/proc/{pid}/task").glob("*/stat")}
        # A thread that writes out a mapping waits in the kernel for the stopped ones.
        return states - {"D"} == {"T"}
    except (FileNotFoundError, ProcessLookupError):  # a thread has ended
        return False


def stop(pids):
    """Threads run on until one of them has taken the signal."""
    for pid in pids:
        os.kill(int(pid), signal.SIGSTOP)
    assert soon(lambda: all(map(has_stopped, pids)))


def resume(pids):
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(int(pid), signal.SIGCONT)


def open_again(fd, flags):
    os.close(os.open(f"/proc/self/fd/{fd}", flags))


def write_and_sync(fd, data):
    os.pwrite(fd, data, 0)
    os.fsync(fd)


CHANGES = {
    "write": (write_and_sync, b"late"),
    "ftruncate": (os.ftruncate, 0),
    "O_TRUNC": (open_again, os.O_WRONLY | os.O_TRUNC),
    "fallocate": (os.posix_fallocate, 0, 1 << 20),
    "fchmod": (os.fchmod, 0o600),
    "fchown": (os.fchown, 1, 1),
    "futimens": (os.utime, (1, 1)),
    "setxattr": (os.setxattr, "user.late", b"1"),
    "removexattr": (os.removexattr, "user.kept"),
}


def copy_from(fd, path):
    os.copy_file_range(os.open(path, os.O_RDONLY), fd, 4, 0, 0)


def by_name(_, function, *paths):
    function(*paths)


def state_of(fd):
    seen = os.fstat(fd)
    return os.pread(fd, 2 * len(NEW), 0), seen.st_ctime_ns


def lock_another(_, path):
    flock(os.open(path, os.O_RDWR | os.O_CREAT), EX)


def lock_many(directory):
    """One call for each file, because a call has a time limit."""
    program = Program("/dev/null")
    for number in range(FILES):
        result = program(lock_another, f"{directory}/{number}")
        assert result == 0, f"file {number}: {result}"


def holder(path):
    program = Program(path)
    assert program(write_and_sync, bytes(len(NEW))) == 0
    assert program(os.setxattr, "user.kept", b"1") == 0
    assert program(flock, EX) == 0
    return program


def take_over(program):
    """The program has the lock. Returns the state in which it leaves the file."""
    assert program(write_and_sync, NEW) == 0
    return program(state_of)


def check_fence(old, there):
    path, other = f"{there}/changed", f"{there}/source"
    changes = {**CHANGES, "copy_file_range": (copy_from, other),
               "link": (by_name, os.link, path, f"{there}/link"),
               "rename onto it": (by_name, os.rename, other, path),
               "unlink": (by_name, os.unlink, path)}
    for name, call in changes.items():
        verdict(f"after a lost lock {name} fails", old(*call) == errno.EIO)


def silent(here, there, pids):
    assert Program(f"{there}/source")(write_and_sync, b"late") == 0
    lock_many(there)
    last = Program(f"{here}/{FILES - 1}")
    last.begin(flock, EX)
    names = ("changed", "under way", "mapped", "unlocked")
    old = {name: holder(f"{there}/{name}") for name in names}
    new = {name: Program(f"{here}/{name}") for name in names}
    for name in ("mapped", "unlocked"):
        assert old[name](add_one) == 0
    assert old["unlocked"](flock, UN) == 0
    untaken = holder(f"{there}/untaken")

    stop(pids)
    old["under way"].begin(os.ftruncate, 0)
    new["changed"].begin(flock, EX | NB)
    new["mapped"].begin(in_the_way)
    verdict("a silent borrower does not block flock -n", new["changed"].result() == errno.EAGAIN)
    verdict("or F_GETLK", new["mapped"].result() == (F_WRLCK, 0))
    for program in new.values():
        program.begin(flock, EX)
    assert all(program.result() == 0 for program in new.values())
    # After the unlock the mount writes the page, unless it is stopped first.
    is_lost = {"mapped": True, "unlocked": not any(new["unlocked"](state_of)[0])}
    left = {name: take_over(program) for name, program in new.items()}
    verdict(f"all {FILES} locks of an ended session go in a quiet cluster", last.result() == 0)
    resume(pids)

    verdict("a truncation that was under way fails", old["under way"].result() == errno.EIO)
    check_fence(old["changed"], there)
    verdict("a lock that nobody took goes on",
            [untaken(write_and_sync, b"late"), Program(f"{here}/untaken")(flock, EX | NB)] == [0, errno.EAGAIN])
    for name in ("mapped", "unlocked"):
        assert old[name](flock, UN) == 0
        verdict(f"msync reports lost changes: {name}",
                old[name](msync) == (errno.EIO if is_lost[name] else 0))
    for name in names:
        verdict(f"the file is as its new owner left it: {name}", new[name](state_of) == left[name])
    verdict("after the unlock, only a new descriptor can change the file",
            [old["changed"](flock, UN), old["changed"](os.ftruncate, 0),
             Program(f"{there}/changed")(os.ftruncate, 0)] == [0, errno.ESTALE, 0])


def outage(here, there, pids):
    names = ("waits", "leaves", "asks", "releases", "borrows")
    ours = {name: Program(f"{here}/{name}") for name in names}
    theirs = {name: Program(f"{there}/{name}") for name in names}
    for name in ("waits", "leaves", "asks"):
        assert ours[name](lockf, EX) == 0 and theirs[name](lockf, EX | NB) == errno.EAGAIN
    assert theirs["releases"](lockf, EX) == 0
    assert ours["releases"].waits(lockf, EX)
    assert theirs["waits"].waits(lockf, EX) and theirs["leaves"].waits(lockf, EX)
    assert theirs["asks"](lockf, EX | NB) == errno.EAGAIN

    stop(pids)
    theirs["asks"].begin(lockf, EX)
    theirs["borrows"].begin(lockf, EX)
    theirs["releases"].begin(lockf, UN)
    os.kill(theirs["leaves"].process.pid, signal.SIGUSR1)
    verdict("a signal ends a wait in an outage", theirs["leaves"].result() == errno.EINTR)
    verdict("new requests fail at the time limit",
            all(theirs[name].result() not in (0, HANGS) for name in ("asks", "borrows")))
    verdict("an unlock succeeds", theirs["releases"].result() == 0)
    verdict("a request that waited goes on waiting", theirs["waits"].result(2) == HANGS)
    resume(pids)

    verdict("the unlock reaches the cluster afterwards", ours["releases"].result() == 0)
    verdict("the request that waited gets the lock",
            [ours["waits"](lockf, UN), theirs["waits"].result()] == [0, 0])
    for name in ("leaves", "asks", "borrows"):
        program = ours[name]
        verdict(f"a request that has failed keeps nobody out: {name}",
                program(lockf, UN) == 0 and soon(lambda p=program: p(lockf, EX | NB) == 0))


if __name__ == "__main__":
    try:
        scene = {"silent": silent, "outage": outage}[sys.argv[1]]
        scene(sys.argv[2], sys.argv[3], sys.argv[4:])
    finally:
        resume(sys.argv[4:])
        end_programs()
