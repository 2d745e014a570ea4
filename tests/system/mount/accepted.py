"""Programs for accepted_test.sh: `write DIR NAME PID`, `check DIR NAME`, and `fill`, `map` or `refuse FILE`."""
import contextlib
import errno
import mmap
import os
import signal
import sys
from collections.abc import Iterator
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1] / 'lib'))
from burst import burst

USER = 1001
MIB = 1 << 20
SMALL = b'small' * 200
LARGE = b'large' * 140_000  # too large for a delegation, and less than a window
FILES = {f'small{i}': SMALL for i in range(4)} | {'large': LARGE, 'log': SMALL}


@contextlib.contextmanager
def refused() -> Iterator[None]:
    try:
        yield
    except OSError as error:
        if error.errno != errno.EDQUOT:
            raise
    else:
        raise AssertionError('the quota does not bind')


def write(top: str, name: str, pid: str) -> None:
    """Stops the mount before its write-back, and syncs when a line comes."""
    opened = []
    burst(f'{top}/lowered/{name}', f'{top}/new/{name}')
    for quota, uid in ('lowered', 0), ('new', USER):
        os.seteuid(uid)
        for file, data in FILES.items():
            flags = os.O_WRONLY | os.O_CREAT | (os.O_APPEND if file == 'log' else 0)
            opened.append((os.open(f'{top}/{quota}/{name}/{file}', flags), data))
    os.seteuid(0)
    # A large write would send the delegated changes before it.
    for fd, data in sorted(opened, key=lambda item: item[1] is SMALL):
        assert os.write(fd, data) == len(data)
    os.kill(int(pid), signal.SIGSTOP)
    print('written', flush=True)
    sys.stdin.readline()
    for fd, _ in opened:
        os.fsync(fd)
    for fd, _ in opened:
        with refused():
            os.write(fd, SMALL)
        os.close(fd)


def check(top: str, name: str) -> None:
    for quota in 'lowered', 'new':
        for file, data in FILES.items():
            with open(f'{top}/{quota}/{name}/{file}', 'rb') as stream:
                assert stream.read() == data, stream.name


def fill(path: str) -> None:
    """Copies share their data, so this needs little time and disk."""
    fd = os.open(path, os.O_RDWR | os.O_CREAT)
    os.fchown(fd, USER, USER)
    os.write(fd, bytes(MIB))
    for count in MIB, MIB >> 5, MIB >> 11:
        with refused():
            while True:
                os.copy_file_range(fd, fd, count, 0, os.fstat(fd).st_size)


def map_pages(path: str) -> None:
    fd = os.open(path, os.O_RDWR | os.O_CREAT)
    os.ftruncate(fd, len(LARGE))
    pages = mmap.mmap(fd, len(LARGE))
    pages[:] = LARGE
    pages.flush()


def refuse(path: str) -> None:
    """The kernel copies data into its cached pages before it asks the mount."""
    fd = os.open(path, os.O_RDWR | os.O_CREAT)
    os.ftruncate(fd, MIB)
    assert os.pread(fd, MIB, 0) == bytes(MIB)
    for offset, count in [(5000, 7), (0, 65536), (100, 70000)] * 10:
        with refused():
            os.pwrite(fd, LARGE[:count], offset)
        assert os.pread(fd, MIB, 0) == bytes(MIB)


if sys.argv[1] == 'write':
    write(*sys.argv[2:])
elif sys.argv[1] == 'check':
    check(*sys.argv[2:])
elif sys.argv[1] == 'refuse':
    refuse(sys.argv[2])
elif sys.argv[1] == 'fill':
    fill(sys.argv[2])
else:
    map_pages(sys.argv[2])
