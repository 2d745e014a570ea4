"""The cases of mount_inodes_test.sh: CASE HERE THERE, two mounts of one tree."""
import ctypes
import fcntl
import mmap
import os
import re
import struct
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

LINUX = tuple(map(int, re.findall(r'\d+', os.uname().release)[:2]))


def wait_for(condition):
    end = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < end, 'waited in vain'
        time.sleep(0.05)


def open_twice(content):
    a = os.open(f'{here}/{own}', os.O_RDWR | os.O_CREAT)
    os.write(a, content)
    os.fsync(a)
    return a, os.open(f'{there}/{own}', os.O_RDWR)


def overwrite(fd, number):
    os.pwrite(fd, b'%08d' % number, 0)
    os.fsync(fd)


def set_then_read():
    a, b = open_twice(b'0' * 8)
    calls = [lambda: os.fchmod(a, 0o644), lambda: os.ftruncate(a, 8),
             lambda: os.utime(a), lambda: os.fchown(a, 0, 0)]
    for number, call in enumerate(calls * 3, 1):
        os.pread(a, 8, 0)
        overwrite(b, number)
        call()
        assert int(os.pread(a, 8, 0)) == number, number


def time_set_back():
    a, b = open_twice(b'0' * 8)
    calls = [lambda: None, lambda: os.fstat(a), lambda: os.stat(f'{here}/{own}'),
             lambda: os.link(f'{here}/{own}', f'{here}/{own}.link')]
    os.utime(b, (5, 5))
    for number, call in enumerate(calls, 1):
        os.pread(a, 8, 0)
        overwrite(b, number)
        os.utime(b, (5, 5))
        call()
        assert int(os.pread(a, 8, 0)) == number, number


def many_readers():
    readers = 48
    a, b = open_twice(b'0' * (readers << 14))
    together = threading.Barrier(readers)

    def read(i):
        together.wait()
        os.pread(a, 8, i << 14)
        return int(os.pread(a, 8, 0))

    with ThreadPoolExecutor(readers) as pool:
        for number in range(1, 6):
            overwrite(b, number)
            os.fchmod(a, 0o644)
            assert set(pool.map(read, range(readers))) == {number}


def growing():
    """A drop that overtakes the GETATTR of a read leaves the kernel the old size.
    FUSE allows that to be made rare, not impossible."""
    a, b = open_twice(b'')
    short = 0
    for number in range(300):
        os.pwrite(b, b'%08d' % number, number * 8)
        os.fsync(b)
        short += os.pread(a, 8, number * 8) != b'%08d' % number
        time.sleep(0.03 if number % 2 else 0)
    assert short <= 6, short


def append_lines(folder: str, flags: int, letter: bytes) -> None:
    fd = os.open(f'{folder}/{own}', flags | os.O_APPEND)
    for number in range(200):
        os.write(fd, b'%d %s\n' % (number, letter * (number % 50)))
        time.sleep(0.002)
        os.fsync(fd)
    os.close(fd)


def follow(reader_count: int, writers: list[tuple[str, int, bytes]]) -> None:
    """Each reader follows the log through HERE, and must get its content."""
    os.close(os.open(f'{there}/{own}', os.O_WRONLY | os.O_CREAT))
    is_written = threading.Event()

    def read() -> bytes:
        fd, seen = os.open(f'{here}/{own}', os.O_RDONLY), b''
        while not is_written.wait(0.0002):
            seen += os.read(fd, 65536)
        os.close(fd)
        return seen

    with ThreadPoolExecutor(reader_count + len(writers)) as pool:
        readers = [pool.submit(read) for _ in range(reader_count)]
        try:
            list(pool.map(lambda writer: append_lines(*writer), writers))
        finally:
            is_written.set()
    with open(f'{there}/{own}', 'rb') as file:
        content = file.read()
    for reader in readers:
        seen = reader.result()
        assert seen and content.startswith(seen), (len(seen), seen.count(0))


def followers() -> None:
    follow(4, [(there, os.O_WRONLY, b'a')])


def two_appenders() -> None:
    follow(1, [(there, os.O_WRONLY, b'a'), (here, os.O_RDWR, b'b')])


def guessed_offset() -> None:
    """HERE has not heard of the first append, and sendfile sends no GETATTR."""
    source, sink = os.pipe()
    fd = os.open(f'{here}/{own}', os.O_RDWR | os.O_CREAT | os.O_APPEND)
    os.fsync(fd)
    with open(f'{there}/{own}', 'ab', 0) as file:
        file.write(b'a' * mmap.PAGESIZE)
        os.fsync(file.fileno())
    os.write(fd, b'b' * mmap.PAGESIZE)
    assert os.sendfile(sink, fd, 0, 4) == 4 and os.read(source, 4) == b'aaaa'


