"""Keeps files open, and uses them each time that it reads a line.

    one_cluster.py mount DIRECTORY
    one_cluster.py LIBRARY WHERE PATH

It prints "ready", and for each line the set of outcomes: "ok", or the errors.
"""
import ctypes
import errno
import os
import sys
from collections.abc import Callable

NAMES = [f"log{number}" for number in range(1, 9)]


def through_mount(directory: str) -> Callable[[], set[str]]:
    files = [os.open(f"{directory}/{name}", os.O_RDWR | os.O_APPEND) for name in NAMES]

    def use(fd: int) -> str:
        try:
            if os.pread(fd, 3, 0) != b"log":
                return "foreign"
            os.write(fd, b"APPENDED\n")
            os.fsync(fd)
        except OSError as error:
            return errno.errorcode[error.errno or 0]
        return "ok"

    return lambda: {use(fd) for fd in files}


def through_library(library: str, where: str, path: str) -> Callable[[], set[str]]:
    lib, fs = ctypes.CDLL(library), ctypes.c_void_p()
    lib.rfs_err_name.restype = ctypes.c_char_p
    assert lib.raftfs_open(where.encode(), ctypes.byref(fs)) == 0
    attr = (ctypes.c_uint64 * 16)(1)
    for name in path.strip("/").split("/"):
        assert lib.raftfs_lookup(fs, ctypes.c_uint64(attr[0]), name.encode(), attr) == 0
    ino = ctypes.c_uint64(attr[0])

    def use() -> set[str]:
        err = lib.raftfs_getattr(fs, ino, attr)
        return {lib.rfs_err_name(err).decode() if err else "ok"}

    return use


def main() -> None:
    use = through_mount(sys.argv[2]) if sys.argv[1] == "mount" else through_library(*sys.argv[1:])
    print("ready", flush=True)
    for _ in sys.stdin:
        print(*sorted(use()), flush=True)


main()
