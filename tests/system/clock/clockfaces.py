#!/usr/bin/env python3
"""Readers of clock pages, for cluster_time_test.sh. A PAGE is PATH[:PPM[:AHEAD]]. PPM is the
SKEW_RAW_PPM of its node, whose host has a raw clock that is AHEAD seconds ahead of the reader's.
Pages are read as raftfs-clockpage(5) describes.

    clockfaces.py now PAGE           earliest, latest, epoch, disruptions
    clockfaces.py library LIB PATH   the same from libraftfs-clock
    clockfaces.py growth PATH        of the bound, in ppm
    clockfaces.py wall PAGE          for 4 s: fail if it misses the wall clock
    clockfaces.py watch STOP PAGE... until the file STOP exists: fail if a page goes
                                     back unannounced, or two of one epoch differ
"""
import ctypes
import os
import struct
import sys
import time

FIELDS = struct.Struct("=IIQqqqiIqI")


def read(page):
    path, ppm, ahead_s = (page.split(":") + ["0", "0"])[:3]
    try:
        with open(path, "rb", buffering=0) as f:
            before, data, after = (os.pread(f.fileno(), FIELDS.size, 64) for _ in "123")
    except FileNotFoundError:
        return None
    seq, quality, epoch, asof, offset, bound, drift, growth, void, breaks = FIELDS.unpack(data)
    raw = time.clock_gettime_ns(time.CLOCK_MONOTONIC_RAW) + int(ahead_s) * 10**9
    raw += raw * int(ppm) // 10**6
    if seq % 2 or before != after or quality not in (1, 2) or raw >= void:
        return None
    middle = raw + offset + drift * (raw - asof) // 10**9
    half = bound + growth * (raw - asof) // 10**9 + 2
    return middle - half, middle + half, epoch, breaks


def library(name, path):
    lib, handle, out = ctypes.CDLL(name), ctypes.c_void_p(), ctypes.create_string_buffer(32)
    if lib.rfsclock_open(path.encode(), ctypes.byref(handle)):
        return None
    for _ in range(3):  # the first reading only examines the line over the TSC
        lib.rfsclock_now(handle, out)
    earliest, latest, epoch, quality, breaks = struct.unpack("qqQII", out.raw)
    return (earliest, latest, epoch, breaks) if quality in (1, 2) else None


def watch(stop, pages):
    last, count = {}, 0
    while not os.path.exists(stop):
        for page in pages:
            now = read(page)
            if not now:
                continue
            for other, was in last.items():
                comparable = was[3] == now[3] if other == page else was[2] == now[2]
                if comparable and now[1] < was[0]:
                    sys.exit(f"{page} shows {now} after {other} showed {was}")
            last[page] = now
            count += 1
        time.sleep(0.02)
    print(count, "readings")
    sys.exit(count == 0)


def contains_wall(page: str) -> None:
    count = 0
    for _ in range(80):
        before, now, after = time.time_ns(), read(page), time.time_ns()
        if now and (now[1] < before or now[0] > after):
            sys.exit(f"{page} shows {now} between {before} and {after}")
        count += bool(now)
        time.sleep(0.05)
    sys.exit(count == 0)


def main(command, *args):
    if command == "growth":
        with open(args[0], "rb") as f:
            print(FIELDS.unpack_from(f.read(), 64)[7] // 1000)
        return
    if command == "wall":
        contains_wall(args[0])
    if command == "watch":
        watch(args[0], args[1:])
    now = read(*args) if command == "now" else library(*args)
    if not now:
        sys.exit(1)
    print(*now)


if __name__ == "__main__":
    main(*sys.argv[1:])
