"""The checks of mappings_test.sh: `mappings.py CHECK FILE FILE [PID]`, with one file's paths on two mounts."""
import contextlib
import errno
import fcntl
import mmap
import os
import signal
import stat
import subprocess
import sys
import threading

PAGE = mmap.PAGESIZE
MIB = 1 << 20
BEYOND_TWINS = 16 * MIB
RWF_NOAPPEND = 0x20


def mapped(path, content=None, size=None):
    fd = os.open(path, os.O_RDWR | os.O_CREAT)
    if content is not None:
        os.write(fd, content)
    if size is not None:
        os.ftruncate(fd, size)
    os.fsync(fd)
    return fd, mmap.mmap(fd, 0)


def content_of(path):
    with open(path, 'rb') as file:
        return file.read()


def write_synced(path, data, offset):
    fd = os.open(path, os.O_WRONLY)
    os.pwrite(fd, data, offset)
    os.close(fd)


def sync_fails(fd):
    try:
        os.fsync(fd)
    except OSError as error:
        return error.errno == errno.EIO
    return False


def holes(path, _other):
    fd, pages = mapped(path, size=4 * MIB)
    reader = os.open(path, os.O_RDONLY)
    pages[2 * MIB] = 1
    assert os.stat(path).st_blocks > 0
    assert os.lseek(reader, 0, os.SEEK_DATA) == 2 * MIB
    pages[2 * MIB + PAGE] = 2
    assert os.lseek(reader, 2 * MIB, os.SEEK_HOLE) == 2 * MIB + 2 * PAGE
    pages[3 * MIB] = 3
    copy = os.open(path + '.copy', os.O_RDWR | os.O_CREAT)
    assert os.copy_file_range(fd, copy, PAGE, 3 * MIB, 0) == PAGE
    assert os.pread(copy, 1, 0) == b'\3'


def upgrade(path, other, *command):
    """The command is started first, because a new process would close, and so flush, the file."""
    waiting = subprocess.Popen(['sh', '-c', 'read x; "$@"', 'sh', *command], stdin=subprocess.PIPE)
    fd, pages = mapped(path, b'.' * PAGE)
    pages[0] = ord('a')
    write_synced(other, b'b', 1)
    waiting.communicate()
    assert waiting.returncode == 0
    os.fsync(fd)
    assert content_of(other)[:3] == b'ab.'


def bytes_of_one_page(path, other):
    fd, pages = mapped(path, b'.' * 100)
    for turn in range(3):
        pages[turn] = ord('m')
        write_synced(other, b'w', 50 + turn)
        write_synced(other, b'a', 100 + turn)
        os.fsync(fd)
    assert content_of(other) == b'mmm' + b'.' * 47 + b'www' + b'.' * 47 + b'aaa'


def conflict(path, other, fill, **start):
    """Returns the other host's path of a file whose mapping has met that host's write of the first byte.

    Any sync(2) of this machine may write the pages first. The other host is then the later writer, and rightly wins.
    """
    for attempt in range(10):
        fd, pages = mapped(f'{path}.{attempt}', **start)
        # One large memcpy stores its first bytes last. A sync(2) before that would write them as zeros, and no hole.
        for start_at in range(0, len(fill), PAGE):
            part = fill[start_at:start_at + PAGE]
            pages[start_at:start_at + len(part)] = part
        write_synced(f'{other}.{attempt}', b'w', 0)
        if sync_fails(fd):
            return f'{other}.{attempt}'
        assert content_of(f'{other}.{attempt}').startswith(b'w' + fill[1:])
    raise AssertionError('no conflict gives an error')


def one_byte(path, other):
    assert content_of(conflict(path, other, b'm', content=b'.' * 100))[:2] == b'w.'
    os.listdir(os.path.dirname(path))


def lost_to_a_conflict(path, other):
    damaged = conflict(path, other, b'm' * 2 * MIB, size=2 * MIB)
    try:
        content = content_of(damaged)
        assert 0 not in content, f'{content.count(0)} zeros, from {content.find(0)} on'
    except OSError as error:
        assert error.errno == errno.EIO


def lock_file(path, other):
    """Two hosts count in a mapping, and the lock is on another file."""
    sides = [(mapped(name, size=PAGE)[1], os.open(name + '.lock', os.O_RDWR | os.O_CREAT)) for name in (path, other)]
    for take in fcntl.flock, fcntl.lockf:
        first = sides[0][0][0]
        for turn in range(20):
            pages, lock = sides[turn % 2]
            take(lock, fcntl.LOCK_EX)
            assert pages[0] == first + turn
            pages[0] += 1
            take(lock, fcntl.LOCK_UN)
        take(sides[0][1], fcntl.LOCK_SH)
        assert sides[0][0][0] == first + 20
        take(sides[0][1], fcntl.LOCK_UN)


def truncation(path, other):
    fd, pages = mapped(path, b'.' * 3 * PAGE)
    pages[0] = pages[20] = pages[2 * PAGE] = ord('m')
    os.truncate(other, 10)
    os.fsync(fd)
    assert content_of(other) == b'm' + b'.' * 9


