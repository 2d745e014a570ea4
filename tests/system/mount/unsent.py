"""Programs for unsent_test.sh.

    unsent.py tree DIR OUTSIDE      makes a tree with each kind of inode and attribute
    unsent.py picture DIR           prints all that a copy of a tree must keep
    unsent.py hold DIR MODEL PID    writes to open files and to MODEL, and stops the mount's process before the write-back
    unsent.py late FILE PID MARK    the same for one file, which it then closes
    unsent.py old DIR               makes files, some with two names
    unsent.py shuffle DIR MODEL SEED    changes both at random; prints the removals and renames
    unsent.py check MODEL DIR [only]    DIR has each written file of MODEL under a real name, [and only such names]
"""
import contextlib
import faulthandler
import hashlib
import mmap
import os
import pathlib
import random
import signal
import stat
import struct
import sys
import time


def put(path, data):
    with open(path, 'wb') as file:
        file.write(data)


def tree(top, outside):
    os.makedirs(top + '/a/closed')
    os.chdir(top)
    put('a/photo', os.urandom(200_000))
    put('a/closed/secret', b'secret')
    put('a.b', b'')
    put("-it's $(odd)\n\\n\udcff", b'odd')
    with open('sparse', 'wb') as file:
        file.seek(100_000)
        file.write(b'middle')
        file.truncate(150_000)
    os.link('a/photo', 'link')
    os.symlink(outside, 'out')
    os.mkfifo('fifo')
    os.setxattr('a/photo', 'user.note', b'\0value')
    entries = [(1, 6, -1), (2, 4, 77), (4, 0, -1), (16, 4, -1), (32, 0, -1)]
    os.setxattr('a.b', 'system.posix_acl_access', b'\2\0\0\0' + b''.join(struct.pack('<HHi', *e) for e in entries))
    for path, mode in ('a/closed/secret', 0o400), ('a/closed', 0o500), ('a/photo', 0o4750), ('out', None):
        os.chown(path, 1234, 4321, follow_symlinks=False)
        if mode:
            os.chmod(path, mode)
        os.utime(path, ns=(10**18, 10**18 + 1), follow_symlinks=False)


def picture(top):
    os.chdir(top)
    for path in sorted(['.'] + [os.path.join(at, name) for at, dirs, files in os.walk('.') for name in dirs + files]):
        st = os.lstat(path)
        content = os.readlink(path) if stat.S_ISLNK(st.st_mode) else ''
        if stat.S_ISREG(st.st_mode):
            with open(path, 'rb') as file:
                content = st.st_nlink, hashlib.sha256(file.read()).hexdigest()
        xattrs = [(name, os.getxattr(path, name, follow_symlinks=False))
                  for name in sorted(os.listxattr(path, follow_symlinks=False))]
        print(ascii(path), oct(st.st_mode), st.st_uid, st.st_gid, st.st_mtime_ns, content, xattrs)


def hold(top, model, mount):
    files = [os.open(path, os.O_WRONLY) for path in (model, top + '/large', top + '/shared')]
    journal = os.open(top + '/journal', os.O_WRONLY | os.O_APPEND)
    pages = mmap.mmap(os.open(top + '/mapped', os.O_RDWR), 0)
    pages[5000:5005] = b'dirty'
    data = os.urandom(300_000)
    for offset in 4096, 2_900_000:
        for fd in files:
            os.pwrite(fd, data, offset)
    os.write(journal, b'three\n')
    os.kill(int(mount), signal.SIGSTOP)
    time.sleep(300)


def late(path, mount, mark):
    fd = os.open(path, os.O_WRONLY | os.O_CREAT)
    os.write(fd, b'one\n')
    os.fsync(fd)
    os.write(fd, b'two\n')
    os.kill(int(mount), signal.SIGSTOP)
    # Other threads serve the close until the main thread has taken the signal.
    while 'State:\tT' not in pathlib.Path(f'/proc/{mount}/status').read_text():
        time.sleep(0.001)
    put(mark, b'')
    with contextlib.suppress(OSError):
        os.close(fd)


GROUPS = 30


def old(top):
    for group in range(GROUPS):
        for name in 'abc':
            put(f'{top}/{group}{name}', f'old {group}{name}\n'.encode())
        os.link(f'{top}/{group}c', f'{top}/{group}d')


def change(kind, path, other, data):
    if kind in ('wb', 'ab'):
        with open(path, kind) as file:
            file.write(data)
    elif kind == 'removed':
        os.unlink(path)
    else:
        (os.rename if kind == 'renamed' else os.link)(path, other)


def shuffle(top, model, seed):
    faulthandler.dump_traceback_later(30, exit=True)  # a change waits for the cluster
    rng = random.Random(seed)
    # The first groups write through a name that then goes, or beside a link that then goes.
    fixed = [['wb a a', 'linked a e', 'removed e e'], ['wb c c', 'removed c c'], ['ab c c', 'removed c c', 'removed d d'],
             ['wb a a', 'renamed a e', 'linked b a'], ['wb e e', 'renamed e a', 'removed a a']]
    for group in range(GROUPS):
        steps = fixed[group] if group < len(fixed) else [
            ' '.join([rng.choice(['wb', 'ab', 'removed', 'renamed', 'linked']), *rng.sample('abcde', 2)]) for _ in range(10)]
        for number, step in enumerate(steps):
            kind, *names = step.split()
            names, data = [f'{group}{name}' for name in names], f'unsent {group} {number}\n'.encode()
            paths = [f'{model}/{name}' for name in names]
            if kind == 'renamed' and all(map(os.path.exists, paths)) and os.path.samefile(*paths):
                continue
            with contextlib.suppress(FileNotFoundError, FileExistsError):
                change(kind, *paths, data)
                change(kind, *(f'{top}/{name}' for name in names), data)
                if kind in ('removed', 'renamed'):
                    print(kind, *names[:1 + (kind == 'renamed')])


def check(model, top, only=None):
    def contents(at):
        return {path.name: path.read_bytes() for path in pathlib.Path(at).iterdir()}
    wanted, got = contents(model), contents(top)
    written = {data for data in wanted.values() if b'unsent' in data}
    assert len(written) > GROUPS / 2
    missing = written - {data for name, data in got.items() if wanted.get(name) == data}
    assert not missing, missing
    assert not only or got.items() <= wanted.items(), got.items() - wanted.items()


globals()[sys.argv[1]](*sys.argv[2:])
