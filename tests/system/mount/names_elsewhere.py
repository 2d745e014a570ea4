"""Cases of names_elsewhere_test.sh: CASE HERE THERE, with two mounts of one tree."""

import ctypes
import errno
import functools
import multiprocessing
import os
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

sys.path.append(os.path.join(os.path.dirname(__file__), '../lib'))
from burst import burst

RENAME_EXCHANGE = 2
AT_FDCWD = -100
libc = ctypes.CDLL(None, use_errno=True)


def fails(number: int, call: Callable[[], object]) -> bool:
    try:
        call()
    except OSError as error:
        return error.errno == number
    return False


def become(uid: int) -> None:
    os.setgroups([])
    os.setgid(uid)
    os.setuid(uid)


def job(name: str, there: str) -> int:
    """Makes in/NAME here, and moves it to ready/ there. Returns a descriptor of it."""
    os.makedirs(f"in/{name}/{name}")
    os.makedirs("ready", exist_ok=True)
    os.makedirs("done", exist_ok=True)
    fd = os.open(f"in/{name}", os.O_RDONLY)
    os.rename(f"{there}/in/{name}", f"{there}/ready/{name}")
    return fd


def path_of(fd: int) -> str:
    return os.path.relpath(os.readlink(f"/proc/self/fd/{fd}"))


def moved_on(there: str) -> None:
    for name, to in ("a", "done/a"), ("b", "in/b"), ("c", "ready/d"):
        fd = job(name, there)
        os.rename(f"ready/{name}/", to)
        assert os.listdir(f"{there}/{to}") == [name]
        assert os.path.samestat(os.stat(to), os.fstat(fd)) and path_of(fd) == to
        assert os.path.samestat(os.stat("..", dir_fd=fd), os.stat(os.path.dirname(to)))
    job("twice", there)
    os.rename("ready/twice", "done/twice")
    os.rename("done/twice", "ready/twice")


def moved_both(there: str) -> None:
    job("a", there), job("b", there), job("c", there), job("d", there)
    os.rename(f"{there}/ready/b", f"{there}/done/b")
    assert libc.renameat2(AT_FDCWD, b"ready/a", AT_FDCWD, b"done/b", RENAME_EXCHANGE) == 0
    assert os.listdir("ready/a") == ["b"] and os.listdir("done/b") == ["a"]
    os.rename("ready/c/c", "done/c")  # the name is in the middle of the path too
    assert os.listdir("ready/c") == []
    assert fails(errno.EINVAL, lambda: os.rename("ready/d", "ready/d/d/x"))


def moved_same_name(there: str) -> None:
    for name in "abc":
        job(name, there)
        os.rmdir(f"{there}/ready/{name}/{name}")
    os.mkdir("ready/a/a")
    os.mkfifo("ready/b/b")
    os.symlink("x", "ready/c/c")
    for name in "abc":
        assert os.listdir(f"{there}/ready/{name}") == [name]


def keep_busy(path: str) -> None:
    while True:
        os.mkdir(path)
        os.rmdir(path)


def moved_busy(there: str) -> None:
    for number in range(10):
        os.close(job(str(number), there))
    other = multiprocessing.Process(target=keep_busy, args=("in/busy",))
    other.start()
    try:
        for number in range(10):
            os.stat(f"ready/{number}/{number}")
            os.rename(f"ready/{number}", f"done/{number}")
    finally:
        other.kill()


def moved_in_use(there: str) -> None:
    """Each directory is open, so the kernel cannot forget its old name."""
    for number in range(10):
        job(str(number), there)
    other = multiprocessing.Process(target=keep_busy, args=("in/busy",))
    other.start()
    try:
        for number in range(10):
            path = f"ready/{number}"
            assert fails(errno.EEXIST, functools.partial(os.mkdir, path))
            assert fails(errno.EEXIST, functools.partial(os.symlink, "x", path))
            os.rmdir(f"{there}/{path}/{number}")
            os.rmdir(path)
    finally:
        other.kill()


