"""The SQLite programs of dead_host_test.sh.

hold DIR HOLDS BACK   commit a row, begin another, make HOLDS; once BACK exists, the commit must fail
take DIR SINCE        wait for the lock, add a row, and print the seconds since that time
check DIR             only the committed rows are there
"""
import contextlib
import os
import sqlite3
import sys
import time


def hold(db, holds, back):
    db.execute('CREATE TABLE t (name TEXT)')
    db.execute("INSERT INTO t VALUES ('first')")
    db.execute('BEGIN EXCLUSIVE')
    db.execute("INSERT INTO t VALUES ('stale')")
    with open(holds, 'w', encoding='ascii'):
        pass
    while not os.path.exists(back):
        time.sleep(0.2)
    with contextlib.suppress(sqlite3.OperationalError):
        db.execute('COMMIT')
        sys.exit('the old holder has committed')


def take(db, since):
    db.execute('BEGIN EXCLUSIVE')
    print(f'{time.time() - float(since):.1f}')
    assert db.execute('SELECT name FROM t').fetchall() == [('first',)]
    db.execute("INSERT INTO t VALUES ('second')")
    db.execute('COMMIT')


def check(db):
    assert db.execute('PRAGMA integrity_check').fetchall() == [('ok',)]
    assert db.execute('SELECT name FROM t').fetchall() == [('first',), ('second',)]


def main():
    db = sqlite3.connect(sys.argv[2] + '/db', timeout=120, isolation_level=None)
    {'hold': hold, 'take': take, 'check': check}[sys.argv[1]](db, *sys.argv[3:])


main()
