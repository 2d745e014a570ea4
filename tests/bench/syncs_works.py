"""The works of syncs.sh: syncs_works.py WORK FILE [ARGUMENTS]. The file has its client's name."""

import ctypes
import mmap
import os
import random
import re
import statistics
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path

PAGE = 4096
PAGES = {"small": (1, 16), "medium": (17, 256), "large": (257, 1024)}
FILE_PAGES = 4096
FLAGS = {"fdatasync": 0, "scattered": 0, "append": os.O_APPEND, "dsync": os.O_DSYNC, "direct": os.O_DIRECT | os.O_DSYNC}
ROUNDS = int(os.environ["ROUNDS"])
SYNC_S = int(os.environ["SYNC_MS"]) / 1000
READING_S = 5


def syncs_of(call: Callable[..., object], *arguments: object) -> float:
    began_s = time.monotonic()
    call(*arguments)
    return (time.monotonic() - began_s) / SYNC_S


def print_sizes(name: str, write: Callable[[memoryview, int], None]) -> None:
    data = memoryview(mmap.mmap(-1, PAGES["large"][1] * PAGE))  # aligned, for O_DIRECT
    data[:] = os.urandom(len(data))
    for sizes, bounds in PAGES.items():
        counts = [random.randint(*bounds) for _ in range(ROUNDS)]
        took = [syncs_of(write, data[: count * PAGE], random.randrange(FILE_PAGES - count) * PAGE) for count in counts]
        print(f"figure syncs.{name}.{sizes} {statistics.median(took):.2f}")


def on_mount(path: Path, work: str) -> None:
    fd = os.open(path, os.O_WRONLY | FLAGS[work])

    def write(data: memoryview, offset: int) -> None:
        if work == "scattered":
            step = 4 * PAGE
            for at in range(0, len(data), step):
                os.pwrite(fd, data[at : at + step], random.randrange(0, FILE_PAGES * PAGE, step))
        else:
            os.pwrite(fd, data, offset)
        if not FLAGS[work] & os.O_DSYNC:
            os.fdatasync(fd)

    print_sizes(f"{path.name}.{work}", write)
    os.close(fd)


def by_library(path: Path, library: str, where: str) -> None:
    lib, fs, u64 = ctypes.CDLL(library), ctypes.c_void_p(), ctypes.c_uint64
    root, ino = u64(0), u64(path.stat().st_ino)

    def write(data: memoryview, offset: int) -> None:
        if lib.raftfs_write(fs, root, ino, u64(offset), bytes(data), ctypes.c_size_t(len(data))):
            sys.exit(f"raftfs_write() to {path.name} failed")

    if lib.raftfs_open(where.encode(), ctypes.byref(fs)):
        sys.exit(f"cannot open {where}")
    print_sizes("library.write", write)
    lib.raftfs_close(fs)


def reading(path: Path, raftfs: str, run_dir: str) -> None:
    def syncs_after(seconds: int) -> int:
        until_s = time.monotonic() + seconds
        while time.monotonic() < until_s:
            path.stat()
            time.sleep(0.02)
        status = subprocess.check_output([raftfs, "-d", run_dir, "status", "raft", "--json"], text=True)
        return int(re.findall(r'"fsyncs":\s*(\d+)', status)[0])

    before = syncs_after(2)
    print(f"figure syncs.reading.per_second {(syncs_after(READING_S) - before) / READING_S:.1f}")


def main() -> None:
    work, path = sys.argv[1], Path(sys.argv[2])
    random.seed(f"{os.environ['SEED']} {work} {path.name}")
    if work == "reading":
        reading(path, *sys.argv[3:])
    elif work == "library":
        by_library(path, *sys.argv[3:])
    elif work == "chmod":
        took = [syncs_of(path.chmod, 0o600 + i % 2) for i in range(4 * ROUNDS)]
        print(f"figure syncs.{path.name}.chmod {statistics.median(took):.2f}")
    else:
        on_mount(path, work)


main()
