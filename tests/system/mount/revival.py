"""Keeps descriptors across a stop and a remount: revival.py DIRECTORY STOP REVIVE, with two shell commands."""
import errno
import fcntl
import mmap
import os
import signal
import subprocess
import sys
from collections.abc import Callable

PAGE = mmap.PAGESIZE


def check(what: str, holds: bool) -> None:
    print("ok:" if holds else "not ok:", what, flush=True)


def errno_of(call: Callable[[], object]) -> int:
    try:
        call()
    except OSError as error:
        return error.errno or -1
    return 0


def all_fail(*calls: Callable[[], object]) -> bool:
    errors = [errno_of(call) for call in calls]
    print("errors:", errors, file=sys.stderr)
    return set(errors) == {errno.EIO}


def gets_sigbus(call: Callable[[], object]) -> bool:
    pid = os.fork()
    if pid == 0:
        call()
        os._exit(0)
    return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]) == -signal.SIGBUS


def old_file_fails() -> bool:
    return all_fail(
        lambda: os.pread(old, 4, 0), lambda: os.pwrite(old, b"lost", 0), lambda: os.fsync(old), lambda: os.fstat(old),
        lambda: os.ftruncate(old, 0), lambda: os.fchmod(old, 0o600), lambda: os.posix_fallocate(old, 0, 9 * PAGE),
        lambda: fcntl.flock(old, fcntl.LOCK_EX), lambda: fcntl.lockf(old, fcntl.LOCK_EX), lambda: os.write(log, b"lost"))


os.chdir(sys.argv[1])
for name in "file", "log", "closed":
    with open(name, "wb") as file:
        file.write(b"x" * PAGE)
        os.fsync(file)
old, closed = os.open("file", os.O_RDWR), os.open("closed", os.O_RDONLY)
log = os.open("log", os.O_WRONLY | os.O_APPEND)
listing = os.open(".", os.O_RDONLY)
place = os.open("closed", os.O_PATH)
fcntl.flock(old, fcntl.LOCK_EX)
mapping = mmap.mmap(old, PAGE)
# The shells must not close copies of the descriptors, because that would write the page back.
shell = subprocess.Popen(["bash", "-ec", f"read; {sys.argv[2]}; {sys.argv[3]}"], stdin=subprocess.PIPE, cwd="/",
                         stdout=sys.stderr)
mapping[:4] = b"lost"
shell.communicate(b"\n")
check("the mount stops, and a remount revives it", shell.returncode == 0)

check("old descriptors fail", old_file_fails() and all_fail(lambda: os.listdir(listing), lambda: os.fsync(listing)))
errno_of(lambda: os.close(closed))
check("the working directory works", {"file", "log"} <= set(os.listdir()))
new = os.open("file", os.O_RDWR)
check("a new descriptor of the same file gets its lock, and the cluster's data",
      errno_of(lambda: fcntl.flock(new, fcntl.LOCK_EX | fcntl.LOCK_NB)) == 0 and os.read(new, 2 * PAGE) == b"x" * PAGE)
fresh = mmap.mmap(new, PAGE)
fresh[4:7] = b"new"
check("old descriptors fail beside it", os.stat("log").st_size == PAGE and old_file_fails())
check("an old mapping reaches none of its pages",
      gets_sigbus(lambda: mapping[0]) and gets_sigbus(lambda: mapping.write(b"lost")))
check("old descriptors fail to close", all_fail(lambda: os.close(old), lambda: os.close(log)))
mapping.close()
fresh.flush()
os.fsync(new)
check("the new descriptor goes on", os.pread(new, 8, 0) == b"xxxxnewx" and os.stat("file").st_mode & 0o044 != 0)
check("a file that was closed before its next lookup keeps its inode", os.stat("closed") == os.fstat(place))
