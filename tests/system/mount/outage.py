#!/usr/bin/env python3
"""The programs of outage_test.sh.

outage.py soft|hard DIR MARK END   writes, and touches MARK after each sync, until END exists
outage.py fill DIR                 writes until there is no space
"""

import errno
import os
import pathlib
import sys
import time

kind, directory = sys.argv[1:3]
OUTAGES = errno.ETIMEDOUT, errno.ECONNRESET, errno.EHOSTUNREACH


def insist(function, *arguments):
    while True:
        try:
            return function(*arguments)
        except OSError as error:
            if kind == 'hard' or error.errno not in OUTAGES:
                raise


def create(name, flags=0):
    return os.open(f'{directory}/{name}', os.O_RDWR | os.O_CREAT | flags)


def line(number):
    return b'%07d\n' % number


def write_steadily(mark, end):
    log, table = create('log', os.O_APPEND), create('table')
    count = 0
    while not end.exists():
        insist(os.write, log, line(count))
        insist(os.pwrite, table, line(count), 8 * count)
        insist(os.fsync, log)
        if kind == 'hard':
            os.mkdir(f'{directory}/new')
            os.rmdir(f'{directory}/new')
        count += 1
        mark.touch()
        time.sleep(0.002)
    for fd in log, table:
        insist(os.fsync, fd)
        os.posix_fadvise(fd, 0, 0, os.POSIX_FADV_DONTNEED)
        assert insist(os.pread, fd, 8 * count + 8, 0) == b''.join(map(line, range(count)))


def fill():
    fds = [create(f'fill{number}') for number in range(8)]
    try:
        for number in range(1000):
            os.pwrite(fds[number % 8], b'x' * 2**19, number // 8 * 2**20)
        sys.exit('the disks did not fill')
    except OSError as error:
        assert error.errno == errno.ENOSPC, error
    for fd in fds:
        os.fsync(fd)


if kind == 'fill':
    fill()
else:
    write_steadily(*map(pathlib.Path, sys.argv[3:]))
