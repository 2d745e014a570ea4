"""An SMB client that writes numbered records to an open file, and reconnects after errors.

smb_records.py write URL USER PASSWORD LOG   until SIGTERM; LOG lists the acknowledged records
smb_records.py verify PATH COUNT             the file begins with that many records
"""
import os
import signal
import sys
import time
from typing import TextIO

import smbc

RECORD_BYTES = 512
TIMEOUT_MS = 2000


def record(number: int) -> bytes:
    return f"{number}\n".encode().rjust(RECORD_BYTES, b".")


def write(url: str, user: str, password: str, log: TextIO) -> None:
    """Like the clients in kernels, it never repeats a write that was acknowledged."""
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
    number = 0
    while signal.SIGTERM not in signal.sigpending():
        context = smbc.Context(auth_fn=lambda *_: ("WORKGROUP", user, password))
        context.timeout = TIMEOUT_MS
        try:
            file = context.open(url, os.O_CREAT | os.O_WRONLY)
            file.seek(number * RECORD_BYTES)
            while signal.SIGTERM not in signal.sigpending():
                if file.write(record(number)) != RECORD_BYTES:
                    raise RuntimeError("short write")
                number += 1
                print(number, file=log, flush=True)
                time.sleep(0.005)
        except (smbc.SmbError, OSError, RuntimeError, ValueError) as error:
            print(f"record {number}: {error!r}", file=sys.stderr)
            time.sleep(0.1)


def verify(path: str, count: int) -> None:
    with open(path, "rb") as file:
        lost = [number for number in range(count) if file.read(RECORD_BYTES) != record(number)]
    if lost:
        sys.exit(f"{len(lost)} of {count} records are lost, from number {lost[0]}")


if sys.argv[1] == "write":
    write(sys.argv[2], sys.argv[3], sys.argv[4], open(sys.argv[5], "w"))
else:
    verify(sys.argv[2], int(sys.argv[3]))
