"""Random changes of files that existed before a hold, beside a local directory.

usage: old_files.py HOLDING OTHER LOCAL

HOLDING and OTHER are one empty directory on two mounts, the first with
-o commit. All three must show the same files. Exits with the first difference.
"""
import os
import random
import sys

FILES = 8
STEPS = 800


def write(path, flags, count):
    fd = os.open(path, os.O_WRONLY | flags, 0o644)
    os.stat(path)  # a lookup while the file is open
    os.write(fd, b'x' * count)
    os.close(fd)


def move_and_return(path, _):
    os.rename(path, path + '.moved')
    os.rename(path + '.moved', path)


def link_or_unlink(path, _):
    if os.path.exists(path + '.link'):
        os.unlink(path + '.link')
    else:
        os.link(path, path + '.link')


CHANGES = {
    'chmod': lambda path, n: os.chmod(path, n % 0o1000),
    'chown': lambda path, n: os.chown(path, n % 5, n % 7),
    'utime': lambda path, n: os.utime(path, (n, n)),
    'truncate': os.truncate,
    'append': lambda path, n: write(path, os.O_APPEND, n),
    'rewrite': lambda path, n: write(path, os.O_TRUNC, n),
    'setxattr': lambda path, n: os.setxattr(path, f'user.{n % 3}', b'x'),
    'rename': move_and_return,
    'link': link_or_unlink,
}


def look(path):
    """A time that no utime has set differs between the directories."""
    st = os.stat(path)
    return (st.st_mode, st.st_uid, st.st_gid, st.st_size, st.st_nlink,
            min(st.st_mtime, 1e6))


def look_closely(path):
    st = os.stat(path)
    return (look(path), st.st_mtime_ns, st.st_ctime_ns, st.st_blocks,
            sorted(os.listxattr(path)))


def compare(what, got, expected):
    if got != expected:
        sys.exit(f'{what}: {got}, expected {expected}')


def main(holding, other, local):
    draw = random.Random(1)
    for number in range(FILES):
        for top in other, local:
            write(f'{top}/{number}', os.O_CREAT, 100)
    for step in range(1, STEPS + 1):
        name, kind = draw.randrange(FILES), draw.choice(list(CHANGES))
        value = 1000 + step
        for top in holding, local:
            CHANGES[kind](f'{top}/{name}', value)
        compare(f'step {step}, {kind}', look(f'{holding}/{name}'),
                look(f'{local}/{name}'))
    seen = [look_closely(f'{holding}/{n}') for n in range(FILES)]
    for number in range(FILES):
        compare(f'file {number} on the other mount',
                look_closely(f'{other}/{number}'), seen[number])


if __name__ == '__main__':
    main(*sys.argv[1:])
