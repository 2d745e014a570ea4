"""Prints whole seconds that both steady clocks of this machine have reached.

The offsets of a new time namespace count from these clocks, also inside another time namespace.
"""
import time

with open("/proc/self/timens_offsets", encoding="ascii") as offsets:
    own_offset_s = int(offsets.readline().split()[1])
print(int(min(time.monotonic(), time.clock_gettime(time.CLOCK_MONOTONIC_RAW))) - own_offset_s)
