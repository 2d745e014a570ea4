#!/usr/bin/env python3
"""Upgrades and crashes of a mount, rules P1 to P7: outlive.py PART MOUNT OTHER NODE-PID...

MOUNT and OTHER show one tree. MOUNT is in the background, and this program runs in its
network namespace. The NODE-PIDs are the storageds, which some checks stop.
"""

import contextlib
import errno
import fcntl
import mmap
import os
import shutil
import signal
import socket
import sqlite3
import subprocess
import sys
import threading
import time
import traceback

sys.path.append(os.path.join(os.path.dirname(__file__), '../lib'))
from burst import burst

part, here, there = sys.argv[1:4]
storageds = [int(pid) for pid in sys.argv[4:]]
scratch = os.path.dirname(here)
modes = os.environ['MOUNT_MODE'].split('-')
PATIENCE_S = 60
MIB = 1 << 20
SEGMENTS_OFFSET = 24022 * 65536  # in the shared state


def until(condition):
    end = time.monotonic() + PATIENCE_S
    while not (result := condition()):
        assert time.monotonic() < end, 'waited in vain'
        time.sleep(0.005)
    return result


def content(path):
    with open(path, 'rb') as file:
        return file.read()


def proc(pid, name):
    try:
        return content(f'/proc/{pid}/{name}')
    except OSError:
        return b''


def server():
    for pid in filter(str.isdigit, os.listdir('/proc')):
        arguments = proc(pid, 'cmdline').split(b'\0')
        if arguments[0].endswith(b'raftfs-mount') and arguments[-2] == os.fsencode(here) and \
                b'--upgrade' not in arguments:
            return int(pid)
    return None


def watcher(pid):
    children = proc(pid, f'task/{pid}/children').split()
    return next((int(child) for child in children
                 if proc(int(child), 'comm') == b'raftfs-watcher\n'), None)


def program():
    return os.readlink(f'/proc/{until(server)}/exe')


def kill(number=signal.SIGKILL):
    pid = until(server)
    successor = until(lambda: watcher(pid))
    os.kill(pid, number)
    until(lambda: proc(successor, 'comm') != b'raftfs-watcher\n')


def copy_of_program(name):
    os.makedirs(f'{scratch}/{name}', exist_ok=True)
    return shutil.copy(f'/proc/{until(server)}/exe', f'{scratch}/{name}/raftfs-mount')


def upgrade(path, *mounts):
    done = subprocess.run([path, '--upgrade', *mounts], capture_output=True, text=True)
    assert done.returncode == 0, done.stderr


def ask(request):
    """Returns the mount's answer; '' if it closes the connection."""
    device = os.stat(here).st_dev
    prefix = f'@raftfs-mount/{os.major(device)}:{os.minor(device)}/'
    name = next(word for word in content('/proc/net/unix').decode().split()
                if word.startswith(prefix))
    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as link:
        link.connect('\0' + name[1:])
        link.recv(4096)
        link.send(request.encode())
        return link.recv(4096).decode()


def upgrade_to_script(text):
    """Returns the outcome. Only a real program could ask for itself."""
    path = f'{scratch}/script'
    with open(path, 'w') as file:
        file.write(f'#!/bin/sh\n{text}\n')
    os.chmod(path, 0o755)
    namespace = os.stat('/proc/self/ns/mnt').st_ino
    return ask(f'upgrade 0 {os.getpid()} {namespace} {path}') or ask('outcome')


def error_of(function, *arguments):
    try:
        function(*arguments)
    except OSError as error:
        return error.errno
    return 0


def create(name, data=b'', flags=os.O_RDWR, mode=0o644):
    fd = os.open(f'{here}/{name}', os.O_CREAT | os.O_EXCL | flags, mode)
    os.write(fd, data)
    os.fsync(fd)
    return fd


def is_free_there(name, lock=fcntl.lockf):
    with open(f'{there}/{name}', 'r+b') as file:
        return error_of(lock, file, fcntl.LOCK_EX | fcntl.LOCK_NB) == 0


