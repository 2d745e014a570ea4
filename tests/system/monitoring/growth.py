"""Gives a stopped node a past: one sample in the file of storaged/status/disk_usage.c.

    growth.py DATA_DIR DAYS_AGO USED_BYTES
"""
import os
import struct
import sys
import time


def crc32c(data: bytes) -> int:
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF


def main(data_dir: str, days: str, used_bytes: str) -> None:
    disk = os.statvfs(data_dir)
    then_ns = time.time_ns() - int(days) * 86400 * 10**9
    image = struct.pack("<IqQQ", 1, then_ns, int(used_bytes), disk.f_files - disk.f_ffree)
    with open(f"{data_dir}/storaged/growth", "wb") as out:
        out.write(image + struct.pack("<I", crc32c(image)))


if __name__ == "__main__":
    main(*sys.argv[1:])
