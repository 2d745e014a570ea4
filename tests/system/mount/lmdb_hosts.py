"""The programs of lmdb_test.sh: HERE THERE PID

Both directories are the same one, through two mounts. PID is the process of the mount that has HERE.
"""
import ctypes
import errno
import fcntl
import multiprocessing
import os
import signal
import sys
import time

NOSUBDIR, RDONLY = 0x4000, 0x20000
here, there, mounter = sys.argv[1], sys.argv[2], int(sys.argv[3])
mdb = ctypes.CDLL('liblmdb.so.0')


class Value(ctypes.Structure):
    _fields_ = [('size', ctypes.c_size_t), ('data', ctypes.c_char_p)]


class Database:
    """Each method returns LMDB's result, and 0 for success."""

    def open(self, path, flags=0):
        self.env = ctypes.c_void_p()
        assert mdb.mdb_env_create(ctypes.byref(self.env)) == 0
        result = mdb.mdb_env_open(self.env, path.encode(), flags, 0o644)
        if result != 0:
            self.close()
        return result

    def close(self):
        mdb.mdb_env_close(self.env)
        return 0

    def begin(self, flags=0):
        self.txn, self.dbi = ctypes.c_void_p(), ctypes.c_uint()
        return (mdb.mdb_txn_begin(self.env, None, flags, ctypes.byref(self.txn))
                or mdb.mdb_dbi_open(self.txn, None, 0, ctypes.byref(self.dbi)))

    def add(self, key):
        value = ctypes.byref(Value(len(key), key.encode()))
        return mdb.mdb_put(self.txn, self.dbi, value, value, 0)

    def commit(self):
        return mdb.mdb_txn_commit(self.txn)

    def put(self, key):
        return self.begin() or self.add(key) or self.commit()

    def find(self, *keys):
        result = self.begin(RDONLY)
        for key in keys:
            result = result or mdb.mdb_get(self.txn, self.dbi, ctypes.byref(Value(len(key), key.encode())),
                                           ctypes.byref(Value()))
        mdb.mdb_txn_abort(self.txn)
        return result

    def visit(self, path, *keys):
        """Opens the database anew for each key."""
        return [self.open(path) or self.put(key) or self.close() for key in keys]


class Process:
    def __init__(self):
        self.pipe, theirs = multiprocessing.Pipe()
        self.process = multiprocessing.Process(target=self.serve, args=[theirs], daemon=True)
        self.process.start()
        theirs.close()

    @staticmethod
    def serve(pipe):
        database = Database()
        while True:
            name, *arguments = pipe.recv()
            pipe.send(getattr(database, name)(*arguments))

    def result(self):
        try:
            return self.pipe.recv()
        except EOFError:
            return 'died'

    def __call__(self, *call):
        self.pipe.send(call)
        return self.result()


def check(what, holds):
    print('ok:' if holds else 'not ok:', what, flush=True)


def soon(call):
    end = time.monotonic() + 60
    while not call():
        if time.monotonic() > end:
            return False
        time.sleep(0.2)
    return True


def take_turns(name, flags):
    mine, theirs = f'{here}/{name}', f'{there}/{name}'
    check(f'{name}: two writers and a reader share it on one mount',
          [a('open', mine, flags), a('put', 'a'), b('open', mine, flags), b('put', 'b'),
           c('open', mine, flags | RDONLY), c('find', 'a', 'b'), c('close')] == [0] * 7)
    check(f'{name}: a second mount refuses a writer and a reader',
          [c('open', theirs, flags), c('open', theirs, flags | RDONLY)] == [errno.ENOLCK] * 2)
    check(f'{name}: the first goes on', [a('close'), b('put', 'c'), b('close')] == [0] * 3)
    check(f'{name}: after its close, the second finds all rows',
          soon(lambda: c('open', theirs, flags) == 0) and [c('find', 'a', 'b', 'c'), c('close')] == [0, 0])


def race(name, directories):
    """Returns the results of short visits to a new database, and whether it has all commits."""
    os.mkdir(f'{here}/{name}')
    keys = [[f'{number}.{i}' for i in range(12)] for number in range(3)]
    for process, directory, own in zip((a, b, c), directories, keys):
        process.pipe.send(('visit', f'{directory}/{name}', *own))
    results = dict(zip(sum(keys, []), a.result() + b.result() + c.result()))
    committed = [key for key, result in results.items() if result == 0]
    return set(results.values()), (soon(lambda: a('open', f'{here}/{name}') == 0)
                                   and [a('find', *committed), a('close')] == [0, 0])


def other_file_is_shared():
    with open(f'{here}/plain', 'w+') as mine, open(f'{there}/plain', 'r+') as theirs:
        print('no database', file=mine, flush=True)
        fcntl.lockf(mine, fcntl.LOCK_SH, 1)
        try:
            fcntl.lockf(theirs, fcntl.LOCK_EX | fcntl.LOCK_NB, 1)
        except BlockingIOError:
            fcntl.lockf(theirs, fcntl.LOCK_SH, 1)
            return True
    return False


def outlive_first_host():
    os.mkdir(f'{here}/left')
    assert [a('open', f'{here}/left'), a('put', 'first'), a('begin'), a('add', 'late')] == [0] * 4
    os.kill(mounter, signal.SIGSTOP)
    try:
        check('the second mount gets in after the session of a silent one, whose transaction was open',
              soon(lambda: b('open', f'{there}/left') == 0) and [b('find', 'first'), b('put', 'second')] == [0, 0])
    finally:
        os.kill(mounter, signal.SIGCONT)
    check('the first cannot commit when it returns', a('commit') != 0)
    check('the database keeps the commits of both',
          [b('close'), soon(lambda: b('open', f'{there}/left') == 0), b('find', 'first', 'second')] == [0, True, 0])


a, b, c = Process(), Process(), Process()
os.mkdir(f'{here}/directory')
take_turns('directory', 0)
take_turns('file', NOSUBDIR)
check('short visits on one mount all succeed', race('one', [here] * 3) == ({0}, True))
check('short visits on two mounts lose no commit', race('two', [here, there, there])[1])
check('two mounts share byte 0 of another file', other_file_is_shared())
outlive_first_host()
