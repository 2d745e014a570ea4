#!/usr/bin/env python3
"""Seeded calls on open files must give the same result as on a local disk.

    attr_writeback.py LOCAL MOUNT OTHER_MOUNT [UID]
"""
import os
import random
import sys

RECENT_S = 10000  # times that this program sets are earlier


def write(fd, draw):
    os.write(fd, draw.randbytes(draw.choice([1, 10, 5000, 200000])))


CALLS = [
    write,
    lambda fd, draw: os.fchmod(fd, draw.choice([0o600, 0o444, 0o755, 0o6755])),
    lambda fd, draw: os.fchown(fd, draw.randint(-1, 2), draw.randint(0, 2)),
    lambda fd, draw: os.utime(fd, (1, draw.randrange(RECENT_S))),
] * 3 + [
    lambda fd, draw: os.utime(fd),
    lambda fd, draw: os.ftruncate(fd, draw.randrange(9000)),
    lambda fd, draw: os.pread(fd, 20, 0),
    lambda fd, draw: os.fsync(fd),
    lambda fd, draw: attributes(fd),
]


def attributes(file):
    st = os.stat(file)
    return (oct(st.st_mode), st.st_uid, st.st_gid, st.st_size,
            min(st.st_mtime, RECENT_S))


def outcome(fd, draw):
    try:
        return draw.choice(CALLS)(fd, draw)
    except PermissionError as error:
        return error.strerror


def play(seed, write_dir, read_dir):
    draw = random.Random(seed)
    fd = os.open(f"{write_dir}/{seed}", os.O_CREAT | os.O_RDWR, 0o600)
    write(fd, draw)
    seen = [outcome(fd, draw) for _ in range(draw.randint(1, 6))]
    os.close(fd)
    with open(f"{read_dir}/{seed}", "rb") as file:
        return seen + [attributes(file.name), hash(file.read())]


def main(local, mount, other_mount, uid="0"):
    # The user may have no right to the directories above.
    local, mount, other_mount = (
        f"/proc/self/fd/{os.open(path, os.O_PATH)}"
        for path in (local, mount, other_mount))
    os.setgroups([2])
    os.setgid(int(uid))
    os.setuid(int(uid))
    for seed in range(400):
        wanted, got = play(seed, local, local), play(seed, mount, other_mount)
        if wanted != got:
            sys.exit(f"seed {seed}: {got}, not {wanted}")


main(*sys.argv[1:])
