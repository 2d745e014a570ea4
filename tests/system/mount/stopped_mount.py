"""Uses a mount while COMMAND stops it: stopped_mount.py DIRECTORY COMMAND..."""
import errno
import fcntl
import mmap
import os
import signal
import subprocess
import sys
import time
from collections.abc import Callable


def check(what: str, holds: bool) -> None:
    print("ok:" if holds else "not ok:", what, flush=True)


def errno_of(call: Callable[[], object]) -> int:
    try:
        call()
    except OSError as error:
        return error.errno or -1
    return 0


def begin(call: Callable[[], object]) -> int:
    """Makes the call in a process of its own, which exits with the errno."""
    pid = os.fork()
    if pid == 0:
        signal.alarm(60)
        os._exit(errno_of(call))
    return pid


def outcome(pid: int) -> int:
    return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])


def soon(condition: Callable[[], bool]) -> bool:
    end = time.monotonic() + 20
    while not condition() and time.monotonic() < end:
        time.sleep(0.05)
    return condition()


def lock(name: str) -> None:
    fcntl.flock(os.open(name, os.O_RDWR), fcntl.LOCK_EX)


os.chdir(sys.argv[1])
with open("mapped", "wb") as file:
    file.write(b"data")
    os.fsync(file)
os.mknod("own")
mapping = mmap.mmap(os.open("mapped", os.O_RDONLY), 4, prot=mmap.PROT_READ)
closed = os.open("own", os.O_PATH)
lock("own")
waiters = [begin(lambda: lock("own")), begin(lambda: lock("other"))]
for _ in range(10):  # the lease and the waits begin
    assert mapping[:] == b"data" and os.stat("own") and not os.path.exists("missing")
    time.sleep(0.1)
subprocess.run(sys.argv[2:], check=False, stdout=subprocess.DEVNULL)

check("programs that wait for a lock of this mount or of another get EIO",
      [outcome(pid) for pid in waiters] == [errno.EIO, errno.EIO])
check("a mapping loses its pages", soon(lambda: outcome(begin(lambda: mapping[0])) == -signal.SIGBUS))
calls: list[Callable[[], object]] = [
    lambda: os.stat("own"), lambda: os.stat("missing"), lambda: os.fstat(closed), os.listdir]
check("no cached name or attribute is used", all(errno_of(call) == errno.EIO for call in calls))