def large_file(path, other):
    """Most pages have only checksums. Other pages and attributes may change elsewhere, but not the same page."""
    fd, pages = mapped(path, b'.' * BEYOND_TWINS)
    last = BEYOND_TWINS - PAGE
    assert pages.find(b'x') < 0
    pages[last] = ord('m')
    os.chmod(other, 0o640)
    os.utime(other, (1, 1))
    write_synced(other, b'w', last - 1)
    os.fsync(fd)
    assert content_of(other)[last - 1:last + 1] == b'wm'
    assert pages.find(b'x') < 0
    pages[last + 1] = ord('m')
    write_synced(other, b'w', last + 2)
    has_failed = sync_fails(fd)
    assert content_of(other)[last + 1:last + 3] == (b'.w' if has_failed else b'mw')


def busy_neighbour(path, other):
    fd, pages = mapped(path, size=2 * PAGE)
    is_done = threading.Event()

    def write_on():
        writer = os.open(other, os.O_WRONLY | os.O_DSYNC)
        while not is_done.is_set():
            os.pwrite(writer, b'w', PAGE)

    threading.Thread(target=write_on, daemon=True).start()
    for turn in range(10):
        pages[turn] = ord('m')
        os.fsync(fd)
    is_done.set()
    assert content_of(other)[:10] == b'm' * 10


def one_writer(path, other, mount_pid):
    """Own changes of all kinds, attributes from elsewhere and a crash of the mount fail nothing."""
    fd, pages = mapped(path, b'.' * BEYOND_TWINS)
    steps = [lambda: os.pwrite(fd, b'p', 7), lambda: os.chmod(other, 0o600),
             lambda: os.ftruncate(fd, 2 * BEYOND_TWINS), lambda: os.link(path, path + '.link'),
             lambda: os.kill(int(mount_pid), signal.SIGKILL), lambda: os.utime(other)]
    for turn, step in enumerate(steps):
        os.pwrite(fd, b'p', BEYOND_TWINS - 1)
        pages[turn] = pages[BEYOND_TWINS - 10 + turn] = ord('m')
        step()
        os.fsync(fd)
    content = content_of(other)
    assert content[:8] == b'mmmmmm.p' and content[BEYOND_TWINS - 10:BEYOND_TWINS] == b'mmmmmm...p'


def crash(path, other, mount_pid):
    """The other host writes while the mount is stopped, and the mount then dies with its bases."""
    with open(other, 'wb') as file:
        file.write(b'.' * PAGE)
    fd, pages = mapped(path)
    pages[0] = ord('m')
    os.kill(int(mount_pid), signal.SIGSTOP)
    write_synced(other, b'w', 1)
    os.kill(int(mount_pid), signal.SIGKILL)
    has_failed = sync_fails(fd)
    assert content_of(other)[:2] in ((b'.w', b'mw') if has_failed else (b'mw',))


def append_flags(path, other):
    os.close(os.open(path, os.O_CREAT))
    fds = [os.open(name, os.O_WRONLY) for name in (path, other)]
    lines = [b'line %d\n' % i for i in range(6)] + [b'x' * (2 * MIB + 5) + b'\n']
    for i, line in enumerate(lines):
        assert os.pwritev(fds[i % 2], [line], 0, os.RWF_APPEND) == len(line)
        os.fsync(fds[i % 2])
    assert content_of(other) == b''.join(lines)
    fd = os.open(path, os.O_WRONLY | os.O_APPEND)
    with contextlib.suppress(NotImplementedError):  # before Linux 6.9
        try:
            os.pwritev(fd, [b'LINE'], 0, RWF_NOAPPEND)
            lines[0] = b'LINE 0\n'
        except OSError as error:
            assert error.errno == errno.EOPNOTSUPP
    os.close(fd)
    assert content_of(other) == b''.join(lines)


def long_append(path, other):
    fd = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_APPEND)
    count = os.write(fd, b'x' * (66 * MIB))
    os.close(fd)
    assert 63 * MIB <= count <= 64 * MIB and os.stat(other).st_size == count
    os.unlink(path)


def as_user(groups, action):
    if (child := os.fork()) == 0:
        os.setgroups(groups)
        os.setgid(1001)
        os.setuid(1001)
        action()
        os._exit(0)
    assert os.waitpid(child, 0)[1] == 0


def set_gid(path, other):
    """The same as on ext4 from Linux 6.2 on."""
    def on(flags, call):
        def action():
            fd = os.open(path, os.O_RDWR | flags)
            call(fd)
            os.close(fd)
        return action

    actions = [on(0, lambda fd: os.write(fd, b'x')), on(os.O_APPEND, lambda fd: os.write(fd, b'x')),
               on(os.O_TRUNC, id), on(0, lambda fd: os.ftruncate(fd, 3)),
               on(0, lambda fd: os.posix_fallocate(fd, 0, 100)),
               on(0, lambda fd: os.copy_file_range(fd, fd, 2, 0, 10)), lambda: os.chown(path, -1, 1001),
               lambda: os.chown(path, -1, -1)]
    for i, action in enumerate(actions):
        for groups, mode, left in ([], 0o2666, 0), ([], 0o6666, 0), ([77], 0o2666, 0o2000), ([77], 0o2676, 0):
            with open(path, 'wb') as file:
                file.write(b'data')
            os.chown(path, 1001, 77)
            os.chmod(path, mode)
            as_user(groups, action)
            fd = os.open(path, os.O_RDONLY)
            os.fsync(fd)
            os.close(fd)
            for name in path, other:
                found = stat.S_IMODE(os.stat(name).st_mode)
                assert found == mode & 0o777 | left, (i, groups, oct(mode), oct(found), name)


globals()[sys.argv[1]](*sys.argv[2:])
