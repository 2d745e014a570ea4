"""Programs that lock files on mounts: lockers.py count|rules|hold|try|sqlite ..."""
import errno
import fcntl
import multiprocessing
import os
import sqlite3
import struct
import sys
import time
from collections.abc import Callable


def lock(kind, file, operation):
    (fcntl.flock if kind == "flock" else fcntl.lockf)(file, operation)


def count(kind, path, times):
    """Add one, under the lock, so often."""
    with open(path, "r+") as file:
        for _ in range(int(times)):
            lock(kind, file, fcntl.LOCK_EX)
            file.seek(0)
            value = int(file.read())
            file.seek(0)
            file.write(str(value + 1))
            file.flush()
            lock(kind, file, fcntl.LOCK_UN)


def refused(file, operation, length=0, start=0):
    try:
        fcntl.lockf(file, operation | fcntl.LOCK_NB, length, start)
    except OSError as error:
        return error.errno in (errno.EAGAIN, errno.EACCES)
    return False


def verdict(what, good):
    print(("ok: " if good else "not ok: ") + what, flush=True)


def in_process(function, *arguments):
    """Locks belong to a process: run it in one of its own."""
    with multiprocessing.Pool(1) as pool:
        return pool.apply(function, arguments)


def try_range(path, operation, length, start):
    with open(path, "r+b") as file:
        return not refused(file, operation, length, start)


def who_is_in_the_way(path):
    with open(path, "r+b") as file:
        asked = struct.pack("hhqqi4x", fcntl.F_WRLCK, os.SEEK_SET, 0, 0, 0)
        kind, _, start, length, pid = struct.unpack(
            "hhqqi4x", fcntl.fcntl(file, fcntl.F_GETLK, asked))
        return kind, start, length, pid


def wait_and_tell(path, queue):
    with open(path, "r+b") as file:
        queue.put("waits")
        fcntl.lockf(file, fcntl.LOCK_EX)
        queue.put("has it")


def cross(first, second, queue, barrier):
    """Take one file, then want the other: two such processes are a circle."""
    with open(first, "r+b") as one, open(second, "r+b") as two:
        fcntl.lockf(one, fcntl.LOCK_EX)
        barrier.wait()
        try:
            fcntl.lockf(two, fcntl.LOCK_EX)
            queue.put(0)
        except OSError as error:
            queue.put(error.errno)


def rules(here, there):
    for path in (here, here + "2"):
        with open(path, "wb") as file:
            file.write(bytes(100))
    mine = open(here, "r+b")
    fcntl.lockf(mine, fcntl.LOCK_SH, 10, 0)
    verdict("shared locks of two nodes go together",
            in_process(try_range, there, fcntl.LOCK_SH, 10, 0))
    verdict("an exclusive one does not",
            not in_process(try_range, there, fcntl.LOCK_EX, 10, 5))
    verdict("other bytes are free",
            in_process(try_range, there, fcntl.LOCK_EX, 10, 10))
    found = in_process(who_is_in_the_way, there)
    verdict("F_GETLK names the range and the process in the way",
            found == (fcntl.F_RDLCK, 0, 10, os.getpid()))
    queue = multiprocessing.Queue()
    waiter = multiprocessing.Process(target=wait_and_tell, args=(there, queue))
    waiter.start()
    queue.get()
    time.sleep(0.5)
    verdict("a request waits while the lock is held", queue.empty())
    fcntl.lockf(mine, fcntl.LOCK_UN)
    verdict("and is granted when it is given up", queue.get(timeout=60) == "has it")
    waiter.join()
    barrier = multiprocessing.Barrier(2)
    pair = [multiprocessing.Process(target=cross, args=arguments) for arguments in (
        (here, here + "2", queue, barrier), (there + "2", there, queue, barrier))]
    for process in pair:
        process.start()
    results = sorted(queue.get(timeout=60) for _ in pair)
    verdict("a circle of two nodes is EDEADLK for one of them",
            results == [0, errno.EDEADLK])
    for process in pair:
        process.join()


def hold(path):
    file = open(path, "a")
    fcntl.flock(file, fcntl.LOCK_EX)
    print("held", flush=True)
    time.sleep(600)


def try_lock(path):
    with open(path, "a") as file:
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            sys.exit(3)  # 1 is any other error


def insert(path, times):
    rows = sqlite3.connect(path, timeout=120, isolation_level=None)
    for number in range(times):
        rows.execute("begin immediate")
        rows.execute("insert into rows values (?)", (f"{path} {number}",))
        rows.execute("commit")


def sqlite(here, *others):
    rows = sqlite3.connect(here, isolation_level=None)
    rows.execute("create table rows (text)")
    writers = [multiprocessing.Process(target=insert, args=(path, 30))
               for path in (here, *others)]
    for writer in writers:
        writer.start()
    for writer in writers:
        writer.join()
    verdict("SQLite reports no error to writers on three nodes",
            all(writer.exitcode == 0 for writer in writers))
    found = rows.execute("select count(*) from rows").fetchone()[0]
    sound = rows.execute("pragma integrity_check").fetchone()[0]
    verdict(f"and the file is whole: {found} rows, {sound}",
            (found, sound) == (90, "ok"))


if __name__ == "__main__":
    actions: dict[str, Callable[..., None]] = {
        "count": count, "rules": rules, "hold": hold, "try": try_lock,
        "sqlite": sqlite}
    actions[sys.argv[1]](*sys.argv[2:])
