"""Makes a mount with -o commit take directories, by a burst of changes in each (H19).

    burst.py [--entries FILE] DIRECTORY...

No name stays, and no change is left unsent. The mount keeps the directories for 5 s, or with a longer commit= for
up to 30 s, counted from the start of its delegation. On a busy host the rest of the burst can take most of that time.
So with --entries, the growing output of `raftfs log --follow`, a burst ends once the mount has the directory.
"""
import os
import re
import sys

ROUNDS = 50  # of two changes; DELEG_BURST_CERTAIN is 64


def burst_in(directory, entries):
    path = os.path.join(directory, f'.burst{os.getpid()}')
    hold = rb' hold directory %d\b' % os.stat(directory).st_ino if entries else None
    news = b''
    for _ in range(ROUNDS):
        if entries:
            news += entries.read()
        # A round follows the entry, because the first delegated changes fetch inode numbers and room in quotas.
        os.close(os.open(path, os.O_WRONLY | os.O_CREAT, 0o600))
        os.unlink(path)
        if entries and re.search(hold, news):
            return


def burst(*directories, entries=None):
    if entries:
        entries.seek(0, os.SEEK_END)
    for directory in directories:
        burst_in(directory, entries)
    fd = os.open(directories[-1], os.O_RDONLY)
    try:
        os.fsync(fd)
    finally:
        os.close(fd)


if __name__ == '__main__':
    if sys.argv[1] == '--entries':
        with open(sys.argv[2], 'rb', buffering=0) as log:
            burst(*sys.argv[3:], entries=log)
    else:
        burst(*sys.argv[1:])
