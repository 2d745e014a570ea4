"""Probes of a mount with -o lease. The exit status is 0 if the claim holds.

    counts MOUNTPOINT               print raftfs.cache
    lends FILE                      the kernel soon answers most looks by itself
    asks FILE                       each look reaches the mount, for a while
    order TEXT                      send this to the only control socket; it is done
    dies PID SIGNAL MOUNTPOINT      the connection ends, though a copy of it stays open

FILE lies in the top directory of the mount.
"""
import ctypes
import os
import re
import signal
import socket
import sys
import time

LOOKS = 100
PIDFD_GETFD = 438  # the same on all architectures


def counts(mountpoint: str) -> str:
    return os.getxattr(mountpoint, 'raftfs.cache').decode()


def questions(path: str) -> int:
    text = counts(os.path.dirname(path))
    return sum(int(n) for n in re.findall(r'(?:hits|misses)=(\d+)', text))


def asked(path: str) -> int:
    """How many questions LOOKS looks cause."""
    before = questions(path)
    for _ in range(LOOKS):
        os.stat(path)
    return questions(path) - before


def lends(path: str) -> bool:
    end = time.monotonic() + 30
    while asked(path) >= LOOKS // 10:
        if time.monotonic() > end:
            return False
        time.sleep(0.01)
    return True


def asks(path: str) -> bool:
    for _ in range(5):
        if asked(path) < LOOKS:
            return False
        time.sleep(0.05)
    return True


def order(text: str) -> bool:
    with open('/proc/net/unix') as sockets:
        name, = set(re.findall(r'@(raftfs-mount/\S+)', sockets.read()))
    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as link:
        link.connect('\0' + name)
        link.recv(4096)
        link.send(text.encode())
        return link.recv(4096) == b'done'


def dies(pid: str, name: str, mountpoint: str) -> bool:
    """The copy stands for a thread that hangs; only Linux 6.1 lets one hang."""
    fds = f'/proc/{pid}/fd'
    devices = [int(fd) for fd in os.listdir(fds) if os.path.realpath(f'{fds}/{fd}') == '/dev/fuse']
    if min(ctypes.CDLL(None).syscall(PIDFD_GETFD, os.pidfd_open(int(pid)), fd, 0) for fd in devices) < 0:
        return False
    os.kill(int(pid), signal.Signals['SIG' + name])
    signal.alarm(60)
    while os.path.exists(f'/proc/{pid}/exe'):
        time.sleep(0.01)
    return os.statvfs(mountpoint).f_blocks > 0


if __name__ == '__main__':
    if sys.argv[1] == 'counts':
        print(counts(sys.argv[2]), end='')
    else:
        sys.exit(not globals()[sys.argv[1]](*sys.argv[2:]))