def appended_beside_pages() -> None:
    """Neither sendfile nor a mapping asks whether its pages are current."""
    source, sink = os.pipe()
    fd = os.open(f'{here}/{own}', os.O_RDWR | os.O_CREAT | os.O_APPEND)
    reader = os.open(f'{here}/{own}', os.O_RDONLY)

    def sent() -> bytes:
        return os.read(source, os.sendfile(sink, reader, 0, 99))

    os.write(fd, b'one ')
    assert sent() == b'one '
    os.write(fd, b'two')
    assert sent() == b'one two'
    fcntl.fcntl(fd, fcntl.F_SETFL, 0)
    os.pwrite(fd, b'T', 4)
    assert sent() == b'one Two'
    with mmap.mmap(fd, 7) as mapping:
        mapping[:1] = b'O'
        mapping.flush()
    assert os.pread(fd, 99, 0) == b'One Two'


def appended_past_pages() -> None:
    """A reader could keep any page that an append has touched."""
    if LINUX < (6, 6):
        return
    cachestat, whole_file, counts = 451, bytes(16), (ctypes.c_uint64 * 5)()
    for access in os.O_WRONLY, os.O_RDWR:
        fd = os.open(f'{here}/{own}', access | os.O_CREAT | os.O_APPEND)
        os.write(fd, b'x' * 6000)
        assert ctypes.CDLL(None).syscall(cachestat, fd, whole_file, counts, 0) == 0
        assert counts[0] == 0, counts[0]
        os.close(fd)


def grown_unasked() -> None:
    """These calls send no GETATTR, so each has a file of its own."""
    source, sink = os.pipe()
    copy = os.open(f'{here}/{own}', os.O_RDWR | os.O_CREAT)
    splice = getattr(os, "splice")  # the type stubs of Debian 12 lack it
    calls = [lambda fd: os.sendfile(sink, fd, 4, 99) and os.read(source, 99),
             lambda fd: splice(fd, sink, 99, 4) and os.read(source, 99),
             lambda fd: os.copy_file_range(fd, copy, 99, 4, 0) and os.pread(copy, 99, 0)]
    readers = []
    for number in range(len(calls)):
        with open(f'{there}/{own}.{number}', 'wb', 0) as file:
            file.write(b'old ')
            os.fsync(file.fileno())
            readers.append(os.open(f'{here}/{own}.{number}', os.O_RDONLY))
            assert os.read(readers[-1], 99) == b'old '
            file.write(b'new')
    for call, fd in zip(calls, readers):
        wait_for(lambda: call(fd))
        assert call(fd) == b'new'


def numbers(path):
    return {entry.name: entry.inode() for entry in os.scandir(path)}


def in_small_steps(path):
    """Names and numbers. readdir(3) would fetch thousands with one request."""
    getdents = ctypes.CDLL(None).getdents64
    room = ctypes.create_string_buffer(4096)
    fd = os.open(path, os.O_RDONLY)
    while (got := getdents(fd, room, ctypes.c_size_t(len(room)))) > 0:
        rest = room.raw[:got]
        while rest:
            ino, _, length = struct.unpack_from('QqH', rest)
            name = rest[19:rest.index(0, 19)].decode()
            rest = rest[length:]
            if name not in ('.', '..'):
                yield name, ino
    assert got == 0


def mixed_listing():
    """The kernel asks for attributes only after a program has looked at a file."""
    seen = {}
    for n, (name, ino) in enumerate(in_small_steps(f'{here}/names')):
        seen[name] = ino
        if n >= 1100 and n % 10 == 0:
            assert os.lstat(f'{here}/names/{name}').st_ino == ino
    assert seen == numbers(f'{there}/names')


def changed_listing():
    path = f'{here}/names'
    names = list(numbers(f'{there}/names'))
    moved, grown = names[700:800:2], names[701:800:2]
    sizes = {name: os.stat(f'{there}/names/{name}').st_size + 1 for name in grown}
    listing = in_small_steps(path)
    next(listing)
    for name in moved:
        os.rename(f'{path}/{name}', f'{path}/{name}.{own}')
    for name in grown:
        os.truncate(f'{path}/{name}', sizes[name])
    for n, _ in enumerate(listing):
        if n % 20 == 0:  # a new lookup makes the kernel ask for attributes
            os.mknod(f'{there}/names/{own}.{n}')
            os.stat(f'{path}/{own}.{n}')
    assert not [name for name in moved if os.path.exists(f'{path}/{name}')]
    assert {name: os.stat(f'{path}/{name}').st_size for name in grown} == sizes


