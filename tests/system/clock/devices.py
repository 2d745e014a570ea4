"""Counterparts of timesyncd's devices, written from their formats.

    devices.py send SOCKET SECONDS [pulse]  samples of a clock so far ahead
    devices.py migrate FILE                 make a VMClock page, or change its marker
    devices.py bound FILE SECONDS STATUS    the ClockBound segment has this status,
                                            and holds the wall clock plus SECONDS
    devices.py order STOP [FILE SECONDS]... readings of these segments are in order until the
                                            file STOP exists; their hosts are so far ahead

A segment named shm has version 1, and any other version 2.
"""
import mmap
import os
import socket
import struct
import sys
import time

NS = 10**9
CLOCK_MONOTONIC_COARSE = 6
STATUS = ['unknown', 'synchronized', 'free', 'disrupted']


def send(path: str, ahead_s: float, pulse: bool) -> None:
    offset_s = -ahead_s % 1 if pulse else ahead_s
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as sender:
        while True:
            seconds, micros = divmod(time.time_ns() // 1000, 10**6)
            sample = struct.pack('@qqdiiii', seconds, micros, offset_s, pulse, 0, 0, 0x534f434b)
            try:
                sender.sendto(sample, socket.MSG_DONTWAIT, path)
            except OSError:
                pass  # timesyncd is not there yet
            time.sleep(0.1)


def migrate(path: str) -> None:
    if not os.path.exists(path):
        with open(path, 'wb') as new:
            new.write(struct.pack('<IIHBBIQ', 0x4b4c4356, 4096, 1, 255, 0, 2, 7).ljust(4096, b'\0'))
        return
    with open(path, 'r+b') as file, mmap.mmap(file.fileno(), 4096) as page:
        count, marker = struct.unpack_from('<IQ', page, 12)
        page[12:16] = struct.pack('<I', count + 1)
        page[16:24] = struct.pack('<Q', marker + 1)
        page[12:16] = struct.pack('<I', count + 2)


def read_segment(path: str) -> tuple[str, int]:
    """Returns the status and the bound that ClockBound's client computes."""
    with open(path, 'rb') as file, mmap.mmap(file.fileno(), 80, prot=mmap.PROT_READ) as segment:
        while True:
            before = segment[14:16]
            data = segment[:]
            if before == segment[14:16] and struct.unpack('=H', before)[0] % 2 == 0:
                break
    size, version, layout = (72, 1, '=qqqqqI4xi') if path.endswith('/shm') else (80, 2, '=qqqqq8xIi')
    assert struct.unpack_from('=IIIH', data) == (0x414d5a4e, 0x43420200, size, version)
    assert before != b'\0\0'
    as_s, as_ns, void_s, void_ns, bound_ns, drift_ppb, status = struct.unpack_from(layout, data, 16)
    now_ns = time.clock_gettime_ns(CLOCK_MONOTONIC_COARSE)
    age_ns = now_ns - (as_s * NS + as_ns)
    assert age_ns >= 0 and drift_ppb < NS
    if status in (1, 2) and age_ns >= 5 * NS:
        status = 2 if now_ns < void_s * NS + void_ns else 0
    return STATUS[status], bound_ns + age_ns * drift_ppb // NS


def bound(path: str, ahead_s: float, wanted: str) -> bool:
    status, bound_ns = read_segment(path)
    print(f'# {status}, bound {bound_ns} ns')
    slack_ns = bound_ns - abs(ahead_s) * NS
    return status == wanted and (status != 'synchronized' or 0 <= slack_ns < NS // 10)


def order(stop: str, hosts: dict[str, str]) -> None:
    earliest_ns = readings = 0
    while not os.path.exists(stop):
        for path, ahead_s in hosts.items():
            before_ns = time.time_ns() + int(ahead_s) * NS
            status, bound_ns = read_segment(path)
            if status == 'synchronized':
                assert time.time_ns() + int(ahead_s) * NS + bound_ns >= earliest_ns, path
                earliest_ns = max(earliest_ns, before_ns - bound_ns)
                readings += 1
                print(readings, 'readings', flush=True)
        time.sleep(0.01)
    assert readings > 0


def main(verb: str, path: str, *more: str) -> int:
    if verb == 'send':
        send(path, float(more[0]), 'pulse' in more)
    elif verb == 'migrate':
        migrate(path)
    elif verb == 'order':
        order(path, dict(zip(more[::2], more[1::2], strict=True)))
    else:
        return 0 if bound(path, float(more[0]), more[1]) else 1
    return 0


if __name__ == '__main__':
    sys.exit(main(*sys.argv[1:]))