class Call(threading.Thread):
    """A call in the background; `result` is its value or its errno."""

    def __init__(self, function, *arguments):
        super().__init__(daemon=True)
        self.function, self.arguments, self.result = function, arguments, None
        self.start()

    def run(self):
        try:
            self.result = self.function(*self.arguments)
        except OSError as error:
            self.result = error.errno

    def blocks(self):
        time.sleep(0.3)
        return self.is_alive()

    def end(self):
        self.join(PATIENCE_S)
        assert not self.is_alive(), 'it hangs'
        return self.result


@contextlib.contextmanager
def cluster_stopped():
    for pid in storageds:
        os.kill(pid, signal.SIGSTOP)
    try:
        yield
    finally:
        for pid in storageds:
            with contextlib.suppress(ProcessLookupError):  # its supervisor has replaced it
                os.kill(pid, signal.SIGCONT)


class Load:
    """Threads that repeat steps. It counts what was acknowledged, and collects errors."""

    def __init__(self, name, *steps):
        self.directory = f'{here}/{name}'
        self.is_over, self.errors, self.longest_s = False, [], 0.0
        self.done = {step.__name__: [] for step in steps}
        os.mkdir(self.directory)
        os.fsync(os.open(self.directory, os.O_RDONLY))
        self.calls = [Call(self.repeat, step) for step in steps]

    def repeat(self, step):
        number = 0
        while not self.is_over:
            number += 1
            began = time.monotonic()
            try:
                step(self.directory, number)
                self.done[step.__name__].append(number)
            except (OSError, AssertionError) as error:
                self.errors.append((step.__name__, error))
            if number > 1:
                self.longest_s = max(self.longest_s, time.monotonic() - began)
            time.sleep(0.002)

    def goes_on(self):
        before = {name: len(done) for name, done in self.done.items()}
        until(lambda: all(len(self.done[name]) > count + 1 for name, count in before.items()))

    def stop(self):
        self.is_over = True
        for call in self.calls:
            call.end()

    def end(self):
        self.stop()
        print(f'figure: the longest step took {self.longest_s * 1000:.0f} ms', flush=True)


def line(number):
    return b'%07d %s\n' % (number, b'x' * 1500)


def append(directory, number):
    with open(f'{directory}/log', 'ab', buffering=0) as file:
        file.write(line(number))
        os.fsync(file.fileno())


def rename(directory, number):
    os.mkdir(f'{directory}/new{number}')
    os.rename(f'{directory}/new{number}', f'{directory}/dir{number}')


def replace(directory, number):
    """These requests are too long for a record of the shared state."""
    path, data = f'{directory}/{number:0250}', bytes([number % 256]) * 100000
    with open(path, 'xb') as file:
        file.write(data)
    os.rename(path, path + '.new')
    assert content(path + '.new') == data
    os.unlink(path + '.new')


def read(directory, _):
    assert content(f'{directory}/../constant') == b'constant' and os.listdir(f'{directory}/..')


# A process of its own, because a mapping of a fenced file raises SIGBUS.
WRITER = """
import sqlite3, sys
database = sqlite3.connect(sys.argv[1], isolation_level=None)
database.executescript('pragma journal_mode=wal; create table if not exists t (n primary key)')
for number in sys.stdin:
    database.execute('insert into t values (?)', (int(number),))
    print('done', flush=True)
"""
writers = {}


