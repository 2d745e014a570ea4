"""lock_rules.py LOCAL MOUNT1 MOUNT2: each scene must end as on the local file system."""
import errno
import mmap
import os
import signal
import sqlite3
import struct
import sys
import threading
from fcntl import F_WRLCK, flock, lockf

from lock_programs import (EX, NB, SH, UN, Program, add_one, end_programs, in_the_way,
                           msync, soon)
from lockers import verdict

WORKERS = 32  # of a mount


def convert_and_leave(fd):
    flock(fd, EX)
    flock(fd, UN)


def two_holders_convert(here, there):
    a, b = Program(here), Program(there)
    return [a(flock, SH), b(flock, SH), a.waits(convert_and_leave), b(convert_and_leave),
            a.result()] == [0, 0, True, 0, 0]


def a_refused_conversion_gives_up_the_lock(here, there):
    a, b = Program(here), Program(there)
    return [a(flock, SH), b(flock, SH), a(flock, EX | NB),
            b(flock, EX | NB)] == [0, 0, errno.EAGAIN, 0]


def the_only_holder_converts_before_a_waiting_writer(here, there):
    a, writer = Program(here), Program(there)
    return [a(flock, SH), writer.waits(flock, EX), a(flock, EX | NB), a(flock, UN),
            writer.result()] == [0, True, 0, 0, 0]


def a_reader_passes_a_waiting_writer(here, there):
    job, step, writer = Program(here), Program(here), Program(there)
    return all([job(kind, SH), writer.waits(kind, EX), step(kind, SH), job(kind, UN),
                step(kind, UN), writer.result()] == [0, True, 0, 0, 0, 0]
               for kind in (flock, lockf))


def a_downgrade_lets_a_reader_pass_a_writer(here, there):
    a, writer, reader = Program(here), Program(there), Program(there)
    return [a(lockf, EX), writer.waits(lockf, EX), reader.waits(lockf, SH), a(lockf, SH),
            reader.result()] == [0, True, True, 0, 0]


def lock_in_thread(fd):
    thread = threading.Thread(target=lockf, args=(fd, EX))
    thread.start()
    thread.join()


def getlk_names_the_process(here, there):
    a, b = Program(here), Program(there)
    return [a(lock_in_thread), b(in_the_way)] == [0, (F_WRLCK, a.process.pid)]


def an_interrupted_wait_leaves_nothing(here, there):
    a, b = Program(here), Program(there)
    before = [a(lockf, EX), b.waits(lockf, EX)]
    os.kill(b.process.pid, signal.SIGUSR1)
    return before + [b.result(), a(lockf, UN), a(lockf, EX)] == [0, True, errno.EINTR, 0, 0]


def count(fd, kind, times, syncs):
    for _ in range(times):
        kind(fd, EX)
        add_one(fd)
        if syncs:
            msync(fd)
        kind(fd, UN)


def counter_of(fd, kind):
    kind(fd, SH)
    return struct.unpack("q", os.pread(fd, 8, 0))[0]


def count_together(paths, kind, times, syncs):
    programs = [Program(path) for path in paths]
    programs[0](os.ftruncate, mmap.PAGESIZE)
    for program in programs:  # each has the page, and the first had the table
        program(count, kind, 1, syncs)
    for program in programs:
        program.begin(count, kind, times, syncs)
    return (all(program.result() == 0 for program in programs)
            and programs[0](counter_of, kind) == len(paths) * (times + 1))


def a_mapped_counter_with_msync_loses_nothing(here, there):
    return count_together((here, there), lockf, 40, True)


def a_mapped_counter_without_msync_loses_nothing(here, there):
    return count_together((here, there), flock, 40, False)


def many_programs_count_in_a_mapping(here, there):
    return count_together([here] * (WORKERS + 4) + [there], lockf, 1, False)


SCENES = [two_holders_convert, a_refused_conversion_gives_up_the_lock,
          the_only_holder_converts_before_a_waiting_writer,
          a_reader_passes_a_waiting_writer, a_downgrade_lets_a_reader_pass_a_writer,
          getlk_names_the_process, an_interrupted_wait_leaves_nothing,
          a_mapped_counter_with_msync_loses_nothing,
          a_mapped_counter_without_msync_loses_nothing, many_programs_count_in_a_mapping]

DATABASES: dict[str, sqlite3.Connection] = {}


def sql(_, path, statement):
    if path not in DATABASES:
        DATABASES[path] = sqlite3.connect(path, timeout=0, isolation_level=None)
    try:
        return DATABASES[path].execute(statement).fetchall()
    except sqlite3.OperationalError:
        return "refused"


def close_database(_, path):
    DATABASES.pop(path).close()


def wal_mode(here, there):
    a, beside, b = (Program("/dev/null") for _ in range(3))
    insert = "insert into rows values (1)"
    a(sql, here, "pragma journal_mode=wal")
    a(sql, here, "create table rows (number)")
    verdict("SQLite in WAL mode works for two programs on one mount",
            [a(sql, here, insert), beside(sql, here, insert)] == [0, 0])
    verdict("it is refused on a second mount", b(sql, there, insert) == "refused")
    verdict("which sees an exclusive lock, and so never trusts that index",
            Program(f"{there}-shm")(in_the_way)[0] == F_WRLCK)
    verdict("SQLite goes on working on the first", a(sql, here, insert) == 0)
    a(close_database, here)
    beside(close_database, here)
    verdict("when that has closed it, the second finds all rows",
            soon(lambda: b(sql, there, "select count(*) from rows") == [(3,)]))


def open_and_close(_, path, flags):
    os.close(os.open(path, flags))


def berkeley_db(here, there):
    a, beside, b = Program(here), Program(here), Program("/dev/null")
    verdict("a second mount cannot open the region of a Berkeley DB, except for reading",
            [b(open_and_close, there, flags) for flags in (os.O_RDWR, os.O_RDWR | os.O_CREAT, os.O_RDONLY)]
            == [errno.ENOLCK, errno.ENOLCK, 0])
    assert beside(os.close) == 0 and a(add_one_to_page) == 0
    verdict("that lasts while one program has it open", b(open_and_close, there, os.O_RDWR) == errno.ENOLCK)
    a.process.kill()
    verdict("then the second mount gets the region, with its last changes",
            soon(lambda: b(open_and_close, there, os.O_RDWR) == 0) and Program(there)(os.read, 1) == b"\1")


def add_one_to_page(fd):
    os.ftruncate(fd, mmap.PAGESIZE)
    add_one(fd)


def other_files_are_no_index(here, there):
    a, b = Program(here), Program(there)
    a(os.write, bytes(200))
    verdict("other files may be locked at the bytes of SQLite's index",
            [a(lockf, SH, 1, 128), b(lockf, SH, 1, 128), b(lockf, EX, 1, 120)] == [0, 0, 0])


def main(local, here, there):
    places = {"local": (local, local), "one mount": (here, here), "two mounts": (here, there)}
    for scene in SCENES:
        for place, pair in places.items():
            good = scene(*(f"{directory}/{scene.__name__} {place}" for directory in pair))
            verdict(f"{scene.__name__.replace('_', ' ')}: {place}", good)
            end_programs()
    other_files_are_no_index(f"{here}/plain", f"{there}/plain")
    wal_mode(f"{here}/wal.db", f"{there}/wal.db")
    berkeley_db(f"{here}/__db.001", f"{there}/__db.001")
    end_programs()


if __name__ == "__main__":
    main(*sys.argv[1:])
