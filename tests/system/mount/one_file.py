"""The programs of one_file_test.sh.

    one_file.py map FILE MIB              fills a mapping, and prints the error
    one_file.py lose_index FILE           locks and maps the file as LMDB does its lock file, on full disks
    one_file.py refused FILE COMMAND...   the command makes the cluster refuse the writes of the open file
"""
import errno
import fcntl
import mmap
import os
import subprocess
import sys


def error_of(call, *arguments):
    try:
        call(*arguments)
    except OSError as error:
        return errno.errorcode[error.errno]
    return None


def fill_mapping(path, mib):
    fd = os.open(path, os.O_RDWR | os.O_CREAT)
    os.ftruncate(fd, int(mib) << 20)
    mapping, piece = mmap.mmap(fd, 0), os.urandom(4 << 20)
    for at in range(0, len(mapping), len(piece)):
        mapping[at:at + len(piece)] = piece
        if error := error_of(mapping.flush):
            print(error)
            return


def lose_index(path):
    fd = os.open(path, os.O_RDWR | os.O_CREAT)
    os.ftruncate(fd, 2 * mmap.PAGESIZE)
    fcntl.lockf(fd, fcntl.LOCK_SH, 1)
    mapping = mmap.mmap(fd, 0)
    mapping[0] = 1
    assert error_of(mapping.flush) == 'ENOSPC'


def lose_write(path, *command):
    fd = os.open(path, os.O_RDWR)
    os.write(fd, b'kept')
    os.fsync(fd)
    subprocess.run(command, check=True)
    if error_of(os.write, fd, b'lost') is None:
        assert error_of(os.fsync, fd), 'fsync hides the loss'
        assert error_of(os.pread, fd, 8, 0), 'read shows an older state'
        assert error_of(os.close, fd), 'close hides the loss'


if sys.argv[1] == 'map':
    fill_mapping(*sys.argv[2:])
elif sys.argv[1] == 'lose_index':
    lose_index(*sys.argv[2:])
else:
    lose_write(*sys.argv[2:])
