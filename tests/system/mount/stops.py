"""The programs of stops_test.sh: HERE THERE PID UPGRADE...

PID is the process of the mount that has HERE, and the command UPGRADE replaces it.
"""
import ctypes
import errno
import fcntl
import mmap
import os
import signal
import subprocess
import sys
import threading
from typing import Any, Callable

here, there, mounter = sys.argv[1], sys.argv[2], int(sys.argv[3])
AT_FDCWD, RENAME_EXCHANGE = -100, 2
# It opens its file now, and writes when its input ends.
WRITER = 'exec 3<>"$0"; echo; read x; printf new >&3'


def check(what: str, holds: bool) -> None:
    print('ok:' if holds else 'not ok:', what, flush=True)


def error_of(call: Callable[..., Any], *arguments: Any) -> int | None:
    try:
        call(*arguments)
    except OSError as error:
        return error.errno
    return None


def content(path: str) -> bytes:
    with open(path, 'rb') as file:
        return file.read()


def start(*command: str) -> 'subprocess.Popen[bytes]':
    child = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
    assert child.stdout and child.stdout.readline()
    return child


def succeeds(child: 'subprocess.Popen[bytes]') -> bool:
    child.communicate()
    return child.returncode == 0


def other_can_read(name: str) -> bool:
    return subprocess.run(['cat', name], capture_output=True).returncode == 0


DIRTY = 'data', 'reopened', 'emptied', 'unheard'
for name in *DIRTY, 'lock', 'clean', 'mapped', 'job', 'script', 'bystander', 'spared', 'sound':
    with open(f'{there}/{name}', 'wb') as new:
        new.write(b'old')
os.listdir(here)
os.chdir(here)
fds = {name: os.open(name, os.O_RDWR) for name in (*DIRTY, 'lock', 'clean', 'mapped')}
data, clean, reader = fds['data'], fds['clean'], os.open('data', os.O_RDONLY)
mapping = mmap.mmap(fds['mapped'], 3)
os.read(reader, 3)
fcntl.flock(fds['lock'], fcntl.LOCK_EX)
job = start('flock', 'job.lock', 'sh', '-c', WRITER, 'job')
script = start('sh', '-c', 'exec 9>script.lock; flock 9; ' + WRITER, 'script')
spared = start('flock', 'spared.lock', 'sh', '-c', WRITER, 'spared')
bystander = start('sh', '-c', WRITER, 'bystander')

# The writer is another thread than the one that is told later.
thread = threading.Thread(target=lambda: [os.write(fds[name], b'new') for name in DIRTY])
thread.start()
thread.join()
os.kill(mounter, signal.SIGSTOP)
try:
    for name in 'lock', 'job.lock', 'script.lock':
        fcntl.flock(os.open(f'{there}/{name}', os.O_RDWR), fcntl.LOCK_EX)
finally:
    os.kill(mounter, signal.SIGCONT)

check('a file with lost writes replaces no other', error_of(os.rename, 'unheard', 'sound') == errno.EIO)
check('nor by an exchange or a link',
      ctypes.CDLL(None).renameat2(AT_FDCWD, b'sound', AT_FDCWD, b'unheard', RENAME_EXCHANGE) != 0
      and error_of(os.link, 'unheard', 'linked') == errno.EIO)

check('an upgrade keeps all that follows', subprocess.run(sys.argv[4:], stdout=sys.stderr, cwd='/').returncode == 0)
fresh = os.open('sound', os.O_RDWR)
calls: list[tuple[Any, ...]] = [
    (os.fsync, data), (os.pread, data, 3, 0), (os.pwrite, data, b'x', 0), (os.lseek, data, 0, os.SEEK_END),
    (os.lseek, data, 0, os.SEEK_DATA), (os.ftruncate, data, 1), (os.posix_fallocate, data, 0, 9),
    (os.copy_file_range, data, fresh, 1, 0, 0), (os.pread, reader, 3, 0), (os.fsync, reader)]
check('each call through an open description fails', all(error_of(*call) == errno.EIO for call in calls))
check('a writer that was told can open the file again', all(content('data') == b'old' for _ in range(5)))
check('the old descriptions stay stopped', all(error_of(*call) == errno.EIO for call in calls))

error_of(os.link, 'reopened', 'linked')
check('a writer that was not told cannot read the old data', error_of(content, 'reopened') == errno.EIO)
check('after that error it can, and so can others', content('reopened') == b'old' and other_can_read('reopened'))
again = os.open('reopened', os.O_RDONLY)
check('the first fsync still fails', [error_of(os.fsync, again) for _ in range(2)] == [errno.EIO, None])
emptied = os.open('emptied', os.O_WRONLY | os.O_TRUNC)
check('an emptied file is sound', os.write(emptied, b'x') == 1 and not error_of(os.fsync, emptied))

fcntl.flock(fds['lock'], fcntl.LOCK_UN)
calls = [(os.write, clean, b'new'), (os.ftruncate, clean, 0), (os.posix_fallocate, clean, 0, 9),
         (os.copy_file_range, fresh, clean, 1, 0, 1)]
check('a former holder changes no other open file', all(error_of(*call) == errno.ESTALE for call in calls))
mapping[:] = b'new'
check('nor through a mapping', bool(error_of(mapping.flush)) and content(f'{there}/mapped') == b'old')
check('it can read, and write to files that it opens later',
      os.read(clean, 9) == b'old' and os.write(fresh, b'new') == 3 and not error_of(os.fsync, fresh))
check('the program of flock(1) is stopped', not succeeds(job) and content(f'{there}/job') == b'old')
check('so is a script that has locked a descriptor', not succeeds(script) and content(f'{there}/script') == b'old')
check('a program whose lock nobody took goes on', succeeds(spared) and content(f'{there}/spared') == b'new')
check('a process without a lock goes on', succeeds(bystander) and content(f'{there}/bystander') == b'new')
check('the refused page of the mapping is a loss, which a sync reports',
      subprocess.run(['sync', 'mapped'], capture_output=True).returncode != 0)
