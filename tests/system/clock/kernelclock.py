#!/usr/bin/env python3
"""The simulated clock of the shim kerneltime.so, which must be preloaded.

    kernelclock.py show        the clock minus the real one in s, status bits, TAI offset,
                               rate in ppm
    kernelclock.py rate PPM    set the frequency, as another time daemon would
    kernelclock.py step S      step the clock by whole seconds
"""
import ctypes
import struct
import sys
import time

ADJ_FREQUENCY, ADJ_SETOFFSET = 0x2, 0x100
# Offsets in struct timex of 64-bit Linux.
FREQ_AT, STATUS_AT, TIME_AT, TICK_AT, TAI_AT = 16, 40, 72, 88, 160


def main(verb: str, value: str = "0") -> None:
    shim = ctypes.CDLL(None)
    if not hasattr(shim, "kerneltime_real_ns"):
        sys.exit("kernelclock.py: kerneltime.so is not preloaded")
    shim.kerneltime_real_ns.restype = ctypes.c_int64
    timex = ctypes.create_string_buffer(256)
    if verb == "rate":
        struct.pack_into("I", timex, 0, ADJ_FREQUENCY)
        struct.pack_into("q", timex, FREQ_AT, int(value) << 16)
    elif verb == "step":
        struct.pack_into("I", timex, 0, ADJ_SETOFFSET)
        struct.pack_into("q", timex, TIME_AT, int(value))
    if shim.adjtimex(timex) < 0:
        sys.exit("kernelclock.py: adjtimex failed")
    if verb == "show":
        print(f"{(time.time_ns() - shim.kerneltime_real_ns()) / 1e9:.6f}",
              *(struct.unpack_from("i", timex, at)[0] for at in (STATUS_AT, TAI_AT)),
              (struct.unpack_from("q", timex, FREQ_AT)[0] >> 16)
              + (struct.unpack_from("q", timex, TICK_AT)[0] - 10000) * 100)


main(*sys.argv[1:])
