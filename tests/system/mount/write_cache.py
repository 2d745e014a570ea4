#!/usr/bin/env python3
"""The write cache, rules Q1 to Q7: write_cache.py MOUNT OTHER PID LOG-COMMAND...

MOUNT and OTHER show one tree through two nodes. PID is the process of MOUNT.
"""

import ctypes
import errno
import os
import random
import re
import signal
import subprocess
import sys
import traceback

here, there, mount_pid = sys.argv[1], sys.argv[2], int(sys.argv[3])
BLOCK = 4096
CALLS = 600
KEEP_SIZE = 0x01
PUNCH_HOLE = 0x02
ZERO_RANGE = 0x10
draw = random.Random(1)


def entries(fd, pattern='write|fallocate'):
    log = subprocess.run(sys.argv[4:], capture_output=True, text=True, check=True).stdout
    return len(re.findall(rf'\b(?:{pattern}) {os.fstat(fd).st_ino}\b', log))


def create(name, flags=0):
    """After a hole is punched, no directory delegation takes the writes to the open file."""
    os.close(os.open(f'{there}/{name}', os.O_CREAT, 0o644))
    fd = os.open(f'{here}/{name}', os.O_RDWR | flags)
    assert ctypes.CDLL(None).fallocate64(fd, KEEP_SIZE | PUNCH_HOLE, ctypes.c_int64(0), ctypes.c_int64(1)) == 0
    return fd


def elsewhere(name):
    with open(f'{there}/{name}', 'rb') as file:
        return file.read()


def delegate(fd, data):
    """Writes and reads back until the mount has asked for the delegation."""
    before = entries(fd, 'hold-file')
    for _ in range(200):
        for _ in range(3):
            os.pwrite(fd, data, 0)
            os.fstat(fd)
        if entries(fd, 'hold-file') > before:
            return
    raise AssertionError('no delegation')


def scattered_writes_and_reads_need_few_commits():
    fd, model = create('scattered'), bytearray()
    for _ in range(CALLS):
        offset, data = draw.randrange(3000000), draw.randbytes(draw.randint(1, 2 * BLOCK))
        model.extend(bytes(max(0, offset + len(data) - len(model))))
        model[offset:offset + len(data)] = data
        os.pwrite(fd, data, offset)
        offset = draw.randrange(len(model))
        assert os.pread(fd, 3 * BLOCK, offset) == model[offset:offset + 3 * BLOCK]
        assert os.lseek(fd, 0, os.SEEK_END) == len(model)
    os.fsync(fd)
    assert entries(fd) < CALLS / 4, entries(fd)
    assert elsewhere('scattered') == model


def appends_and_fstat_need_few_commits():
    fd = create('log', os.O_APPEND)
    for i in range(CALLS):
        os.write(fd, b'%09d\n' % i)
        assert os.fstat(fd).st_size == 10 * (i + 1)
    assert os.pread(fd, 10, 10 * CALLS - 10) == b'%09d\n' % (CALLS - 1)
    assert entries(fd) < CALLS / 4, entries(fd)
    assert elsewhere('log') == b''.join(b'%09d\n' % i for i in range(CALLS))


def what_was_read_back_is_visible_on_another_node():
    for i in range(8):
        fd = create(f'seen{i}')
        delegate(fd, b'old')
        os.pwrite(fd, b'new', 0)
        assert os.pread(fd, 9, 0) == b'new'
        assert elsewhere(f'seen{i}') == b'new'


def a_write_elsewhere_is_read_despite_the_delegation():
    fd = create('shared')
    delegate(fd, b'a' * 2 * BLOCK)
    assert os.pread(fd, 2 * BLOCK, 0) == b'a' * 2 * BLOCK
    with open(f'{there}/shared', 'r+b') as file:
        file.seek(BLOCK)
        file.write(b'b')
    delegate(fd, b'c')
    assert os.pread(fd, 2, BLOCK) == b'ba'


def times_do_not_change_at_the_commit():
    fd = create('times')
    delegate(fd, b'data')
    first = os.fstat(fd)
    os.pwrite(fd, b'more', 9 * BLOCK)
    seen = os.fstat(fd)
    os.fsync(fd)
    assert seen.st_mtime_ns > first.st_mtime_ns
    for later in os.fstat(fd), os.stat(f'{there}/times'):
        assert (later.st_mtime_ns, later.st_ctime_ns) == (seen.st_mtime_ns, seen.st_ctime_ns)


def holes_and_data_include_dirty_ranges():
    fd = create('sparse')
    delegate(fd, b'x' * BLOCK)
    os.fsync(fd)
    os.pwrite(fd, b'y' * BLOCK, BLOCK)
    os.pwrite(fd, b'z' * BLOCK, 8 * BLOCK)
    assert os.lseek(fd, 0, os.SEEK_HOLE) == 2 * BLOCK
    assert os.lseek(fd, 2 * BLOCK, os.SEEK_DATA) == 8 * BLOCK
    assert os.lseek(fd, 8 * BLOCK, os.SEEK_HOLE) == 9 * BLOCK
    try:
        os.lseek(fd, 9 * BLOCK, os.SEEK_DATA)
        raise AssertionError('data beyond the end')
    except OSError as error:
        assert error.errno == errno.ENXIO


def a_file_that_grows_by_fallocate_needs_few_commits():
    fd, step = create('grown'), 16 * BLOCK
    for i in range(CALLS // 2):
        assert ctypes.CDLL(None).fallocate64(fd, ZERO_RANGE, ctypes.c_int64(i * step),
                                             ctypes.c_int64(step)) == 0
        os.pwrite(fd, b'data', i * step)
    assert os.fstat(fd).st_size == CALLS // 2 * step
    os.fsync(fd)
    assert entries(fd) < CALLS / 4, entries(fd)
    assert elsewhere('grown') == b'data'.ljust(step, b'\0') * (CALLS // 2)


def a_stopped_mount_loses_its_delegation_and_no_data():
    fd = create('stopped')
    delegate(fd, b'old')
    os.fsync(fd)
    os.pwrite(fd, b'new', 0)
    os.fstat(fd)
    os.kill(mount_pid, signal.SIGSTOP)
    try:
        assert elsewhere('stopped') in (b'old', b'new')
    finally:
        os.kill(mount_pid, signal.SIGCONT)
    os.fsync(fd)
    assert elsewhere('stopped') == b'new'


for check in (scattered_writes_and_reads_need_few_commits, appends_and_fstat_need_few_commits,
              what_was_read_back_is_visible_on_another_node,
              a_write_elsewhere_is_read_despite_the_delegation, times_do_not_change_at_the_commit,
              holes_and_data_include_dirty_ranges, a_file_that_grows_by_fallocate_needs_few_commits,
              a_stopped_mount_loses_its_delegation_and_no_data):
    try:
        check()
        print('ok:', check.__name__.replace('_', ' '), flush=True)
    except (AssertionError, OSError) as failure:
        line = traceback.extract_tb(sys.exc_info()[2])[1].lineno
        print(f'not ok: {check.__name__.replace("_", " ")}: line {line}: {failure!r}', flush=True)
