"""Makes a mount with -o commit take directories, by a burst of changes in each (H19).

    burst.py DIRECTORY...

No name stays, and no change is left unsent. The mount keeps the directories for 5 s, or with a longer commit= for
up to 30 s, counted from the start of its delegation.
"""
import os
import sys

ROUNDS = 50  # of two changes; DELEG_BURST_CERTAIN is 64


def burst(*directories):
    for directory in directories:
        path = os.path.join(directory, f'.burst{os.getpid()}')
        for _ in range(ROUNDS):
            os.close(os.open(path, os.O_WRONLY | os.O_CREAT, 0o600))
            os.unlink(path)
    fd = os.open(directories[-1], os.O_RDONLY)
    try:
        os.fsync(fd)
    finally:
        os.close(fd)


if __name__ == '__main__':
    burst(*sys.argv[1:])
