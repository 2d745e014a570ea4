"""The cases of ganesha_test.sh, with libnfs: CASE URL TREE. TREE is the export through another mount."""
import contextlib
import ctypes
import ctypes.util
import fcntl
import os
import signal
import socket
import struct
import subprocess
import sys
import threading
import time
from ctypes import byref, c_char_p, c_uint64, c_void_p
from typing import Any

lib = ctypes.CDLL(ctypes.util.find_library('nfs'))
lib.nfs_init_context.restype = c_void_p
lib.nfs_parse_url_dir.restype = ctypes.POINTER(c_char_p)
lib.nfs_get_error.restype = c_char_p
RECORD_BYTES = 4096


def call(name: str, *arguments: Any) -> int:
    result: int = getattr(lib, f'nfs_{name}')(context, *arguments)
    if result < 0:
        raise OSError(-result, f'{name}: {lib.nfs_get_error(context).decode()}')
    return result


def open_file(name: str, flags: int) -> c_void_p:
    file = c_void_p()
    if flags & os.O_CREAT:
        call('create', f'/{name}'.encode(), flags, 0o644, byref(file))
    else:
        call('open', f'/{name}'.encode(), flags, byref(file))
    return file


def read_at(file: c_void_p, offset: int) -> bytes:
    buffer = ctypes.create_string_buffer(RECORD_BYTES)
    count = call('pread', file, c_uint64(offset), c_uint64(len(buffer)), buffer)
    return buffer.raw[:count]


def write_at(file: c_void_p, offset: int, data: bytes) -> None:
    assert call('pwrite', file, c_uint64(offset), c_uint64(len(data)), data) == len(data)


def listing() -> dict[str, int]:
    """Names and sizes."""
    lines = subprocess.check_output(['nfs-ls', url], text=True).splitlines()
    return {line.split()[-1]: int(line.split()[-2]) for line in lines}


def exchange() -> None:
    name = f'file{os.getpid()}'
    assert name not in listing()
    file = open_file(name, os.O_CREAT | os.O_RDWR)
    write_at(file, 0, b'by NFS')
    call('fsync', file)
    assert read_at(file, 0) == b'by NFS' and listing()[name] == 6
    with open(f'{tree}/{name}', 'r+b') as other:
        assert other.read() == b'by NFS'
        other.write(b' and by a mount')
    os.mknod(f'{tree}/{name}.new', 0o644)
    assert read_at(file, 0) == b'by NFS and by a mount'
    assert listing().items() >= {name: 21, f'{name}.new': 0}.items()
    call('close', file)
    os.rename(f'{tree}/{name}.new', f'{tree}/{name}')
    assert read_at(open_file(name, os.O_RDONLY), 0) == b'' and f'{name}.new' not in listing()
    assert listing().keys() - {'.', '..'} == set(os.listdir(tree))


def lock() -> None:
    """Holds a lock of the first byte until SIGTERM."""
    file = open_file('locked', os.O_RDWR)
    call('fcntl', file, 0, struct.pack('iiIQQ', fcntl.F_WRLCK, 0, 0, 0, 1))
    print('locked', flush=True)
    ending.wait()
    call('fcntl', file, 0, struct.pack('iiIQQ', fcntl.F_UNLCK, 0, 0, 0, 1))


def lose_lock() -> None:
    """At SIGTERM, ganesha has lost the lock."""
    file = open_file('locked', os.O_RDWR)
    other = open_file('guarded', os.O_CREAT | os.O_RDWR | os.O_SYNC)
    write_at(other, 0, b'old')
    call('fcntl', file, 0, struct.pack('iiIQQ', fcntl.F_WRLCK, 0, 0, 0, 1))
    print('locked', flush=True)
    ending.wait()
    assert not can_write(other) and not can_write(file)
    call('fcntl', file, 0, struct.pack('iiIQQ', fcntl.F_UNLCK, 0, 0, 0, 1))
    for name in 'locked', 'guarded':
        connect()  # a second open by the same owner would share the first one's descriptor
        assert can_write(open_file(name, os.O_RDWR | os.O_SYNC))


def stand_by() -> None:
    """Has no lock. Its last write before SIGTERM is in the mount's cache."""
    file = open_file('bystander', os.O_CREAT | os.O_RDWR | os.O_SYNC)
    write_at(file, 0, b'old')
    dirty = open_file('dirty', os.O_CREAT | os.O_RDWR)
    write_at(dirty, 0, b'old')
    call('fsync', dirty)
    write_at(dirty, 0, b'new')
    print('written', flush=True)
    ending.wait()
    assert can_write(file) or can_write(file)
    for _ in range(300):
        with contextlib.suppress(OSError):
            assert read_at(dirty, 0) in (b'old', b'new')
            break
        time.sleep(0.1)
    assert can_write(dirty)


def can_write(file: c_void_p) -> bool:
    try:
        write_at(file, 0, b'new')
    except OSError:
        return False
    return True


def record(number: int) -> bytes:
    return b'%08d' % number * (RECORD_BYTES // 8)


def keep_alive() -> None:
    """Otherwise libnfs waits for ever for the reply of a dead server."""
    with socket.socket(fileno=os.dup(call('get_fd'))) as link:
        link.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
        for option, value in (socket.TCP_KEEPIDLE, 1), (socket.TCP_KEEPINTVL, 1), (socket.TCP_KEEPCNT, 120):
            link.setsockopt(socket.IPPROTO_TCP, option, value)


def write_on() -> None:
    """Writes until SIGTERM. libnfs repeats no unstable write, so each one is stable."""
    keep_alive()
    call('mkdir', b'/dir')
    idle = open_file('dir/idle', os.O_CREAT | os.O_RDWR | os.O_SYNC)
    write_at(idle, 0, b'idle')
    file = open_file('dir/records', os.O_CREAT | os.O_RDWR | os.O_SYNC)
    count = 0
    while not ending.wait(0.002):
        write_at(file, count * RECORD_BYTES, record(count))
        count += 1
        print(count, flush=True)
    assert read_at(idle, 0) == b'idle' and read_at(file, 0) == record(0)
    with open(f'{tree}/dir/records', 'rb') as other:
        assert other.read() == b''.join(map(record, range(count)))


def connect() -> None:
    context.value = lib.nfs_init_context()
    parts = lib.nfs_parse_url_dir(context, url.encode())
    lib.nfs_set_autoreconnect(context, -1)
    lib.nfs_set_dircache(context, 0)
    call('mount', parts[0], parts[1])


case, url, tree = sys.argv[1:]
ending = threading.Event()
signal.signal(signal.SIGTERM, lambda *_: ending.set())
context = c_void_p()
connect()
globals()[case]()
