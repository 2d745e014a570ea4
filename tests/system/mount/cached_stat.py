"""Checks that a mount answers stat(2) from its cache: cached_stat.py MOUNT NAME HITS.

A call counts if it has HITS hits and no miss. Each call is judged alone, because a
lease ends after few calls on a slow host.
"""
import ctypes
import os
import sys

AT_STATX_FORCE_SYNC = 0x2000
STATX_BASIC_STATS = 0x7ff
CALLS_MAX = 500
CALLS_NEEDED = 20


def counts(root):
    fields = dict(word.split(b'=') for word in os.getxattr(root, 'raftfs.cache').split())
    return int(fields[b'hits']), int(fields[b'misses'])


def main():
    root = os.open(sys.argv[1], os.O_RDONLY)
    name, hits_min = os.fsencode(sys.argv[2]), int(sys.argv[3])
    statx, answer = ctypes.CDLL(None).statx, ctypes.create_string_buffer(256)
    cached = 0
    for _ in range(CALLS_MAX):
        # Reading the counts has hits of its own.
        first, before = counts(root), counts(root)
        assert statx(root, name, AT_STATX_FORCE_SYNC, STATX_BASIC_STATS, answer) == 0
        after = counts(root)
        hits = after[0] - before[0] - (before[0] - first[0])
        cached += hits >= hits_min and after[1] == first[1]
        if cached == CALLS_NEEDED:
            return
    sys.exit(f'{cached} of {CALLS_MAX} calls were answered from the cache')


main()