def moved_during_rename(there: str) -> None:
    """The rename keeps the kernel's lock while it waits for the end of an append."""
    fd = job("a", there)
    os.mkdir("logs")
    log = os.open("logs/log", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
    os.write(log, b"x")
    with ThreadPoolExecutor(1) as pool:
        os.write(log, bytes(os.sysconf("SC_PAGESIZE") - 1))
        rename = pool.submit(os.rename, "logs/log", "done/log")
        time.sleep(0.2)
        assert os.path.samestat(os.stat("ready/a"), os.fstat(fd))
        rename.result()
    assert path_of(fd) == "ready/a"


def moved_here(there: str) -> None:
    del there
    for path in "a/x/below", "b/y", "c":
        os.makedirs(path)
    x, y = os.open("a/x", os.O_RDONLY), os.open("b/y", os.O_RDONLY)
    os.rename("a/x", "c/x")
    os.rename("c/x", "a/x")
    assert path_of(x) == "a/x"
    assert libc.renameat2(AT_FDCWD, b"a/x", AT_FDCWD, b"b/y", RENAME_EXCHANGE) == 0
    os.rename("a/x", "c/y")
    os.rename("b/y", "c/x")
    assert (path_of(x), path_of(y)) == ("c/x", "c/y")


def churn(path: str, flags: int) -> None:
    calls: list[Callable[[str], object]] = [
        os.stat, lambda name: os.chmod(name, 0o664), os.utime, os.unlink]
    for _ in range(60):
        fd = os.open(path, os.O_WRONLY | os.O_CREAT | flags, 0o644)
        os.write(fd, b"x")
        os.close(fd)
        for call in calls:
            try:
                call(path)
            except FileNotFoundError:
                pass


def created(there: str) -> None:
    with multiprocessing.Pool(4) as pool:
        pool.starmap(churn, [(path, flags) for path in ("lock", f"{there}/lock")
                             for flags in (os.O_TRUNC, os.O_APPEND)], 1)


def keep_making(path: str) -> None:
    become(1000)
    while True:
        try:
            fd = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o644)
            os.close(fd)
            os.unlink(path)
        except (FileExistsError, FileNotFoundError):
            pass


def not_permitted(there: str) -> None:
    os.chmod(".", 0o777)
    maker = multiprocessing.Process(target=keep_making, args=(f"{there}/file",))
    maker.start()
    try:
        os.seteuid(1001)
        for _ in range(100):
            try:
                fd = os.open("file", os.O_WRONLY | os.O_CREAT, 0o644)
            except OSError as error:
                assert error.errno in (errno.EACCES, errno.ESTALE), error
                continue
            assert os.fstat(fd).st_uid == 1001
            os.close(fd)
            os.unlink("file")
    finally:
        os.seteuid(0)
        maker.kill()


def dropped(there: str) -> None:
    del there
    burst(".")
    for name in "abcdefgh":  # with commit, the files are in a delegation
        source = os.open(f"{name}.in", os.O_RDWR | os.O_CREAT, 0o600)
        fd = os.open(name, os.O_RDWR | os.O_CREAT, 0o644)
    os.write(source, b"source")
    reader = os.open("h", os.O_RDONLY)
    become(33)
    os.write(fd, b"12345")
    os.ftruncate(fd, 2)
    os.fsync(fd)
    assert os.pread(reader, 9, 0) == b"12"
    os.posix_fallocate(fd, 0, 3)
    assert os.copy_file_range(source, fd, 6, 0, 3) == 6
    os.fsync(fd)
    assert os.pread(reader, 99, 0) == b"12\0source"
    assert fails(errno.EINVAL, lambda: os.ftruncate(reader, 0))
    assert fails(errno.EACCES, lambda: os.truncate("h", 0))
    assert fails(errno.EACCES, lambda: os.utime(fd))
    assert fails(errno.EPERM, lambda: os.fchmod(fd, 0o666))


def main() -> None:
    case, here, there = sys.argv[1:]
    name = f"{case}.{os.getpid()}"
    os.mkdir(f"{here}/{name}")
    os.chdir(f"{here}/{name}")
    globals()[case](f"{there}/{name}")


if __name__ == "__main__":
    main()