def insert(directory, number):
    if directory not in writers:
        writers[directory] = subprocess.Popen(
            [sys.executable, '-c', WRITER, f'{directory}/db'], bufsize=0,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
    with contextlib.suppress(BrokenPipeError):
        writers[directory].stdin.write(b'%d\n' % number)
    assert writers[directory].stdout.readline() or writers.pop(directory).wait() == 0


def verify(load):
    """Each acknowledged step has happened, and none twice."""
    directory = there + load.directory[len(here):]
    with contextlib.suppress(KeyError):
        writers.pop(load.directory).communicate()
    lines = content(f'{directory}/log').splitlines(keepends=True)
    numbers = [int(text[:7]) for text in lines if text == line(int(text[:7]))]
    assert len(numbers) == len(lines) and numbers == sorted(set(numbers))
    assert set(load.done['append']) <= set(numbers)
    database = sqlite3.connect(f'{directory}/db')
    assert database.execute('pragma integrity_check').fetchall() == [('ok',)]
    assert set(load.done['insert']) <= {n for n, in database.execute('select n from t')}
    database.close()
    assert {f'dir{n}' for n in load.done['rename']} <= set(os.listdir(directory))


# --- upgrades

def the_new_program_serves_under_the_same_pid():
    pid, path = server(), copy_of_program('new')
    upgrade(path, here)
    assert (server(), program()) == (pid, path)
    assert os.readlink(f'/proc/{until(lambda: watcher(pid))}/exe') == path


def files_mappings_and_directories_go_on():
    plain, mapped = create('plain'), create('mapped', bytes(4096))
    read_only, unnamed = create('read-only', mode=0o444), create('unnamed', b'kept')
    os.unlink(f'{here}/unnamed')
    mapping = mmap.mmap(mapped, 4096)
    os.mkdir(f'{here}/listed')
    names = {f'{n:0200}' for n in range(400)}
    for name in names:
        os.symlink('x', f'{here}/listed/{name}')
    listing = os.scandir(f'{here}/listed')
    seen = [next(listing).name]
    working = os.open(f'{here}/listed', os.O_PATH)
    os.write(plain, b'before')
    mapping[:6] = b'before'
    upgrade(program(), here)
    mapping[6:11] = b'after'
    mapping.flush()
    for fd in plain, read_only:
        os.write(fd, b'after')
        os.fsync(fd)
    assert content(f'{there}/plain') == content(f'{there}/mapped')[:11] == b'beforeafter'
    assert sorted(seen + [entry.name for entry in listing]) == sorted(names)
    assert os.readlink(seen[0], dir_fd=working) == 'x'
    time.sleep(2.5)
    assert os.pread(unnamed, 9, 0) == b'kept'


def a_change_elsewhere_shows_afterwards():
    fd = create('changed', b'old')
    assert os.pread(fd, 9, 0) == b'old'
    times = os.stat(fd)
    upgrade(program(), here)
    with open(f'{there}/changed', 'r+b') as file:
        file.write(b'new')
    os.utime(f'{there}/changed', ns=(times.st_atime_ns, times.st_mtime_ns))
    time.sleep(1.1 if 'attr_timeout' in modes else 0)
    assert os.pread(fd, 9, 0) == b'new'


def locks_go_on():
    ranged, whole, contended = create('ranged'), create('whole'), create('contended')
    fcntl.lockf(ranged, fcntl.LOCK_EX, 10)
    fcntl.flock(whole, fcntl.LOCK_EX)
    fcntl.lockf(contended, fcntl.LOCK_SH)
    assert not is_free_there('contended')
    upgrade(program(), here)
    for name, fd, lock in (('ranged', ranged, fcntl.lockf), ('whole', whole, fcntl.flock),
                           ('contended', contended, fcntl.lockf)):
        assert not is_free_there(name, lock)
        os.write(fd, b'under the lock')
        os.fsync(fd)
        os.close(fd)
        until(lambda: is_free_there(name, lock))


def a_waiter_gets_its_lock_or_its_signal():
    fd = create('wanted')
    with open(f'{there}/wanted', 'rb') as holder:
        fcntl.flock(holder, fcntl.LOCK_EX)
        waiter = Call(fcntl.flock, fd, fcntl.LOCK_EX)
        other = subprocess.Popen(['flock', f'{here}/wanted', 'true'])
        assert waiter.blocks()
        upgrade(program(), here)
        assert waiter.blocks()
        other.terminate()
        other.wait(PATIENCE_S)
    assert waiter.end() is None and not is_free_there('wanted', fcntl.flock)


def programs_under_load_see_no_error():
    load = Load('upgraded', append, rename, read, insert)
    try:
        for _ in range(2 if 'lease' in modes else 8):
            load.goes_on()
            upgrade(program(), here)
        load.goes_on()
    finally:
        load.end()
    assert load.errors == [], load.errors[:3]
    verify(load)


def a_vector_is_still_one_append():
    """The kernel divides it, and the descriptor's mode says how."""
    fd = create('vector', flags=os.O_WRONLY | os.O_APPEND)
    other = os.open(f'{there}/vector', os.O_WRONLY | os.O_APPEND | os.O_SYNC)
    upgrade(program(), here)
    load = Load('between', lambda _, __: os.write(other, b'\n'))
    try:
        load.goes_on()
        for _ in range(3):
            os.writev(fd, [b'x' * 5120] * 1024)
            os.fsync(fd)
    finally:
        load.stop()
        os.close(fd)
        os.close(other)
    assert all(len(run) % (5120 * 1024) == 0 for run in content(f'{there}/vector').split())


def steady_large_appends_do_not_prevent_it():
    """After each of them, the mount waits for a further part (F12)."""
    fd = create('appended', flags=os.O_WRONLY | os.O_APPEND)

    def append_mib(_, number):
        os.write(fd, bytes([number % 256]) * MIB)
        time.sleep(0.2)

    load = Load('appending', append_mib)
    try:
        load.goes_on()
        upgrade(program(), here)
    finally:
        load.stop()
        os.close(fd)
    assert load.errors == [] and content(f'{there}/appended') == b''.join(
        bytes([number % 256]) * MIB for number in load.done['append_mib'])


def the_old_program_goes_on_if_the_new_one_fails():
    fd, old, pid = create('failing'), program(), server()
    fcntl.flock(fd, fcntl.LOCK_EX)
    assert 'cannot take over: no' in upgrade_to_script('echo no; exit 0')
    assert server() == pid
    for start in 'exit 1', 'exec sleep 60':
        os.write(fd, b'.')
        assert 'old one goes on' in upgrade_to_script(
            f'[ "$1" != --try-take-over ] || exec echo ready; {start}')
        os.fsync(fd)
        assert program() == old and not is_free_there('failing', fcntl.flock)
    assert content(f'{there}/failing') == b'..'
    upgrade(old, here)


def a_crash_before_the_hand_over_is_no_success():
    upgrade(program(), here)
    assert upgrade_to_script('kill -KILL $PPID').startswith('failed ')


def the_old_program_returns_if_the_new_one_keeps_crashing():
    fd, old, new = create('returning', b'data'), program(), copy_of_program('crashing')
    upgrade(new, here)
    for expected in new, old, old:
        kill()
        os.fsync(fd)
        assert program() == expected and os.pread(fd, 9, 0) == b'data'


def failed_upgrades_never_end_the_mount():
    for _ in range(10):
        assert 'old one goes on' in upgrade_to_script('[ "$1" = --try-take-over ] && echo ready')
    assert content(f'{here}/constant') == b'constant'


def without_operands_only_mounts_of_that_path_are_upgraded():
    path = copy_of_program('packaged')
    upgrade(path)
    assert program() != path
    upgrade(path, here)
    os.rename(copy_of_program('unpacked'), path)
    assert program() == path + ' (deleted)'
    upgrade(path)
    assert program() == path


def the_mount_follows_its_caller_into_a_mount_namespace():
    fd, path, home = create('moved'), program(), os.stat('/proc/self/ns/mnt').st_ino
    subprocess.run(['unshare', '--mount', '--propagation', 'unchanged', path, '--upgrade', here],
                   check=True)
    assert os.stat(f'/proc/{server()}/ns/mnt').st_ino != home
    upgrade(path, here)
    assert os.stat(f'/proc/{server()}/ns/mnt').st_ino == home
    os.fsync(fd)


# --- crashes

def open_files_keep_their_data():
    clean, unnamed = create('clean', b'clean'), create('unnamed', b'kept')
    dirty = create('dirty', b'committed')
    os.unlink(f'{here}/unnamed')
    os.fsync(os.open(here, os.O_RDONLY))
    os.pwrite(dirty, b'KEPT', 0)
    began = time.monotonic()
    kill()
    assert os.pread(clean, 9, 0) == b'clean'
    os.write(clean, b'er')
    os.fsync(clean)
    print(f'figure: files worked again after {(time.monotonic() - began) * 1000:.0f} ms')
    assert content(f'{there}/clean') == b'cleaner'
    assert os.pread(dirty, 9, 0) == b'KEPTitted'
    os.fsync(dirty)
    assert content(f'{there}/dirty') == b'KEPTitted'
    time.sleep(2.5)
    assert os.pread(unnamed, 9, 0) == b'kept'


def locks_survive():
    fd, released = create('locked', b'data'), create('released', b'data')
    fcntl.lockf(fd, fcntl.LOCK_EX, 10)
    fcntl.lockf(released, fcntl.LOCK_EX)
    fcntl.lockf(released, fcntl.LOCK_UN)
    kill(signal.SIGSYS)  # a sanitizer would report SIGABRT
    until(lambda: is_free_there('released'))
    assert not is_free_there('locked')
    for each in fd, released:
        os.write(each, b'more')
        os.close(each)
    until(lambda: is_free_there('locked'))
    assert content(f'{there}/locked') == content(f'{there}/released') == b'datamore'


def without_a_cluster_requests_are_repeated():
    names = 'unread', 'changed'
    for name in names:
        with open(f'{there}/{name}', 'wb') as file:
            file.write(b'data')
    unread, changed = (os.open(f'{here}/{name}', os.O_RDWR) for name in names)
    with cluster_stopped():
        reader = Call(os.pread, unread, 9, 0)
        changer = Call(os.fchmod, changed, 0o600)
        assert reader.blocks() and changer.blocks()
        kill()
        assert changer.blocks() and reader.blocks()
    assert (reader.end(), changer.end()) == (b'data', None)
    assert os.stat(f'{there}/changed').st_mode & 0o777 == 0o600


def a_mapping_keeps_its_pages_while_locks_are_unconfirmed():
    """After the crash, the mount cannot renew its session within its time limit."""
    fd = create('paged', b'old')
    fcntl.lockf(fd, fcntl.LOCK_EX)
    with mmap.mmap(fd, 3) as mapping:
        mapping[:] = b'new'
        with cluster_stopped():
            kill()
            os.posix_fadvise(fd, 0, 0, os.POSIX_FADV_DONTNEED)
            time.sleep(5)
    until(lambda: error_of(os.fsync, fd) == 0)
    assert content(f'{there}/paged') == b'new'
    os.close(fd)


def a_damaged_state_stops_the_file():
    fd, pid = create('damaged', b'old'), until(server)
    until(lambda: watcher(pid))
    path = next(entry.path for entry in os.scandir(f'/proc/{pid}/fd')
                if 'memfd:raftfs-mount' in os.readlink(entry.path))
    with open(path, 'r+b') as file, mmap.mmap(file.fileno(), 0) as state:
        os.pwrite(fd, b'new and soon damaged', 0)
        os.kill(pid, signal.SIGSTOP)
        state[state.find(b'soon damaged', SEGMENTS_OFFSET)] ^= 1
    kill()
    # On a slow host the write-back may have come first.
    if content(f'{there}/damaged') != b'new and soon damaged':
        assert content(f'{there}/damaged') == b'old'
        assert error_of(os.pread, fd, 3, 0) == error_of(os.fsync, fd) == errno.EIO
        # With -o commit, a loss stops the whole mount.
        assert error_of(content, f'{here}/constant') == (errno.EIO if 'commit' in modes else 0)
    error_of(os.close, fd)
    error_of(lambda: os.fsync(os.open(here, os.O_RDONLY)))


def under_load_nothing_fails_or_happens_twice():
    load = Load('crashed', append, rename, read, insert, replace)
    try:
        for _ in range(4):
            load.goes_on()
            kill()
        load.goes_on()
    finally:
        load.end()
    assert load.errors == [], load.errors[:3]
    verify(load)


def a_killed_watcher_is_replaced():
    pid = until(server)
    first = until(lambda: watcher(pid))
    os.kill(first, signal.SIGKILL)
    until(lambda: watcher(pid) not in (None, first))
    kill()
    assert content(f'{here}/constant') == b'constant'


def a_mount_that_keeps_crashing_ends_with_an_error():
    fd = os.open(f'{here}/constant', os.O_RDONLY)
    end = time.monotonic() + PATIENCE_S
    while (reader := Call(os.fsync, fd)).end() != errno.ENOTCONN:
        assert reader.result in (None, errno.ECONNABORTED) and time.monotonic() < end
        if (pid := server()) and watcher(pid):
            os.kill(pid, signal.SIGKILL)
    assert server() is None


def inodes_in_cluster():
    space = os.statvfs(there)
    return space.f_files - space.f_ffree


def directories_outlive(name, replace_process):
    top = f'{here}/{name}'
    for path in '', 'new', 'work', 'done', 'new/job', 'removed', 'cached':
        os.mkdir(f'{top}/{path}')
    removed = os.open(f'{top}/removed', os.O_PATH)
    os.mknod(f'{top}/cached/file')
    os.fsync(os.open(top, os.O_RDONLY))
    before = inodes_in_cluster()
    os.rmdir(f'{there}/{name}/removed')
    until(lambda: inodes_in_cluster() < before)
    os.listdir(f'{top}/cached')
    burst(top)
    os.mkdir(f'{top}/fresh')  # with -o commit, it is delegated
    for number in range(40):
        os.mknod(f'{top}/fresh/{number:0200}')
    listings = [os.scandir(f'{top}/fresh'), os.scandir(f'{top}/cached')]
    rewound = os.open(f'{top}/cached', os.O_RDONLY)
    os.listdir(rewound)
    for listing in listings:
        directory = os.path.dirname(next(listing).path)
        for number in range(100):
            os.mknod(f'{directory}/later{number}')
    os.fsync(rewound)
    replace_process()
    assert [len(list(listing)) for listing in listings] == [39, 0]
    assert len(os.listdir(rewound)) == 101
    assert os.fstat(removed).st_nlink == 0
    os.rename(f'{there}/{name}/new/job', f'{there}/{name}/work/job')
    os.rename(f'{top}/work/job', f'{top}/done/job')


def listings_parents_and_removed_directories_outlive_two_upgrades():
    directories_outlive('upgraded', lambda: [upgrade(program(), here) for _ in range(2)])


def more_readers_than_workers_get_through_a_crash():
    """The READ comes last, so a worker that dropped the file's pages would wait for good."""
    fd = create('crowded')
    os.ftruncate(fd, 16 * MIB)
    os.fsync(fd)
    pid = until(server)
    until(lambda: watcher(pid))
    os.pwrite(fd, b'z' * 4096, 0)
    os.kill(pid, signal.SIGSTOP)
    time.sleep(0.1)
    readers = [Call(os.pread, fd, 4096, 0) for _ in range(48)]
    time.sleep(0.3)
    os.posix_fadvise(fd, 8 * MIB, 8192, os.POSIX_FADV_WILLNEED)
    kill()
    successor = until(server)
    for reader in readers:
        assert reader.end() == b'z' * 4096
    assert server() == successor
    os.close(fd)


def listings_parents_and_removed_directories_outlive_a_crash():
    directories_outlive('crashed', kill)


PARTS = {
    # On a mount of its own, because ten crashes in a minute end one.
    'restart': (
        listings_parents_and_removed_directories_outlive_two_upgrades,
        listings_parents_and_removed_directories_outlive_a_crash,
        more_readers_than_workers_get_through_a_crash, a_damaged_state_stops_the_file),
    'timeout': (a_mapping_keeps_its_pages_while_locks_are_unconfirmed,),
    'upgrade': (
        the_new_program_serves_under_the_same_pid, files_mappings_and_directories_go_on,
        a_change_elsewhere_shows_afterwards, locks_go_on, a_waiter_gets_its_lock_or_its_signal,
        programs_under_load_see_no_error, a_vector_is_still_one_append,
        steady_large_appends_do_not_prevent_it,
        the_old_program_goes_on_if_the_new_one_fails,
        without_operands_only_mounts_of_that_path_are_upgraded,
        the_mount_follows_its_caller_into_a_mount_namespace,
        a_crash_before_the_hand_over_is_no_success,
        the_old_program_returns_if_the_new_one_keeps_crashing,
        failed_upgrades_never_end_the_mount),
    'crash': (
        open_files_keep_their_data,
        locks_survive,
        without_a_cluster_requests_are_repeated,
        under_load_nothing_fails_or_happens_twice, a_killed_watcher_is_replaced,
        a_mount_that_keeps_crashing_ends_with_an_error),
}

os.close(create('constant', b'constant'))
for check in PARTS[part]:
    try:
        check()
        print('ok:', check.__name__.replace('_', ' '), flush=True)
    except (AssertionError, OSError, sqlite3.Error, subprocess.SubprocessError) as failure:
        where = traceback.extract_tb(sys.exc_info()[2])[1].lineno
        print(f'not ok: {check.__name__.replace("_", " ")}: line {where}: {failure!r}', flush=True)
