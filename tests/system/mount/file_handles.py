"""The cases of file_handles_test.sh: CASE HERE THERE, two mounts of one tree."""
import ctypes
import errno
import os
import stat
import struct
import subprocess
import sys
import time

libc = ctypes.CDLL(None, use_errno=True)
AT_FDCWD = -100
HANDLE_BYTES = 128


def checked(result: int) -> int:
    if result < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    return result


def handle_of(path: str) -> bytes:
    handle = ctypes.create_string_buffer(struct.pack('I', HANDLE_BYTES), 8 + HANDLE_BYTES)
    checked(libc.name_to_handle_at(AT_FDCWD, path.encode(), handle, ctypes.byref(ctypes.c_int()), 0))
    return handle.raw


def open_handle(mount: str, handle: bytes, flags: int = os.O_RDONLY) -> int:
    root = os.open(mount, os.O_RDONLY)
    try:
        return checked(libc.open_by_handle_at(root, handle, flags))
    finally:
        os.close(root)


def read_handle(mount: str, handle: bytes) -> bytes:
    with open(open_handle(mount, handle), 'rb') as file:
        return file.read()


def is_stale(mount: str, handle: bytes) -> bool:
    try:
        os.close(open_handle(mount, handle, os.O_PATH))
    except OSError as error:
        assert error.errno == errno.ESTALE, error
        return True
    return False


def forget(mount: str) -> None:
    """A remount drops the unused names and inodes of this mount alone."""
    subprocess.run(['mount', '-i', '-o', 'remount', mount], check=True)


def write(path: str, content: bytes) -> None:
    with open(path, 'wb') as file:
        file.write(content)


def outwait_kernel() -> None:
    if 'attr_timeout' in os.environ['MOUNT_MODE']:
        time.sleep(1.1)


def kinds() -> None:
    os.makedirs(f'{here}/{own}/a/b')
    paths = [f'{own}/a/b/{name}' for name in ('file', 'dir', 'link', 'fifo', 'device')]
    write(f'{here}/{paths[0]}', b'content')
    os.mkdir(f'{here}/{paths[1]}')
    os.symlink('target', f'{here}/{paths[2]}')
    os.mkfifo(f'{here}/{paths[3]}')
    os.mknod(f'{here}/{paths[4]}', stat.S_IFCHR, os.makedev(1, 3))
    handles = [handle_of(f'{here}/{path}') for path in paths]
    known = [os.lstat(f'{here}/{path}')[:2] for path in paths]
    for mount in here, there:
        forget(mount)
        fds = [open_handle(mount, handle, os.O_PATH) for handle in handles]
        assert [os.fstat(fd)[:2] for fd in fds] == known
        assert os.readlink('', dir_fd=fds[2]) == 'target'
        assert read_handle(mount, handles[0]) == b'content'
    assert [handle_of(f'{there}/{path}') for path in paths] == handles


def parents() -> None:
    for path in 'a/b/c', 'x':
        os.makedirs(f'{here}/{own}/{path}')
    handle = handle_of(f'{here}/{own}/a/b/c')
    for mover, old, new in (here, 'a/b', 'x/b'), (there, 'x/b', 'a/moved'):
        os.rename(f'{mover}/{own}/{old}', f'{mover}/{own}/{new}')
        for mount in here, there:
            forget(mount)
            fd = open_handle(mount, handle)
            assert os.readlink(f'/proc/self/fd/{fd}') == f'{mount}/{own}/{new}/c'
            assert os.stat('..', dir_fd=fd).st_ino == os.stat(f'{mount}/{own}/{new}').st_ino
            os.close(fd)


def removed() -> None:
    os.makedirs(f'{here}/{own}/dir')
    for name in 'file', 'open', 'replaced':
        write(f'{here}/{own}/{name}', b'old')
    handles = [handle_of(f'{here}/{own}/{name}') for name in ('dir', 'file', 'replaced', 'open')]
    os.rmdir(f'{here}/{own}/dir')
    os.unlink(f'{here}/{own}/file')
    write(f'{here}/{own}/file', b'new')
    os.rename(f'{here}/{own}/file', f'{here}/{own}/replaced')
    with open(f'{here}/{own}/open', 'rb'):
        os.unlink(f'{here}/{own}/open')
        forget(here)
        assert all(is_stale(here, handle) for handle in handles[:3])
        assert all(is_stale(there, handle) for handle in handles)
    for unused in 1 << 35, 1 << 62, (1 << 63) + 9, (1 << 64) - 1:
        assert is_stale(here, handles[0][:8] + struct.pack('III', unused >> 32, unused % 2**32, 0))