def renamed_listing():
    """A program that renames each name that it reads must come to an end."""
    path = f'{here}/names'
    names = sorted(numbers(f'{there}/names'))
    seen = []
    for name, _ in in_small_steps(path):
        seen.append(name)
        if len(seen) <= 20:
            os.rename(f'{path}/{name}', f'{path}/{own}')
            os.rename(f'{path}/{own}', f'{path}/{name}')
    assert sorted(seen) == names, (len(seen), len(names))


def entries():
    return int(re.search(rb'inodes=(\d+)', os.getxattr(here, 'raftfs.cache'))[1])


def forgetting():
    """The kernel forgets an inode when its last name and description are gone."""
    before = entries()
    path = f'{here}/{own}'
    os.mkdir(path)
    os.mkdir(f'{path}/dir')
    os.mkfifo(f'{path}/fifo')
    os.symlink('file', f'{path}/symlink')
    fd = os.open(f'{path}/file', os.O_CREAT)
    os.link(f'{path}/file', f'{path}/link')
    if LINUX >= (6, 1):  # FUSE has no O_TMPFILE before
        os.close(os.open(path, os.O_TMPFILE | os.O_WRONLY))
    os.mknod(f'{there}/{own}/only-listed')
    names = os.listdir(path)
    wait_for(lambda: entries() == before + 6)
    for name in names:
        (os.rmdir if name == 'dir' else os.unlink)(f'{path}/{name}')
    os.rmdir(path)
    wait_for(lambda: entries() <= before + 2)
    assert entries() > before
    os.close(fd)
    wait_for(lambda: entries() == before)


def inodes_in_cluster():
    space = os.statvfs(there)
    return space.f_files - space.f_ffree


def removed_cwd():
    """Numbers that differ by a power of two are likely to meet in a table."""
    def use_numbers(k):
        for i in range(250):
            os.mknod(f'{there}/{own}/{k}.{i}')

    def make(name):
        os.mkdir(f'{there}/{own}/{name}')
        return os.open(f'{here}/{own}/{name}', os.O_PATH)

    os.mkdir(f'{there}/{own}')
    dirs = [make('0')]
    with ThreadPoolExecutor(16) as pool:
        list(pool.map(use_numbers, range(16)))
    while os.fstat(dirs[-1]).st_ino - os.fstat(dirs[0]).st_ino < 4096:
        dirs.append(make(len(dirs)))
    before = inodes_in_cluster()
    for name in range(len(dirs)):
        os.rmdir(f'{there}/{own}/{name}')
    wait_for(lambda: inodes_in_cluster() <= before - len(dirs))
    for fd in dirs:
        os.fchdir(fd)
        assert os.stat('.').st_nlink == 0 and os.listdir('.') == []


def shortened():
    """sendfile sends no GETATTR, so the kernel reads ahead beyond the new end."""
    a, b = open_twice(b'x' * 1000000)
    for size in range(999000, 0, -25000):
        os.ftruncate(b, 4 << 20)
        os.fstat(a)
        os.ftruncate(b, size)
        os.fsync(b)
        for offset in 2 << 20, 0:
            os.posix_fadvise(a, offset, 1 << 20, os.POSIX_FADV_WILLNEED)
        sent = os.sendfile(os.memfd_create('sent'), a, 0, 8 << 20)
        assert sent == size, (sent, size)
        direct = os.open(f'{here}/{own}', os.O_RDONLY | os.O_DIRECT)
        assert os.read(direct, 8 << 20) == os.pread(a, 8 << 20, 0) == b'x' * size


def access_time():
    os.mkdir(f'{there}/{own}')
    for name in 'ab':
        with open(f'{there}/{own}/{name}', 'w') as file:
            file.write('x')
    names = [own, f'{own}/a', f'{own}/b']

    def times(mount):
        return [os.stat(f'{mount}/{name}').st_atime_ns for name in names]

    before = times(here)
    for name in os.listdir(f'{here}/{own}'):
        with open(f'{here}/{own}/{name}') as file:
            file.read()
    shown = times(here)
    assert all(new > old for new, old in zip(shown, before)), (before, shown)
    wait_for(lambda: all(new != old for new, old in zip(times(there), before)))
    assert times(there) == times(here) == shown


case, here, there = sys.argv[1:]
own = f'{case}.{os.getpid()}'
globals()[case]()
