"""The programs of hard_test.sh: WAY DIR WORKS SIGN. Each makes the file WORKS when it is ready.

The way `work` changes files until SIGN exists, and checks them. The others wait for SIGN, and
then block in one kind of call until they are killed.
"""
import fcntl
import itertools
import os
import signal
import sqlite3
import sys
import time

WAY, DIR, WORKS, SIGN = sys.argv[1:]


def say_ready(suffix=''):
    os.close(os.open(WORKS + suffix, os.O_CREAT))


def await_file(path):
    while not os.path.exists(path):
        time.sleep(0.1)


def work():
    # A signal with a handler must not fail a call. Python does not repeat mkdir(2) after EINTR.
    signal.signal(signal.SIGUSR1, lambda *_: None)
    db = sqlite3.connect(DIR + '/db', isolation_level=None)
    db.execute('PRAGMA locking_mode = EXCLUSIVE')
    db.execute('CREATE TABLE t (n)')
    log = os.open(DIR + '/log', os.O_WRONLY | os.O_CREAT | os.O_APPEND)
    count = 0
    while not os.path.exists(SIGN):
        os.mkdir(f'{DIR}/{count}')
        os.write(log, b'%d\n' % count)
        db.execute('INSERT INTO t VALUES (?)', (count,))
        count += 1
        say_ready()
        time.sleep(0.1)
    os.fsync(log)
    db.execute('INSERT INTO t VALUES (?)', (count,))
    assert [n for n, in db.execute('SELECT n FROM t')] == list(range(count + 1))
    with open(DIR + '/log', encoding='ascii') as lines:
        assert [int(line) for line in lines] == list(range(count))


def block():
    flags = {'append': os.O_APPEND, 'sync_write': os.O_SYNC}.get(WAY, 0)
    fd = os.open(DIR + '/file', os.O_RDWR | os.O_CREAT | flags)
    say_ready()
    if WAY == 'fsync':
        await_file(SIGN + '.soon')
        os.write(fd, b'accepted')
        say_ready('.wrote')
    await_file(SIGN)
    for count in itertools.count():
        if WAY == 'stat':
            os.path.exists(f'{DIR}/../{count}')
        elif WAY == 'mkdir':
            os.mkdir(f'{DIR}/{count}')
        elif WAY == 'lock':
            fcntl.lockf(fd, fcntl.LOCK_EX | fcntl.LOCK_NB)
        elif WAY == 'fsync':
            os.fsync(fd)
        else:
            os.write(fd, bytes(1 << 16))
        time.sleep(0.001)


if WAY == 'work':
    work()
else:
    block()