def changes() -> None:
    """The repeated looks make a mount with -o lease lend what it has found by handle."""
    os.makedirs(f'{there}/{own}/dir')
    write(f'{there}/{own}/file', b'0')
    os.mknod(f'{there}/{own}/dir/0')
    file = open_handle(here, handle_of(f'{there}/{own}/file'))
    directory = open_handle(here, handle_of(f'{there}/{own}/dir'))
    for old, new in ('0', '1'), ('1', '2'):
        for _ in range(30):
            assert os.pread(file, 9, 0) == old.encode()
            assert os.access(old, os.F_OK, dir_fd=directory)
            assert not os.access(new, os.F_OK, dir_fd=directory)
            time.sleep(0.05)
        write(f'{there}/{own}/file', new.encode())
        os.chown(f'{there}/{own}/file', int(new), 0)
        os.rename(f'{there}/{own}/dir/{old}', f'{there}/{own}/dir/{new}')
        outwait_kernel()
        assert os.fstat(file).st_uid == int(new) and os.pread(file, 9, 0) == new.encode()
        assert not os.access(old, os.F_OK, dir_fd=directory)
        assert os.access(new, os.F_OK, dir_fd=directory)


def read_part(fd: int, offset: int) -> list[tuple[str, int]]:
    """Names, each with the offset that continues after it."""
    os.lseek(fd, offset, os.SEEK_SET)
    buffer = ctypes.create_string_buffer(1024)
    data = buffer[:checked(libc.getdents64(fd, buffer, len(buffer)))]
    assert isinstance(data, bytes)
    part = []
    while data:
        _, offset, length = struct.unpack_from('QqH', data)
        part.append((data[19:length].split(b'\0')[0].decode(), offset))
        data = data[length:]
    return part


def offsets() -> None:
    """As `rm -r` through NFS servers that take turns, and open the directory for each part."""
    for first, second in (here, there), (there, here):
        os.mkdir(f'{here}/{own}')
        names = [f'name{i}' for i in range(150)]
        for name in names:
            os.mknod(f'{here}/{own}/{name}')
        seen: list[str] = []
        offset = 0
        while True:
            fd = os.open(f'{first}/{own}', os.O_RDONLY)
            part = read_part(fd, offset)[:20]
            if not part:
                break
            assert read_part(fd, part[0][1])[:len(part) - 1] == part[1:]
            os.close(fd)
            for name, offset in part:
                seen.append(name)
                if name not in ('.', '..'):
                    os.unlink(f'{here}/{own}/{name}')
            first, second = second, first
        assert sorted(seen) == sorted(names + ['.', '..']), seen
        os.rmdir(f'{here}/{own}')


def raftfs(*words: str) -> None:
    subprocess.run([os.environ['RAFTFS'], '-s', os.environ['SOCKET'], *words], check=True,
                   stdout=subprocess.DEVNULL)


def snapshots() -> None:
    os.mkdir(f'{here}/{own}')
    write(f'{here}/{own}/file', b'old')
    write(f'{here}/{own}/gone', b'gone')
    raftfs('snapshot', 'create', 'first')
    write(f'{here}/{own}/file', b'new')
    gone = handle_of(f'{here}/{own}/gone')
    os.unlink(f'{here}/{own}/gone')
    past = f'.raftfs/snapshots/first/{own}'
    file, directory = handle_of(f'{here}/{past}/file'), handle_of(f'{here}/{past}')
    assert read_handle(there, file) == b'old'
    assert is_stale(there, directory)
    top = os.open(f'{there}/.raftfs', os.O_RDONLY)
    assert sorted(os.listdir(open_handle(there, directory))) == ['file', 'gone']
    os.close(top)
    raftfs('snapshot', 'restore', 'first', f'/{own}')
    assert is_stale(there, gone)
    raftfs('snapshot', 'remove', 'first')
    raftfs('snapshot', 'create', 'first')
    forget(here)
    assert is_stale(here, file)
    # The default window keeps the tree of a removed snapshot, but has no path.
    raftfs('snapshot', 'window', 'default')
    raftfs('snapshot', 'create', 'second')
    file = handle_of(f'{here}/.raftfs/snapshots/second/{own}/file')
    raftfs('snapshot', 'remove', 'second')
    assert is_stale(there, file)
    raftfs('snapshot', 'window', 'off')


def save() -> None:
    sys.stdout.buffer.write(handle_of(f'{here}/{there}'))


def show() -> None:
    handle = sys.stdin.buffer.read()
    print('stale' if is_stale(here, handle) else read_handle(here, handle).decode())


def find() -> None:
    handle = sys.stdin.buffer.read()
    print('stale' if is_stale(here, handle) else os.readlink(f'/proc/self/fd/{open_handle(here, handle)}'))


case, here, there = sys.argv[1:]
own = f'{case}.{os.getpid()}'
globals()[case]()
