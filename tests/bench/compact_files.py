"""The files of compact.sh.

cut|punch|overwrite|touch DIR MIB   make and change files; print the bytes they have
fresh|dense DIR TWIN                write the same files in order, with or without holes
read DIR TWIN ROUNDS PID...         processor time of PIDs for DIR over that for TWIN
"""
import glob
import os
import random
import statistics
import sys

MIB = 1 << 20
BLOCK = 4096


def make(path, mib):
    fd = os.open(path, os.O_RDWR | os.O_CREAT, 0o644)
    for _ in range(mib):
        os.write(fd, os.urandom(MIB))
    os.fsync(fd)
    return fd


def cut(folder, mib):
    """Files of 1 MiB keep 16 KiB."""
    for i in range(mib):
        fd = make(f'{folder}/{i}', 1)
        os.ftruncate(fd, 4 * BLOCK)
        os.close(fd)
    return mib * 4 * BLOCK


def punch(folder, mib):
    """Of every 256 KiB, the first 64 stay."""
    os.close(make(f'{folder}/file', mib))
    for at in range(MIB // 16, mib * MIB, MIB // 4):
        words = ['fallocate', '-p', '-o', str(at), '-l', '192KiB', f'{folder}/file']
        assert os.spawnvp(os.P_WAIT, words[0], words) == 0
    return mib * MIB // 4


def overwrite(folder, mib, writes_per_mib=128):
    fd = make(f'{folder}/file', mib)
    for _ in range(mib * writes_per_mib):
        os.pwrite(fd, os.urandom(BLOCK), random.randrange(mib * MIB // BLOCK) * BLOCK)
    os.close(fd)
    return mib * MIB


def touch(folder, mib):
    return overwrite(folder, mib, 2)


def copy(folder, twin, keeps_holes):
    os.mkdir(twin)
    for name in os.listdir(folder):
        with open(f'{folder}/{name}', 'rb') as old, open(f'{twin}/{name}', 'wb') as new:
            while data := old.read(MIB // 16):
                if keeps_holes and not data.strip(b'\0'):
                    new.seek(len(data), os.SEEK_CUR)
                else:
                    new.write(data)
            new.truncate()


def used_ns(pids):
    total = 0
    for pid in pids:
        for path in glob.glob(f'/proc/{pid}/task/*/schedstat'):
            with open(path, encoding='ascii') as file:
                total += int(file.read().split()[0])
    return total


def read_ns(folder, pids):
    before = used_ns(pids)
    for name in os.listdir(folder):
        with open(f'{folder}/{name}', 'rb', buffering=0) as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
            while file.read(MIB):
                pass
    return used_ns(pids) - before


def main(what, folder, *rest):
    if what == 'read':
        twin, rounds, *pids = rest
        ratios = [read_ns(folder, pids) / read_ns(twin, pids) for _ in range(int(rounds))]
        print(f'{statistics.median(ratios):.2f}')
    elif what in ('fresh', 'dense'):
        copy(folder, rest[0], what == 'fresh')
    else:
        random.seed(1)
        os.mkdir(folder)
        works = {'cut': cut, 'punch': punch, 'overwrite': overwrite, 'touch': touch}
        print(works[what](folder, int(rest[0])))


main(*sys.argv[1:])
