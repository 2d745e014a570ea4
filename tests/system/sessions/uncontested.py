"""uncontested.py SCENE ARGUMENT...: the programs of uncontested_test.sh."""
import errno
import os
import shutil
import signal
import sqlite3
import subprocess
import sys
import time

from lockers import verdict

PATIENCE_S = 120
CAT, TRUE = shutil.which("cat"), shutil.which("true")


def connect(path, timeout=PATIENCE_S):
    return sqlite3.connect(path, timeout=timeout, isolation_level=None)


def count(database):
    return database.execute("select count(*) from t").fetchall()[0][0]


def readers(here, there):
    first, second = connect(f"{here}/db"), connect(f"{there}/db")
    first.execute("create table t (a)")
    time.sleep(1.2)  # a mount that has written takes no shared delegation for a second
    for statement in "begin", "select * from t", "commit":
        for database in first, second:
            database.execute(statement).fetchall()
    for _ in range(100):
        assert count(first) == count(second) == 0
    first.execute("begin")
    count(first)
    try:
        connect(f"{there}/db", timeout=0).execute("insert into t values (1)")
        verdict("a reader keeps a writer on another host out", False)
    except sqlite3.OperationalError as error:
        verdict("a reader keeps a writer on another host out", "locked" in str(error))
    first.execute("commit")
    second.execute("insert into t values (1)")
    verdict("a reader on another host sees the next commit", count(first) == 1)


def wal(fast, other):
    database = connect(f"{fast}/wal")
    for statement in "pragma journal_mode=wal", "pragma synchronous=normal", "create table t (a)":
        database.execute(statement)
    for _ in range(200):
        database.execute("insert into t values (1)")
    database.close()
    verdict("the next host has all transactions", count(connect(f"{other}/wal")) == 200)


def builds(here):
    shutil.copy(TRUE, f"{here}/true")
    for number in range(10):
        shutil.copyfile(TRUE, f"{here}/object{number % 2}")
    verdict("a new program starts", not any(subprocess.call([f"{here}/true"]) for _ in range(50)))


def error_of(function, *arguments):
    try:
        function(*arguments)
    except OSError as error:
        return error.errno
    return 0


def open_to_write(path, flags=0):
    os.close(os.open(path, os.O_WRONLY | flags))


def is_busy(path):
    return error_of(open_to_write, path) == errno.ETXTBSY


def soon(function, *arguments):
    end = time.monotonic() + PATIENCE_S
    while not function(*arguments):
        if time.monotonic() > end:
            return False
        time.sleep(0.1)
    return True


def start(path):
    return subprocess.Popen(["cat"], executable=path, stdin=subprocess.PIPE, stdout=subprocess.PIPE)


def ends_well(program):
    return program.communicate(b"word")[0] == b"word" and program.returncode == 0


def install(path):
    shutil.copy(CAT, f"{path}.new")
    os.rename(f"{path}.new", path)


def programs(first, second, first_pid):
    here, there = f"{first}/cat", f"{second}/cat"
    install(here)
    program = start(there)
    verdict("another host cannot write to a running program", soon(is_busy, here))
    verdict("nor empty it",
            error_of(open_to_write, here, os.O_TRUNC) == error_of(os.truncate, here, 0) == errno.ETXTBSY)
    verdict("but can run it", ends_well(start(here)))
    install(here)
    verdict("and replace it by a rename", not is_busy(here) and ends_well(program))

    verdict("a program that has ended keeps nobody out", ends_well(start(there)) and not is_busy(here))
    with open(here, "ab"):
        verdict("a program does not start while another host writes it",
                soon(lambda: error_of(lambda: ends_well(start(there))) == errno.ETXTBSY))
    verdict("it starts right after the close", ends_well(start(there)))

    program = start(here)
    assert soon(is_busy, there)
    os.kill(int(first_pid), signal.SIGSTOP)
    verdict("a silent host keeps no writer out", not is_busy(there))
    os.kill(int(first_pid), signal.SIGCONT)
    verdict("it takes its lock again", soon(is_busy, there))
    os.kill(int(first_pid), signal.SIGKILL)
    open_to_write(f"{first}/after", os.O_CREAT)
    verdict("and has it after a crash of its mount", soon(is_busy, there))
    verdict("its program has not noticed", ends_well(program))


if __name__ == "__main__":
    globals()[sys.argv[1]](*sys.argv[2:])
